package io.tailrace.executor.inbound;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.InboundConfig.Encoding;
import io.tailrace.contract.config.RecordTemplate;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.JsonSyntax;
import io.tailrace.postgres.format.HeadersColumn;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.StringJoiner;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Tries the decoder on random documents and headers, whole and damaged. */
class InboundPropertiesTest {

    private static final List<String> SCALARS = List.of(
            "null",
            "true",
            "0",
            "-1.50e+3",
            "\"\"",
            "\"é😀 ,}\"",
            "\"\\\"\\u0000\"",
            "\"\\ud800\"",
            "\"a.b\"",
            "\"{}\"");
    private static final List<String> MEMBERS = List.of(
            "id",
            "type",
            "source",
            "data",
            "data_base64",
            "datacontenttype",
            "schema",
            "payload",
            "tenantid",
            "time",
            "é");
    private static final List<String> HEADERS = List.of(
            "ce_specversion",
            "ce_id",
            "ce_source",
            "ce_time",
            "ce_partitionkey",
            "ce_userid",
            "ce_userroles",
            "ce_correlationid",
            "ce_eventversion",
            "content-type",
            "traceparent",
            "tailrace-seq",
            "id",
            "ce-id",
            "ce-tenantid",
            "spring_json_header_types",
            Received.HEADER,
            "",
            "x");

    @Property(tries = 500)
    void membersAreTheBytesThatWereWritten(@ForAll long seed) {
        Random random = new Random(seed);
        Map<String, String> written = new LinkedHashMap<>();
        String object = object(random, 3, written);

        Map<String, String> read = new LinkedHashMap<>();
        Objects.requireNonNull(JsonSlice.parse(Bytes.utf8(object)))
                .members()
                .forEach((name, value) -> read.put(name, value.bytes().utf8()));
        assertThat(read).isEqualTo(written);
    }

    @Property(tries = 2000)
    void anyRecordGivesAWellFormedRow(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        ConsumerRecord<byte[], byte[]> record = InboundDecoderTest.record(bytes(random), bytes(random));
        for (int count = random.nextInt(5); count > 0; count--) {
            record.headers().add(pick(HEADERS, random), random.nextInt(10) == 0 ? null : bytes(random));
        }
        if (random.nextInt(3) == 0) {
            record.headers().add("content-type", "application/cloudevents+json".getBytes(UTF_8));
        }

        Arrival decoded = InboundDecoderTest.decoder("sales.placed", random.nextBoolean(), Encoding.PLAIN)
                .decode(record, "topic-id");

        ReceivedRow row = decoded.row();
        HeadersColumn stored = HeadersColumn.parse(row.customWithMark());
        assertThat(stored.problems()).isEmpty();
        assertThat(Received.read(
                        row.id().toString(),
                        stored.toHeaders().text(Received.HEADER).orElse(null)))
                .contains(row.mark());
        assertThat(row.key() + row.contentType() + row.origin()).doesNotContain("\0");
        if (row.isJson()) {
            Bytes payload = Objects.requireNonNull(row.payload());
            assertThat(Bytes.utf8(payload.utf8())).isEqualTo(payload);
            assertThat(JsonSyntax.isValid(payload.utf8())).isTrue();
        }
    }

    @Property(tries = 2000)
    void timesAreThoseOfTheJdk(@ForAll long seed) {
        Random random = new Random(seed);
        String whole = Instant.ofEpochSecond(random.nextLong(1L << 33), random.nextInt(1_000_000_000))
                .toString();
        StringBuilder text = new StringBuilder(whole).delete(random.nextInt(17, whole.length()), whole.length() - 1);
        if (random.nextBoolean()) {
            text.setCharAt(random.nextInt(text.length()), "0369-:.TZ ".charAt(random.nextInt(10)));
        }

        Optional<Instant> expected;
        try {
            expected = EventTimes.plausible(OffsetDateTime.parse(text).toInstant());
        } catch (DateTimeException invalid) {
            expected = Optional.empty();
        }
        assertThat(EventTimes.parse(text.toString())).isEqualTo(expected);
    }

    @Property(tries = 500)
    void theDigestIgnoresOnlyTheLayoutOfJson(@ForAll long seed) {
        Random random = new Random(seed);
        List<String> members = new ArrayList<>();
        MEMBERS.forEach(
                name -> members.add('"' + name + "\":" + value(random, 2).replace("\\ud800", "")));
        String written = "{" + String.join(",", members) + "}";
        Collections.shuffle(members, random);
        String shuffled = " {" + String.join(" ,\n", members) + "}";

        assertThat(ContentDigest.areEqual(Bytes.utf8(written), Bytes.utf8(shuffled)))
                .isTrue();
        for (String changed : List.of(
                written.replaceFirst("true", "\"true\""),
                written.replaceFirst("\\[]", "{}"),
                written.replaceFirst("50", "51"),
                written.replaceFirst("time", "tide"))) {
            assertThat(ContentDigest.areEqual(Bytes.utf8(written), Bytes.utf8(changed)))
                    .isEqualTo(changed.equals(written));
        }
    }

    @Property(tries = 100)
    void differentTypesGiveDifferentValidNames(@ForAll long seed) {
        Random random = new Random(seed);
        Map<String, String> types = new HashMap<>();
        for (int i = 0; i < 100; i++) {
            StringBuilder type = new StringBuilder();
            for (int count = 1 + random.nextInt(4); count > 0; count--) {
                type.append(pick(List.of("a", ".", "$", ":", "0", "-", "_", "é", "raw", ".v2"), random));
            }
            String name = EventNames.of(type.toString(), "shop").orElseThrow().text();
            assertThat(types.computeIfAbsent(name, _ -> type.toString())).isEqualTo(type.toString());
        }
    }

    @Property(tries = 300)
    void aTemplateTakesValuesAsText(@ForAll long seed) {
        Random random = new Random(seed);
        String value = pick(SCALARS, random);
        StringBuilder template = new StringBuilder();
        StringBuilder expected = new StringBuilder();
        Map<String, String> parts = new TreeMap<>(
                Map.of("{a}", value, "{a:z}", value, "{b:z}", "z", "{b:}", "", "{n:s}", "$1", ":.", ":."));
        for (int count = random.nextInt(6); count > 0; count--) {
            String part = pick(List.copyOf(parts.keySet()), random);
            template.append(part);
            expected.append(parts.get(part));
        }

        assertThat(new RecordTemplate(template.toString())
                        .fill(Map.of("a", value, "n:s", "$1")::get)
                        .map(RecordTemplate.Filled::text))
                .contains(expected.toString());
    }

    private static byte[] bytes(Random random) {
        byte[] bytes =
                (random.nextBoolean() ? object(random, 2, new LinkedHashMap<>()) : value(random, 1)).getBytes(UTF_8);
        while (random.nextInt(3) == 0) {
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
        }
        return bytes;
    }

    private static String object(Random random, int depth, Map<String, String> members) {
        StringJoiner json = new StringJoiner(",", blanks(random) + "{", blanks(random) + "}" + blanks(random));
        for (int count = random.nextInt(6); count > 0; count--) {
            String name = pick(MEMBERS, random);
            String value = value(random, depth - 1);
            members.put(name, value);
            json.add(
                    blanks(random) + '"' + name + '"' + blanks(random) + ':' + blanks(random) + value + blanks(random));
        }
        return json.toString();
    }

    private static String value(Random random, int depth) {
        if (depth <= 0 || random.nextBoolean()) {
            return pick(SCALARS, random);
        } else if (random.nextBoolean()) {
            return object(random, depth, new LinkedHashMap<>()).strip();
        }
        List<String> items = new ArrayList<>();
        for (int count = random.nextInt(3); count > 0; count--) {
            items.add(value(random, depth - 1) + blanks(random));
        }
        return "[" + String.join(",", items) + "]";
    }

    private static String blanks(Random random) {
        return pick(List.of("", "", " ", "\r\n\t "), random);
    }

    private static String pick(List<String> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }
}

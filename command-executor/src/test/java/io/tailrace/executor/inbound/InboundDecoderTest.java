package io.tailrace.executor.inbound;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.InboundConfig.Encoding;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Sha256;
import io.tailrace.executor.ExecutorChecks;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.postgres.format.HeadersColumn;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class InboundDecoderTest {

    private static final String ID = "0191b3c4-5d6e-7f80-9a1b-2c3d4e5f6a7b";
    private static final String TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    private static final String EXACT = "{\"total\": 19.990000000000000000001, \"n\": 1e400}";

    private static final TailraceConfig BILLING = ConfigReader.readOrThrow(Map.of(
            "namespace",
            "billing",
            "source",
            Map.of("database", "billing", "user", "billing"),
            "kafka",
            Map.of("bootstrap-servers", "localhost:9092"),
            "redact",
            Map.of("events", Map.of("*", List.of("headers.token", "headers.ce-pin")))));

    private final InboundDecoder decoder = decoder("{ce_type}", false, Encoding.PLAIN);

    /** Stands for a registry that knows the schema of values which begin with a zero. */
    static InboundDecoder decoder(String eventName, boolean trustRoles, Encoding encoding) {
        InboundConfig inbound = new InboundConfig(
                "shop",
                List.of("orders"),
                eventName,
                trustRoles,
                encoding,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        return new InboundDecoder(inbound, BILLING, BILLING.router()::routes, (framed, label, _) -> {
            if (framed.utf8().equals("down")) {
                throw new RegistryUnavailableException("down");
            }
            return framed.utf8().startsWith("\0")
                    ? Decoded.of(Bytes.utf8("{\"label\":\"" + label + "\"}"), "acme.Placed")
                    : Decoded.unreadable("no frame");
        });
    }

    /** @param headers each as {@code name=value} */
    static ConsumerRecord<byte[], byte[]> record(byte @Nullable [] key, byte @Nullable [] value, String... headers) {
        ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(
                "orders",
                3,
                17,
                1000,
                TimestampType.CREATE_TIME,
                0,
                0,
                key,
                value,
                new RecordHeaders(),
                Optional.empty());
        return with(record, headers);
    }

    private static ConsumerRecord<byte[], byte[]> with(ConsumerRecord<byte[], byte[]> record, String... headers) {
        for (String header : headers) {
            record.headers().add(header.split("=", 2)[0], utf8(header.split("=", 2)[1]));
        }
        return record;
    }

    private static ConsumerRecord<byte[], byte[]> binary(byte @Nullable [] value, String... more) {
        return with(
                record(
                        utf8("k"),
                        value,
                        "ce_specversion=1.0",
                        "ce_id=" + ID,
                        "ce_source=/shop",
                        "ce_type=sales.placed"),
                more);
    }

    private static ConsumerRecord<byte[], byte[]> structured(String members) {
        String event = "{\"specversion\":\"1.0\", \"id\":\"A-1\", \"source\":\"/shop\", \"type\":\"sales.placed\""
                + members + " }";
        return record(utf8("k"), utf8(event), "content-type=Application/CloudEvents+JSON; charset=UTF-8");
    }

    private static byte[] utf8(String text) {
        return text.getBytes(UTF_8);
    }

    private ReceivedRow row(ConsumerRecord<byte[], byte[]> record) throws Exception {
        return decoder.decode(record, "topic-id").row();
    }

    @Test
    void keepsTheContextOfATailraceEventAndDropsItsDeliveryHeaders() throws Exception {
        ReceivedRow row = row(binary(
                utf8(EXACT),
                "tailrace-seq=1:5",
                "ce_partitionkey=k",
                "ce_time=2026-01-02T03:04:05.678+01:00",
                "ce_eventversion=2",
                "content-type=application/json",
                "ce_tenantid=acme",
                "ce_userid=u7",
                "ce_correlationid=c",
                "ce_causationid=d",
                "traceparent=" + TRACE,
                "channel=old",
                "channel=web",
                "Tailrace.Schedule=nightly",
                "tailrace-replay-id=r"));

        Optional<Instant> time = Optional.of(Instant.parse("2026-01-02T02:04:05.678Z"));
        assertThat(row)
                .isEqualTo(new ReceivedRow(
                        new Received(UUID.fromString(ID), "shop", "orders", 3, 17, "/shop", ID, time, Optional.empty()),
                        "sales.placed",
                        2,
                        "k",
                        Bytes.utf8(EXACT),
                        true,
                        "application/json",
                        Map.of("channel", "web", "channel#1", "old", ReceivedRow.SENDER_REPLAY_ID, "r"),
                        new Origin("acme", "u7", null, "c", "d", TRACE)));
    }

    @Test
    void takesTheRecordsKeyUnlessTailraceSentAnEventWithoutOne() throws Exception {
        assertThat(row(binary(null)).key()).isEqualTo("k");
        assertThat(row(binary(null, "tailrace-seq=1:5", "ce_id=k")).key()).isNull();
        assertThat(row(binary(null, "ce_partitionkey=" + "😀".repeat(512))).key())
                .hasSize(1024);
        assertThat(row(binary(null, "ce_partitionkey=" + "x".repeat(513))).key())
                .isEqualTo(Sha256.hex("x".repeat(513)));
        assertThat(row(record(new byte[] {0, 0, 0, 1}, null, "ce_type=a.b")).key())
                .isEqualTo(Sha256.hex("\0\0\0\1"));
    }

    @Test
    void aHeaderIdThatMayNameAnOrderDoesNotMakeItsLaterEventsRepeats() throws Exception {
        for (String order : List.of("4711", ID)) {
            UUID placed = idOf(order, "a.placed", "{}");
            assertThat(idOf(order, "a.placed", "{}")).isEqualTo(placed);
            assertThat(idOf(order, "a.shipped", "{}")).isNotEqualTo(placed);
            assertThat(idOf(order, "a.placed", "{\"n\":2}")).isNotEqualTo(placed);
        }
    }

    private static UUID idOf(String order, String type, String value) throws Exception {
        return decoder("{type}", false, Encoding.PLAIN)
                .decode(record(utf8(order), utf8(value), "id=" + order, "type=" + type), "id")
                .row()
                .id();
    }

    @Test
    void believesRolesOnlyWhereConfigured() throws Exception {
        InboundDecoder trusting = decoder("{ce_type}", true, Encoding.PLAIN);
        for (var record : List.of(
                binary(null, "CE_UserRoles=admin", "more-user-roles=root"),
                with(structured(",\"userroles\":\"admin\""), "more-user-roles=root"))) {
            assertThat(row(record).origin().userRoles()).isNull();
            assertThat(row(record).custom()).isEmpty();
            ReceivedRow trusted = trusting.decode(record, "id").row();
            assertThat(trusted.origin().userRoles()).isEqualTo("admin");
            assertThat(trusted.custom()).containsOnlyKeys("more-user-roles");
        }
    }

    @Test
    void readsAStructuredEventWithoutChangingItsData() throws Exception {
        ReceivedRow row =
                row(structured(", \"data\" : " + EXACT + " ,\"subject\":\"s\",\"eventversion\":3,\"tenantid\":null,"
                        + "\"traceparent\":\"" + TRACE + "\",\"time\":\"yesterday\",\"partitionkey\":\"p\""));

        assertThat(row.payload()).isEqualTo(Bytes.utf8(EXACT));
        assertThat(row.isJson()).isTrue();
        assertThat(row.contentType()).isNull();
        assertThat(row.version()).isEqualTo(3);
        assertThat(row.key()).isEqualTo("p");
        assertThat(row.origin()).isEqualTo(new Origin(null, null, null, null, null, TRACE));
        assertThat(row.custom()).containsEntry("ce_subject", "s");
        assertThat(row.mark().time()).contains(Instant.ofEpochMilli(1000));
        assertThat(row.id()).isEqualTo(row(binary(null, "ce_id=A-1")).id());
    }

    @Test
    void readsEachFormOfStructuredData() throws Exception {
        assertThat(row(structured("")).payload()).isNull();
        assertThat(row(structured(",\"data\":\"<a/>\"")).payload()).isEqualTo(Bytes.utf8("\"<a/>\""));
        ReceivedRow xml = row(structured(",\"datacontenttype\":\"application/xml\",\"data\":\"<a b=\\\"é\\\"/>\""));
        assertThat(xml.payload()).isEqualTo(Bytes.utf8("<a b=\"é\"/>"));
        assertThat(xml.isJson()).isFalse();
        assertThat(row(structured(",\"data_base64\":\"AP8=\"")).payload()).isEqualTo(Bytes.of(new byte[] {0, -1}));
    }

    @Test
    void leavesTheStructuredPayloadOfATailraceEventAlone() throws Exception {
        ReceivedRow row =
                row(binary(utf8("{\"id\":\"x\"}"), "tailrace-seq=1:5", "content-type=application/cloudevents+json"));
        assertThat(row.id()).hasToString(ID);
        assertThat(row.payload()).isEqualTo(Bytes.utf8("{\"id\":\"x\"}"));
    }

    /** Inboxes hold these ids, so the expected values must never change. */
    @Test
    void derivesStableIds() throws Exception {
        assertThat(row(binary(null, "ce_id=1-2-3-4-5")).id()).isEqualTo(named("event 5 /shop1-2-3-4-5"));
        assertThat(row(record(null, null, "ce_type=a.b", "id=7")).id())
                .isEqualTo(named("content " + named("event 6 orders7") + " a.b "));
        UUID ofPosition = named("position topic-id 3 17 1000");
        assertThat(row(record(null, null, "ce_type=a.b")).id()).isEqualTo(ofPosition);
        assertThat(row(record(null, null)).id()).isEqualTo(named("unreadable " + ofPosition));
    }

    /** Otherwise the ids of different topics would count as repeats of each other. */
    @Test
    void anEmptySourceCountsAsNone() throws Exception {
        assertThat(row(binary(null, "ce_source=")).mark().source()).isEqualTo("orders");
    }

    private static UUID named(String name) {
        return UUID.nameUUIDFromBytes(utf8(name));
    }

    @Test
    void storesAsBinaryWhatPostgresWouldRefuseAsJson() throws Exception {
        for (byte[] value : List.of(
                utf8(""),
                utf8("{\"a\":"),
                utf8("{} {}"),
                utf8("\uFEFF{}"),
                "{}".getBytes(UTF_16BE),
                new byte[] {'"', (byte) 0xC0, (byte) 0x80, '"'},
                utf8("[".repeat(5000) + "]".repeat(5000)))) {
            ReceivedRow row = row(binary(value, "content-type=application/json"));
            assertThat(row.isJson()).isFalse();
            assertThat(row.payload()).isEqualTo(Bytes.of(value));
        }
        assertThat(row(binary(utf8("42"), "content-type=text/plain")).isJson()).isFalse();
    }

    @Test
    void ignoresCopiesOfReceivedEventsButNotCopiedHeaders() throws Exception {
        String mark = Received.HEADER + "=" + row(binary(null)).mark().text();

        assertThat(decoder.decode(binary(null, mark, "ce_source=billing/billing"), "id")
                        .kind())
                .isEqualTo(Arrival.Kind.OWN);
        assertThat(decoder.decode(binary(null, mark, "tailrace-destination=a"), "id")
                        .kind())
                .isEqualTo(Arrival.Kind.OWN);
        assertThat(decoder.decode(binary(null, mark), "id").kind()).isEqualTo(Arrival.Kind.CLOUD_EVENT);
        assertThat(row(binary(null, mark, "ce_id=" + UUID.randomUUID())).custom())
                .isEmpty();
    }

    @Test
    void anyTypeGivesANameAndReachesTheHandler() throws Exception {
        for (var each : Map.of(
                        "acme.App$Nested",
                        "acme.App_24Nested",
                        "dev.finished.0.2",
                        "dev.finished.x_0.x_2",
                        "urn:acme:order",
                        "shop.urn_3Aacme_3Aorder",
                        "OrderPlaced",
                        "shop.OrderPlaced",
                        "tailrace.debezium-row",
                        "shop.tailrace.debezium-row")
                .entrySet()) {
            ReceivedRow row = row(binary(null, "ce_type=" + each.getKey()));
            assertThat(row.name()).isEqualTo(each.getValue());
            assertThat(row.custom()).containsEntry(ReceivedRow.SENDER_TYPE, each.getKey());
        }
        InboundDecoder byType = decoder("{@type:acme.Deleted}", false, Encoding.REGISTRY);
        assertThat(byType.decode(record(null, new byte[1]), "id").row().name()).isEqualTo("acme.Placed");
        assertThat(byType.decode(record(null, null), "id").row().name()).isEqualTo("acme.Deleted");
    }

    @Test
    void aDefaultWithAColonDoesNotHideTheHeader() throws Exception {
        InboundDecoder named = decoder("{ce_type:urn:acme:deleted}", false, Encoding.PLAIN);
        assertThat(named.decode(binary(null), "id").row().name()).isEqualTo("sales.placed");
    }

    @Test
    void aTombstoneWithoutATypeIsAnEventIfASubscriptionTakesIt() throws Exception {
        ConsumerRecord<byte[], byte[]> tombstone = record(utf8("7"), null);
        InboundDecoder taking = subscribed("*", "{__TypeId__}");
        ReceivedRow row = taking.decode(tombstone, "id").row();
        assertThat(row.name()).isEqualTo("shop.tombstone");
        assertThat(row.key()).isEqualTo("7");

        assertThat(taking.decode(record(utf8("7"), utf8("{}")), "id").kind()).isEqualTo(Arrival.Kind.UNREADABLE);
        assertThat(subscribed("*", "{ce_type}").decode(tombstone, "id").kind()).isEqualTo(Arrival.Kind.UNREADABLE);
        ReceivedRow untaken =
                subscribed("acme.*", "{__TypeId__}").decode(tombstone, "id").row();
        assertThat(untaken.mark().cause().orElseThrow()).contains("subscribe to shop.tombstone");
    }

    @Test
    void theGuidesTemplateGivesNoNameToARecordWithoutItsHeader() throws Exception {
        Matcher template =
                Pattern.compile("event-name: \"(.+)\"").matcher(Files.readString(Path.of("../docs/use/receiving.md")));
        assertThat(template.find()).isTrue();
        InboundDecoder guided = subscribed("*", template.group(1));
        byte[] value = utf8("{\"count\":3}");

        assertThat(guided.decode(record(null, value, "eventType=counted"), "id")
                        .row()
                        .name())
                .isEqualTo("stock.counted");
        for (var record : List.of(record(null, value), record(null, value, "EventType=counted"))) {
            Arrival arrival = guided.decode(record, "id");
            assertThat(arrival.kind()).isEqualTo(Arrival.Kind.UNREADABLE);
            assertThat(arrival.row().mark().cause().orElseThrow()).contains("lacks {eventType}");
        }
        assertThat(guided.decode(record(utf8("7"), null), "id").row().name()).isEqualTo("shop.tombstone");
    }

    @Test
    void namesTheMissingPlaceholderAndAdvisesNoDefault() throws Exception {
        ReceivedRow row = subscribed("*", "{table}.{$.op}")
                .decode(record(null, utf8("{\"payload\":{\"op\":\"c\"}}"), "table=customer"), "id")
                .row();
        assertThat(row.mark().cause().orElseThrow())
                .contains("lacks {$.op} for")
                .doesNotContain("default", "header");
    }

    private static InboundDecoder subscribed(String events, String eventName) {
        TailraceConfig config = ConfigReader.readOrThrow(Map.of(
                "namespace", "billing",
                "source", Map.of("database", "billing", "user", "billing"),
                "kafka", Map.of("bootstrap-servers", "localhost:9092"),
                "subscriptions", Map.of("clerk", Map.of("events", List.of(events))),
                "inbound", Map.of("shop", Map.of("topics", "orders", "event-name", eventName))));
        return new InboundDecoder(
                InboundConfig.of(config).get(0),
                config,
                config.router()::routes,
                (_, _, _) -> Decoded.unreadable("no registry"));
    }

    @Test
    void aNewKeyThatEqualsTheVersionIsStillANewKey() throws Exception {
        ReceivedRow row = row(record(
                utf8("1"),
                null,
                "tailrace-seq=1:5",
                "ce_id=" + ID,
                "ce_type=a.b",
                "ce_partitionkey=p",
                "ce_eventversion=1"));
        assertThat(row.key()).isEqualTo("1");
    }

    @Test
    void aSecretHeaderGetsNoSecondName() throws Exception {
        assertThat(row(record(null, null, "ce-id=" + ID, "ce-type=a.b", "ce-pin=7", "ce-subject=s"))
                        .custom())
                .containsKeys("ce-pin", "ce_subject")
                .doesNotContainKey("ce_pin");
    }

    @Test
    void keepsTheOrderThatKafkaGave() throws Exception {
        assertThat(row(record(null, null, "ce_type=a.b")).key()).isEqualTo("orders-3");
        assertThat(row(binary(null, "tailrace-seq=1:5")).key())
                .as("keyed by a stream")
                .isEqualTo("k");
        assertThat(row(binary(null, "tailrace-seq=1:5", "ce_partitionkey=p")).key())
                .isEqualTo("k");
        assertThat(row(binary(null, "tailrace-seq=1:5", "ce_partitionkey=p", "ce_tenantid=k"))
                        .key())
                .as("partitioned by a route")
                .isEqualTo("p");
    }

    @Test
    void binaryKeysAndHeadersArriveInHexadecimal() throws Exception {
        ConsumerRecord<byte[], byte[]> record = record(new byte[] {0, 0, 0, 7}, null, "ce_type=a.b");
        record.headers().add("low", new byte[] {0, 0, 0, 127}).add("high", new byte[] {0, 0, 0, -128});

        assertThat(row(record).custom())
                .isEqualTo(Map.of("low", "0x0000007f", "high", "0x00000080", ReceivedRow.SENDER_KEY, "0x00000007"));
    }

    @Test
    void readsTheSpellingsOfOtherLibraries() throws Exception {
        assertThat(row(record(null, null, "ce-id=" + ID, "ce-type=a.b")).id()).hasToString(ID);
        String quoted = "ce_tenantid=\"acme\"";
        for (String proof :
                List.of("spring_json_header_types={\"ce_tenantid\":\"java.lang.String\"}", "ce_specversion=\"1.0\"")) {
            assertThat(row(binary(null, quoted, proof)).origin().tenantId()).isEqualTo("acme");
        }
        assertThat(row(binary(null, quoted)).origin().tenantId()).isEqualTo("\"acme\"");
        assertThat(row(binary(null, "token=old", "token=new", "tailrace-late=true"))
                        .custom())
                .isEqualTo(Map.of("token", "new", ReceivedRow.SENDER_LATE, "true"));
    }

    @Test
    void omitsOnlyTheHeadersThatDoNotFit() throws Exception {
        for (int size = 16_200; size < 16_400; size++) {
            ReceivedRow row =
                    row(binary(null, "a=b", "stack=" + "x".repeat(size))).withSharedId();
            assertThat(HeadersColumn.parse(row.customWithMark()).problems()).isEmpty();
            assertThat(row.custom()).containsEntry("a", "b");
        }
        assertThat(row(binary(null, "stack=" + "x".repeat(17_000))).custom())
                .isEqualTo(Map.of("tailrace.omitted", "stack"));
    }

    @Test
    void copiedHeadersDoNotDecideTheEncoding() throws Exception {
        assertThat(row(binary(utf8("{}"), "tailrace-seq=1:5", "tailrace-encoded=application/json"))
                        .isJson())
                .isTrue();
        assertThat(decoder("a.b", false, Encoding.REGISTRY)
                        .decode(binary(new byte[1], "tailrace-seq=1:5", "content-type=application/json"), "id")
                        .row()
                        .isJson())
                .isTrue();
    }

    @Test
    void movesALongCorrelationToAHeader() throws Exception {
        ReceivedRow row = row(binary(null, "ce_correlationid=" + "c".repeat(65)));
        assertThat(row.origin().correlationId()).isNull();
        assertThat(row.custom()).containsEntry("correlation-id", "c".repeat(65));
    }

    @Test
    void anUnreadableRecordKeepsItsPositionAndNoneOfItsValues() throws Exception {
        ConsumerRecord<byte[], byte[]> binaryTenant = binary(null);
        binaryTenant.headers().add("ce_tenantid", new byte[] {-1});
        Map<String, ConsumerRecord<byte[], byte[]>> records = Map.ofEntries(
                Map.entry("lacks {ce_type} for inbound.shop.event-name", record(utf8("secret"), utf8("secret"))),
                Map.entry("no valid event name", binary(null, "ce_type=" + "secret".repeat(40))),
                Map.entry("has no id", binary(null, "ce_id=")),
                Map.entry("ce_tenantid has more", binary(null, "ce_tenantid=" + "secret".repeat(11))),
                Map.entry("ce_userid has more", binary(null, "ce_userid=secret\0")),
                Map.entry("ce_tenantid is not valid UTF-8", binaryTenant),
                Map.entry("not a whole number", binary(null, "ce_eventversion=secret")),
                Map.entry("contradicts", binary(null, "ce_type=sales.placed.v2", "ce_eventversion=3")),
                Map.entry("not a JSON object", structured("secret")),
                Map.entry("not Base64", structured(",\"data_base64\":\"secret!\"")),
                Map.entry("both data", structured(",\"data_base64\":\"\",\"data\":1")),
                Map.entry(
                        "only application/cloudevents+json",
                        binary(null, "content-type=application/cloudevents-batch+json")),
                Map.entry("no frame", binary(utf8("secret"), "tailrace-encoded=application/json")));
        for (var each : records.entrySet()) {
            ReceivedRow row = row(each.getValue());
            String cause = row.mark().cause().orElse("readable");
            assertThat(cause).contains(each.getKey()).doesNotContain("secret");
            assertThat(row).isEqualTo(ReceivedRow.unreadable(row.id(), "shop", "orders", 3, 17, cause));
        }
    }

    @Test
    void anEncodedInboundNeedsARegistry() {
        TailraceConfig config = ConfigReader.readOrThrow(Map.of(
                "namespace", "billing",
                "source", Map.of("database", "billing", "user", "billing"),
                "kafka", Map.of("bootstrap-servers", "localhost:9092"),
                "inbound", Map.of("shop", Map.of("topics", "orders", "encoding", "registry"))));
        assertThatThrownBy(() -> ExecutorChecks.of(config, Handlers.none(), Clock.systemUTC())
                        .forEach(Runnable::run))
                .hasMessageContaining("set contracts.registry.url");
    }

    @Test
    void decodesLabelledValuesAndAllOfARegistryTopic() throws Exception {
        String[] label = {
            "tailrace-seq=1:5",
            "content-type=application/avro",
            "tailrace-encoded=application/json",
            "tailrace-schema=f0"
        };
        ReceivedRow labelled = row(binary(new byte[1], label));
        assertThat(labelled.payload()).isEqualTo(Bytes.utf8("{\"label\":\"f0\"}"));
        assertThat(labelled.contentType()).isEqualTo("application/json");
        assertThatThrownBy(() -> row(binary(utf8("down"), label))).isInstanceOf(RegistryUnavailableException.class);

        InboundDecoder encoded = decoder("sales.placed", false, Encoding.REGISTRY);
        ReceivedRow foreign = encoded.decode(binary(new byte[1], "content-type=application/avro"), "id")
                .row();
        assertThat(foreign.payload()).isEqualTo(Bytes.utf8("{\"label\":\"\"}"));
        assertThat(foreign.isJson()).isTrue();
        assertThat(encoded.decode(binary(null), "id").row().payload()).isNull();
        assertThat(row(binary(new byte[1])).payload()).as("never guessed").isEqualTo(Bytes.of(new byte[1]));
    }

    @Test
    void aSchemaIdInAHeaderPrecedesTheValue() throws RegistryUnavailableException {
        List<String> asked = new ArrayList<>();
        InboundConfig inbound = new InboundConfig(
                "shop",
                List.of("orders"),
                "sales.paid",
                false,
                Encoding.REGISTRY,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        InboundDecoder encoded = new InboundDecoder(inbound, BILLING, BILLING.router()::routes, (framed, _, from) -> {
            asked.add(from + " " + HexFormat.of().formatHex(framed.array()));
            return Decoded.of(Bytes.utf8("{}"));
        });
        ConsumerRecord<byte[], byte[]> record = record(new byte[] {'k'}, new byte[] {0, 2});
        record.headers().add("__value_schema_id", new byte[] {0, 0, 0, 0, 7});

        Arrival arrival = encoded.decode(record, "topic-id");

        assertThat(asked).containsExactly("orders 00000000070002");
        assertThat(arrival.kind()).isNotEqualTo(Arrival.Kind.UNREADABLE);
    }
}

package io.tailrace.router.decode;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.store.RawRecord;
import java.util.EnumSet;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordDecoderTest {

    private static final RecordDecoder ALL_KINDS_DECODER =
            RecordDecoder.forRetryTopic(EnumSet.allOf(RecordKind.class).toArray(RecordKind[]::new));

    private static final Map<HeaderName, String> KIND_HEADERS = Map.of(
            HeaderName.CONTROL, "wake",
            HeaderName.TURN, "3",
            HeaderName.PLACE, "1:7",
            HeaderName.WAIT, "10",
            HeaderName.NOT_BEFORE, "0");

    /** Neither the decoder nor the accessors of its result may throw for arbitrary header values. */
    @Property(tries = 2_000)
    void decodingNeverThrows(@ForAll long seed) {
        Random random = new Random(seed);
        Headers.Builder headers = Headers.builder();
        for (HeaderName name : HeaderName.values()) {
            if (random.nextInt(4) > 0) {
                headers.add(name.key(), randomValue(random, name));
            }
        }
        Bytes key = random.nextInt(10) == 0 ? null : Bytes.utf8("k");
        RawRecord record = new RawRecord("t", 0, random.nextLong() >>> 1, key, null, headers.build());
        DecodeResult result = (random.nextBoolean()
                        ? ALL_KINDS_DECODER
                        : RecordDecoder.ofRaw(RecordKind.EVENT, RecordKind.COMMAND))
                .decode(record);
        String read = switch (result) {
            case DecodedRecord decoded ->
                "" + decoded.revision() + decoded.place() + decoded.attempts() + decoded.notBefore()
                        + decoded.waitMillis() + decoded.action() + decoded.declaredVersion() + decoded.seq();
            case MalformedRecord malformed -> malformed.error().message() + malformed.rowId();
        };
        assertThat(read).isNotNull();
    }

    @ParameterizedTest
    @CsvSource({
        "COMMAND, NOT_BEFORE",
        "CONTROL, CONTROL",
        "CONTROL, TURN",
        "FAILED, TURN",
        "FAILED, PLACE",
        "FAILED, WAIT",
        "BEHIND, TURN",
        "BEHIND, PLACE",
        "EARLY, WAIT",
        "DONE, TURN",
        "DEAD, TURN",
    })
    void missingRequiredHeaderIsMalformed(RecordKind kind, HeaderName missing) {
        assertThat(ALL_KINDS_DECODER.decode(record(completeHeaders(kind)))).isInstanceOf(DecodedRecord.class);
        DecodeResult result =
                ALL_KINDS_DECODER.decode(record(completeHeaders(kind).without(missing)));
        assertThat(result).isInstanceOf(MalformedRecord.class);
        assertThat(((MalformedRecord) result).error().message()).contains(missing.key());
    }

    @Test
    void offsetCompletesSeqOnlyInRawTopics() {
        RawRecord raw = record(completeHeaders(RecordKind.EVENT).with(HeaderName.SEQ, "4"));
        assertThat(((DecodedRecord) RecordDecoder.ofRaw(RecordKind.EVENT).decode(raw)).seq())
                .isEqualTo(new Place(4, 42));
        RawRecord replay = record(completeHeaders(RecordKind.REPLAY).with(HeaderName.SEQ, "4:8"));
        assertThat(((DecodedRecord) ALL_KINDS_DECODER.decode(replay)).seq()).isEqualTo(new Place(4, 8));
        assertThat(ALL_KINDS_DECODER.decode(
                        record(completeHeaders(RecordKind.REPLAY).with(HeaderName.SEQ, "4"))))
                .isInstanceOf(MalformedRecord.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "x", "-1", "32768", "4294967297", "1:", ":1", "1:x", " 1"})
    void invalidEpochIsMalformed(String epoch) {
        RawRecord raw = record(completeHeaders(RecordKind.EVENT).with(HeaderName.SEQ, epoch));
        assertThat(RecordDecoder.ofRaw(RecordKind.EVENT).decode(raw)).isInstanceOf(MalformedRecord.class);
    }

    @Test
    void reasonHeaderRejectsRecordOnlyInRawTopics() {
        RawRecord flagged = record(completeHeaders(RecordKind.EVENT).with(HeaderName.REASON, "too-large"));
        MalformedRecord malformed =
                (MalformedRecord) RecordDecoder.ofRaw(RecordKind.EVENT).decode(flagged);
        assertThat(malformed.reason()).isEqualTo(Reason.TOO_LARGE);
        assertThat(malformed.seq()).isEqualTo(new Place(1, 42));
        assertThat(RecordDecoder.forRetryTopic(RecordKind.EVENT).decode(flagged))
                .isInstanceOf(DecodedRecord.class);
    }

    private static Headers completeHeaders(RecordKind kind) {
        Headers.Builder headers = Headers.builder()
                .put(HeaderName.CE_ID, "id")
                .put(HeaderName.CE_TYPE, "a.b")
                .put(HeaderName.CE_SOURCE, "shop/shop")
                .put(HeaderName.KIND, kind.text())
                .put(HeaderName.SEQ, "1:5");
        KIND_HEADERS.forEach(headers::put);
        Headers all = headers.build();
        return kind == RecordKind.EVENT ? all.with(HeaderName.SEQ, "1") : all;
    }

    private static RawRecord record(Headers headers) {
        return new RawRecord("t", 0, 42, Bytes.utf8("k"), null, headers);
    }

    @SuppressWarnings("EnumOrdinal") // Picks a random constant.
    private static Bytes randomValue(Random random, HeaderName name) {
        return switch (random.nextInt(5)) {
            case 0 -> Bytes.utf8("");
            case 1 -> Bytes.utf8(Long.toString(random.nextLong()));
            case 2 -> Bytes.utf8(random.nextInt(100) + ":" + random.nextLong());
            case 3 -> {
                byte[] bytes = new byte[random.nextInt(20)];
                random.nextBytes(bytes);
                yield Bytes.of(bytes);
            }
            default ->
                Bytes.utf8(
                        name == HeaderName.KIND
                                ? RecordKind.values()[random.nextInt(RecordKind.values().length)].text()
                                : "1:1");
        };
    }
}

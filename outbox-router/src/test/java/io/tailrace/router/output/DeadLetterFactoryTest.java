package io.tailrace.router.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.store.RawRecord;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DeadLetterFactoryTest {

    @Test
    void hasAllFailureHeadersAndNonNullValue() {
        RawRecord record = new RawRecord(
                "shop.raw.events", 3, 42, Bytes.utf8("k"), null, headers().build());
        OutgoingRecord deadLetter = create(record, ErrorDetails.of(new IllegalStateException("broken")));
        assertThat(deadLetter.key()).isEqualTo(Bytes.utf8("row"));
        assertThat(deadLetter.value()).isEqualTo(Bytes.of(new byte[0]));
        Headers headers = deadLetter.headers();
        assertThat(headers.text(HeaderName.PAYLOAD)).contains("null");
        assertThat(headers.kind()).contains(RecordKind.DEAD);
        assertThat(headers.reason()).contains(Reason.TIMER_ERROR);
        assertThat(headers.text(HeaderName.ERROR_CLASS)).contains("java.lang.IllegalStateException");
        assertThat(headers.text(HeaderName.ERROR_MESSAGE)).contains("broken");
        assertThat(headers.text(HeaderName.ERROR_STACK)).get().asString().contains("DeadLetterFactoryTest");
        assertThat(headers.text(HeaderName.STAGE)).contains("timer");
        assertThat(headers.text(HeaderName.FAILED_AT)).contains("1000");
        assertThat(headers.text(HeaderName.FIRST_FAILED_AT)).contains("1000");
        assertThat(headers.text(HeaderName.ORIGIN_TOPIC)).contains("shop.raw.events");
        assertThat(headers.text(HeaderName.ORIGIN_PARTITION)).contains("3");
        assertThat(headers.text(HeaderName.ORIGIN_OFFSET)).contains("42");
        assertThat(headers.place(HeaderName.SEQ)).contains(new Place(1, 42));
        assertThat(headers.text(HeaderName.CE_TYPE)).contains("sales.order");
    }

    /** A released executor copies both into its reply, and a replay would bring them back. */
    @Test
    void dropsTheHeadersThatServeOnlyTheCounts() {
        Headers before = headers().put(HeaderName.DUE_SINCE, "1").build().with(HeaderName.ANNOUNCED, "true");
        RawRecord record = new RawRecord("t", 0, 1, Bytes.utf8("k"), null, before);

        Headers after = create(record, ErrorDetails.of("c", "m")).headers();

        assertThat(after.text(HeaderName.DUE_SINCE)).isEmpty();
        assertThat(after.text(HeaderName.ANNOUNCED)).isEmpty();
    }

    @Test
    void repeatedFailuresReplaceHeadersWithinSizeLimit() {
        String huge = "ü".repeat(50_000);
        Headers.Builder oversized = headers();
        for (HeaderName name : HeaderName.values()) {
            if (name.isDelivery() && name != HeaderName.SEQ) {
                oversized.put(name, "x".repeat(300));
            }
        }
        RawRecord record = new RawRecord("t", 0, 1, Bytes.utf8("k"), Bytes.utf8("payload"), oversized.build());
        OutgoingRecord deadLetter = create(record, new ErrorDetails("c", huge, huge));
        for (int failure = 0; failure < 20; failure++) {
            record = new RawRecord("t", 0, 1, Bytes.utf8("k"), Bytes.utf8("payload"), deadLetter.headers());
            deadLetter = create(record, new ErrorDetails("c", huge, huge));
        }
        assertThat(deadLetter.headers().deliveryBytes()).isLessThanOrEqualTo(HeaderName.MAX_DELIVERY_BYTES);
        long distinct = deadLetter.headers().entries().stream()
                .map(Headers.Entry::key)
                .distinct()
                .count();
        assertThat(deadLetter.headers().entries()).hasSize((int) distinct);
        assertThat(deadLetter.value()).isEqualTo(Bytes.utf8("payload"));
    }

    @Test
    void truncatesMessageAndStackTraceSeparately() {
        RawRecord record = new RawRecord(
                "t", 0, 1, Bytes.utf8("k"), Bytes.utf8("p"), headers().build());
        Headers headers = create(record, new ErrorDetails("c", "m".repeat(5_000), "s".repeat(50_000)))
                .headers();
        assertThat(headers.text(HeaderName.ERROR_MESSAGE)).get().asString().hasSize(1024);
        assertThat(headers.text(HeaderName.ERROR_STACK)).get().asString().hasSize(8 * 1024);
    }

    @Test
    void dropsStackTraceOfEarlierFailure() {
        RawRecord record = new RawRecord(
                "t",
                0,
                1,
                Bytes.utf8("k"),
                Bytes.utf8("p"),
                headers().put(HeaderName.ERROR_STACK, "of long ago").build());
        assertThat(create(record, ErrorDetails.of("NoRoute", "none")).headers().text(HeaderName.ERROR_STACK))
                .isEmpty();
    }

    @Test
    void addsKafkaStreamsErrorHeadersIfEnabled() {
        RawRecord record = new RawRecord(
                "shop.raw.events",
                3,
                42,
                Bytes.utf8("k"),
                Bytes.utf8("p"),
                headers().build());
        ErrorDetails error = new ErrorDetails("c", "m".repeat(5_000), "s".repeat(50_000));
        assertThat(create(record, error).headers().entries())
                .noneMatch(entry -> entry.key().startsWith("__streams"));

        Headers headers =
                create(record, error, new DeadLetterFormat(1 << 20, true)).headers();
        assertThat(headers.text("__streams.errors.exception")).contains("c");
        assertThat(headers.text("__streams.errors.message")).get().asString().hasSize(1024);
        assertThat(headers.text("__streams.errors.stacktrace")).get().asString().startsWith("sss");
        assertThat(headers.text("__streams.errors.topic")).contains("shop.raw.events");
        assertThat(headers.text("__streams.errors.partition")).contains("3");
        assertThat(headers.text("__streams.errors.offset")).contains("42");
        assertThat(headers.text(HeaderName.ERROR_STACK)).get().asString().hasSize(8 * 1024);
        assertThat(headers.deliveryBytes()).isLessThanOrEqualTo(HeaderName.MAX_DELIVERY_BYTES);
        assertThat(headers.forDestination().entries())
                .noneMatch(entry -> entry.key().startsWith("__streams"));
    }

    @Test
    void omitsPayloadThatDoesNotFit() {
        DeadLetterFormat format = new DeadLetterFormat(80 << 10, true);
        ErrorDetails error = new ErrorDetails("c".repeat(3_000), "m".repeat(5_000), "s".repeat(50_000));
        byte[] bytes = new byte[100 << 10];
        new Random(7).nextBytes(bytes);
        for (int size : List.of(0, 1, 60 << 10, 62 << 10, 80 << 10, 100 << 10)) {
            Bytes payload = Bytes.of(Arrays.copyOf(bytes, size));
            RawRecord record =
                    new RawRecord("t", 0, 1, Bytes.utf8("k"), payload, headers().build());
            OutgoingRecord deadLetter = create(record, error, format);
            assertThat(deadLetter.sizeOnWire()).isLessThanOrEqualTo(format.maxBytes());
            boolean hasPayload = deadLetter.headers().text(HeaderName.PAYLOAD).equals(Optional.of("inline"));
            assertThat(hasPayload).as("%d bytes", size).isEqualTo(size <= 62 << 10);
            assertThat(deadLetter.value()).isEqualTo(hasPayload ? payload : Bytes.of(new byte[0]));
            assertThat(deadLetter.headers().text(HeaderName.ORIGIN_OFFSET)).contains("1");
        }
    }

    @Test
    void fitsDespiteOversizedHeadersAndId() {
        DeadLetterFormat format = new DeadLetterFormat(80 << 10, true);
        String huge = "ü".repeat(100_000);
        Headers.Builder oversized = Headers.builder();
        for (HeaderName name : HeaderName.values()) {
            oversized.put(name, huge);
        }
        oversized.add("own", Bytes.utf8(huge)).add("tailrace-of-a-newer-release", Bytes.utf8(huge));
        RawRecord record = new RawRecord("t", 3, 1, Bytes.utf8(huge), Bytes.utf8(huge), oversized.build());
        DeadLetterCause cause = new DeadLetterCause(Reason.MALFORMED, 1, ErrorDetails.of("c", huge), "decode", null);
        OutgoingRecord deadLetter = new DeadLetterFactory("shop.events.dlq", format).create(record, huge, cause, 1_000);
        assertThat(deadLetter.sizeOnWire()).isLessThanOrEqualTo(format.maxBytes());
        assertThat(deadLetter.headers().deliveryBytes()).isLessThanOrEqualTo(HeaderName.MAX_DELIVERY_BYTES);
        assertThat(deadLetter.key()).isEqualTo(Bytes.utf8("t-3@1"));
        assertThat(deadLetter.headers().reason()).contains(Reason.MALFORMED);
        assertThat(deadLetter.headers().text(HeaderName.PAYLOAD)).contains("omitted");
        assertThat(deadLetter.headers().text(HeaderName.CONTENT_TYPE))
                .as("bare")
                .isEmpty();
    }

    private static Headers.Builder headers() {
        return Headers.builder()
                .put(HeaderName.CE_ID, "row")
                .put(HeaderName.CE_TYPE, "sales.order")
                .put(HeaderName.SEQ, "1");
    }

    private static OutgoingRecord create(RawRecord record, ErrorDetails error) {
        return create(record, error, new DeadLetterFormat(1 << 20, false));
    }

    private static OutgoingRecord create(RawRecord record, ErrorDetails error, DeadLetterFormat format) {
        DeadLetterCause cause = new DeadLetterCause(Reason.TIMER_ERROR, 2, error, "timer", new Place(1, 42));
        return new DeadLetterFactory("shop.events.dlq", format).create(record, "row", cause, 1_000);
    }
}

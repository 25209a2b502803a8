package io.tailrace.engine.mapping;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.StringLength;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.AbstractRecords;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecordSizeLimitTest {

    private static final RecordSizeLimit LIMIT = new RecordSizeLimit(64 * 1024);

    /** The producer rejects records by its own size estimate, so a lower estimate here would block the stream forever. */
    @Property(tries = 300)
    void neverUnderestimatesRecordSize(
            @ForAll @IntRange(min = 0, max = 70_000) int payload,
            @ForAll @IntRange(min = 1, max = 70_000) int key,
            @ForAll @StringLength(min = 1, max = 200) String header,
            @ForAll @IntRange(min = 0, max = 16_384) int headerValue) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, "id")
                .add(header, Bytes.of(new byte[headerValue]))
                .build();
        CapturedRecord record = new CapturedRecord("t", Bytes.of(new byte[key]), Bytes.of(new byte[payload]), headers);
        assertThat(RecordSizeLimit.sizeUpperBound(record)).isGreaterThanOrEqualTo(kafkaEstimate(record));
        CapturedRecord fitting = LIMIT.fit(record);
        assertThat(kafkaEstimate(fitting)).isLessThanOrEqualTo(LIMIT.maxBytes());
        assertThat(fitting.headers().text(HeaderName.CE_ID)).contains("id");
        if (kafkaEstimate(record) < LIMIT.maxBytes() - 1024) {
            assertThat(fitting).as("a record well below the limit is unchanged").isSameAs(record);
        }
    }

    @Property(tries = 100)
    void truncatesOversizedKeyAndHeaders(
            @ForAll @IntRange(max = 100_000) int id,
            @ForAll @IntRange(max = 100_000) int control,
            @ForAll @IntRange(max = 100_000) int subscription) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, "i".repeat(id))
                .put(HeaderName.CONTROL, "ü".repeat(control))
                .put(HeaderName.SUBSCRIPTION, "s".repeat(subscription))
                .build();
        CapturedRecord record = new CapturedRecord("t", Bytes.utf8("i".repeat(id)), null, headers);

        assertThat(kafkaEstimate(LIMIT.fit(record))).isLessThanOrEqualTo(LIMIT.maxBytes());
    }

    @Test
    void appliesLimitToExactByte() {
        int overhead = RecordSizeLimit.sizeUpperBound(record(0));
        assertThat(overhead)
                .as("estimate for a record without headers")
                .isGreaterThanOrEqualTo(kafkaEstimate(record(0)));
        assertThat(LIMIT.fit(record(LIMIT.maxBytes() - overhead)).value()).isNotNull();
        CapturedRecord omitted = LIMIT.fit(record(LIMIT.maxBytes() - overhead + 1));
        assertThat(omitted.value()).isNull();
        assertThat(omitted.headers().text(HeaderName.PAYLOAD)).contains("omitted");
        assertThat(omitted.headers().text(HeaderName.REASON)).contains("too-large");
    }

    private static CapturedRecord record(int payload) {
        return new CapturedRecord("t", Bytes.utf8("key"), Bytes.of(new byte[payload]), Headers.empty());
    }

    private static int kafkaEstimate(CapturedRecord record) {
        Bytes value = record.value();
        byte @Nullable [] bytes = value == null ? null : value.array();
        Header[] headers = KafkaHeaders.toKafka(record.headers()).toArray();
        return AbstractRecords.estimateSizeInBytesUpperBound(
                RecordBatch.CURRENT_MAGIC_VALUE,
                CompressionType.NONE,
                record.key().array(),
                bytes,
                headers);
    }
}

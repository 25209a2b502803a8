package io.tailrace.kafka.store;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import org.jspecify.annotations.Nullable;

/**
 * A consumed Kafka record, in the form in which the router passes and stores a row. The router never rewrites the key
 * or the payload; it adds delivery information as headers.
 *
 * @param key the ordering key, or else the row id; null only if Tailrace did not write the record
 * @param value the payload; null if it is SQL NULL or omitted
 * @param headers the application's headers and the delivery headers
 */
public record RawRecord(
        String topic,
        int partition,
        long offset,
        @Nullable Bytes key,
        @Nullable Bytes value,
        Headers headers) {

    /** Reads what {@link #writeTo} wrote. */
    public static RawRecord read(ByteReader in) {
        String topic = in.readString();
        int partition = in.readVarint();
        long offset = in.readVarlong();
        Bytes key = in.readNullableBytes();
        Bytes value = in.readNullableBytes();
        Headers.Builder headers = Headers.builder();
        for (int left = in.readVarint(); left > 0; left--) {
            headers.add(in.readString(), in.readNullableBytes());
        }
        return new RawRecord(topic, partition, offset, key, value, headers.build());
    }

    /** Writes this record within a longer value of a state store. */
    public void writeTo(ByteWriter out) {
        out.writeString(topic)
                .writeVarlong(partition)
                .writeVarlong(offset)
                .writeNullableBytes(key)
                .writeNullableBytes(value)
                .writeVarlong(headers.count());
        for (Headers.Entry entry : headers.entries()) {
            out.writeString(entry.key()).writeNullableBytes(entry.value());
        }
    }

    public boolean is(RecordKind kind) {
        return text(HeaderName.KIND).equals(kind.text());
    }

    public boolean has(HeaderName name) {
        return headers.has(name);
    }

    /** The value of a header; empty if it is missing. */
    public String text(HeaderName name) {
        String text = headers.textOrNull(name);
        return text == null ? "" : text;
    }

    public RawRecord with(Headers changed) {
        return new RawRecord(topic, partition, offset, key, value, changed);
    }

    /** Returns a record with the same key, the given headers and no payload. */
    public RawRecord withoutValue(Headers newHeaders) {
        return new RawRecord(topic, partition, offset, key, null, newHeaders);
    }

    /** The size of key, value and headers. */
    public int sizeInBytes() {
        return (key == null ? 0 : key.length()) + (value == null ? 0 : value.length()) + headers.sizeInBytes();
    }

    /** Where the row was first read, as {@code <topic>-<partition>@<offset>}. */
    public String origin() {
        return "%s-%s@%s"
                .formatted(
                        headers.text(HeaderName.ORIGIN_TOPIC).orElse(topic),
                        headers.text(HeaderName.ORIGIN_PARTITION).orElse(Integer.toString(partition)),
                        headers.text(HeaderName.ORIGIN_OFFSET).orElse(Long.toString(offset)));
    }
}

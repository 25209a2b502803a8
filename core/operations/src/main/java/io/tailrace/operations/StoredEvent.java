package io.tailrace.operations;

import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.postgres.format.HeadersColumn;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The headers and payload of an event, as read from the outbox table or the raw topic.
 *
 * @param headers without Tailrace's delivery headers
 * @param payload null if the event has none
 */
public record StoredEvent(Headers headers, @Nullable Bytes payload) {

    /** Returns empty if the payload was too large and was omitted from the raw record. */
    public static Optional<StoredEvent> of(ConsumerRecord<byte[], byte[]> record) {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        Bytes payload = record.value() == null ? null : Bytes.of(record.value());
        return headers.has(PayloadForm.OMITTED)
                ? Optional.empty()
                : Optional.of(new StoredEvent(headers.withoutDelivery(), payload));
    }

    /** Reads the payload and application headers of an outbox row. Returns empty if the headers cannot be parsed. */
    public static Optional<StoredEvent> of(ResultSet row) throws SQLException {
        String json = row.getString("payload");
        byte[] binary = row.getBytes("payload_binary");
        Bytes payload = json != null ? Bytes.utf8(json) : binary == null ? null : Bytes.of(binary);
        return readHeaders(row.getString("headers")).map(headers -> new StoredEvent(headers, payload));
    }

    /** Returns the headers that the engine takes from the column, or empty if its JSON cannot be read. */
    static Optional<Headers> readHeaders(@Nullable String json) {
        HeadersColumn column = HeadersColumn.parse(json);
        return column.isReadable() ? Optional.of(column.toHeaders()) : Optional.empty();
    }

    /** Whether a router with these contracts would refuse the payload. The headers must include the name. */
    public boolean violates(Contracts contracts) {
        Optional<RowName> name = RowName.event(headers.text(HeaderName.CE_TYPE).orElse(""))
                .name()
                .filter(contracts::covers);
        if (name.isEmpty() || Received.of(headers).isPresent()) {
            return false;
        }
        OptionalInt version = name.get().version(headers.intValue(HeaderName.CE_EVENTVERSION));
        String contentType = headers.textOrNull(HeaderName.CONTENT_TYPE);
        return version.isEmpty()
                || contracts
                        .check(name.get(), version.getAsInt(), contentType, payload)
                        .filter(Checked::isViolated)
                        .isPresent();
    }

    public int payloadBytes() {
        return payload == null ? 0 : payload.length();
    }
}

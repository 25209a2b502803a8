package io.tailrace.executor.scrub;

import io.tailrace.contract.header.Addresses;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.executor.scrub.ScrubTable.RowReference;
import io.tailrace.kafka.client.KafkaHeaders;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * A request to erase the secrets of a finished row.
 *
 * @param note the {@code done} record in Kafka; empty for a request that has waited in the {@link WaitingTable}
 * @param xid a transaction that may not be visible yet; empty if it is known to have ended
 * @param delivery empty for a command, and for a discarded dead letter, which no subscription will see
 */
record ScrubRequest(
        Optional<Note> note,
        boolean isCommand,
        RowReference row,
        SecretPaths paths,
        OptionalLong xid,
        Optional<Delivery> delivery) {

    /** @param timestampMillis the record's timestamp, in epoch milliseconds */
    record Note(TopicPartition partition, long offset, long timestampMillis) {}

    /**
     * What decides which subscriptions take a delivered event.
     *
     * @param isHistory see {@link Received#isHistory}
     */
    record Delivery(int version, List<String> addresses, boolean isHistory) {}

    /** Returns empty unless the record is a {@code done} record for a row of this source that has secrets. */
    static Optional<ScrubRequest> decode(ConsumerRecord<byte[], byte[]> record, String source, Secrets secrets) {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        boolean relevant = headers.kind().filter(RecordKind.DONE::equals).isPresent()
                && headers.text(HeaderName.CE_SOURCE).filter(source::equals).isPresent();
        if (!relevant) {
            return Optional.empty();
        }
        String name = headers.text(HeaderName.SUBSCRIBED_TYPE)
                .or(() -> headers.text(HeaderName.CE_TYPE))
                .orElse("");
        // Only records about commands carry a revision.
        boolean isCommand = headers.longValue(HeaderName.TURN).isPresent();
        SecretPaths paths = isCommand ? secrets.ofCommand(name) : secrets.ofEvent(name);
        if (paths.isEmpty()) {
            return Optional.empty();
        }
        UUID id;
        try {
            id = UUID.fromString(headers.text(HeaderName.CE_ID).orElse(""));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
        String key =
                record.key() == null ? id.toString() : Bytes.of(record.key()).utf8();
        return Optional.of(new ScrubRequest(
                Optional.of(new Note(
                        new TopicPartition(record.topic(), record.partition()), record.offset(), record.timestamp())),
                isCommand,
                new RowReference(id, name, key),
                paths,
                headers.longValue(HeaderName.XID),
                isCommand ? Optional.empty() : deliveryOf(name, headers)));
    }

    /** The request for a discarded dead letter has neither version nor xid. Releases up to 0.2.0 stored no version. */
    private static Optional<Delivery> deliveryOf(String name, Headers headers) {
        OptionalInt stated = headers.intValue(HeaderName.CE_EVENTVERSION);
        if (stated.isEmpty() && !headers.has(HeaderName.XID)) {
            return Optional.empty();
        }
        return Optional.of(new Delivery(
                RowName.event(name)
                        .name()
                        .map(valid -> valid.version(stated).orElse(1))
                        .orElse(1),
                headers.text(HeaderName.ADDRESSES).map(Addresses::parse).orElse(List.of()),
                Received.of(headers).filter(Received::isHistory).isPresent()));
    }

    UUID id() {
        return row.id();
    }

    String name() {
        return Objects.requireNonNull(row.name());
    }

    boolean hasWaited() {
        return note.isEmpty();
    }

    /** Defined for a request from Kafka. */
    Note requireNote() {
        return note.orElseThrow();
    }

    @Override
    public String toString() {
        return "rowId=%s kind=%s".formatted(row.id(), isCommand ? "command" : "event")
                + note.map(at -> " note=%s@%d".formatted(at.partition(), at.offset()))
                        .orElse("");
    }
}

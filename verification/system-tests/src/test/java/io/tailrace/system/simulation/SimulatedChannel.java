package io.tailrace.system.simulation;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.claim.InboxTable;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import java.time.Duration;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;

/**
 * The table and topics that a simulated executor uses, either for commands or for the subscription.
 *
 * @param name {@code commands} or the subscription's name
 * @param table the table in which rows are claimed
 * @param source the topic on which rows first arrive
 */
record SimulatedChannel(String name, RowTable table, String source) {

    /** The topic that the subscription reads. */
    static final String SUBSCRIBED_TOPIC = "c";

    private static final Topics TOPICS = SimulatedRouter.topics();

    /** Measured in real time, and long enough never to expire on a slow machine. */
    private static final Duration TIMEOUT = Duration.ofHours(1);

    private static final int GENERATION_SHIFT = 40;

    static SimulatedChannel ofCommands() {
        return new SimulatedChannel(Topics.COMMANDS, new CommandTable(TableNames.DEFAULT, TIMEOUT), TOPICS.commands());
    }

    static SimulatedChannel ofEvents() {
        String name = SimulatedRouter.SUBSCRIPTION;
        return new SimulatedChannel(
                name, new InboxTable(name, TableNames.DEFAULT, TIMEOUT), TOPICS.defaultDestination(SUBSCRIBED_TOPIC));
    }

    boolean isSubscription() {
        return !name.equals(Topics.COMMANDS);
    }

    String redelivery() {
        return TOPICS.redelivery(name);
    }

    String retry() {
        return TOPICS.retry(name);
    }

    /** Decodes a record as the real executor does. */
    DueRecord decode(TopicRecord record, int partition, long offset, int generation) {
        boolean redelivered = record.topic().equals(redelivery());
        Headers headers = record.headers();
        Place seq = headers.place(HeaderName.SEQ).orElseThrow();
        Place first = isSubscription() ? seq : new Place(seq.epoch(), ((long) generation << GENERATION_SHIFT) + offset);
        UUID id = UUID.fromString(headers.text(HeaderName.CE_ID).orElseThrow());
        ClaimRequest row = new ClaimRequest(
                id,
                SimulatedRawRecords.SOURCE,
                headers.text(HeaderName.CE_PARTITIONKEY).orElseThrow(),
                redelivered ? headers.place(HeaderName.PLACE).orElseThrow() : first,
                headers.intValue(HeaderName.TURN).orElse(0),
                OptionalLong.empty(),
                headers.kind().filter(RecordKind.BURY::equals).isPresent(),
                isSubscription() ? content(record, seq) : null);
        return new DueRecord(
                new TopicPartition(record.topic(), partition),
                offset,
                Objects.requireNonNullElse(record.key(), Bytes.utf8("")),
                record.value(),
                isSubscription() ? headers.with(HeaderName.PAYLOAD, "inline") : headers,
                redelivered,
                row);
    }

    private static EventContent content(TopicRecord record, Place seq) {
        return new EventContent(
                record.headers().text(HeaderName.CE_TYPE).orElseThrow(),
                1,
                record.value(),
                false,
                "application/json",
                null,
                Origin.NONE,
                new EventContent.RawMetadata(0, seq.offset(), 0),
                record.headers().kind().filter(RecordKind.REPLAY::equals).isPresent());
    }
}

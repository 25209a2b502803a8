package io.tailrace.system.simulation;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.Addresses;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.InboxTable;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.consumer.DueRecordDecoder.MalformedRecordException;
import io.tailrace.executor.consumer.EventDecoder;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;

/**
 * The table and topics that a simulated executor uses, either for commands or for the subscription.
 *
 * @param name {@code commands} or the subscription's name
 * @param table the table in which rows are claimed
 * @param source the topic on which rows first arrive
 */
record SimulatedChannel(String name, RowTable table, String source) {

    /** The context of the events that the subscription takes. */
    static final String SUBSCRIBED_TOPIC = "c";

    private static final Topics TOPICS = SimulatedRouter.topics();

    /** Measured in real time, and long enough never to expire on a slow machine. */
    private static final Duration TIMEOUT = Duration.ofHours(1);

    private static final int GENERATION_SHIFT = 40;

    private static final EventDecoder EVENTS = new EventDecoder(
            new SubscriptionConfig(SimulatedRouter.SUBSCRIPTION, List.of(SimulatedRouter.SUBSCRIBED)),
            TOPICS,
            SimulatedRawRecords.SOURCE,
            PartitionHistory.of(1),
            record ->
                    Addresses.contains(KafkaHeaders.text(record, HeaderName.ADDRESSES), SimulatedRouter.SUBSCRIPTION));

    static SimulatedChannel ofCommands() {
        return new SimulatedChannel(Topics.COMMANDS, new CommandTable(TableNames.DEFAULT, TIMEOUT), TOPICS.commands());
    }

    static SimulatedChannel ofEvents() {
        String name = SimulatedRouter.SUBSCRIPTION;
        return new SimulatedChannel(
                name, new InboxTable(name, TableNames.DEFAULT, TIMEOUT), TOPICS.subscriptionStream());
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

    /** Decodes an event with the executor's decoder, and a command as the executor does. */
    DueRecord decode(TopicRecord record, int partition, long offset, int generation) {
        if (isSubscription()) {
            return decodeEvent(record, partition, offset);
        }
        boolean redelivered = record.topic().equals(redelivery());
        Headers headers = record.headers();
        Place seq = headers.place(HeaderName.SEQ).orElseThrow();
        Place first = new Place(seq.epoch(), ((long) generation << GENERATION_SHIFT) + offset);
        UUID id = UUID.fromString(headers.text(HeaderName.CE_ID).orElseThrow());
        ClaimRequest row = new ClaimRequest(
                id,
                SimulatedRawRecords.SOURCE,
                headers.text(HeaderName.CE_PARTITIONKEY).orElseThrow(),
                redelivered ? headers.place(HeaderName.PLACE).orElseThrow() : first,
                headers.intValue(HeaderName.TURN).orElse(0),
                OptionalLong.empty(),
                headers.kind().filter(RecordKind.BURY::equals).isPresent(),
                null);
        return new DueRecord(
                new TopicPartition(record.topic(), partition),
                offset,
                Objects.requireNonNullElse(record.key(), Bytes.utf8("")),
                record.value(),
                headers,
                redelivered,
                row);
    }

    private static DueRecord decodeEvent(TopicRecord sent, int partition, long offset) {
        Bytes value = sent.value();
        ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(
                sent.topic(),
                partition,
                offset,
                0,
                TimestampType.CREATE_TIME,
                ConsumerRecord.NULL_SIZE,
                ConsumerRecord.NULL_SIZE,
                Objects.requireNonNull(sent.key()).array(),
                value == null ? null : value.array(),
                new RecordHeaders(KafkaHeaders.toKafka(sent.headers())),
                Optional.empty());
        if (!EVENTS.accepts(record)) {
            throw new IllegalStateException("the only subscription does not take " + sent);
        }
        try {
            return EVENTS.decode(record);
        } catch (MalformedRecordException e) {
            throw new IllegalStateException("the executor cannot read " + sent, e);
        }
    }
}

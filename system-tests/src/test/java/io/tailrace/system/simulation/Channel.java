package io.tailrace.system.simulation;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Kind;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.DeliveryTable;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.intake.DueRecord;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.Sent;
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
record Channel(String name, RowTable table, String source) {

    /** The topic that the subscription reads. */
    static final String HANDLED = "c";

    private static final Topics TOPICS = SimulatedRouter.topics();

    /** Measured in real time, and long enough never to expire on a slow machine. */
    private static final Duration LIMIT = Duration.ofHours(1);

    static Channel ofCommands() {
        return new Channel(Topics.COMMANDS, new CommandTable(TableNames.DEFAULT, LIMIT), TOPICS.commands());
    }

    static Channel ofEvents() {
        String name = SimulatedRouter.SUBSCRIPTION;
        return new Channel(
                name, new DeliveryTable(name, TableNames.DEFAULT, LIMIT), TOPICS.defaultDestination(HANDLED));
    }

    boolean isOfEvents() {
        return !name.equals(Topics.COMMANDS);
    }

    String redelivery() {
        return TOPICS.redelivery(name);
    }

    String retry() {
        return TOPICS.retry(name);
    }

    /** Decodes a record as the real executor does. */
    DueRecord read(Sent sent, int partition, long offset) {
        boolean released = sent.topic().equals(redelivery());
        Headers headers = sent.headers();
        Place seq = headers.place(HeaderName.SEQ).orElseThrow();
        Place first = isOfEvents() ? seq : new Place(seq.epoch(), offset);
        UUID id = UUID.fromString(headers.text(HeaderName.CE_ID).orElseThrow());
        ClaimRequest row = new ClaimRequest(
                id,
                Raw.SOURCE,
                headers.text(HeaderName.CE_PARTITIONKEY).orElseThrow(),
                released ? headers.place(HeaderName.PLACE).orElseThrow() : first,
                headers.smallNumber(HeaderName.TURN).orElse(0),
                OptionalLong.empty(),
                headers.kind().filter(Kind.BURY::equals).isPresent(),
                isOfEvents() ? content(sent, seq) : null);
        return new DueRecord(
                new TopicPartition(sent.topic(), partition),
                offset,
                Objects.requireNonNullElse(sent.key(), Bytes.utf8("")),
                sent.value(),
                isOfEvents() ? headers.with(HeaderName.PAYLOAD, "inline") : headers,
                released ? DueRecord.Arrival.REDELIVERED : DueRecord.Arrival.DIRECT,
                row);
    }

    private static EventContent content(Sent sent, Place seq) {
        return new EventContent(
                sent.headers().text(HeaderName.CE_TYPE).orElseThrow(),
                1,
                sent.value(),
                false,
                "application/json",
                null,
                Origin.NONE,
                new EventContent.Raw(0, seq.offset(), 0),
                sent.headers().kind().filter(Kind.REPLAY::equals).isPresent());
    }
}

package io.tailrace.router.topology;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.router.destination.RejectionTracker;
import io.tailrace.router.output.OutgoingRecord;
import io.tailrace.router.routing.BrokerRejection;
import io.tailrace.router.routing.DestinationLookup;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/**
 * Simulates destination topics that are unavailable or reject records. The router learns of rejected records only
 * through its real {@link RejectionTracker}.
 */
public final class SimulatedBroker implements DestinationLookup {

    private final LongSupplier millis;
    private final Set<String> down = new HashSet<>();
    private final Set<String> forbidden = new HashSet<>();
    private final Set<String> invalid = new HashSet<>();
    private RejectionTracker refusals;
    private RejectionTracker.ProducerTracker sender;

    /** @param millis the simulated time, without the router's clock skew */
    public SimulatedBroker(LongSupplier millis) {
        this.millis = millis;
        this.refusals = new RejectionTracker(millis);
        this.sender = refusals.newProducerTracker();
    }

    /** Reports the topic as unavailable. */
    public void makeUnavailable(String topic) {
        down.add(topic);
    }

    /** Makes the topic reject every record, although it is reported as writable. */
    public void forbid(String topic) {
        forbidden.add(topic);
    }

    /** Makes every destination reject the batch that contains this event. */
    public void refuse(String id) {
        invalid.add(id);
    }

    public void makeAvailable(String topic) {
        down.remove(topic);
        forbidden.remove(topic);
    }

    /** Accepts the event again, as if an operator had fixed the cause of its dead letter. */
    public void allow(String id) {
        invalid.remove(id);
    }

    /** Ends all topic faults. An invalid event stays invalid, so it must become a dead letter. */
    public void clearTopicFaults() {
        down.clear();
        forbidden.clear();
    }

    @Override
    public DestinationStatus of(String topic) {
        return refusals.rejectionOf(topic)
                .map(reason -> DestinationStatus.down(DestinationStatus.State.FORBIDDEN, reason))
                .orElse(
                        down.contains(topic)
                                ? DestinationStatus.down(DestinationStatus.State.UNAVAILABLE, "simulated")
                                : DestinationStatus.writable(1 << 20, 1));
    }

    @Override
    public Optional<BrokerRejection> rejectionOf(OutgoingRecord record) {
        return refusals.rejectionOf(record);
    }

    /** Clears the recorded refusals, which a router keeps only in memory. */
    void onRouterRestart() {
        refusals = new RejectionTracker(millis);
        sender = refusals.newProducerTracker();
    }

    /** Throws if a record of the transaction is refused. */
    void accept(List<TopicRecord> transaction) {
        for (TopicRecord sent : transaction) {
            if (forbidden.contains(sent.topic())) {
                throw failBatch(sent, transaction, new TopicAuthorizationException("simulated"));
            }
            if (sent.isDelivery()
                    && invalid.contains(sent.headers().text(HeaderName.CE_ID).orElse(""))) {
                throw failBatch(sent, transaction, new InvalidRecordException("simulated"));
            }
        }
    }

    /** Fails the whole batch and replaces the producer, as a new stream thread would. */
    private RuntimeException failBatch(TopicRecord cause, List<TopicRecord> transaction, RuntimeException error) {
        for (TopicRecord sent : sender.unbatched() ? List.of(cause) : transaction) {
            if (sent.topic().equals(cause.topic())) {
                sender.onSendFailure(
                        new ProducerRecord<>(
                                sent.topic(), 0, new byte[0], new byte[0], KafkaHeaders.toKafka(sent.headers())),
                        error);
            }
        }
        sender = refusals.newProducerTracker();
        return error;
    }
}

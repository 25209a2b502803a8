package io.tailrace.router.topology;

import io.tailrace.broker.KafkaHeaders;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.router.decide.Destination;
import io.tailrace.router.decide.Destinations;
import io.tailrace.router.decide.Refusal;
import io.tailrace.router.deliver.Outgoing;
import io.tailrace.router.topology.SimulatedRouter.Sent;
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
 * through its real {@link Refusals}.
 */
public final class SimulatedBroker implements Destinations {

    private final LongSupplier millis;
    private final Set<String> down = new HashSet<>();
    private final Set<String> forbidden = new HashSet<>();
    private final Set<String> invalid = new HashSet<>();
    private Refusals refusals;
    private Refusals.Sender sender;

    /** @param millis the simulated time, without the router's clock skew */
    public SimulatedBroker(LongSupplier millis) {
        this.millis = millis;
        this.refusals = new Refusals(millis);
        this.sender = refusals.sender();
    }

    /** Reports the topic as unavailable. */
    public void down(String topic) {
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

    public void up(String topic) {
        down.remove(topic);
        forbidden.remove(topic);
    }

    /** Accepts the event again, as if an operator had fixed the cause of its dead letter. */
    public void allow(String id) {
        invalid.remove(id);
    }

    /** Ends all topic faults. An invalid event stays invalid, so it must become a dead letter. */
    public void heal() {
        down.clear();
        forbidden.clear();
    }

    @Override
    public Destination of(String topic) {
        return refusals.of(topic)
                .map(why -> Destination.down(Destination.State.FORBIDDEN, why))
                .orElse(
                        down.contains(topic)
                                ? Destination.down(Destination.State.UNAVAILABLE, "simulated")
                                : Destination.writable(1 << 20));
    }

    @Override
    public Optional<Refusal> refusalOf(Outgoing record) {
        return refusals.of(record);
    }

    /** Clears the recorded refusals, which a router keeps only in memory. */
    void routerRestarts() {
        refusals = new Refusals(millis);
        sender = refusals.sender();
    }

    /** Throws if a record of the transaction is refused. */
    void accept(List<Sent> transaction) {
        for (Sent sent : transaction) {
            if (forbidden.contains(sent.topic())) {
                throw failed(sent, transaction, new TopicAuthorizationException("simulated"));
            }
            if (sent.isDelivery()
                    && invalid.contains(sent.headers().text(HeaderName.CE_ID).orElse(""))) {
                throw failed(sent, transaction, new InvalidRecordException("simulated"));
            }
        }
    }

    /** Fails the whole batch and replaces the producer, as a new stream thread would. */
    private RuntimeException failed(Sent cause, List<Sent> transaction, RuntimeException error) {
        for (Sent sent : sender.alone() ? List.of(cause) : transaction) {
            if (sent.topic().equals(cause.topic())) {
                sender.failed(
                        new ProducerRecord<>(
                                sent.topic(), 0, new byte[0], new byte[0], KafkaHeaders.to(sent.headers())),
                        error);
            }
        }
        sender = refusals.sender();
        return error;
    }
}

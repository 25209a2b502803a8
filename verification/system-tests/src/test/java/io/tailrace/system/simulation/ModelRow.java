package io.tailrace.system.simulation;

import io.tailrace.contract.name.Topics;
import io.tailrace.router.topology.SimulatedRouter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The simulation's model of one event or command: its scripted handler outcomes and its progress so far. */
final class ModelRow {

    final String name;

    final UUID id;
    final String key;
    final String script;

    /** Runs so far; each takes the next letter of the script. */
    int runs;

    /** Failures since the attempts were last reset. */
    int failures;

    /** Number of deliveries or committed handler runs. */
    int effects;

    /** The event's topic; empty for a command. */
    String topic = "";

    @Nullable
    ModelRow subscriptionRow;

    boolean cancelled;

    /** Whether the row was erased, or an operator has cancelled the event. */
    boolean mustNotRun;

    /** Whether a request to cancel the command has committed. A first attempt may still complete it. */
    boolean isCancelRequested;

    /** Whether the application requests the cancellation while the handler next runs. */
    boolean cancelsDuringRun;

    /** Whether an operator, the application or a failover has legitimately changed the row's order. */
    boolean reordered;

    /** When a command takes its place in the order of its key: at its commit, or at its time if that is later. */
    Instant dueAt = Instant.EPOCH;

    ModelRow(String name, UUID id, String key, String script) {
        this.name = name;
        this.id = id;
        this.key = key;
        this.script = script;
    }

    /** Consumes the next letter of the script. {@code .} means success. */
    char nextOutcome() {
        char letter = runs < script.length() ? script.charAt(runs) : '.';
        runs++;
        return letter;
    }

    boolean isEvent() {
        return !topic.isEmpty();
    }

    /** Returns the channel that would hold this event's dead letter. */
    String channel() {
        return topic.equals(SimulatedRouter.SUBSCRIPTION) ? topic : Topics.EVENTS;
    }

    /** Whether a handler processes the row, so that a failover can lose its effect. */
    boolean hasHandler() {
        return !isEvent() || topic.equals(SimulatedRouter.SUBSCRIPTION);
    }

    /** Derives a reproducible id, because ids order the rows that are due at the same time. */
    static UUID idOf(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the row that tracks the subscription's handling of this event. */
    ModelRow requireSubscriptionRow() {
        return Objects.requireNonNull(subscriptionRow, () -> name + " has no subscription");
    }

    @Override
    public String toString() {
        return name;
    }
}

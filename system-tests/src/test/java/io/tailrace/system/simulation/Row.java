package io.tailrace.system.simulation;

import io.tailrace.contract.name.Topics;
import io.tailrace.router.topology.SimulatedRouter;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** What the model knows of a row: what was wanted of it, and what has become of it. */
final class Row {

    final String name;

    final UUID id;
    final String key;
    final String script;

    /** Runs so far; each takes the next letter of the script. */
    int runs;

    /** Failures since it had a new budget. */
    int failures;

    /** Times that it was delivered, or that its effect has committed. */
    int effects;

    /** Where it goes, if it is an event. */
    String topic = "";

    @Nullable
    Row handler;

    boolean cancelled;

    /** An operator, the application or a failover has taken it out of its order. */
    boolean moved;

    Row(String name, UUID id, String key, String script) {
        this.name = name;
        this.id = id;
        this.key = key;
        this.script = script;
    }

    /** What the next run comes to: a letter of the script, or {@code .} when it goes well. */
    char run() {
        char letter = runs < script.length() ? script.charAt(runs) : '.';
        runs++;
        return letter;
    }

    boolean isEvent() {
        return !topic.isEmpty();
    }

    /** Whose dead letter this event would be: the subscription's or the router's. */
    String channel() {
        return topic.equals(SimulatedRouter.SUBSCRIPTION) ? topic : Topics.EVENTS;
    }

    /** Whether its effect is a commit of the database. */
    boolean isExecuted() {
        return !isEvent() || topic.equals(SimulatedRouter.SUBSCRIPTION);
    }

    /** The same in every run: ids decide the order of rows that are due together. */
    static UUID idOf(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }

    /** What the handler of a subscription makes of this event. */
    Row handled() {
        return Objects.requireNonNull(handler, () -> name + " is for no handler");
    }

    @Override
    public String toString() {
        return name;
    }
}

package io.tailrace.executor.handler;

import io.tailrace.contract.UserRoles;
import io.tailrace.contract.schedule.Occurrence;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * Gives an {@link ExternalHandler} the command's data, without a database connection. The data is the row's state when
 * it was claimed. Valid until the handler returns.
 */
public interface ExternalContext extends RowContext {

    /** Returns the run of a schedule that this command stands for; empty for any other command. */
    default Optional<Occurrence> occurrence() {
        return Occurrence.from(headers());
    }

    /** Returns the user roles of {@link #origin()} as a set. */
    default Set<String> roles() {
        return Set.copyOf(UserRoles.of(origin()).names());
    }

    /**
     * Publishes an event if this command completes. The event is serialized and checked at once, and is inserted in the
     * transaction that stores the success. After any other outcome it is dropped. It inherits {@link #origin()}, and has
     * {@link #id()} as its causation id.
     *
     * @param event an {@link io.tailrace.client.Event}, or an object with {@link io.tailrace.client.TailraceEvent}
     * @throws IllegalArgumentException if the event is invalid
     * @throws IllegalStateException if the handler has returned, or if it has a transaction and the insert has failed
     */
    void publish(Object event);

    /**
     * Schedules a command if this command completes, in the same way as {@link #publish} does for an event.
     *
     * @param command a {@link io.tailrace.client.Command}, or an object with {@link io.tailrace.client.TailraceCommand}
     */
    void schedule(Object command);

    /** Like {@link #schedule(Object)}, with a delay that counts from the insert. */
    void schedule(Object command, Duration delay);

    /** Like {@link #schedule(Object)}, to run no earlier than the given time. */
    void schedule(Object command, Instant runAt);
}

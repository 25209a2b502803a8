package io.tailrace.spring.events;

import io.tailrace.client.OutboxHook;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code publishEvent}. Either Tailrace or a forwarder writes its row, whichever comes first. It refers to
 * neither the event nor its JSON, because those are the weak keys under which it is kept. Thread-safe, because a
 * forwarder may be asynchronous.
 */
final class Publication {
    final String name;
    final Optional<String> key;
    final UUID payload;

    /** Whether {@code tailrace.application-events} is true, so that a write that only resembles the event is another event. */
    final boolean isStated;

    private final Class<?> type;
    private final int version;
    private final @Nullable String tenant;
    private final Thread publisher = Thread.currentThread();

    /** Null until Tailrace begins to write the row. Its value is empty if that write failed. */
    private volatile @Nullable CompletableFuture<Optional<UUID>> row;

    private State state = State.OPEN;

    private enum State {
        OPEN,
        FORWARDED,
        ROLLED_BACK
    }

    Publication(OutboxHook.View event, @Nullable String tenant, boolean isStated) {
        name = event.name();
        key = Optional.ofNullable(event.key());
        payload = digestOf(event.json());
        type = Objects.requireNonNull(event.source()).getClass();
        version = event.version();
        this.tenant = tenant;
        this.isStated = isStated;
    }

    /** Ignores the white space between the tokens of the JSON. */
    static UUID digestOf(@Nullable String json) {
        StringBuilder compact = new StringBuilder();
        boolean inString = false;
        boolean isEscaped = false;
        for (int i = 0; json != null && i < json.length(); i++) {
            char next = json.charAt(i);
            inString ^= next == '"' && !isEscaped;
            isEscaped = next == '\\' && !isEscaped;
            if (inString || next > ' ') {
                compact.append(next);
            }
        }
        return UUID.nameUUIDFromBytes(compact.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** A forwarder may lack the tenant, because it has another thread or its own client. */
    boolean allowsTenant(@Nullable String other) {
        return tenant == null || other == null || tenant.equals(other);
    }

    boolean allowsKey(@Nullable String other) {
        return other == null || key.map(other::equals).orElse(true);
    }

    /** An object of another class is another event, and so is another version. But 1 may only be a forwarder's default. */
    boolean allowsType(OutboxHook.View event) {
        Object source = event.source();
        return source == null ? event.version() == version || event.version() == 1 : source.getClass() == type;
    }

    synchronized boolean isOpen() {
        return state == State.OPEN;
    }

    boolean isOfThisThread() {
        return publisher == Thread.currentThread();
    }

    synchronized boolean needsRow() {
        return state == State.OPEN && row == null;
    }

    /** Returns whether Tailrace is to write the row. If so, {@link #endWrite} must follow. */
    synchronized boolean beginWrite() {
        boolean needed = needsRow();
        if (needed) {
            row = new CompletableFuture<>();
        }
        return needed;
    }

    /** Only the first call counts. */
    void endWrite(Optional<UUID> id) {
        Objects.requireNonNull(row).complete(id);
    }

    synchronized void undoWrite() {
        row = null;
    }

    /** Returns the id of the row that Tailrace has written, and waits for an INSERT that is under way. */
    Optional<UUID> writtenRow() {
        var written = row;
        return written == null ? Optional.empty() : written.join();
    }

    /** Pairs the publication with a write of the application. Returns false if it has one, or was rolled back. */
    boolean forward() {
        return change(State.OPEN, State.FORWARDED);
    }

    void undoForward() {
        change(State.FORWARDED, State.OPEN);
    }

    synchronized void rollBack() {
        state = State.ROLLED_BACK;
    }

    private synchronized boolean change(State from, State to) {
        if (state != from) {
            return false;
        }
        state = to;
        return true;
    }
}

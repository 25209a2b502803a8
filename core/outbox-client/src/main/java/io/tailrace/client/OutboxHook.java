package io.tailrace.client;

import io.tailrace.contract.record.Origin;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Lets a framework that writes events on an application's behalf see those that the application writes itself, so that
 * no event gets two rows. There is one observer for all clients, because applications and handlers' contexts create
 * their own. For Tailrace's own modules. Thread-safe.
 */
public final class OutboxHook {
    /** Ends the client's statements, so that the database does not note events that the observer has already seen. */
    static final String SQL_MARK = " /* tailrace-client */";

    private static volatile @Nullable Observer observer;

    /** Is called on the application's thread. */
    public interface Observer {
        /** Returns the id of the row that the event already has, or empty to let the client write it. */
        Optional<UUID> beforeWrite(View event);

        /** The client calls this form, with the tenant that the row would get. */
        default Optional<UUID> beforeWrite(View event, @Nullable String tenant) {
            return beforeWrite(event);
        }

        /** See {@link OutboxHook#hasRow}. */
        void hasRow(Object typed);
    }

    /**
     * What an observer sees of an event.
     *
     * @param name without a version suffix
     * @param source the object with {@link TailraceEvent} that it was made from
     * @param customized whether it has headers or a given id
     */
    public record View(
            String name,
            int version,
            @Nullable String key,
            @Nullable String json,
            @Nullable Object source,
            boolean customized) {
        public static View of(Event event) {
            Content content = event.content();
            return new View(
                    event.name().unversioned(),
                    event.name().version(event.version()).orElse(1),
                    content.key(),
                    content.payload().json(),
                    event.source(),
                    content.id() != null || !content.headers().isEmpty());
        }
    }

    private OutboxHook() {}

    public static void install(Observer only) {
        observer = only;
    }

    /** Reports that an object needs no further row, because it was read from one or is written in another form. */
    public static void hasRow(Object event) {
        Observer current = observer;
        if (current != null) {
            current.hasRow(event);
        }
    }

    /** Returns the origin that the outbox would give a row now. */
    public static Origin currentOrigin(Outbox outbox) {
        return outbox.currentOrigin();
    }

    /** Writes events with an origin that was taken earlier. The observer does not see them. */
    public static List<UUID> write(Outbox outbox, Connection connection, List<Event> events, Origin origin)
            throws SQLException {
        return outbox.write(connection, events, origin);
    }

    static Optional<UUID> beforeWrite(Event event, Origin origin) {
        Observer current = observer;
        return current == null ? Optional.empty() : current.beforeWrite(View.of(event), origin.tenantId());
    }
}

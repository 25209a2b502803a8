package io.tailrace.client;

import io.tailrace.contract.redact.JsonSyntax;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;

/**
 * An event or command that is serialized, checked and traced now, and inserted by a later transaction. Each factory throws
 * what the client's own method would throw before it reaches the database. For Tailrace's own modules. Immutable.
 */
public final class DeferredRow {

    private final RowWriter.Insert insert;

    private DeferredRow(Object given, RowWriter.Insert insert) {
        // A mapper writes valid JSON. The database would refuse any other text only when nobody can correct it any
        // more.
        String json = given instanceof Row<?> row ? row.content().payload().json() : null;
        if (json != null && !JsonSyntax.isValid(json)) {
            throw new IllegalArgumentException("the payload of " + given + " is not valid JSON");
        }
        this.insert = insert;
    }

    /** Takes an {@link Event}, or an object with {@link TailraceEvent}. */
    public static DeferredRow event(Outbox outbox, Object event) {
        return new DeferredRow(event, outbox.defer(outbox.event(event)));
    }

    /** Takes a {@link Command}, or an object with {@link TailraceCommand}. */
    public static DeferredRow command(Commands commands, Object command) {
        return command(commands, command, RunAt.NOW);
    }

    /** @param delay counts from the insert */
    public static DeferredRow command(Commands commands, Object command, Duration delay) {
        return command(commands, command, RunAt.after(delay));
    }

    public static DeferredRow command(Commands commands, Object command, Instant runAt) {
        return command(commands, command, RunAt.at(runAt));
    }

    private static DeferredRow command(Commands commands, Object command, RunAt runAt) {
        return new DeferredRow(command, commands.defer(commands.command(command), runAt));
    }

    /**
     * Inserts the row in the connection's transaction. It may be called again after a rollback.
     *
     * @throws DuplicateCommandException in the cases described by {@link OnDuplicate}
     */
    public void insert(Connection connection) throws SQLException {
        insert.into(connection);
    }
}

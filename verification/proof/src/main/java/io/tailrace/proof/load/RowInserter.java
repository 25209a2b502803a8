package io.tailrace.proof.load;

import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.proof.child.HandlerScript;
import io.tailrace.proof.child.ScriptedHandler;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Inserts the numbered events and commands of one writer with plain SQL, and returns their ids. Not thread-safe. */
public final class RowInserter {

    /** The writer number for rows that a crash test inserts outside its workload. */
    public static final int PROOF_WRITER = 100;

    /** The delay of commands that never become due during a proof. */
    public static final long FAR_AHEAD_MS = TimeUnit.DAYS.toMillis(7);

    /** The FROM clause of all other commands that are still pending, except those of schedules and of stopped keys. */
    public static final String PENDING_COMMANDS =
            "tailrace.internal_command WHERE status = 'PENDING' AND run_at < now() + interval '1 hour' AND "
                    + ScriptedHandler.IS_SCRIPTED
                    + " AND NOT EXISTS (SELECT FROM tailrace.internal_command h WHERE h.halts AND h.ordering_key = internal_command.ordering_key)";

    private static final String LARGE_PADDING = "x".repeat(3_000);

    private final int writer;
    private int events;
    private int commands;

    public RowInserter(int writer) {
        this.writer = writer;
    }

    /** @param large whether the payload exceeds the limit of the router proof's small topic */
    public String insertEvent(Connection connection, String name, @Nullable String key, boolean large)
            throws SQLException {
        RowId row = new RowId(RowId.Table.OUTBOX, writer, events++);
        String payload = "{\"number\": %d, \"more\": \"%s\"}".formatted(row.number(), large ? LARGE_PADDING : "");
        String sql = "INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload) VALUES (?, ?, ?, ?::json)";
        SqlRunner.execute(connection, sql, row.uuid(), name, key, payload);
        return row.uuid().toString();
    }

    public String insertCommand(Connection connection, @Nullable String key, long delayMs, HandlerScript script)
            throws SQLException {
        return insertCommand(connection, false, key, delayMs, script);
    }

    /** @param sharing whether the command may share a transaction */
    public String insertCommand(
            Connection connection, boolean sharing, @Nullable String key, long delayMs, HandlerScript script)
            throws SQLException {
        return insertCommand(
                connection, sharing ? ScriptedHandler.SHARING_COMMAND : ScriptedHandler.COMMAND, key, delayMs, script);
    }

    public String insertCommand(
            Connection connection, String name, @Nullable String key, long delayMs, HandlerScript script)
            throws SQLException {
        UUID id = new RowId(RowId.Table.COMMAND, writer, commands++).uuid();
        String sql = "INSERT INTO tailrace.internal_command (id, command_name, ordering_key, payload, run_at)"
                + " VALUES (?, ?, ?, ?::json, now() + ? * interval '1 ms')";
        SqlRunner.execute(connection, sql, id, name, key, script.toJson(), delayMs);
        return id.toString();
    }
}

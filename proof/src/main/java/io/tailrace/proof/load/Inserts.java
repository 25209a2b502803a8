package io.tailrace.proof.load;

import io.tailrace.embedded.harness.Sql;
import io.tailrace.proof.child.Job;
import io.tailrace.proof.child.Worker;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Inserts the numbered events and commands of one writer with plain SQL, and returns their ids. Not thread-safe. */
public final class Inserts {

    /** The writer number for rows that a crash test inserts outside its workload. */
    public static final int PROOF = 100;

    /** The delay of commands that never become due during a proof. */
    public static final long FAR_AHEAD_MS = TimeUnit.HOURS.toMillis(6);

    /** The FROM clause of all other commands that are still pending. */
    public static final String PENDING_COMMANDS =
            "tailrace.internal_command WHERE status = 'PENDING' AND run_at < now() + interval '1 hour'";

    private static final String LARGE = "x".repeat(3_000);

    private final int writer;
    private int events;
    private int commands;

    public Inserts(int writer) {
        this.writer = writer;
    }

    /** @param large whether the payload exceeds the limit of the router proof's small topic */
    public String event(Connection connection, String name, @Nullable String key, boolean large) throws SQLException {
        RowId row = new RowId(RowId.Table.OUTBOX, writer, events++);
        String payload = "{\"number\": %d, \"more\": \"%s\"}".formatted(row.number(), large ? LARGE : "");
        String sql = "INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload) VALUES (?, ?, ?, ?::json)";
        Sql.execute(connection, sql, row.uuid(), name, key, payload);
        return row.uuid().toString();
    }

    public String command(Connection connection, @Nullable String key, long delayMs, Job job) throws SQLException {
        UUID id = new RowId(RowId.Table.COMMAND, writer, commands++).uuid();
        String sql = "INSERT INTO tailrace.internal_command (id, command_name, ordering_key, payload, run_at)"
                + " VALUES (?, ?, ?, ?::json, now() + ? * interval '1 ms')";
        Sql.execute(connection, sql, id, Worker.COMMAND, key, job.json(), delayMs);
        return id.toString();
    }
}

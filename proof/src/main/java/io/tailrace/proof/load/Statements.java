package io.tailrace.proof.load;

import static io.tailrace.embedded.harness.Sql.execute;

import io.tailrace.proof.load.RowId.Table;
import io.tailrace.proof.load.Workload.Did;
import java.io.IOException;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.postgresql.PGConnection;

/**
 * Runs one writer's random statements in the caller's transaction. Each row takes the next number, even if it is rolled
 * back.
 */
final class Statements {

    /** Large enough that an engine batch ends inside the COPY. */
    private static final int LARGE_COPY = 10_000;

    /** Large copies are rare in the mixed workload, or they would use the whole allowance. */
    private static final int ONE_LARGE_IN = 25;

    private static final int ONE_LARGE_IN_COPIES = 3;

    /** Fills at most a few pages. */
    private static final int SMALL_COPY = 300;

    private static final int KEYS = 5;

    private static final String COLUMNS = "(id, event_name, ordering_key, payload)";

    /**
     * Lists every column that has a volatile default. Only then does PostgreSQL write a page of rows as one WAL record,
     * so that they share an LSN.
     */
    private static final String COPIED = "(id, event_name, ordering_key, payload, occurred_at)";

    private final Writers writers;
    private final EnumCounts<Did> counts;
    private final int writer;
    private final Random random;
    private final int[] next = new int[Table.values().length];

    Statements(Writers writers, EnumCounts<Did> counts, int writer, Random random) {
        this.writers = writers;
        this.counts = counts;
        this.writer = writer;
        this.random = random;
    }

    void any(Connection connection) throws SQLException, IOException {
        int choice = random.nextInt(40);
        if (choice < 16) {
            insert(connection);
        } else if (choice < 22) {
            insertMany(connection, 2 + random.nextInt(40));
        } else if (choice < 26) {
            copy(connection, random.nextInt(ONE_LARGE_IN) == 0);
        } else if (choice < 31) {
            savepoint(connection);
        } else if (choice < 34) {
            emit(connection);
        } else if (choice < 36) {
            message(connection);
        } else {
            command(connection);
        }
    }

    void insert(Connection connection) throws SQLException {
        String sql = "INSERT INTO tailrace.outbox " + COLUMNS + " VALUES (?::uuid, 'proof.row', ?, ?::json)";
        RowId row = take(Table.OUTBOX);
        execute(connection, sql, row.uuid(), key(row), payload(row));
        counts.add(Did.INSERTS);
        writers.used(1);
    }

    void insertMany(Connection connection, int rows) throws SQLException {
        List<String> values = new ArrayList<>();
        for (int i = 0; i < rows; i++) {
            RowId row = take(Table.OUTBOX);
            values.add("('%s', 'proof.row', '%s', '%s')".formatted(row.uuid(), key(row), payload(row)));
        }
        execute(connection, "INSERT INTO tailrace.outbox " + COLUMNS + " VALUES " + String.join(",", values));
        counts.add(Did.MULTI_ROW_INSERTS);
        writers.used(rows);
    }

    void copy(Connection connection) throws SQLException, IOException {
        copy(connection, random.nextInt(ONE_LARGE_IN_COPIES) == 0);
    }

    private void copy(Connection connection, boolean large) throws SQLException, IOException {
        int rows = large ? LARGE_COPY : 1 + random.nextInt(SMALL_COPY);
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < rows; i++) {
            RowId row = take(Table.OUTBOX);
            lines.append("%s\tproof.row\t%s\t%s\tnow%n".formatted(row.uuid(), key(row), payload(row)));
        }
        connection
                .unwrap(PGConnection.class)
                .getCopyAPI()
                .copyIn("COPY tailrace.outbox " + COPIED + " FROM STDIN", new StringReader(lines.toString()));
        counts.add(large ? Did.COPIES_OF_10000 : Did.COPIES);
        writers.used(rows);
    }

    private void savepoint(Connection connection) throws SQLException {
        insert(connection);
        Savepoint savepoint = connection.setSavepoint();
        insertMany(connection, 3);
        if (random.nextInt(4) > 0) {
            connection.rollback(savepoint);
            counts.add(Did.SAVEPOINTS_ROLLED_BACK);
        } else {
            connection.releaseSavepoint(savepoint);
        }
        insert(connection);
    }

    /**
     * Emits events as WAL messages, and sometimes rolls them back. They leave no outbox row, so the same transaction
     * stores their ids in a table that is not captured.
     */
    private void emit(Connection connection) throws SQLException {
        int events = 1 + random.nextInt(random.nextInt(5) == 0 ? SMALL_COPY : 20);
        Savepoint savepoint = connection.setSavepoint();
        List<String> calls = new ArrayList<>();
        for (int i = 0; i < events; i++) {
            RowId row = take(Table.OUTBOX);
            calls.add("(tailrace.emit('proof.message', '%s', '%s', id => '%s'))"
                    .formatted(key(row), payload(row), row.uuid()));
        }
        execute(connection, "INSERT INTO " + Workload.EMITTED + " (id) VALUES " + String.join(",", calls));
        counts.add(Did.EVENTS_EMITTED);
        writers.used(events);
        if (random.nextInt(4) == 0) {
            connection.rollback(savepoint);
            counts.add(Did.SAVEPOINTS_ROLLED_BACK);
        }
    }

    /**
     * Emits a WAL message that must not become a record: transactional or not, with the heartbeat prefix or a foreign
     * one.
     */
    private void message(Connection connection) throws SQLException {
        boolean transactional = random.nextInt(4) > 0;
        String prefix = random.nextBoolean() ? "tailrace.heartbeat" : "somebody.else";
        execute(
                connection,
                "SELECT pg_logical_emit_message(%s, '%s', 'of somebody else')".formatted(transactional, prefix));
        counts.add(Did.MESSAGES);
    }

    /**
     * Inserts a command and sometimes cancels it in the same transaction. The cancellation is a second record, from a
     * WAL message.
     */
    private void command(Connection connection) throws SQLException {
        RowId row = take(Table.COMMAND);
        execute(
                connection,
                "INSERT INTO tailrace.internal_command (id, command_name, ordering_key, payload, run_at)"
                        + " VALUES ('%s', 'prove', '%s', '%s', now() + interval '1 hour')"
                                .formatted(row.uuid(), key(row), payload(row)));
        counts.add(Did.COMMANDS);
        writers.used(1);
        if (random.nextInt(3) == 0) {
            execute(connection, "SELECT tailrace.cancel_command('" + row.uuid() + "')");
            counts.add(Did.CANCELLATIONS);
            writers.used(1);
        }
    }

    private RowId take(Table table) {
        return new RowId(table, writer, next[table.ordinal()]++);
    }

    private String key(RowId row) {
        return writer + "/" + row.number() % KEYS;
    }

    private static String payload(RowId row) {
        return "{\"number\": " + row.number() + "}";
    }
}

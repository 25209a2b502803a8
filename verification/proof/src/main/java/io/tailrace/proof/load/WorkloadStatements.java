package io.tailrace.proof.load;

import static io.tailrace.localservers.harness.SqlRunner.execute;

import io.tailrace.proof.load.EngineWorkload.Operation;
import io.tailrace.proof.load.RowId.Table;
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
final class WorkloadStatements {

    /** Large enough that an engine batch ends inside the COPY. */
    private static final int LARGE_COPY_ROWS = 10_000;

    /** Large copies are rare in the mixed workload, or they would use the whole allowance. */
    private static final int ONE_LARGE_IN = 25;

    private static final int ONE_LARGE_IN_COPIES = 3;

    /** Fills at most a few pages. */
    private static final int MAX_SMALL_COPY_ROWS = 300;

    private static final int KEYS = 5;

    private static final String COLUMNS = "(id, event_name, ordering_key, payload)";

    /**
     * Lists every column that has a volatile default. Only then does PostgreSQL write a page of rows as one WAL record,
     * so that they share an LSN.
     */
    private static final String COPY_COLUMNS = "(id, event_name, ordering_key, payload, occurred_at)";

    private final WriterPool writers;
    private final EnumCounts<Operation> counts;
    private final int writer;
    private final Random random;
    private final int[] next = new int[Table.values().length];

    WorkloadStatements(WriterPool writers, EnumCounts<Operation> counts, int writer, Random random) {
        this.writers = writers;
        this.counts = counts;
        this.writer = writer;
        this.random = random;
    }

    void runRandom(Connection connection) throws SQLException, IOException {
        int choice = random.nextInt(40);
        if (choice < 16) {
            insert(connection);
        } else if (choice < 22) {
            insertMany(connection, 2 + random.nextInt(40));
        } else if (choice < 26) {
            copy(connection, random.nextInt(ONE_LARGE_IN) == 0);
        } else if (choice < 31) {
            insertWithSavepoint(connection);
        } else if (choice < 34) {
            emitEvents(connection);
        } else if (choice < 36) {
            emitIgnoredMessage(connection);
        } else {
            insertCommand(connection);
        }
    }

    void insert(Connection connection) throws SQLException {
        String sql = "INSERT INTO tailrace.outbox " + COLUMNS + " VALUES (?::uuid, 'proof.row', ?, ?::json)";
        RowId row = nextId(Table.OUTBOX);
        execute(connection, sql, row.uuid(), key(row), payload(row));
        counts.add(Operation.INSERTS);
        writers.consumeAllowance(1);
    }

    void insertMany(Connection connection, int rows) throws SQLException {
        List<String> values = new ArrayList<>();
        for (int i = 0; i < rows; i++) {
            RowId row = nextId(Table.OUTBOX);
            values.add("('%s', 'proof.row', '%s', '%s')".formatted(row.uuid(), key(row), payload(row)));
        }
        execute(connection, "INSERT INTO tailrace.outbox " + COLUMNS + " VALUES " + String.join(",", values));
        counts.add(Operation.MULTI_ROW_INSERTS);
        writers.consumeAllowance(rows);
    }

    void copy(Connection connection) throws SQLException, IOException {
        copy(connection, random.nextInt(ONE_LARGE_IN_COPIES) == 0);
    }

    private void copy(Connection connection, boolean large) throws SQLException, IOException {
        int rows = large ? LARGE_COPY_ROWS : 1 + random.nextInt(MAX_SMALL_COPY_ROWS);
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < rows; i++) {
            RowId row = nextId(Table.OUTBOX);
            lines.append("%s\tproof.row\t%s\t%s\tnow%n".formatted(row.uuid(), key(row), payload(row)));
        }
        connection
                .unwrap(PGConnection.class)
                .getCopyAPI()
                .copyIn("COPY tailrace.outbox " + COPY_COLUMNS + " FROM STDIN", new StringReader(lines.toString()));
        counts.add(large ? Operation.COPIES_OF_10000 : Operation.COPIES);
        writers.consumeAllowance(rows);
    }

    private void insertWithSavepoint(Connection connection) throws SQLException {
        insert(connection);
        Savepoint savepoint = connection.setSavepoint();
        insertMany(connection, 3);
        if (random.nextInt(4) > 0) {
            connection.rollback(savepoint);
            counts.add(Operation.SAVEPOINTS_ROLLED_BACK);
        } else {
            connection.releaseSavepoint(savepoint);
        }
        insert(connection);
    }

    /**
     * Emits events as WAL messages, and sometimes rolls them back. They leave no outbox row, so the same transaction
     * stores their ids in a table that is not captured.
     */
    private void emitEvents(Connection connection) throws SQLException {
        int events = 1 + random.nextInt(random.nextInt(5) == 0 ? MAX_SMALL_COPY_ROWS : 20);
        Savepoint savepoint = connection.setSavepoint();
        List<String> calls = new ArrayList<>();
        for (int i = 0; i < events; i++) {
            RowId row = nextId(Table.OUTBOX);
            calls.add("(tailrace.emit('proof.message', '%s', '%s', id => '%s'))"
                    .formatted(key(row), payload(row), row.uuid()));
        }
        execute(connection, "INSERT INTO " + EngineWorkload.EMITTED_TABLE + " (id) VALUES " + String.join(",", calls));
        counts.add(Operation.EVENTS_EMITTED);
        writers.consumeAllowance(events);
        if (random.nextInt(4) == 0) {
            connection.rollback(savepoint);
            counts.add(Operation.SAVEPOINTS_ROLLED_BACK);
        }
    }

    /**
     * Emits a WAL message that must not become a record: transactional or not, with the heartbeat prefix or a foreign
     * one.
     */
    private void emitIgnoredMessage(Connection connection) throws SQLException {
        boolean transactional = random.nextInt(4) > 0;
        String prefix = random.nextBoolean() ? "tailrace.heartbeat" : "somebody.else";
        execute(
                connection,
                "SELECT pg_logical_emit_message(%s, '%s', 'of somebody else')".formatted(transactional, prefix));
        counts.add(Operation.MESSAGES);
    }

    /**
     * Inserts a command and sometimes cancels it in the same transaction. The cancellation is a second record, from a
     * WAL message.
     */
    private void insertCommand(Connection connection) throws SQLException {
        RowId row = nextId(Table.COMMAND);
        execute(
                connection,
                "INSERT INTO tailrace.internal_command (id, command_name, ordering_key, payload, run_at)"
                        + " VALUES ('%s', 'prove', '%s', '%s', now() + interval '1 hour')"
                                .formatted(row.uuid(), key(row), payload(row)));
        counts.add(Operation.COMMANDS);
        writers.consumeAllowance(1);
        if (random.nextInt(3) == 0) {
            execute(connection, "SELECT tailrace.cancel_command('" + row.uuid() + "')");
            counts.add(Operation.CANCELLATIONS);
            writers.consumeAllowance(1);
        }
    }

    @SuppressWarnings("EnumOrdinal") // An index into an array in memory.
    private RowId nextId(Table table) {
        return new RowId(table, writer, next[table.ordinal()]++);
    }

    private String key(RowId row) {
        return writer + "/" + row.number() % KEYS;
    }

    private static String payload(RowId row) {
        return "{\"number\": " + row.number() + "}";
    }
}

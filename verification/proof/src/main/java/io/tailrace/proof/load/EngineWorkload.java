package io.tailrace.proof.load;

import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Random;

/**
 * Writes random transactions during the engine's crash test. Each writer has its own ordering keys and numbers its rows
 * in commit order. If the reply to a commit is lost, the tables show the outcome at the end.
 */
public final class EngineWorkload implements WriterPool.Writer {

    /** The table with the ids of events that are logical messages and leave no outbox row. */
    public static final String EMITTED_TABLE = "proof_emitted";

    private static final int WRITERS = 8;
    private static final int MAX_PAUSE_MS = 15;
    private static final int IDLE_MS = 3;

    /** The operations that the writers count. */
    enum Operation {
        COMMITS,
        ROLLBACKS,
        TWO_PHASE_COMMITS,
        SAVEPOINTS_ROLLED_BACK,
        INSERTS,
        MULTI_ROW_INSERTS,
        COPIES,
        COPIES_OF_10000,
        MESSAGES,
        EVENTS_EMITTED,
        COMMANDS,
        CANCELLATIONS,
        LOST_CONNECTIONS
    }

    private final WriterPool writers;
    private final EnumCounts<Operation> counts;
    private final WorkloadKind kind;
    private final Random random;
    private final WorkloadStatements statements;
    private final String preparedPrefix;
    private int prepared;

    private EngineWorkload(
            WriterPool writers, EnumCounts<Operation> counts, WorkloadKind kind, int number, Random random) {
        this.writers = writers;
        this.counts = counts;
        this.kind = kind;
        this.random = random;
        this.statements = new WorkloadStatements(writers, counts, number, random);
        this.preparedPrefix = "proof-" + number + "-";
    }

    /** Starts the writers, which wait for an allowance. Returns their live counts. */
    public static EnumCounts<?> start(SqlRunner sql, WriterPool writers, WorkloadKind kind) throws SQLException {
        sql.execute("CREATE TABLE " + EMITTED_TABLE + " (id uuid)");
        EnumCounts<Operation> counts = new EnumCounts<>(Operation.class);
        writers.start(WRITERS, (number, random) -> new EngineWorkload(writers, counts, kind, number, random));
        return counts;
    }

    @Override
    public void step(Connection connection) throws SQLException, IOException {
        if (writers.allowance() <= 0) {
            Wait.millis(IDLE_MS);
            return;
        }
        int extraStatements = kind == WorkloadKind.SINGLE ? 0 : random.nextInt(kind == WorkloadKind.COPY ? 3 : 5);
        for (int i = 0; i <= extraStatements; i++) {
            switch (kind) {
                case SINGLE -> statements.insert(connection);
                case COPY -> statements.copy(connection);
                case MIXED -> statements.runRandom(connection);
            }
            // Lets other writers commit in between.
            Wait.millis(random.nextInt(MAX_PAUSE_MS));
        }
        int ending = random.nextInt(kind == WorkloadKind.SINGLE ? 20 : 10);
        if (ending == 0) {
            connection.rollback();
            counts.add(Operation.ROLLBACKS);
        } else if (ending == 1) {
            String id = preparedPrefix + ++prepared;
            SqlRunner.execute(connection, "PREPARE TRANSACTION '" + id + "'");
            connection.setAutoCommit(true);
            Wait.millis(random.nextInt(MAX_PAUSE_MS));
            commitPrepared(connection, id);
        } else {
            connection.commit();
            counts.add(Operation.COMMITS);
        }
    }

    /** Commits the transactions that are still prepared, as a transaction manager does after a crash. */
    @Override
    public void recover(Connection connection) throws SQLException {
        String query = "SELECT gid FROM pg_prepared_xacts WHERE starts_with(gid, '" + preparedPrefix + "')";
        for (String id : SqlRunner.list(connection, query, row -> row.getString(1))) {
            commitPrepared(connection, id);
        }
    }

    @Override
    public void connectionLost(SQLException cause) {
        counts.add(Operation.LOST_CONNECTIONS);
    }

    private void commitPrepared(Connection connection, String id) throws SQLException {
        SqlRunner.execute(connection, "COMMIT PREPARED '" + id + "'");
        counts.add(Operation.TWO_PHASE_COMMITS);
    }
}

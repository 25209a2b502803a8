package io.tailrace.proof.router;

import io.tailrace.embedded.harness.Wait;
import io.tailrace.proof.child.Job;
import io.tailrace.proof.load.Inserts;
import io.tailrace.proof.load.Writers;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Random;

/**
 * A writer of the router's proof, with its own ordering keys, at a pace that one router keeps up with. Most rows are delivered at once.
 * Some fail at first, become dead letters or wait for a deleted topic; some are commands.
 */
record Load(int number, Random random, Inserts inserts) implements Writers.Writer {

    private static final int WRITERS = 4;
    private static final int KEYS_EACH = 15;
    private static final int MOST_ROWS = 8;
    private static final int LONGEST_PAUSE_MS = 100;
    private static final int LONGEST_RUN_AHEAD_MS = 4_000;

    static void start(Writers writers) {
        writers.start(WRITERS, (number, random) -> new Load(number, random, new Inserts(number)));
    }

    @Override
    public void step(Connection connection) throws SQLException {
        for (int rows = 1 + random.nextInt(MOST_ROWS); rows > 0; rows--) {
            row(connection, number + "/" + random.nextInt(KEYS_EACH));
        }
        if (random.nextInt(12) == 0) {
            connection.rollback();
        } else {
            connection.commit();
        }
        Wait.millis(random.nextInt(LONGEST_PAUSE_MS));
    }

    /** This proof has no database outage. */
    @Override
    public void connectionLost(SQLException cause) throws SQLException {
        throw cause;
    }

    private void row(Connection connection, String key) throws SQLException {
        int choice = random.nextInt(200);
        if (choice < 138) {
            inserts.event(connection, Names.SHOP, key, false);
        } else if (choice < 150) {
            inserts.event(connection, Names.SHOP, null, false);
        } else if (choice < 164) {
            inserts.event(connection, Names.SMALL, key, random.nextInt(8) == 0);
        } else if (choice < 176) {
            // Keys of their own: the others are to flow.
            inserts.event(connection, Names.AWAY, random.nextBoolean() ? "away/" + key : null, false);
        } else if (choice < 198) {
            command(connection, key);
        } else if (choice < 199) {
            inserts.event(connection, Names.VOID, key, false);
        } else {
            inserts.event(connection, Names.NO_NAME, key, false);
        }
    }

    /** Those of a key are due at once: only then is the order in which they become due that of their commits. */
    private void command(Connection connection, String key) throws SQLException {
        int choice = random.nextInt(20);
        if (choice < 10) {
            inserts.command(connection, key, 0, Job.WELL);
        } else if (choice < 12) {
            inserts.command(connection, key, 0, Job.failing(1 + random.nextInt(2)));
        } else if (choice < 19) {
            inserts.command(connection, null, 1 + random.nextInt(LONGEST_RUN_AHEAD_MS), Job.WELL);
        } else if (random.nextBoolean()) {
            inserts.command(connection, key, 0, new Job(0, 0, 0, Job.End.REJECTED));
        } else {
            inserts.command(connection, null, Inserts.FAR_AHEAD_MS, Job.WELL);
        }
    }
}

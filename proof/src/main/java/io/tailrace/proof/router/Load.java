package io.tailrace.proof.router;

import io.tailrace.embedded.harness.Wait;
import io.tailrace.proof.child.Job;
import io.tailrace.proof.load.Inserts;
import io.tailrace.proof.load.Writers;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Random;

/**
 * Inserts random events and commands during the router's crash test, at a rate that one router can handle. Each writer
 * has its own ordering keys. Most rows are delivered immediately. Some fail at first, become dead letters or wait for a
 * deleted topic.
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
            // Use separate keys, so that the deleted topic does not block other rows.
            inserts.event(connection, Names.AWAY, random.nextBoolean() ? "away/" + key : null, false);
        } else if (choice < 198) {
            command(connection, key);
        } else if (choice < 199) {
            inserts.event(connection, Names.VOID, key, false);
        } else {
            inserts.event(connection, Names.NO_NAME, key, false);
        }
    }

    /** Commands with a key are due immediately, so that they become due in commit order. */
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

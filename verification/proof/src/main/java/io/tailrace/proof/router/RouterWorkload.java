package io.tailrace.proof.router;

import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.child.HandlerScript;
import io.tailrace.proof.delivery.DeliveryChecker;
import io.tailrace.proof.load.RowInserter;
import io.tailrace.proof.load.WriterPool;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Random;

/**
 * Inserts random events and commands during the router's crash test, at a rate that one router can handle. Each writer
 * has its own ordering keys. Most rows are delivered immediately. Some fail at first, become dead letters or wait for a
 * deleted topic.
 *
 * <p>Each kill brings an allowance of rows. Beyond it the writers slow down, so that rows still flow during a takeover.
 * At a fixed rate, a slow machine would write more rows for each kill, need longer for each restore, and finally run
 * out of heap for the check.
 */
record RouterWorkload(int number, Random random, RowInserter inserts, WriterPool pool) implements WriterPool.Writer {

    /** About eight seconds of writing. */
    static final int ROWS_PER_KILL = 2_500;

    /** So that a short run meets each rare kind of row. */
    private static final int INITIAL_ROWS = 25_000;

    private static final int SLOWDOWN = 10;

    private static final int WRITERS = 4;
    private static final int KEYS_PER_WRITER = 15;
    private static final int MAX_ROWS = 8;
    private static final int MAX_PAUSE_MS = 100;
    private static final int MAX_DELAY_MS = 4_000;

    static void start(WriterPool writers) throws SQLException {
        writers.allow(INITIAL_ROWS);
        writers.start(
                WRITERS, (number, random) -> new RouterWorkload(number, random, new RowInserter(number), writers));
    }

    @Override
    public void step(Connection connection) throws SQLException {
        int rows = 1 + random.nextInt(MAX_ROWS);
        for (int row = 0; row < rows; row++) {
            insertRow(connection, number + "/" + random.nextInt(KEYS_PER_WRITER));
        }
        if (random.nextInt(12) == 0) {
            connection.rollback();
        } else {
            connection.commit();
        }
        long pauseMillis = random.nextInt(MAX_PAUSE_MS);
        if (pool.allowance() > 0) {
            pool.consumeAllowance(rows);
            Wait.millis(pauseMillis);
        } else {
            Wait.millis(pauseMillis * SLOWDOWN);
        }
    }

    /** This proof has no database outage. */
    @Override
    public void connectionLost(SQLException cause) throws SQLException {
        throw cause;
    }

    private void insertRow(Connection connection, String key) throws SQLException {
        int choice = random.nextInt(200);
        if (choice < 130) {
            inserts.insertEvent(connection, RouterProofNames.SHOP, key, false);
        } else if (choice < 138) {
            inserts.insertEvent(connection, RouterProofNames.SHOP, DeliveryChecker.STOPPING_KEYS + key, false);
        } else if (choice < 150) {
            inserts.insertEvent(connection, RouterProofNames.SHOP, null, false);
        } else if (choice < 164) {
            inserts.insertEvent(connection, RouterProofNames.SMALL, key, random.nextInt(8) == 0);
        } else if (choice < 176) {
            // Use separate keys, so that the deleted topic does not block other rows.
            inserts.insertEvent(
                    connection, RouterProofNames.DELETED, random.nextBoolean() ? "away/" + key : null, false);
        } else if (choice < 198) {
            insertCommand(connection, key);
        } else if (choice < 199) {
            inserts.insertEvent(connection, RouterProofNames.UNROUTED, DeliveryChecker.STOPPING_KEYS + key, false);
        } else {
            // Its key stays stopped, so no other row has it.
            inserts.insertEvent(connection, RouterProofNames.INVALID, "invalid/" + random.nextLong(), false);
        }
    }

    /** Commands with a key are due immediately, so that they become due in commit order. */
    private void insertCommand(Connection connection, String key) throws SQLException {
        int choice = random.nextInt(20);
        if (choice < 1) {
            inserts.insertCommand(connection, DeliveryChecker.STOPPING_KEYS + key, 0, HandlerScript.WELL);
        } else if (choice < 10) {
            inserts.insertCommand(connection, key, 0, HandlerScript.WELL);
        } else if (choice < 12) {
            inserts.insertCommand(connection, key, 0, HandlerScript.failing(1 + random.nextInt(2)));
        } else if (choice < 19) {
            inserts.insertCommand(connection, null, 1 + random.nextInt(MAX_DELAY_MS), HandlerScript.WELL);
        } else if (random.nextBoolean()) {
            inserts.insertCommand(
                    connection,
                    DeliveryChecker.STOPPING_KEYS + key,
                    0,
                    new HandlerScript(0, 0, 0, HandlerScript.FinalOutcome.REJECTED));
        } else {
            inserts.insertCommand(connection, null, RowInserter.FAR_AHEAD_MS, HandlerScript.WELL);
        }
    }
}

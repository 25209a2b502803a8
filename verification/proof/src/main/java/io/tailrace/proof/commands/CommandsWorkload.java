package io.tailrace.proof.commands;

import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.child.HandlerScript;
import io.tailrace.proof.child.HandlerScript.FinalOutcome;
import io.tailrace.proof.child.ScriptedHandler;
import io.tailrace.proof.delivery.DeliveryChecker;
import io.tailrace.proof.load.RowInserter;
import io.tailrace.proof.load.WriterPool;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Inserts random commands during the executor's crash test. Most are due immediately and succeed. Some are due later,
 * fail at first, snooze or become dead letters; some are rolled back or cancelled. Some may share a transaction.
 */
final class CommandsWorkload implements WriterPool.Writer {

    private static final int WRITERS = 4;
    private static final int KEYS_PER_WRITER = 15;
    private static final int MAX_ROWS = 5;
    private static final int MAX_PAUSE_MS = 120;
    private static final int MAX_DELAY_MS = 4_000;

    /** Prefix of the keys whose rows come from one writer and are due immediately. They must run in commit order. */
    private static final String IN_COMMIT_ORDER = "now/";

    private static final String HOT_KEY = "hot";

    private final WriterPool writers;
    private final AtomicLong rolledBack;
    private final int number;
    private final Random random;
    private final RowInserter inserts;
    private final List<String> toCancel = new ArrayList<>();

    private CommandsWorkload(WriterPool writers, AtomicLong rolledBack, int number, Random random) {
        this.writers = writers;
        this.rolledBack = rolledBack;
        this.number = number;
        this.random = random;
        this.inserts = new RowInserter(number);
    }

    /** Starts the writers, which wait for an allowance. Returns the live count of commands that were rolled back. */
    static AtomicLong start(WriterPool writers) {
        AtomicLong rolledBack = new AtomicLong();
        writers.start(WRITERS, (number, random) -> new CommandsWorkload(writers, rolledBack, number, random));
        return rolledBack;
    }

    static boolean isInCommitOrder(@Nullable String key) {
        return key != null && key.startsWith(IN_COMMIT_ORDER);
    }

    @Override
    public void step(Connection connection) throws SQLException {
        if (writers.allowance() > 0) {
            writeTransaction(connection);
        }
        Wait.millis(random.nextInt(MAX_PAUSE_MS));
    }

    private void writeTransaction(Connection connection) throws SQLException {
        int rows = 1 + random.nextInt(MAX_ROWS);
        // Consecutive commands of one key share a transaction even without a backlog. Half of these keys get other rows
        // too.
        boolean burst = rows > 2 && random.nextInt(3) == 0;
        String burstKey = IN_COMMIT_ORDER + number + "/" + random.nextInt(2 * KEYS_PER_WRITER);
        for (int i = 0; i < rows; i++) {
            if (random.nextInt(12) == 0) {
                Savepoint savepoint = connection.setSavepoint();
                insertRow(connection);
                connection.rollback(savepoint);
                rolledBack.incrementAndGet();
            }
            if (burst) {
                // Failures are rare, because an executor stops sharing after many rollbacks.
                HandlerScript script = random.nextInt(40) == 0 ? HandlerScript.failing(1) : HandlerScript.WELL;
                inserts.insertCommand(connection, true, burstKey, 0, script);
            } else {
                insertRow(connection);
            }
        }
        writers.consumeAllowance(rows);
        if (random.nextInt(10) == 0) {
            connection.rollback();
            rolledBack.addAndGet(rows);
        } else {
            connection.commit();
        }
    }

    private void insertRow(Connection connection) throws SQLException {
        String key = number + "/" + random.nextInt(KEYS_PER_WRITER);
        int choice = random.nextInt(200);
        if (choice < 8) {
            // The last replay follows a repair, so it frees every one of these keys.
            FinalOutcome outcome = random.nextInt(4) == 0 ? FinalOutcome.REJECTED : FinalOutcome.WELL;
            String stopping = DeliveryChecker.STOPPING_KEYS + number + "/" + random.nextInt(3);
            inserts.insertCommand(connection, stopping, 0, new HandlerScript(0, 0, 0, outcome));
        } else if (choice < 80) {
            inserts.insertCommand(connection, IN_COMMIT_ORDER + key, 0, HandlerScript.WELL);
        } else if (choice < 96) {
            inserts.insertCommand(connection, IN_COMMIT_ORDER + key, 0, HandlerScript.failing(1 + random.nextInt(2)));
        } else if (choice < 118) {
            inserts.insertCommand(
                    connection, null, 0, random.nextInt(6) == 0 ? HandlerScript.failing(1) : HandlerScript.WELL);
        } else if (choice < 148) {
            long delay = random.nextInt(MAX_DELAY_MS);
            inserts.insertCommand(
                    connection, random.nextBoolean(), random.nextInt(4) > 0 ? key : null, delay, HandlerScript.WELL);
        } else if (choice < 172) {
            inserts.insertCommand(
                    connection, HOT_KEY, 0, random.nextInt(40) == 0 ? HandlerScript.failing(1) : HandlerScript.WELL);
        } else if (choice < 180) {
            inserts.insertCommand(connection, key, 0, new HandlerScript(2, 0, 0, FinalOutcome.WELL));
        } else if (choice < 188) {
            inserts.insertCommand(connection, key, 0, new HandlerScript(0, 2, random.nextInt(2), FinalOutcome.WELL));
        } else if (choice < 191) {
            FinalOutcome[] poison = {FinalOutcome.REJECTED, FinalOutcome.EXHAUSTED, FinalOutcome.NEVER};
            inserts.insertCommand(
                    connection,
                    ScriptedHandler.CONTINUING_COMMAND,
                    key,
                    0,
                    new HandlerScript(0, 0, 0, poison[random.nextInt(3)]));
        } else {
            cancelAndSchedule(connection, key);
        }
    }

    /** Cancels an earlier command and schedules another to cancel, either long before or around its due time. */
    private void cancelAndSchedule(Connection connection, String key) throws SQLException {
        if (toCancel.size() > 2) {
            SqlRunner.execute(
                    connection,
                    "SELECT tailrace.cancel_command(?::uuid)",
                    toCancel.remove(random.nextInt(toCancel.size())));
        }
        long delay = random.nextBoolean() ? RowInserter.FAR_AHEAD_MS : random.nextInt(2_000);
        toCancel.add(inserts.insertCommand(connection, random.nextBoolean(), key, delay, HandlerScript.WELL));
    }
}

package io.tailrace.proof.commands;

import io.tailrace.embedded.harness.Sql;
import io.tailrace.embedded.harness.Wait;
import io.tailrace.proof.child.Job;
import io.tailrace.proof.child.Job.End;
import io.tailrace.proof.load.Inserts;
import io.tailrace.proof.load.Writers;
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
 * fail at first, snooze or become dead letters; some are rolled back or cancelled.
 */
final class Load implements Writers.Writer {

    private static final int WRITERS = 4;
    private static final int KEYS_EACH = 15;
    private static final int MOST_ROWS = 5;
    private static final int LONGEST_PAUSE_MS = 120;
    private static final int LONGEST_DELAY_MS = 4_000;

    /** Prefix of the keys whose rows come from one writer and are due immediately. They must run in commit order. */
    private static final String IN_COMMIT_ORDER = "now/";

    private static final String HOT = "hot";

    private final Writers writers;
    private final AtomicLong rolledBack;
    private final int number;
    private final Random random;
    private final Inserts inserts;
    private final List<String> toCancel = new ArrayList<>();

    private Load(Writers writers, AtomicLong rolledBack, int number, Random random) {
        this.writers = writers;
        this.rolledBack = rolledBack;
        this.number = number;
        this.random = random;
        this.inserts = new Inserts(number);
    }

    /** Starts the writers, which wait for an allowance. Returns the live count of commands that were rolled back. */
    static AtomicLong start(Writers writers) {
        AtomicLong rolledBack = new AtomicLong();
        writers.start(WRITERS, (number, random) -> new Load(writers, rolledBack, number, random));
        return rolledBack;
    }

    static boolean isInCommitOrder(@Nullable String key) {
        return key != null && key.startsWith(IN_COMMIT_ORDER);
    }

    @Override
    public void step(Connection connection) throws SQLException {
        if (writers.allowance() > 0) {
            transaction(connection);
        }
        Wait.millis(random.nextInt(LONGEST_PAUSE_MS));
    }

    private void transaction(Connection connection) throws SQLException {
        int rows = 1 + random.nextInt(MOST_ROWS);
        for (int i = 0; i < rows; i++) {
            if (random.nextInt(12) == 0) {
                Savepoint savepoint = connection.setSavepoint();
                row(connection);
                connection.rollback(savepoint);
                rolledBack.incrementAndGet();
            }
            row(connection);
        }
        writers.used(rows);
        if (random.nextInt(10) == 0) {
            connection.rollback();
            rolledBack.addAndGet(rows);
        } else {
            connection.commit();
        }
    }

    private void row(Connection connection) throws SQLException {
        String key = number + "/" + random.nextInt(KEYS_EACH);
        int choice = random.nextInt(200);
        if (choice < 80) {
            inserts.command(connection, IN_COMMIT_ORDER + key, 0, Job.WELL);
        } else if (choice < 96) {
            inserts.command(connection, IN_COMMIT_ORDER + key, 0, Job.failing(1 + random.nextInt(2)));
        } else if (choice < 118) {
            inserts.command(connection, null, 0, random.nextInt(6) == 0 ? Job.failing(1) : Job.WELL);
        } else if (choice < 148) {
            long delay = random.nextInt(LONGEST_DELAY_MS);
            inserts.command(connection, random.nextInt(4) > 0 ? key : null, delay, Job.WELL);
        } else if (choice < 172) {
            inserts.command(connection, HOT, 0, random.nextInt(40) == 0 ? Job.failing(1) : Job.WELL);
        } else if (choice < 180) {
            inserts.command(connection, key, 0, new Job(2, 0, 0, End.WELL));
        } else if (choice < 188) {
            inserts.command(connection, key, 0, new Job(0, 2, random.nextInt(2), End.WELL));
        } else if (choice < 191) {
            End[] poison = {End.REJECTED, End.EXHAUSTED, End.NEVER};
            inserts.command(connection, key, 0, new Job(0, 0, 0, poison[random.nextInt(3)]));
        } else {
            cancelled(connection, key);
        }
    }

    /** Cancels an earlier command and schedules another to cancel, either long before or around its due time. */
    private void cancelled(Connection connection, String key) throws SQLException {
        if (toCancel.size() > 2) {
            Sql.execute(
                    connection,
                    "SELECT tailrace.cancel_command(?::uuid)",
                    toCancel.remove(random.nextInt(toCancel.size())));
        }
        long delay = random.nextBoolean() ? Inserts.FAR_AHEAD_MS : random.nextInt(2_000);
        toCancel.add(inserts.command(connection, key, delay, Job.WELL));
    }
}

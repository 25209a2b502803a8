package io.tailrace.system;

import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import org.postgresql.PGConnection;

/**
 * Generates write load in background threads: interleaved transactions with single inserts, multi-row inserts, COPY and
 * rollbacks.
 *
 * <p>Each key belongs to one connection, so its payload numbers follow commit order. The writers stay a bounded number
 * of rows ahead of delivery, so that a kill always interrupts work in progress.
 */
final class BackgroundWriters implements AutoCloseable {

    private static final int THREADS = 3;
    private static final int KEYS_PER_CONNECTION = 4;
    private static final int MAX_UNDELIVERED_ROWS = 600;

    private final Stack stack;
    private final IntSupplier delivered;
    private final long seed;
    private final AtomicInteger numbers = new AtomicInteger();
    private final AtomicInteger committed = new AtomicInteger();
    private final AtomicReference<Exception> failure = new AtomicReference<>();
    private final List<Thread> threads = new ArrayList<>();
    private final Object monitor = new Object();
    private volatile boolean closed;

    /** @param delivered supplies the number of rows delivered so far */
    BackgroundWriters(Stack stack, IntSupplier delivered, long seed) {
        this.stack = stack;
        this.delivered = delivered;
        this.seed = seed;
    }

    BackgroundWriters start() {
        for (int i = 0; i < THREADS; i++) {
            int writer = i;
            Thread thread = new Thread(() -> run(writer), "writer-" + i);
            thread.setDaemon(true);
            threads.add(thread);
            thread.start();
        }
        return this;
    }

    int committed() {
        return committed.get();
    }

    /** Stops the writers after their current transactions and returns the total number of committed rows. */
    int finish() {
        close();
        Exception e = failure.get();
        if (e != null) {
            throw new IllegalStateException("a writer failed (seed " + seed + ")", e);
        }
        return committed.get();
    }

    @Override
    public void close() {
        closed = true;
        synchronized (monitor) {
            monitor.notifyAll();
        }
        for (Thread thread : threads) {
            try {
                thread.join(30_000);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void run(int writer) {
        Random random = new Random(seed + writer);
        try (Connection longTransaction = stack.connect();
                Connection shortTransaction = stack.connect()) {
            longTransaction.setAutoCommit(false);
            shortTransaction.setAutoCommit(false);
            while (!closed) {
                // The long transaction spans several short ones. It stays open while waiting for deliveries, and thus
                // across kills.
                int rows = write(longTransaction, writer + "a", random);
                for (int i = random.nextInt(4); i >= 0; i--) {
                    int more = write(shortTransaction, writer + "b", random);
                    commitOrRollBack(shortTransaction, more, random);
                }
                waitForDeliveries();
                rows += write(longTransaction, writer + "a", random);
                commitOrRollBack(longTransaction, rows, random);
            }
        } catch (SQLException | IOException | InterruptedException | RuntimeException e) {
            failure.set(e);
        }
    }

    /** Writes rows and returns their number, excluding those rolled back to a savepoint. */
    private int write(Connection connection, String keyPrefix, Random random) throws SQLException, IOException {
        int rows = insertRandomRows(connection, keyPrefix, random);
        if (random.nextInt(4) == 0) {
            Savepoint savepoint = connection.setSavepoint();
            insertRandomRows(connection, keyPrefix, random);
            connection.rollback(savepoint);
        }
        if (random.nextInt(6) == 0) {
            try (PreparedStatement message =
                    connection.prepareStatement("SELECT pg_logical_emit_message(true, 'somebody-else', 'not ours')")) {
                message.execute();
            }
        }
        return rows;
    }

    private int insertRandomRows(Connection connection, String keyPrefix, Random random)
            throws SQLException, IOException {
        String key = "key-" + keyPrefix + random.nextInt(KEYS_PER_CONNECTION);
        return switch (random.nextInt(5)) {
            case 0 -> copy(connection, key, 2 + random.nextInt(30));
            case 1 -> insertMany(connection, key, 2 + random.nextInt(5));
            case 2 -> {
                TestApplication.insertCommand(
                        connection, EffectHandler.NAME, key, "{\"n\":" + numbers.incrementAndGet() + "}");
                yield 1;
            }
            default -> {
                TestApplication.insertEvent(connection, "shop.placed", key, numbers.incrementAndGet());
                yield 1;
            }
        };
    }

    private int insertMany(Connection connection, String key, int rows) throws SQLException {
        int last = numbers.addAndGet(rows);
        try (PreparedStatement statement = connection.prepareStatement("INSERT INTO " + TestApplication.EVENTS
                + " (event_name, ordering_key, payload) SELECT 'shop.many', ?, json_build_object('n', n)"
                + " FROM generate_series(?, ?) AS n")) {
            statement.setString(1, key);
            statement.setInt(2, last - rows + 1);
            statement.setInt(3, last);
            statement.executeUpdate();
        }
        return rows;
    }

    private int copy(Connection connection, String key, int rows) throws SQLException, IOException {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < rows; i++) {
            text.append(UUID.randomUUID())
                    .append("\tshop.copied\t")
                    .append(key)
                    .append("\t{\"n\":")
                    .append(numbers.incrementAndGet())
                    .append("}\n");
        }
        connection
                .unwrap(PGConnection.class)
                .getCopyAPI()
                .copyIn(
                        "COPY " + TestApplication.EVENTS + " (id, event_name, ordering_key, payload) FROM STDIN",
                        new StringReader(text.toString()));
        return rows;
    }

    private void commitOrRollBack(Connection connection, int rows, Random random) throws SQLException {
        if (random.nextInt(6) == 0) {
            connection.rollback();
        } else {
            connection.commit();
            committed.addAndGet(rows);
        }
    }

    private void waitForDeliveries() throws InterruptedException {
        synchronized (monitor) {
            while (!closed && committed.get() - delivered.getAsInt() > MAX_UNDELIVERED_ROWS) {
                monitor.wait(20); // Polls, because deliveries send no notification.
            }
        }
    }
}

package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.DisasterInstallation.awaitUntil;

import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.SteeredHandlers;
import io.tailrace.system.fixture.TestApplication;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Writes the shop's numbered events and commands, also through outages, and waits for their effects. A row is named
 * {@code <key>/<number>}. Thread-safe.
 */
final class DisasterWorkload {

    static final String BILLING = BillingHandler.BILLING;
    static final String COMMANDS = Topics.COMMANDS;
    static final List<String> CHANNELS = List.of(COMMANDS, BILLING);

    private static final String LOAD_PREFIX = "load-";
    private static final int LOAD_KEYS = 4;
    private static final int MAX_BACKLOG = 24;

    private static final String EVENT =
            "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('%s', '%s', '{\"n\":%s}');";

    private static final String COMMAND =
            "INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, run_at)"
                    + " VALUES ('work', '%s', '{\"n\":%s}', now() + interval '%s s');";

    final SqlRunner database;
    final SteeredHandlers handlers = new SteeredHandlers("work", n -> n % 49 == 0);

    private final TestApplication app;
    private final AtomicInteger loadNumber = new AtomicInteger();

    private CountDownLatch loadStopping = new CountDownLatch(0);
    private CompletableFuture<Void> load = CompletableFuture.completedFuture(null);

    DisasterWorkload(int port) throws SQLException {
        database = new SqlRunner("jdbc:postgresql://127.0.0.1:" + port + "/" + Databases.NAME + "?user=postgres");
        app = TestApplication.create(database);
    }

    /** Commits an event and a command for each number. */
    void write(String key, int... numbers) throws SQLException {
        for (int n : numbers) {
            database.execute(eventAndCommand(key, n));
        }
    }

    /** Commits an event that no subscription takes. */
    void writeStockEvent(String key) throws SQLException {
        database.execute(EVENT.formatted("stock.moved", key, 1));
    }

    void schedule(String key, int seconds) throws SQLException {
        database.execute(COMMAND.formatted(key, 1, seconds));
    }

    /** Writes until {@link #stopLoad}, also through outages. Some commands are scheduled, and some rows fail once. */
    synchronized void startLoad() {
        CountDownLatch stopping = new CountDownLatch(1);
        loadStopping = stopping;
        load = CompletableFuture.runAsync(() -> writeUntil(stopping), task -> new Thread(task, "load").start());
    }

    synchronized void stopLoad() {
        loadStopping.countDown();
        load.join();
    }

    /** Waits until both handlers have run a row of each key of the load that is written after this call. */
    void awaitLoadHandled() {
        int written = loadNumber.get();
        awaitUntil(
                "new rows are handled",
                () -> handlers.lastNumbers(LOAD_PREFIX).stream()
                                .filter(n -> n > written)
                                .count()
                        == 2 * LOAD_KEYS);
    }

    /** Waits until both handlers have completed the row. */
    void awaitHandled(String key, int n) {
        String query = "SELECT count(DISTINCT channel) FROM app.effect WHERE key = '%s' AND n = %s".formatted(key, n);
        awaitUntil(key + "/" + n + " is handled", () -> database.number(query) == 2);
    }

    /** Waits until that many commands of the key, and as many inbox rows, meet the condition. */
    void awaitRows(String key, int count, String condition) {
        String query = "SELECT count(*) FROM tailrace.%s WHERE ordering_key = '%s' AND %s";
        for (String table : List.of("internal_command", "delivery")) {
            awaitUntil(
                    count + " rows of " + key + " in " + table + " have " + condition,
                    () -> database.number(query.formatted(table, key, condition)) == count);
        }
    }

    /** The rows that a handler has completed, in order. */
    List<String> effects(String channel) throws SQLException {
        return app.numberedEffects(channel);
    }

    /** The rows of a table that meet the condition. */
    List<String> rows(String table, String condition) throws SQLException {
        return database.texts(
                "SELECT ordering_key || '/' || (payload ->> 'n') FROM tailrace." + table + " WHERE " + condition);
    }

    private void writeUntil(CountDownLatch stopping) {
        while (!isStopped(stopping)) {
            try (Connection connection = database.connect()) {
                while (!isStopped(stopping)) {
                    int n = loadNumber.incrementAndGet();
                    SqlRunner.execute(
                            connection,
                            eventAndCommand(LOAD_PREFIX + n % LOAD_KEYS, n)
                                    + (n % 7 == 0 ? COMMAND.formatted("scheduled-" + n, 1, 1) : ""));
                }
            } catch (SQLException expected) {
                // The database is down or in recovery. The next number is written when it is back.
            }
        }
    }

    /** Pauses between writes, and longer while handlers lag, so that a slow machine builds no endless backlog. */
    private boolean isStopped(CountDownLatch stopping) {
        int slowest =
                handlers.lastNumbers(LOAD_PREFIX).stream().min(Integer::compare).orElse(0);
        try {
            return stopping.await(loadNumber.get() - slowest < MAX_BACKLOG ? 20 : 500, TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    /** The statements of one string share a transaction. */
    private static String eventAndCommand(String key, int n) {
        return EVENT.formatted("sales.placed", key, n) + COMMAND.formatted(key, n, 0);
    }
}

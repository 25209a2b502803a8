package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/**
 * Publishes the events of two contexts for the same keys, at a steady rate, and checks their effects. The numbers in the
 * payloads follow commit order. Thread-safe.
 */
final class TwoContextLoad implements AutoCloseable {

    static final String ORDER = "orders.placed";
    static final String PAYMENT = "payments.received";
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** The beginning of the keys that nothing holds back. */
    static final String FREE = "free-";

    private static final String INSERT = """
            INSERT INTO tailrace.outbox (event_name, ordering_key, payload)
            VALUES (?, ?, (jsonb_build_object('n', ?::int) || ?::jsonb)::json)""";

    private static final String MISSING = """
            SELECT count(*) FROM tailrace.outbox o
            WHERE starts_with(ordering_key, '%s') AND (payload->>'n')::int <= %d
                AND NOT EXISTS (SELECT FROM app.effect WHERE command_id = o.id AND channel = '%s')""";

    private static final String OVERTAKEN = """
            WITH ran AS (SELECT seq, key, n FROM app.effect WHERE channel = '%s')
            SELECT format('%%s: %%s before %%s', key, early.n, late.n) FROM ran early JOIN ran late USING (key)
            WHERE early.seq < late.seq AND early.n > late.n
            LIMIT 10""";

    private final SqlRunner sql;
    private final Connection connection;
    private final BackgroundThreads writer = new BackgroundThreads();
    private final List<String> keys = new CopyOnWriteArrayList<>(
            IntStream.range(0, 12).mapToObj(key -> FREE + key).toList());
    private int last;

    TwoContextLoad(Stack stack) throws SQLException {
        sql = new SqlRunner(stack.jdbcUrl());
        connection = sql.connect();
        writer.start("load", () -> {
            for (int i = 0; writer.isRunning(); i++) {
                insertPair(keys.get(i % keys.size()));
                Wait.millis(100);
            }
        });
    }

    /** Commits an event with further fields of a job. Its key then gets its share of the load. */
    void beginKey(String key, String name, String job) throws SQLException {
        insert(name, key, job);
        keys.add(key);
    }

    /** Commits two events for each key, and returns the last number. */
    private synchronized int insertRound() throws SQLException {
        for (String key : keys) {
            insertPair(key);
        }
        return last;
    }

    private void insertPair(String key) throws SQLException {
        insert(ORDER, key, "{}");
        insert(PAYMENT, key, "{}");
    }

    private synchronized void insert(String name, String key, String job) throws SQLException {
        SqlRunner.execute(connection, INSERT, name, key, ++last, job);
    }

    /** Commits a round, and waits until the subscription has handled all events of the free keys up to it. */
    void awaitFlow(String subscription) throws SQLException {
        awaitHandled(subscription, FREE, insertRound());
    }

    /** Ends the load, and checks that each event takes effect once, and in the order of its key. */
    void assertOnceAndInOrder(String subscription) throws SQLException {
        writer.close();
        writer.requireHealthy();
        awaitHandled(subscription, "", insertRound());
        assertThat(sql.texts("SELECT command_id FROM app.effect WHERE channel = '" + subscription + "'"))
                .doesNotHaveDuplicates();
        assertThat(sql.texts(OVERTAKEN.formatted(subscription))).isEmpty();
    }

    private void awaitHandled(String subscription, String keyPrefix, int upTo) {
        await("the events that " + subscription + " has yet to handle")
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(250))
                .until(() -> sql.number(MISSING.formatted(keyPrefix, upTo, subscription)), missing -> missing == 0);
    }

    @Override
    public void close() throws SQLException {
        writer.close();
        connection.close();
    }
}

package io.tailrace.proof.deployments;

import io.tailrace.client.Event;
import io.tailrace.client.Outbox;
import io.tailrace.client.TailraceClient;
import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Publishes events at a steady rate. One thread commits them, so their numbers are in commit order. An event's number
 * decides its id, name and key. Thread-safe.
 */
final class Load implements AutoCloseable {

    /** A prime, so that each key gets each name unless the names are a multiple of it. */
    static final int KEYS = 13;

    /** The events come in bursts, because each Kafka transaction costs far more than an event. */
    private static final int BURST = 5;

    private static final int PAUSE_MS = 1_000;
    private static final long ID_PREFIX = 0x4000;

    private final BackgroundThreads thread = new BackgroundThreads();
    private final AtomicInteger committed = new AtomicInteger();

    void start(SqlRunner sql, List<String> names) {
        thread.start("proof-load", () -> publish(sql, names));
    }

    static int numberOf(UUID id) {
        return (int) id.getLeastSignificantBits();
    }

    static String nameOf(int number, List<String> names) {
        return names.get(number % names.size());
    }

    static int keyOf(int number) {
        return number % KEYS;
    }

    /** Returns a number below which all events are committed. The event with this number may be committed too. */
    int committed() {
        thread.requireHealthy();
        return committed.get();
    }

    private void publish(SqlRunner sql, List<String> names) throws SQLException {
        Outbox outbox = TailraceClient.create().outbox();
        try (Connection connection = sql.connect()) {
            connection.setAutoCommit(false);
            while (thread.isRunning()) {
                int number = committed.get();
                outbox.publish(
                        connection,
                        Event.of(nameOf(number, names))
                                .id(new UUID(ID_PREFIX, number))
                                .key("key-" + keyOf(number))
                                .json("{}"));
                connection.commit();
                if (committed.incrementAndGet() % BURST == 0) {
                    Wait.millis(PAUSE_MS);
                }
            }
        }
    }

    @Override
    public void close() {
        thread.close();
    }
}

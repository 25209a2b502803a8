package io.tailrace.system.deployment;

import static org.awaitility.Awaitility.await;

import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.testkit.guarantees.CommitHistory;
import io.tailrace.testkit.guarantees.CommitHistory.Findings;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Commits an event and a command 20 times a second during one drill, and counts what arrives. The handler fails without
 * the switch {@code bank}, and rejects the commands of a key without the switch of that name.
 */
final class DrillWorkload implements AutoCloseable {

    private static final int KEYS = 32;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final AtomicInteger RUNS = new AtomicInteger();

    private static final String INSERT = """
            WITH event AS (INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES (?, ?, ?::json))
            INSERT INTO tailrace.internal_command (command_name, ordering_key, payload)
            VALUES (?, ?, json_build_object('n', ?, 'unless', 'bank', 'rejectUnless', ?))""";

    private final DrillInstallation installation;
    private final String context;
    private final String prefix = "run" + RUNS.incrementAndGet() + "-";
    private final FutureTask<Set<String>> writer = new FutureTask<>(this::write);
    private volatile boolean stopped;

    /** @param context the first segment of the events' name, which selects their topic */
    DrillWorkload(DrillInstallation installation, String context) throws SQLException {
        this.installation = installation;
        this.context = context;
        installation.database.execute("INSERT INTO app.switch VALUES ('bank') ON CONFLICT DO NOTHING");
        for (int n = 0; n < KEYS; n++) {
            installation.app.switchOn(key(n));
        }
        new Thread(writer, "drill-workload").start();
        await("the first effects").atMost(TIMEOUT).until(() -> effects().size() >= KEYS);
    }

    String key(int n) {
        return prefix + n % KEYS;
    }

    /** Stops writing, and waits until every row has arrived or the time is up. */
    Findings finish() throws Exception {
        stopped = true;
        Set<String> committed = writer.get();
        List<String> events = new ArrayList<>();
        try (TopicScan topic =
                new TopicScan(installation.broker.bootstrapServers(), List.of("shop.events." + context))) {
            Wait.Condition<SQLException> hasArrived = () -> {
                topic.readToEnd(TIMEOUT, record -> {
                    String key = new String(record.key(), StandardCharsets.UTF_8);
                    if (key.startsWith(prefix)) {
                        events.add("event " + key + "/" + new String(record.value(), StandardCharsets.UTF_8));
                    }
                });
                return count(committed, events).missing().isEmpty();
            };
            // After a timeout, the counts show what is missing.
            var _ = Wait.until(TIMEOUT, 100, hasArrived);
        }
        return count(committed, events);
    }

    @Override
    public void close() {
        stopped = true;
    }

    private Findings count(Set<String> committed, List<String> events) throws SQLException {
        List<String> arrived = new ArrayList<>(events);
        arrived.addAll(effects());
        return CommitHistory.ofNumbered(committed).compare(arrived);
    }

    private List<String> effects() throws SQLException {
        return installation.database.texts(
                "SELECT 'command ' || key || '/' || n FROM app.effect WHERE key LIKE '" + prefix + "%' ORDER BY seq");
    }

    private Set<String> write() throws SQLException {
        Set<String> committed = new HashSet<>();
        try (Connection connection = installation.database.connect()) {
            // Keeps commands coming while the database is read-only for the executor.
            SqlRunner.execute(connection, "SET default_transaction_read_only = off");
            for (int n = 0; !stopped; n++) {
                String key = key(n);
                SqlRunner.execute(
                        connection,
                        INSERT,
                        context + ".booked",
                        key,
                        Integer.toString(n),
                        EffectHandler.NAME,
                        key,
                        n,
                        key);
                committed.addAll(List.of("event " + key + "/" + n, "command " + key + "/" + n));
                Wait.millis(50);
            }
        }
        return committed;
    }
}

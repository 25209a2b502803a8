package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a Kafka or PostgreSQL outage uses no attempts and creates no dead letters, and that processing resumes
 * automatically.
 */
@RealParts
class ServerOutageTest {

    private static final int ROWS = 40;

    /** Total delay between three attempts. If an outage counted as a failure, rows would be dead after this time. */
    private static final Duration RETRY_BUDGET = Duration.ofMillis(100 + 200);

    private static final Duration OUTAGE = RETRY_BUDGET.multipliedBy(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;
    private TopicCollector routed;
    private final List<UUID> events = new ArrayList<>();

    @BeforeEach
    void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.running(
                stack,
                settings -> settings.route("shop.*")
                        .with("router.retry.base", "100ms")
                        .with("router.retry.cap", "200ms")
                        .with("router.retry.max-attempts", "3")
                        .with("executor.retry.base", "100ms")
                        .with("executor.retry.cap", "200ms")
                        .with("executor.retry.max-attempts", "3"));
        routed = TopicCollector.of(stack, pipeline.destination("shop"));
    }

    @AfterEach
    void stop() {
        routed.close();
        pipeline.close();
    }

    @Test
    @Tag("smoke")
    void brokerOutageUsesNoAttempts() throws SQLException {
        write("before", 0);
        stack.kafka().stop();
        write("during", 0);
        awaitEndOfOutage();
        stack.kafka().start();
        write("after", 0);
        assertAllDeliveredWithoutAttempts();
    }

    @Test
    @Tag("smoke")
    void databaseOutageUsesNoAttempts() throws SQLException {
        write("before", 0);
        // These fall due during the outage: the router dispatches them, but the executor cannot claim them.
        write("ahead", 1_500);
        try (Connection holder = stack.connect();
                Statement lock = holder.createStatement()) {
            lock.execute("SELECT pg_advisory_lock(7)");
            app.insertCommand("in-the-midst", "{\"n\":0,\"lock\":7}");
            await("a handler is running")
                    .atMost(TIMEOUT)
                    .until(() ->
                            app.queryLong("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted")
                                    > 0);
            stack.postgres().stopImmediate();
        }
        awaitEndOfOutage();
        stack.postgres().start();
        write("after", 0);
        assertAllDeliveredWithoutAttempts();
    }

    private void write(String key, int delayMs) throws SQLException {
        events.addAll(app.inTransaction(connection -> {
            List<UUID> ids = new ArrayList<>();
            for (int n = 0; n < ROWS; n++) {
                ids.add(TestApplication.insertEvent(connection, "shop.placed", key + n % 7, n));
                TestApplication.scheduleCommand(connection, key + n % 7, "{\"n\":" + n + ",\"sleepMs\":20}", delayMs);
            }
            return ids;
        }));
    }

    /** Lets the outage last several times as long as all retries together. */
    private static void awaitEndOfOutage() {
        await("the outage to be long enough")
                .pollDelay(OUTAGE)
                .atMost(OUTAGE.multipliedBy(10))
                .until(() -> true);
    }

    private void assertAllDeliveredWithoutAttempts() throws SQLException {
        routed.awaitRows(events);
        await("all commands are completed")
                .atMost(TIMEOUT)
                .until(() -> app.queryLong(
                                "SELECT count(*) FROM " + TestApplication.COMMANDS + " WHERE status <> 'COMPLETED'")
                        == 0);
        assertThat(app.effects()).hasSize((int) app.queryLong("SELECT count(*) FROM " + TestApplication.COMMANDS));
        assertThat(app.queryLong("SELECT sum(attempts) FROM " + TestApplication.COMMANDS))
                .isZero();
        assertThat(routed.count()).isEqualTo(events.size());
        assertThat(stack.reader()
                        .read(
                                pipeline.topics().deadLetters("events"),
                                pipeline.topics().deadLetters("commands")))
                .isEmpty();
        // A restarted broker needs a moment to elect leaders. Until then events may wait in the retry topic.
        assertThat(stack.reader().read(pipeline.topics().retry("events")))
                .as("no event has used an attempt")
                .allSatisfy(record -> assertThat(TopicReader.header(record, "tailrace-attempt"))
                        .isEqualTo("0"));
        PerKeyOrderTest.assertSeqIncreases(routed.records());
    }
}

package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that every committed row is delivered, and no row of a rolled-back transaction or savepoint. */
@RealParts
@Tag("smoke")
class RolledBackRowsTest {

    private static final int TRANSACTIONS = 60;

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;
    private TopicCollector routed;

    @BeforeEach
    void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.running(stack, settings -> settings.route("shop.*"));
        routed = TopicCollector.of(stack, pipeline.destination("shop"));
    }

    @AfterEach
    void stop() {
        routed.close();
        pipeline.close();
    }

    @Test
    void deliversExactlyTheCommittedRows() throws SQLException {
        Set<String> rolledBack = new HashSet<>();
        for (int i = 0; i < TRANSACTIONS; i++) {
            try (Connection connection = stack.connect()) {
                connection.setAutoCommit(false);
                write(connection, i, rolledBack);
            }
        }
        // When this marker event arrives, all earlier rows have been captured.
        UUID last = app.insertEvent("shop.last", "key-0", TRANSACTIONS);

        long events = app.queryLong("SELECT count(*) FROM " + TestApplication.EVENTS);
        long commands = app.queryLong("SELECT count(*) FROM " + TestApplication.COMMANDS);
        routed.awaitRecord("the last event", record -> record.id().equals(last.toString()));
        routed.awaitCount((int) events);
        await().atMost(Duration.ofSeconds(60))
                .until(() -> app.queryLong(
                                "SELECT count(*) FROM " + TestApplication.COMMANDS + " WHERE status = 'COMPLETED'")
                        == commands);

        app.history(TestApplication.EVENTS)
                .compare(routed.records(), TopicCollector.CollectedRecord::id)
                .assertClean();
        app.history(TestApplication.COMMANDS)
                .compare(app.effects(), TestApplication.Effect::commandId)
                .assertClean();
        // Rolled-back rows must not appear in the internal topics either.
        String[] internalTopics = {
            pipeline.topics().rawEvents(),
            pipeline.topics().rawCommands(),
            pipeline.topics().commands(),
        };
        assertThat(stack.reader().read(internalTopics))
                .extracting(each -> TopicReader.header(each, "ce_id"))
                .hasSize((int) (events + 2 * commands))
                .doesNotContainAnyElementsOf(rolledBack);
    }

    /**
     * Writes one transaction. One in four is rolled back. One in three rolls back to a savepoint, and half of those
     * write more afterwards.
     */
    private static void write(Connection connection, int i, Set<String> rolledBack) throws SQLException {
        String key = "key-" + i % 5;
        Set<String> all = new HashSet<>();
        all.add(TestApplication.insertEvent(connection, "shop.placed", key, i).toString());
        all.add(TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":" + 2 * i + "}")
                .toString());
        if (i % 3 == 0) {
            Savepoint savepoint = connection.setSavepoint();
            rolledBack.add(TestApplication.insertEvent(connection, "shop.regretted", key, i)
                    .toString());
            rolledBack.add(TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":" + i + "}")
                    .toString());
            connection.rollback(savepoint);
        }
        if (i % 2 == 0) {
            all.add(TestApplication.insertCommand(connection, EffectHandler.NAME, key, "{\"n\":" + (2 * i + 1) + "}")
                    .toString());
        }
        if (i % 4 == 3) {
            connection.rollback();
            rolledBack.addAll(all);
        } else {
            connection.commit();
        }
    }
}

package io.tailrace.system.compatibility;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.io.InputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that this build finishes the backlog of a cleanly stopped 0.7.0, whose subscriptions read the destinations and
 * whose engine sent no marks. The archive was created by running {@link #record} on that release.
 */
@RealParts
@Tag("ci")
class RecordedBacklogTest {

    /** The handler of each key's first unread event waits for this advisory lock. */
    static final int LOCK = 7;

    private static final String ARCHIVE = "backlog-0.7.0.zip.gz";
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final List<String> NAMES = List.of("shop.order", "payments.received");
    private static final int KEYS_PER_NAME = 4;

    // The number of each key's last event that was handled, routed and captured, and of its last event after the
    // upgrade.
    private static final int HANDLED = 2;
    private static final int ROUTED = 20;
    private static final int CAPTURED = 25;
    private static final int LAST = 30;

    @TempDir
    Path directory;

    @Test
    void eachRowRunsOnceAndInOrder(Stack stack) throws Exception {
        try (ArchivedInstallation installation = restore(stack, directory);
                TestPipeline pipeline = TestPipeline.migrated(stack, installation.settings())) {
            TestApplication app = TestApplication.attach(stack);
            pipeline.configure(RecordedBacklogTest::settings);
            assertThat(app.effects()).hasSize(events(HANDLED));
            awaitRecords(installation, events(ROUTED), pipeline.destination("shop"), pipeline.destination("payments"));

            insertNewEvents(app);
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            // The router has enrolled the subscription before it routed anything.
            awaitRecords(installation, events(LAST - ROUTED), pipeline.topics().subscriptionStream());
            try (CommandExecutor executor = executor(pipeline)) {
                executor.start();
                assertOnceAndInOrder(app);
            }
        }
    }

    static ArchivedInstallation restore(Stack stack, Path directory) throws Exception {
        try (InputStream file = Objects.requireNonNull(RecordedBacklogTest.class.getResourceAsStream("/" + ARCHIVE))) {
            ArchivedInstallation installation = ArchivedInstallation.restore(file, stack, directory);
            try {
                RecordedInstallationTest.movePosition(TestApplication.attach(stack), installation.bootstrapServers());
                return installation;
            } catch (Exception e) {
                installation.close();
                throw e;
            }
        }
    }

    static PipelineSettings settings(PipelineSettings settings) {
        return settings.route("payments.*").section("subscriptions." + BILLING, Map.of("events", NAMES));
    }

    static void insertNewEvents(TestApplication app) throws SQLException {
        insertEvents(app, CAPTURED + 1, LAST);
    }

    /** Needs all parts running, and the events of {@link #insertNewEvents}. */
    static void assertOnceAndInOrder(TestApplication app) throws SQLException {
        await("the events and the three commands")
                .atMost(TIMEOUT)
                .until(() -> app.effects().size(), count -> count >= events(LAST) + 3);
        for (String name : NAMES) {
            for (int key = 0; key < KEYS_PER_NAME; key++) {
                assertThat(app.effectsOf(name + key))
                        .as(name + key)
                        .isEqualTo(IntStream.rangeClosed(1, LAST).boxed().toList());
            }
        }
        assertThat(app.effectsOf("follows")).containsExactly(1, 2);
        assertThat(app.effectsOf("alone")).containsExactly(1);
    }

    @Test
    @EnabledIfSystemProperty(named = "backlog.record", matches = "true")
    void record(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (ArchivedInstallation installation = ArchivedInstallation.create(stack, directory);
                TestPipeline pipeline = TestPipeline.migrated(stack, installation.settings())) {
            pipeline.configure(RecordedBacklogTest::settings).start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            try (CommandExecutor executor = executor(pipeline)) {
                executor.start();
                insertEvents(app, 1, HANDLED);
                await().atMost(TIMEOUT).until(() -> app.effects().size() == events(HANDLED));
            }
            insertEvents(app, HANDLED + 1, ROUTED);
            awaitRecords(installation, events(ROUTED), pipeline.destination("shop"), pipeline.destination("payments"));

            // The router stores these commands, and stops before their time.
            try (Connection connection = stack.connect()) {
                TestApplication.scheduleCommand(connection, "follows", "{\"n\":2}", 60_000);
                TestApplication.scheduleCommand(connection, "alone", "{\"n\":1}", 60_000);
            }
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(TopicReader.on(installation.bootstrapServers())
                                    .read(ArchivedInstallation.NAME + ".router-due-changelog"))
                            .filteredOn(entry -> entry.value() != null
                                    && new String(entry.value(), UTF_8).contains(EffectHandler.NAME))
                            .hasSize(2));
            pipeline.stop(PipelineStage.ROUTER);

            app.insertCommand("follows", "{\"n\":1}");
            assertThat(app.queryLong("SELECT count(*) FROM " + TestApplication.COMMANDS + " WHERE run_at > now()"))
                    .isEqualTo(2);
            insertEvents(app, ROUTED + 1, CAPTURED);
            awaitRecords(installation, events(CAPTURED), pipeline.topics().rawEvents());
            pipeline.stop(PipelineStage.ENGINE);
            installation.save(pipeline.config(), Path.of("src/test/resources", ARCHIVE));
        }
    }

    private static void insertEvents(TestApplication app, int first, int last) throws SQLException {
        for (String name : NAMES) {
            app.queryString("""
                    WITH inserted AS (INSERT INTO tailrace.outbox (event_name, ordering_key, payload)
                        SELECT '%1$s', '%1$s' || key, json_build_object('n', n, 'lock', CASE n WHEN %2$d THEN %3$d END)
                        FROM generate_series(%4$d, %5$d) n, generate_series(0, %6$d) key ORDER BY n RETURNING 1)
                    SELECT count(*) FROM inserted""".formatted(name, HANDLED + 1, LOCK, first, last, KEYS_PER_NAME - 1));
        }
    }

    private static int events(int perKey) {
        return NAMES.size() * KEYS_PER_NAME * perKey;
    }

    private static void awaitRecords(ArchivedInstallation installation, int count, String... topics) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(
                                TopicReader.on(installation.bootstrapServers()).read(topics))
                        .hasSize(count));
    }

    private static CommandExecutor executor(TestPipeline pipeline) {
        return pipeline.newExecutor(Handlers.builder()
                .add(new EffectHandler())
                .add(new BillingHandler())
                .build());
    }
}

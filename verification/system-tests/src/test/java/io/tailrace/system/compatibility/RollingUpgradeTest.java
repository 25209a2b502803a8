package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.broker.topic.PartitionHistory;
import io.tailrace.broker.topic.PartitionHistory.StoredCount;
import io.tailrace.contract.header.Mark;
import io.tailrace.contract.name.Topics;
import io.tailrace.embedded.harness.SqlRunner;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests upgrading and downgrading each part between a release and this build. {@code verification/system-tests/with-release.sh}
 * builds the release and runs this test.
 */
@RealParts
@EnabledIfSystemProperty(named = RollingUpgradeTest.RELEASE, matches = ".+")
class RollingUpgradeTest {

    /** System property with the directory of the release's jars. */
    static final String RELEASE = "tailrace.release";

    private static final Duration START_TIMEOUT = Duration.ofSeconds(90);
    private static final int KEYS = 4;

    private static final String SCHEDULE_TWICE = """
            SELECT string_agg(outcome, ' ') FROM unnest(ARRAY['north', 'south', 'north', 'south']) tenant,
                tailrace.schedule_command('shop.work', 'work-%1$d', 'ignore', ordering_key => tenant, tenant_id => tenant,
                    payload => '{"n":%1$d}')""";

    private static final String FUNCTIONS_DIGEST = """
            SELECT md5(string_agg(pg_get_functiondef(oid), '' ORDER BY oid)) FROM pg_proc
            WHERE pronamespace = 'tailrace'::regnamespace""";

    @TempDir
    Path directory;

    @Test
    void eachPartCanBeUpgradedAndDowngraded(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(new SqlRunner(stack.jdbcUrl()));
        Path current = BillingHandler.writeServiceFile(directory.resolve("handlers"));
        Path release = Path.of(releaseClassPath() + File.pathSeparator + current);
        Path config = Files.writeString(
                directory.resolve("release.yml"),
                settings(PipelineSettings.of(stack, directory)).yaml());
        runReleaseDbVerb("migrate", config);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, RollingUpgradeTest::settings)) {
            PartReplacer replacer = new PartReplacer(app, pipeline);
            replacer.replace(PipelineStage.ROUTER, release);
            replacer.replace(PipelineStage.EXECUTOR, release);
            replacer.replace(PipelineStage.ENGINE, release);
            replacer.replace(PipelineStage.ROUTER, current);
            replacer.replace(PipelineStage.ROUTER, release);
            // Parts from before 0.6.0 thus run with the former index, during its replacement, and afterwards.
            pipeline.run("db migrate --tenant-index");
            assertThat(app.queryString("SELECT pg_get_indexdef('tailrace.tailrace_command_dedup_key'::regclass)"))
                    .contains("tenant_id");
            replacer.replace(PipelineStage.EXECUTOR, current);
            replacer.replace(PipelineStage.ENGINE, current);
            replacer.replace(PipelineStage.EXECUTOR, release);
            replacer.replace(PipelineStage.ENGINE, release);
            replacer.replace(PipelineStage.ROUTER, current);
            replacer.replace(PipelineStage.EXECUTOR, current);
            replacer.replace(PipelineStage.ENGINE, current);
            RecordedInstallationTest.awaitAllDone(app);
            RecordedInstallationTest.assertOnceAndInOrder(app, stack.bootstrapServers(), pipeline.destination("shop"));
        }
    }

    @Test
    void releaseAcceptsTheUpgradedSchemaAndKeepsItsFunctions(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(new SqlRunner(stack.jdbcUrl()));
        Path config = Files.writeString(
                directory.resolve("release.yml"),
                settings(PipelineSettings.of(stack, directory)).yaml());
        runReleaseDbVerb("migrate", config);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, RollingUpgradeTest::settings)) {
            String upgraded = app.queryString(FUNCTIONS_DIGEST);

            runReleaseDbVerb("check", config);
            runReleaseDbVerb("migrate", config);

            assertThat(app.queryString(FUNCTIONS_DIGEST)).isEqualTo(upgraded);
            pipeline.run("db check");
        }
    }

    @Test
    void routerOfTheReleasePassesOverMarks(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, each -> each)) {
            pipeline.startChild(PipelineStage.ROUTER, releaseClassPath()).awaitReady();
            pipeline.start(PipelineStage.EXECUTOR, PipelineStage.ENGINE);
            try (Connection connection = stack.connect()) {
                TestApplication.scheduleCommand(connection, "k", "{\"n\":1}", 2_000);
            }
            await().atMost(START_TIMEOUT).until(() -> app.effectsOf("k").size() == 1);
            app.insertCommand("k", "{\"n\":2}");
            await().atMost(START_TIMEOUT).until(() -> app.effectsOf("k").size() == 2);

            assertThat(stack.reader().withMarks().read(pipeline.topics().rawCommands()))
                    .anyMatch(record -> Mark.is(KafkaHeaders.fromKafka(record.headers())));
            assertThat(stack.reader().read(pipeline.topics().deadLetters(Topics.COMMANDS)))
                    .isEmpty();
        }
    }

    private static void runReleaseDbVerb(String verb, Path config) {
        try (ChildJvm child = ChildJvm.of(ChildPart.MAIN_CLASS)
                .classPath(releaseClassPath())
                .arguments("db", verb, "--config", config.toString())
                .start()) {
            assertThat(child.awaitExit(START_TIMEOUT))
                    .as(() -> String.join("\n", child.output()))
                    .isZero();
        }
    }

    /** Neither version states a partition count, and before 0.5.0 the default was another. */
    @Test
    void releaseJoinsANewOrGrownNamespaceButNotAGrowingOne(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        Path release = Path.of(releaseClassPath()
                + File.pathSeparator
                + BillingHandler.writeServiceFile(directory.resolve("handlers")));
        try (TestPipeline pipeline =
                TestPipeline.migrated(stack, each -> settings(each).without("topics.partitions"))) {
            pipeline.start(PipelineStage.ROUTER).stop(PipelineStage.ROUTER);
            assertThat(PartitionHistory.read(pipeline.config()).stored()).contains(StoredCount.ready(3));
            runRelease(app, pipeline, release, 1);

            PartitionHistory.store(pipeline.config(), StoredCount.growing(3, 6));
            ChildPart refused = pipeline.startAllInChild(release);
            assertThat(refused.awaitExit()).isNotZero();
            assertThat(refused.console()).containsPattern("growing (from )?3 (to )?6");
            PartitionHistory.store(pipeline.config(), StoredCount.ready(3));

            pipeline.run("topics grow --to 6");
            runRelease(app, pipeline, release, 2);

            assertThat(stack.reader()
                            .read(
                                    pipeline.topics().rawEvents(),
                                    pipeline.topics().rawCommands()))
                    .anyMatch(record -> record.partition() >= 3);
            RecordedInstallationTest.assertOnceAndInOrder(app, stack.bootstrapServers(), pipeline.destination("shop"));
        }
    }

    /** Runs all parts of the release until they have handled one more event and command of each key. */
    private static void runRelease(TestApplication app, TestPipeline pipeline, Path release, int n)
            throws SQLException {
        ChildPart child = pipeline.startAllInChild(release);
        child.awaitReady();
        insertRows(app, n);
        RecordedInstallationTest.awaitAllDone(app);
        child.stop();
    }

    /** Some of the commands need a retry. */
    private static void insertRows(TestApplication app, int n) throws SQLException {
        for (int key = 0; key < KEYS; key++) {
            app.insertEvent("shop.order", "event-" + key, n);
            app.insertCommand("command-" + key, "{\"n\":" + n + ",\"fail\":" + key % 2 + "}");
        }
    }

    private static PipelineSettings settings(PipelineSettings settings) {
        return settings.route("shop.*")
                .subscription(BillingHandler.BILLING, "shop.order")
                .sessionTimeout(Duration.ofSeconds(2));
    }

    /** Replaces a running part with another version and commits rows while it starts. */
    private static final class PartReplacer {
        private final TestApplication app;
        private final TestPipeline pipeline;
        private int n;

        PartReplacer(TestApplication app, TestPipeline pipeline) {
            this.app = app;
            this.pipeline = pipeline;
        }

        void replace(PipelineStage stage, Path classes) throws SQLException {
            ChildPart child = pipeline.startChild(stage, classes);
            insertRows(app, ++n);
            assertThat(app.queryString(SCHEDULE_TWICE.formatted(n))).isEqualTo("SCHEDULED SCHEDULED IGNORED IGNORED");
            child.awaitReady();
        }
    }

    @Test
    void devOpensDataDirectoryOfRelease() throws Exception {
        try (ChildJvm dev = startDev(releaseClassPath())) {
            insert(1);
            dev.terminate();
            dev.awaitExit(START_TIMEOUT);
        }
        try (ChildJvm dev = startDev(directory)) {
            insert(2);
            Matcher kafka = Pattern.compile("bootstrap-servers: (\\S+)").matcher(config());
            assertThat(kafka.find()).isTrue();
            await("the topic exists")
                    .atMost(START_TIMEOUT)
                    .ignoreException(IllegalStateException.class)
                    .until(() -> !TopicReader.on(kafka.group(1))
                            .read("dev.events.shop")
                            .isEmpty());
            assertThat(TopicReader.on(kafka.group(1)).awaitCount(2, START_TIMEOUT, "dev.events.shop"))
                    .extracting(record -> TopicReader.text(record.value()))
                    .containsExactly("1", "2");
            dev.terminate();
            dev.awaitExit(START_TIMEOUT);
        }
    }

    private ChildJvm startDev(Path classes) {
        ChildJvm dev = ChildJvm.of(ChildPart.MAIN_CLASS)
                .classPath(classes)
                .property("logback.configurationFile", "logback.xml")
                .heap("768m")
                .arguments("dev", "--data", directory.resolve("dev").toString())
                .start();
        dev.awaitLine("Ctrl-C stops it.", START_TIMEOUT);
        return dev;
    }

    private void insert(int n) throws Exception {
        Matcher port = Pattern.compile("port: (\\d+)").matcher(config());
        assertThat(port.find()).isTrue();
        try (Connection connection = DriverManager.getConnection(
                        "jdbc:postgresql://127.0.0.1:" + port.group(1) + "/app?user=postgres");
                Statement statement = connection.createStatement()) {
            statement.execute(
                    "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('shop.order', 'k', '" + n
                            + "')");
        }
    }

    private String config() throws Exception {
        return Files.readString(directory.resolve("dev/tailrace.yml"));
    }

    private static Path releaseClassPath() {
        return Path.of(System.getProperty(RELEASE, ""), "*");
    }
}

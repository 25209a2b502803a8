package io.tailrace.system.compatibility;

import static io.tailrace.system.compatibility.TwoContextLoad.ORDER;
import static io.tailrace.system.compatibility.TwoContextLoad.TIMEOUT;
import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Mark;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.runtime.config.ConfigFile;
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
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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
    private static final String LEDGER = "ledger";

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
        runReleaseVerb("db migrate", config);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, RollingUpgradeTest::settings)) {
            PartReplacer replacer = new PartReplacer(app, pipeline);
            replacer.replace(PipelineStage.ROUTER, release);
            replacer.replace(PipelineStage.EXECUTOR, release);
            replacer.replace(PipelineStage.ENGINE, release);
            replacer.replace(PipelineStage.ROUTER, current);
            replacer.replace(PipelineStage.ROUTER, release);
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
        runReleaseVerb("db migrate", config);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, RollingUpgradeTest::settings)) {
            String upgraded = app.queryString(FUNCTIONS_DIGEST);

            runReleaseVerb("db check", config);
            runReleaseVerb("db migrate", config);

            assertThat(app.queryString(FUNCTIONS_DIGEST)).isEqualTo(upgraded);
            pipeline.run("db check");
        }
    }

    @Test
    void routerOfTheReleaseFollowsTheMarksOfThisBuild(Stack stack) throws Exception {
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
            assertThat(pipeline.run("subscriptions forget billing --pattern shop.order", 3))
                    .contains("an older release still runs", "the router");
        }
    }

    private static void runReleaseVerb(String verb, Path config) {
        try (ChildJvm child = ChildJvm.of(ChildPart.MAIN_CLASS)
                .classPath(releaseClassPath())
                .arguments(Stream.concat(Stream.of(verb.split(" ")), Stream.of("--config=" + config))
                        .toArray(String[]::new))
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
        return settings.route("shop.*").subscription(BILLING, "shop.order").sessionTimeout(Duration.ofSeconds(2));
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
    void subscriptionKeepsItsOrderUnderLoadAndThroughKills(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(new SqlRunner(stack.jdbcUrl()));
        Path current = BillingHandler.writeServiceFile(directory.resolve("handlers"));
        Path release = Path.of(releaseClassPath() + File.pathSeparator + current);
        try (TestPipeline pipeline = installRelease(stack);
                TwoContextLoad load = new TwoContextLoad(stack)) {
            pipeline.startChild(PipelineStage.ROUTER, release);
            ChildPart oldEngine = pipeline.startChild(PipelineStage.ENGINE, release);
            ChildPart oldExecutor = pipeline.startChildBeside(PipelineStage.EXECUTOR, release);
            load.awaitFlow(BILLING);
            holdBackThreeKeys(app, pipeline, load);

            pipeline.run("db migrate");
            pipeline.startChild(PipelineStage.ROUTER, current).awaitReady();
            load.awaitFlow(BILLING);
            pipeline.startChild(PipelineStage.EXECUTOR, current).awaitReady();
            load.awaitFlow(BILLING);
            oldExecutor.kill();
            load.awaitFlow(BILLING);
            oldEngine.stop();
            pipeline.start(PipelineStage.ENGINE);

            try (CommandExecutor ledger = newSubscription(pipeline)) {
                ledger.start();
                load.awaitFlow(LEDGER);
                releaseThreeKeys(app, pipeline);
                load.assertOnceAndInOrder(BILLING);
                load.assertOnceAndInOrder(LEDGER);
            }
        }
    }

    /** Leaves a waiting event, and a key each behind a dead letter of the subscription and of the router. */
    private static void holdBackThreeKeys(TestApplication app, TestPipeline pipeline, TwoContextLoad load)
            throws SQLException {
        load.beginKey("waits", ORDER, "{\"needs\":\"mended\"}");
        load.beginKey("stops", ORDER, "{\"rejectUnless\":\"mended\"}");
        load.beginKey("unrouted", "refunds.granted", "{}");
        await("the waiting event and the dead letters").atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(app.queryString("SELECT string_agg(ordering_key || ' ' || status, ', ') FROM tailrace.delivery"))
                    .contains("waits PENDING", "stops DEAD");
            for (String channel : List.of(BILLING, Topics.EVENTS)) {
                assertThat(pipeline.stack().reader().read(pipeline.topics().deadLetters(channel)))
                        .hasSize(1);
            }
        });
    }

    private static void releaseThreeKeys(TestApplication app, TestPipeline pipeline) throws SQLException {
        assertThat(app.effects()).extracting(TestApplication.Effect::key).doesNotContain("unrouted");
        assertThat(app.numberedEffects(BILLING)).noneMatch(effect -> effect.matches("(waits|stops)/.*"));
        app.switchOn("mended");
        pipeline.configure(settings -> settings.route("refunds.*"))
                .startChild(PipelineStage.ROUTER)
                .awaitReady();
        pipeline.run("dlq replay --channel events --key unrouted");
        pipeline.run("dlq replay --channel billing --key stops");
    }

    /** Each process has all three parts, so the first new executor meets routers and executors of the release. */
    @Test
    void processesWithAllPartsAreReplacedOneByOne(Stack stack) throws Exception {
        TestApplication.create(new SqlRunner(stack.jdbcUrl()));
        Path current = BillingHandler.writeServiceFile(directory.resolve("handlers"));
        Path release = Path.of(releaseClassPath() + File.pathSeparator + current);
        try (TestPipeline pipeline = installRelease(stack);
                TwoContextLoad load = new TwoContextLoad(stack)) {
            List<ChildPart> old = List.of(startAll(pipeline, "a", release), startAll(pipeline, "b", release));
            load.awaitFlow(BILLING);

            pipeline.run("db migrate");
            for (int i = 0; i < old.size(); i++) {
                startAll(pipeline, "new-" + i, current);
                old.get(i).stop();
                load.awaitFlow(BILLING);
            }

            load.assertOnceAndInOrder(BILLING);
        }
    }

    /** The release finishes the commands, the waiting events and the dead letters that this build has stored. */
    @Test
    void wholeUpgradeIsRolledBackUnderLoad(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(new SqlRunner(stack.jdbcUrl()));
        Path current = BillingHandler.writeServiceFile(directory.resolve("handlers"));
        Path release = Path.of(releaseClassPath() + File.pathSeparator + current);
        try (TestPipeline pipeline = installRelease(stack);
                TwoContextLoad load = new TwoContextLoad(stack)) {
            Map<String, ChildPart> processes = new TreeMap<>();
            List.of("a", "b").forEach(name -> processes.put(name, startAll(pipeline, name, release)));
            load.awaitFlow(BILLING);
            pipeline.run("db migrate");
            replaceEach(processes, pipeline, current, load);
            holdBackThreeKeys(app, pipeline, load);
            for (int n = 1; n <= 2; n++) {
                app.insertCommand("command-waits", "{\"n\":" + n + ",\"needs\":\"mended\"}");
                app.insertCommand("command-stops", "{\"n\":" + n + ",\"rejectUnless\":\"mended\"}");
            }
            await("the stamps of the commands")
                    .atMost(TIMEOUT)
                    .until(() -> app.queryLong("SELECT count(place) FROM " + TestApplication.COMMANDS) == 4);

            replaceEach(processes, pipeline.configure(settings -> settings.route("refunds.*")), release, load);

            app.switchOn("mended");
            Path config = directory.resolve("release.yml");
            runReleaseVerb("dlq replay --channel events --key unrouted", config);
            runReleaseVerb("dlq replay --channel billing --key stops", config);
            runReleaseVerb("dlq replay --channel commands --key command-stops", config);
            load.assertOnceAndInOrder(BILLING);
            for (String key : List.of("command-waits", "command-stops")) {
                await(key)
                        .atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(app.effectsOf(key)).containsExactly(1, 2));
            }

            replaceEach(processes, pipeline, current, load);
            load.assertOnceAndInOrder(BILLING);
        }
    }

    /** Each process keeps its router's id and state directory. */
    private void replaceEach(Map<String, ChildPart> processes, TestPipeline pipeline, Path classes, TwoContextLoad load)
            throws SQLException {
        for (Map.Entry<String, ChildPart> process : processes.entrySet()) {
            process.getValue().stop();
            process.setValue(startAll(pipeline, process.getKey(), classes));
            load.awaitFlow(BILLING);
        }
    }

    private ChildPart startAll(TestPipeline pipeline, String name, Path classes) {
        ChildPart child =
                pipeline.configure(settings -> asRouter(settings, name)).startAllInChild(classes);
        child.awaitReady();
        return child;
    }

    private PipelineSettings asRouter(PipelineSettings settings, String name) {
        return settings.with("router.instance-id", name)
                .with("router.state-directory", directory.resolve(name).toString());
    }

    /** The release has opened a stopped 0.7, and is replaced while its subscription still reads the destinations. */
    @Test
    void subscriptionFinishesTheCatchUpThatTheReleaseHasBegun(Stack stack) throws Exception {
        Path current = BillingHandler.writeServiceFile(directory.resolve("handlers"));
        Path release = Path.of(releaseClassPath() + File.pathSeparator + current);
        try (ArchivedInstallation installation = RecordedBacklogTest.restore(stack, directory);
                TestPipeline pipeline = TestPipeline.migrated(stack, installation.settings());
                Connection gate = stack.connect()) {
            TestApplication app = TestApplication.attach(stack);
            pipeline.configure(settings -> RecordedBacklogTest.settings(settings)
                    .with("executor.handler-timeout", "4m")
                    .sessionTimeout(Duration.ofSeconds(6)));
            SqlRunner.execute(gate, "DO 'BEGIN PERFORM pg_advisory_lock(%d); END'".formatted(RecordedBacklogTest.LOCK));
            pipeline.startChild(PipelineStage.ROUTER, release).awaitReady();
            pipeline.startChild(PipelineStage.EXECUTOR, release);
            await("the catch-up runs")
                    .atMost(TIMEOUT)
                    .until(() ->
                            app.queryLong("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted")
                                    > 0);
            RecordedBacklogTest.insertNewEvents(app);

            pipeline.startChild(PipelineStage.ROUTER, current).awaitReady();
            pipeline.startChild(PipelineStage.EXECUTOR, current).awaitReady();
            pipeline.start(PipelineStage.ENGINE);
            assertThat(topicsOfCatchUp(pipeline))
                    .contains(pipeline.destination("shop"), pipeline.destination("payments"));
            SqlRunner.execute(gate, "DO 'BEGIN PERFORM pg_advisory_unlock_all(); END'");

            RecordedBacklogTest.assertOnceAndInOrder(app);
        }
    }

    /** Creates the release's schema, and configures a subscription over three contexts, of which two have a route. */
    private TestPipeline installRelease(Stack stack) throws IOException {
        UnaryOperator<PipelineSettings> change = settings -> settings.route("orders.*")
                .route("payments.*")
                .subscription(BILLING, "orders.*", "payments.*", "refunds.*")
                .with("subscriptions." + BILLING + ".on-dead-letter", "halt-key")
                .with("router.routes.on-dead-letter", "halt-key")
                .sessionTimeout(Duration.ofSeconds(6));
        runReleaseVerb(
                "db migrate",
                Files.writeString(
                        directory.resolve("release.yml"),
                        change.apply(PipelineSettings.of(stack, directory)).yaml()));
        return TestPipeline.unmigrated(stack, change);
    }

    private static List<String> topicsOfCatchUp(TestPipeline pipeline) {
        return new Enrollments(pipeline.config())
                .read(BILLING).flatMap(Enrollment::catchUp).flatMap(CatchUp::ranges).orElse(List.of()).stream()
                        .map(range -> range.partition().topic())
                        .toList();
    }

    private static CommandExecutor newSubscription(TestPipeline pipeline) {
        TailraceConfig config = pipeline.config(settings -> settings.without("subscriptions")
                .subscription(LEDGER, "orders.*", "payments.*", "refunds.*")
                .with("subscriptions." + LEDGER + ".from", "earliest"));
        return new CommandExecutor(
                config,
                Handlers.builder().add(new Ledger(LEDGER)).build(),
                new SimpleMeterRegistry(),
                Clock.systemUTC());
    }

    /** Records each event, whatever its job asks for. */
    private record Ledger(String subscription) implements EventHandler {

        @Override
        public Result handle(EventContext event) throws SQLException {
            SqlRunner.execute(event.connection(), """
                    INSERT INTO app.effect (command_id, key, n, channel)
                    SELECT id, ordering_key, (payload->>'n')::int, ? FROM tailrace.outbox WHERE id = ?""", subscription, event.id());
            return Result.success();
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
        SourceConfig source =
                ConfigFile.read(directory.resolve("dev/tailrace.yml")).source();
        try (Connection connection = Sessions.of(source, SessionPurpose.SCHEMA).open();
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

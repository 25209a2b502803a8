package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.DisasterInstallation.awaitUntil;
import static io.tailrace.system.disaster.MovingShop.INVOICING;
import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.operations.verify.VerifyRequest;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the repairs after a move, when the raw topic lacks all earlier events. The shared broker is the old cluster. */
@RealParts
@Tag("long")
class RepairsAfterMoveTest {

    private static final String FAILS = ",\"unless\":\"mended\"";
    private static final String DIES = ",\"rejectUnless\":\"mended\"";
    private static final String DIES_LATER = ",\"unless\":\"moved\"" + DIES;
    private static final String INBOX = " FROM tailrace.delivery WHERE subscription = '" + INVOICING + "' AND ";

    private static EmbeddedBroker newBroker;

    private record NamedHandler(String subscription) implements EventHandler {

        @Override
        public Result handle(EventContext event) throws Exception {
            return new BillingHandler().handle(event);
        }
    }

    @BeforeAll
    static void startBroker() {
        newBroker = EmbeddedBroker.builder().start();
    }

    @AfterAll
    static void stopBroker() {
        newBroker.close();
    }

    @Test
    void keepTheLastCopiesAfterRenameGrowthAndMove(Stack stack, @TempDir Path directory) throws Exception {
        try (MovingShop shop = shop(stack, directory)) {
            TestPipeline pipeline = shop.pipeline;
            start(pipeline, BILLING);
            leaveUnfinishedRows(shop);
            renameGrowAndMove(shop);

            String inbox = "SELECT string_agg(concat(event_id, status), ' ' ORDER BY event_id)" + INBOX + "true";
            String before = shop.app.queryString(inbox);
            startExecutor(pipeline, INVOICING);
            pipeline.start(PipelineStage.ENGINE);
            runUpkeepTwoHoursLater(pipeline.config());
            pipeline.start(PipelineStage.ROUTER);
            shop.awaitFlow();
            assertThat(shop.app.queryString(inbox.replace("AND true", "AND ordering_key NOT LIKE 'flow-%'")))
                    .as("upkeep has changed no row")
                    .isEqualTo(before);
            requireOlderRowsJudged(shop);

            // This event's dead letter omits its secret, and no raw topic has the event.
            shop.app.switchOn("moved");
            runNow(stack, pipeline, "ordering_key = 'doomed-secret'");
            awaitDeadLetters(stack, pipeline, 4);
            assertThat(pipeline.run("reconcile --dry-run -o json")).contains("\"unreadable\" : 9");
            assertThat(pipeline.run("reconcile -o json")).contains("\"unreadable\" : 9", "commands cancel");
            awaitDeadLetters(stack, pipeline, 4);
            assertThat(pipeline.run("dlq replay --channel events --all --dry-run"))
                    .contains("0+");

            shop.app.switchOn("mended");
            pipeline.run("dlq replay --all");
            runNow(stack, pipeline, "true");
            pipeline.run("commands run-now "
                    + shop.app.queryString(
                            "SELECT id FROM tailrace.internal_command WHERE ordering_key = 'scheduled'"));
            shop.requireEachRowOnce();
        }
    }

    @Test
    void advisedRecoveryOfLostSlotLosesNoRow(Stack stack, @TempDir Path directory) throws Exception {
        try (MovingShop shop = shop(stack, directory);
                Connection open = stack.connect()) {
            TestPipeline pipeline = shop.pipeline;
            start(pipeline, BILLING);
            open.setAutoCommit(false);
            shop.writeEvent(open, "open");
            shop.awaitFlow();
            pipeline.stop(PipelineStage.ENGINE);
            for (int n = 0; n < 10; n++) {
                shop.write("unread", "");
            }
            open.commit();
            move(shop);
            stack.execute("SELECT pg_drop_replication_slot(slot) FROM tailrace.source");

            String refusal = pipeline.run("engine recover --from-table", 3);
            List<String> advised = refusal.lines()
                    .map(String::strip)
                    .filter(line -> line.startsWith("tailrace "))
                    .toList();
            assertThat(advised).as(refusal).hasSize(1);
            pipeline.run(advised.get(0).substring("tailrace ".length()));
            start(pipeline, BILLING);
            shop.awaitFlow();
            shop.writeStockEvent();
            shop.awaitAllRows();

            Map<String, CommitHistory.Findings> found = shop.compare();
            assertThat(found).extractingByKeys(BILLING, Topics.COMMANDS).allMatch(CommitHistory.Findings::isClean);
            assertThat(found)
                    .extractingByKey("destinations")
                    .satisfies(destinations -> assertThat(destinations.duplicated())
                            .as("only what was published before repeats")
                            .singleElement()
                            .asString()
                            .startsWith("flow-"));
        }
    }

    /** Outbox rows, rows with a secret and events of {@code emit}, each with an event behind it. */
    private static void leaveUnfinishedRows(MovingShop shop) throws SQLException {
        shop.leaveUnfinishedRows();
        for (boolean isFirst : List.of(true, false)) {
            shop.emit("failing-emit", isFirst ? FAILS : "");
            shop.emit("stopped-emit", isFirst ? DIES : "");
            shop.writePayment("failing-secret", isFirst ? FAILS : "");
            shop.writePayment("doomed-secret", isFirst ? DIES_LATER : "");
        }
        shop.emit("dead-emit", DIES);
        awaitUntil(
                "all events have inbox rows", () -> shop.app.queryLong("SELECT count(*) FROM tailrace.delivery") == 13);
    }

    private static void renameGrowAndMove(MovingShop shop) throws SQLException {
        TestPipeline pipeline = shop.pipeline;
        pipeline.stop(PipelineStage.EXECUTOR);
        shop.rename();
        pipeline.stop(PipelineStage.ROUTER).start(PipelineStage.ROUTER);
        startExecutor(pipeline, INVOICING);
        awaitDeadLetters(pipeline.stack(), pipeline, 3);
        awaitUntil(
                "the failing events wait for an hour",
                () -> shop.app.queryLong("SELECT count(*)" + INBOX + "not_before > now() + interval '5 minutes'") == 4);

        pipeline.stop(PipelineStage.ENGINE);
        shop.awaitDrained("topics grow --to 4 --dry-run");
        pipeline.stop(PipelineStage.EXECUTOR).stop(PipelineStage.ROUTER);
        pipeline.run("topics grow --to 4");
        pipeline.configure(settings -> settings.with("topics.partitions", "4"));
        pipeline.run(shop.useNewCluster());
    }

    private static void move(MovingShop shop) {
        String move = shop.useNewCluster();
        shop.awaitDrained(move + " --dry-run");
        shop.pipeline.stop(PipelineStage.EXECUTOR).stop(PipelineStage.ROUTER);
        shop.pipeline.run(move);
    }

    /** The database's clock decides which rows are overdue, so a negative threshold stands for advancing it. */
    private static void runUpkeepTwoHoursLater(TailraceConfig config) {
        Duration later = Duration.ofHours(2);
        Duration never = Duration.ofDays(1);
        SimpleMeterRegistry metrics = new SimpleMeterRegistry();
        Rhythm rhythm = new Rhythm(Duration.ZERO, Duration.ofSeconds(1), later.negated(), never, never);
        try (Upkeep upkeep = new Upkeep(config, rhythm, metrics, Clock.offset(Clock.systemUTC(), later))) {
            upkeep.start();
            awaitUntil(
                    "upkeep has sent the events that the outbox has",
                    () -> metrics.get("tailrace.upkeep.dispatched.rows")
                                    .counter()
                                    .count()
                            > 0);
        }
    }

    private static void requireOlderRowsJudged(MovingShop shop) {
        TailraceConfig config = shop.pipeline.config();
        VerifyReport report = new Verifier(config, Clock.systemUTC(), _ -> {})
                .run(new VerifyRequest(
                        new TimeWindow(Instant.now(), Instant.MAX),
                        config.router().routes(),
                        Set.of(),
                        VerifyRequest.DEFAULT_PATIENCE,
                        VerifyRequest.DEFAULT_SCAN_BYTES,
                        Duration.ZERO,
                        0));

        assertThat(report.isClean()).as(report.summary()).isTrue();
        assertThat(report.counts().get(INVOICING))
                .containsEntry(Verdict.DEAD, 3L)
                .containsEntry(Verdict.WAITING, 10L);
        assertThat(report.counts().get(Topics.COMMANDS))
                .containsEntry(Verdict.DEAD, 1L)
                .containsEntry(Verdict.WAITING, 4L);
        assertThat(report.counts().get(Topics.EVENTS)).containsEntry(Verdict.DEAD, 1L);
    }

    private static void runNow(Stack stack, TestPipeline pipeline, String condition) throws SQLException {
        List<String> ids = new SqlRunner(stack.jdbcUrl())
                .texts("SELECT event_id" + INBOX + "status = 'PENDING' AND not_before > now() AND " + condition);
        pipeline.run("commands run-now " + String.join(" ", ids));
    }

    /** Waits until each dead row has a dead letter of its present revision, because an outdated one does not run. */
    private static void awaitDeadLetters(Stack stack, TestPipeline pipeline, int ofSubscription) {
        String dead = "SELECT event_id || ' ' || turn" + INBOX + "status = 'DEAD'"
                + " UNION ALL SELECT id || ' ' || turn FROM tailrace.internal_command WHERE status = 'DEAD'";
        awaitUntil("the dead letters are written", () -> {
            List<String> rows = new SqlRunner(stack.jdbcUrl()).texts(dead);
            return rows.size() == ofSubscription + 1
                    && Stream.of(INVOICING, Topics.COMMANDS)
                            .flatMap(channel -> pipeline.deadLetters().list(channel, DeadLetterFilter.ALL).stream())
                            .map(letter -> letter.rowId() + " "
                                    + letter.headers().text(HeaderName.TURN).orElse(""))
                            .toList()
                            .containsAll(rows);
        });
    }

    private static MovingShop shop(Stack stack, Path directory) throws SQLException {
        return new MovingShop(
                stack,
                newBroker.bootstrapServers(),
                directory,
                settings -> settings.with("topics.partitions", "2").secret("events", MovingShop.PAID, "card"));
    }

    private static void start(TestPipeline pipeline, String subscription) {
        startExecutor(pipeline, subscription);
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
    }

    private static void startExecutor(TestPipeline pipeline, String subscription) {
        pipeline.launch(
                PipelineStage.EXECUTOR,
                pipeline.newExecutor(Handlers.builder()
                        .add(new EffectHandler())
                        .add(new NamedHandler(subscription))
                        .build()));
        awaitUntil(
                "the executor is ready",
                () -> pipeline.health(PipelineStage.EXECUTOR).isReady());
    }
}

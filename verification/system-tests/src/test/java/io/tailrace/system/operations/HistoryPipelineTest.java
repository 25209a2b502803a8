package io.tailrace.system.operations;

import static io.tailrace.system.operations.Polling.awaitCostly;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.history.Incident.Kind;
import io.tailrace.contract.history.OutcomeCounts;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.history.History;
import io.tailrace.operations.history.HistoryReader;
import io.tailrace.operations.history.IncidentEntry;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what running parts record, in good times and under faults. */
@RealParts
class HistoryPipelineTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String EVENT = "sales.order-placed";
    private static final String SECRET = "pin-4711";

    @Test
    void countsRowsAndFailuresByNameAndStoresNoContent(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.running(
                stack, settings -> settings.retry("executor", "100ms", "100ms").route("sales.*"))) {
            app.insertEvents(EVENT, SECRET, 0, 25);
            app.insertEvent("not a name " + SECRET, null, 0);
            app.insertCommand("a", "{\"n\":1,\"fail\":2}");
            app.insertCommand("b", "{\"n\":1,\"rejectUnless\":\"" + SECRET + "\"}");

            awaitCostly().atMost(TIMEOUT).untilAsserted(() -> {
                History history = read(pipeline);
                assertThat(history.names())
                        .map(each -> "%s %s %s %s"
                                .formatted(
                                        each.subject().name(),
                                        each.tally().rows(),
                                        each.tally().failed(),
                                        each.tally().dead()))
                        .containsExactly("shop.work 1 3 1", "(invalid) 0 0 1", EVENT + " 25 0 0");
                assertThat(history.intervals().stream()
                                .mapToLong(History.Interval::captured)
                                .sum())
                        .isEqualTo(28);
                assertThat(history.total().duration().count()).isEqualTo(4);
                assertThat(history.total().lateness().count()).isEqualTo(25 + 4);
            });
            assertThat(pipeline.run("history"))
                    .contains(
                            "MAX RUN",
                            "shop.work began to fail",
                            "shop.work got dead letters: rejected",
                            "25 events delivered, 1 row completed, 3 failures, 2 new dead letters.");
            String json = pipeline.run("history --since 1h -o json");
            assertThat(json)
                    .contains("\"dead-letters\"")
                    .containsPattern("\"maxDurationMs\" ?: ?\\d")
                    .containsPattern("\"events\" ?: ?null")
                    .doesNotContain(SECRET);

            resumeACommandThatWasDueAnHourAgo(pipeline, app);
            pipeline.run("reconcile");
            stack.reader().awaitCount(2, TIMEOUT, pipeline.topics().deadLetters(Topics.COMMANDS));
            pipeline.stop(PipelineStage.EXECUTOR).stop(PipelineStage.ROUTER);
            awaitIncident(pipeline, Kind.STOPPED, "The executor");
            awaitIncident(pipeline, Kind.STOPPED, "The router");

            OutcomeCounts total = read(pipeline).total();
            assertThat(List.of(total.lateness().max().orElseThrow().toHours(), total.dead()))
                    .as("the hours of lateness, and the dead letters after a reconciliation")
                    .containsExactly(1L, 2L);
        }
    }

    private static void resumeACommandThatWasDueAnHourAgo(TestPipeline pipeline, TestApplication app)
            throws SQLException {
        PauseAdmin pauses = new PauseAdmin(pipeline.config().source());
        pauses.pause(EffectHandler.NAME, "ops", "stocktaking");
        awaitIncident(pipeline, Kind.PAUSED, "shop.work was paused");
        pipeline.stack()
                .execute("INSERT INTO tailrace.internal_command (command_name, payload, run_at)"
                        + " VALUES ('shop.work', '{\"n\":1}', now() - interval '61 minutes')");
        String count = "SELECT count(*) FROM tailrace.internal_command WHERE ";
        await().atMost(TIMEOUT).until(() -> app.queryLong(count + "hold IS NOT NULL OR announced_at IS NOT NULL") == 2);
        // A resume that overtakes the reply makes the router dispatch the row without it.
        String lanes = pipeline.stack().namespace() + ".router-parked-changelog";
        awaitCostly()
                .atMost(TIMEOUT)
                .until(() -> pipeline.stack().reader().read(lanes).stream()
                        .anyMatch(row ->
                                String.valueOf(TopicReader.text(row.value())).contains("tailrace-due-since")));
        pauses.resume(EffectHandler.NAME);
        await().atMost(TIMEOUT).until(() -> app.queryLong(count + "status = 'COMPLETED'") == 2);
    }

    @Test
    @Tag("long")
    void recordsKillTakeoverPauseAndRefusal(Stack stack) throws Exception {
        try (TestPipeline pipeline =
                TestPipeline.migrated(stack, settings -> settings).start(PipelineStage.EXECUTOR)) {
            ChildPart first = pipeline.startChild(PipelineStage.ENGINE);
            first.awaitReady();
            pipeline.launch(PipelineStage.ENGINE, PipelineStage.ENGINE.create(pipeline.config()));
            new PauseAdmin(pipeline.config().source()).pause(EffectHandler.NAME, "ops", "stocktaking");
            awaitIncident(pipeline, Kind.PAUSED, "shop.work was paused by an operator");
            awaitCostly()
                    .atMost(TIMEOUT)
                    .until(() -> incidents(read(pipeline), Kind.STARTED).size() == 3);

            first.kill();
            awaitIncident(pipeline, Kind.TOOK_OVER, "The engine");
            pipeline.stop(PipelineStage.EXECUTOR).stop(PipelineStage.ENGINE);
            try (Part refused = PipelineStage.ROUTER.create(
                    pipeline.config(settings -> settings.with("topics.raw-retention", "900d")))) {
                assertThatThrownBy(refused::start).isInstanceOf(StartRefused.class);
            }

            awaitIncident(pipeline, Kind.FAILED, "retention.ms");
            HistoryReader later =
                    new HistoryReader(pipeline.config(), Clock.offset(Clock.systemUTC(), Duration.ofMinutes(3)));
            awaitCostly()
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(incidents(later.last(Duration.ofDays(1)), Kind.SILENT))
                            .singleElement()
                            .asString()
                            .startsWith("The engine"));
        }
    }

    @Test
    @Tag("long")
    void recordsOutagesOfBothServers(Stack stack) throws Exception {
        try (TestPipeline pipeline = TestPipeline.running(stack, settings -> settings)) {
            // A wait before the recorder has seen its part ready would count as part of the start.
            awaitCostly()
                    .atMost(TIMEOUT)
                    .during(Duration.ofSeconds(2))
                    .until(() -> incidents(read(pipeline), Kind.STARTED).size() == 3);
            stack.kafka().stop();
            await().atMost(TIMEOUT)
                    .during(Duration.ofSeconds(12))
                    .until(() -> pipeline.health(PipelineStage.ROUTER).state() == Health.State.WAITING);
            stack.kafka().start();
            // An executor may notice first that its group's coordinator is gone.
            awaitCostly()
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(incidents(read(pipeline), Kind.WAITING))
                            .anyMatch(text -> text.contains("Kafka") || text.contains("coordinator")));
            awaitCostly()
                    .atMost(TIMEOUT)
                    .until(() -> pipeline.health(PipelineStage.ENGINE).isReady()
                            && read(pipeline).incidents().stream().noneMatch(IncidentEntry::ongoing));

            stack.postgres().stop();
            awaitCostly()
                    .atMost(TIMEOUT)
                    .until(() -> incidents(read(pipeline), Kind.WAITING).stream()
                            .anyMatch(text -> text.matches("The engine .* waits: .*")));
            stack.postgres().start();
        }
    }

    @Test
    @Tag("long")
    void rowsFlowWithoutTheTopicOrItsAclAndAreRecordedLater(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(
                        stack,
                        settings -> settings.with("topics.auto-create", "false").route("sales.*"));
                Admin admin = stack.admin()) {
            pipeline.createTopics(admin, stack.bootstrapServers(), pipeline.destination("sales"));
            stack.forbidWrites(pipeline.topics().history());
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            assertThat(read(pipeline).problem().orElseThrow())
                    .contains("--create --topic " + pipeline.topics().history());

            stack.createTopic("operations-history", 2);
            app.insertEvents(EVENT, "a", 0, 5);
            stack.reader().awaitCount(5, TIMEOUT, pipeline.destination("sales"));
            assertThat(read(pipeline).problem().orElseThrow()).contains("No part has run yet", "Write on topic");
            pipeline.runFailing("history");

            stack.allowWrites(pipeline.topics().history());
            awaitCostly().atMost(TIMEOUT).until(() -> read(pipeline).total().rows() == 5);
        }
    }

    @Test
    @Tag("long")
    void abortedDeliveriesDoNotCount(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.running(stack, settings -> settings.route("sales.*"))) {
            String sales = stack.createTopic("events.sales", 1);
            app.insertEvent(EVENT, "a", 0);
            stack.reader().awaitCount(1, TIMEOUT, sales);
            stack.forbidWrites(sales);
            app.insertEvents(EVENT, "a", 1, 5);
            awaitIncident(pipeline, Kind.WAITING, "The router");
            stack.allowWrites(sales);
            stack.reader().awaitCount(6, TIMEOUT, sales);
            pipeline.stop(PipelineStage.ROUTER);

            awaitIncident(pipeline, Kind.STOPPED, "The router");
            assertThat(read(pipeline).total().rows()).isEqualTo(6);
        }
    }

    private static void awaitIncident(TestPipeline pipeline, Kind kind, String text) {
        awaitCostly()
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(incidents(read(pipeline), kind)).anyMatch(each -> each.contains(text)));
    }

    private static List<String> incidents(History history, Kind kind) {
        return history.incidents().stream()
                .filter(each -> each.kind() == kind)
                .map(IncidentEntry::text)
                .toList();
    }

    private static History read(TestPipeline pipeline) {
        return new HistoryReader(pipeline.config(), Clock.systemUTC()).last(Duration.ofHours(1));
    }
}

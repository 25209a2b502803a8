package io.tailrace.system.operations;

import static io.tailrace.operations.verify.Verdict.DEAD;
import static io.tailrace.operations.verify.Verdict.DELIVERED;
import static io.tailrace.operations.verify.Verdict.DISCARDED;
import static io.tailrace.operations.verify.Verdict.UNKNOWN;
import static io.tailrace.operations.verify.Verdict.WAITING;
import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.Polling.awaitCostly;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.operations.verify.VerifyRequest;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that {@code verify} finds no wrong row where there is none, and says so where it cannot look. */
@RealParts
class VerifyCalmTest {

    private static final String COMMAND =
            "INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, run_at) VALUES ('shop.work', %s)";

    @Test
    @Tag("long")
    void accountsForRowsThatWaitDieOrAreDiscarded(Stack stack) throws SQLException {
        stack.forbidWrites(stack.createTopic("events.down", 1));
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack,
                settings -> settings.route("down.*")
                        .subscription(BILLING, "sales.*")
                        .with("executor.retry.base", "1h")
                        .with("executor.retry.cap", "1h"))) {
            TestApplication app = pipeline.app;
            pipeline.startExecutor();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            app.insertEvents("down.stream", "a", 1, 2);
            app.insertEvent("down.stream", null, 1);
            app.insertEvent("no.route", "b", 1);
            UUID discarded = app.insertEvent("invalid", null, 1);
            app.insertEvent(SOLD, "c", 1);
            stack.execute(
                    "INSERT INTO tailrace.outbox SELECT * FROM tailrace.outbox WHERE ordering_key = 'c'",
                    "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.failing', '{\"unless\": \"repaired\"}')",
                    "INSERT INTO tailrace.outbox (event_name, payload) VALUES ('sales.large', to_json(repeat('x', 2000000)))",
                    "INSERT INTO tailrace.outbox (event_name, ordering_key, headers) VALUES ('sales.malformed', 'd', '[1]')",
                    COMMAND.formatted("'retried', '{\"fail\": 1}', now()"),
                    COMMAND.formatted("'retried', '{}', now()"),
                    COMMAND.formatted("'scheduled', '{}', now() + interval '1 day'"),
                    COMMAND.formatted("'never', '{}', 'infinity'"),
                    COMMAND.formatted("'dead', '{\"rejectUnless\": \"repaired\"}', now()"));
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 3L, WAITING, 3L, DEAD, 4L));
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L, DEAD, 1L));
            pipeline.awaitClean(Topics.COMMANDS, Map.of(WAITING, 4L, DEAD, 1L));

            // A running executor notices a pause only after a moment.
            pipeline.stopExecutor();
            stack.execute("SELECT tailrace.pause_commands('shop.work')", "SELECT tailrace.pause_events('billing')");
            app.insertCommand("paused", "{}");
            app.insertCommand("paused", "{}");
            app.insertEvents(SOLD, "paused", 1, 2);
            app.switchOn("repaired");
            pipeline.parts.run("dlq discard " + discarded);
            pipeline.parts.run("dlq replay --channel commands --all");

            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L, WAITING, 2L, DEAD, 1L));
            pipeline.startExecutor();
            await().atMost(TIMEOUT)
                    .until(() -> app.queryLong("SELECT count(*) FROM tailrace.delivery WHERE hold IS NOT NULL") > 0);
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 1L, WAITING, 2L, DEAD, 1L));
            await().atMost(TIMEOUT)
                    .until(() ->
                            app.queryLong("SELECT count(*) FROM tailrace.internal_command WHERE hold IS NOT NULL") > 0);
            pipeline.awaitClean(Topics.COMMANDS, Map.of(WAITING, 7L));

            stack.execute("SELECT tailrace.resume_commands('shop.work')", "SELECT tailrace.resume_events('billing')");
            pipeline.parts.run("dlq replay --channel billing --all");
            stack.allowWrites(pipeline.parts.destination("down"));
            pipeline.awaitClean(Topics.COMMANDS, Map.of(DELIVERED, 3L, WAITING, 4L));
            pipeline.awaitClean(BILLING, Map.of(DELIVERED, 4L));
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 8L, DEAD, 3L, DISCARDED, 1L));
        }
    }

    @Test
    @Tag("long")
    void namesTheLimitThatHasParkedARow(Stack stack) throws SQLException {
        Map<String, Object> limit = Map.of("commands", List.of("shop.work"), "rate", "1/d");
        try (VerifiedPipeline pipeline =
                new VerifiedPipeline(stack, settings -> settings.section("limits.daily", limit))) {
            pipeline.startExecutor();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            stack.execute("INSERT INTO tailrace.internal_command (command_name, payload)"
                    + " SELECT 'shop.work', json_build_object('n', n) FROM generate_series(1, 20) n");

            awaitCostly()
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(pipeline.report().notes())
                            .anyMatch(note -> note.endsWith("of commands: waiting for the limit daily")));
            assertThat(pipeline.parts.run("commands count")).contains("limited by daily (rate 1/d): ");
        }
    }

    /** The wait is longer than any test may take, so the verb returns only because it knows the refusal. */
    @Test
    @Tag("long")
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void namesMissingHandlerDeadLetterAndRefusalOfEngine(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            pipeline.startExecutor();
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            UUID dead = pipeline.app.insertEvent("invalid", null, 1);
            stack.execute("INSERT INTO tailrace.internal_command (command_name) VALUES ('shop.unhandled')");
            pipeline.awaitClean(Topics.EVENTS, Map.of(DEAD, 1L));
            awaitCostly()
                    .atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(pipeline.report().notes())
                                    .containsExactlyInAnyOrder(
                                            "1 row of events: dead. For the reason, see: tailrace dlq list --channel events",
                                            "1 row of commands: waiting for a handler to be deployed. For the name, see: tailrace commands paused"));
            assertThat(pipeline.parts.run("dlq list --channel events")).contains(dead.toString());
            assertThat(pipeline.parts.run("commands paused")).contains("shop.unhandled");

            stack.execute("""
                    ALTER TABLE tailrace.outbox DISABLE TRIGGER tailrace_check;
                    ALTER TABLE tailrace.outbox RENAME event_name TO other;
                    INSERT INTO tailrace.outbox (other) VALUES ('sales.seen');
                    ALTER TABLE tailrace.outbox ENABLE ALWAYS TRIGGER tailrace_check;
                    ALTER TABLE tailrace.outbox RENAME other TO event_name""");
            await().atMost(TIMEOUT)
                    .until(() -> pipeline.parts.health(PipelineStage.ENGINE).state() == Health.State.FAILED);
            assertThat(pipeline.parts.health(PipelineStage.ENGINE).detail()).startsWith("Capture has stopped at");
            assertThat(pipeline.parts.run("verify --wait 3600", 3))
                    .contains("1 row: the engine has not read all commits, and refuses to start. Capture has stopped")
                    .contains("there is no column event_name");

            // An operator's role need not have REPLICATION, which the engine's own check needs.
            String role = "operator_" + stack.namespace();
            stack.execute(
                    "CREATE ROLE \"%s\" LOGIN".formatted(role),
                    "GRANT USAGE ON SCHEMA tailrace TO \"%s\"".formatted(role),
                    "GRANT SELECT ON ALL TABLES IN SCHEMA tailrace TO \"%s\"".formatted(role),
                    "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO \"%s\"".formatted(role));
            pipeline.parts.configure(settings -> settings.with("source.user", role));
            assertThat(pipeline.parts.run("verify --wait 3600", 3)).contains("there is no column event_name");
        }
    }

    @Test
    @Tag("long")
    void saysWhereItCannotLook(Stack stack) throws SQLException {
        String compacted = stack.createTopic("events.stock", 1, Map.of("cleanup.policy", "compact,delete"));
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings.route("stock.*"))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            stack.execute(
                    "INSERT INTO tailrace.outbox (id, event_name) VALUES (gen_random_uuid(), 'stock.counted')",
                    "INSERT INTO tailrace.outbox (id, event_name) VALUES ('f0000000-0000-4000-8000-000000000000', 'sales.seen')");
            stack.execute(
                    "INSERT INTO tailrace.internal_command (id, command_name) VALUES ('f0000000-0000-4000-8000-000000000001', 'shop.work')");
            pipeline.awaitClean(Topics.EVENTS, Map.of(DELIVERED, 2L));
            pipeline.deleteRecords(compacted);

            VerifyReport report = new Verifier(pipeline.parts.config(), Clock.systemUTC(), _ -> {})
                    .run(new VerifyRequest(
                            TimeWindow.UNBOUNDED,
                            pipeline.parts.config().router().routes(),
                            Set.of(),
                            TIMEOUT,
                            0));

            assertThat(VerifiedPipeline.counts(report, Topics.EVENTS)).isEqualTo(Map.of(DELIVERED, 1L, UNKNOWN, 1L));
            assertThat(report.summary()).contains("1 row: topic " + compacted + " is compacted", "Add --scan");
            assertThat(report.reach().hasAllCommands()).isFalse();
            assertThat(pipeline.parts.run("verify", 3)).contains("Could not look", "Incomplete");
        }
    }
}

package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.OperationsKey;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.subscription.SubscriptionRerun;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests when the secrets of subscribed events are erased from the outbox. Only the database has the path, and the router's file lists no subscription. */
@RealParts
@Tag("ci")
class ScrubbedEventsTest {

    private static final String BILLING = "billing";
    private static final String MAILING = "mailing";
    private static final String PAYLOAD = "{\"card_number\": \"4711-0042\"}";

    private final List<Object> billed = new CopyOnWriteArrayList<>();

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;

    @BeforeEach
    void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(
                stack, settings -> settings.with("topics.partitions", "2").route("sales.*"));
        stack.execute("SELECT tailrace.declare_secret('event', 'sales.*', 'cardNumber', true)");
        stack.createTopic("events.sales", 2);
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
    }

    @AfterEach
    void stop() {
        pipeline.close();
    }

    @Test
    void eventKeepsItsSecretsUntilEverySubscriptionHasFinished() throws SQLException {
        UUID caughtUp = insert("sales.paused");
        stack.reader().awaitCount(1, Duration.ofMinutes(1), pipeline.destination("sales"));
        stack.execute("SELECT tailrace.pause_events('mailing', 'sales.paused')");
        pipeline.configure(settings ->
                settings.subscription(BILLING, "sales.*").subscription(MAILING, "sales.placed", "sales.paused"));
        startExecutor(BILLING, MAILING);

        UUID paused = insert("sales.paused");
        UUID dead = insert("sales.refused");
        awaitUntil(() -> !pipeline.deadLetters().rowIds(BILLING).isEmpty());
        awaitScrubbed(insert("sales.placed"));
        assertWhole(caughtUp, paused, dead);

        pipeline.run("dlq discard " + dead + " --channel billing");
        awaitScrubbed(dead);

        // A subscription that has stopped has no inbox row for the events that it owes.
        pipeline.stop(PipelineStage.EXECUTOR);
        pipeline.configure(settings -> settings.without("subscriptions").subscription(BILLING, "sales.*"));
        startExecutor(BILLING);
        UUID unread = insert("sales.placed");
        awaitUntil(() -> count("delivery WHERE status = 'COMPLETED' AND event_id", unread) == 1);
        awaitScrubbed(insert("sales.billed"));
        assertWhole(caughtUp, paused, unread);

        pipeline.run("subscriptions forget mailing");
        for (UUID id : List.of(caughtUp, paused, unread)) {
            awaitScrubbed(id);
        }
        awaitUntil(() -> app.queryLong("SELECT count(*) FROM tailrace.waiting_scrub") == 0);

        // A rerun reads the raw topic, which has the secrets. One event has no record there, as after a recovery.
        UUID withheld = UUID.randomUUID();
        stack.execute(
                "UPDATE tailrace.outbox SET id = '%s' WHERE id = '%s'".formatted(withheld, caughtUp),
                "UPDATE tailrace.delivery SET event_id = '%s' WHERE event_id = '%s'".formatted(withheld, caughtUp));
        new OperationsTopic(pipeline.config())
                .write(OperationsKey.RECOVERY.prefix(pipeline.config().slot()), Map.of("1", "{\"withheldEvents\":1}"));
        int handled = billed.size();
        assertThat(new SubscriptionRerun(pipeline.config(), BILLING)
                        .run(new TimeWindow(Instant.EPOCH, Instant.now().plusSeconds(60)), 1, false))
                .containsEntry(SubscriptionRerun.Outcome.NOT_RETAINED, 1L);
        awaitUntil(() -> billed.size() == 2 * handled - 1);
        assertThat(count("delivery WHERE status IN ('PENDING', 'DEAD') AND event_id", withheld))
                .isZero();
        assertThat(billed).containsOnly(Map.of("card_number", "4711-0042"));
    }

    @Test
    void verifyCountsAScrubbedEventWithoutARecordAsNoFault() throws SQLException {
        insert("sales.placed");
        stack.reader().awaitCount(1, Duration.ofMinutes(1), pipeline.destination("sales"));
        // Under another id the row has no record, as after a recovery that has withheld it.
        stack.execute(
                "UPDATE tailrace.outbox SET id = gen_random_uuid(), headers = '{\"tailrace-scrubbed\":\"true\"}'");

        assertThat(pipeline.run("verify --since 1h")).contains("Clean", "1 row of events: scrubbed");
    }

    private void startExecutor(String... subscriptions) {
        Handlers.Builder handlers = Handlers.builder();
        for (String subscription : subscriptions) {
            List<String> names = subscription.equals(BILLING)
                    ? List.of("sales.placed", "sales.paused", "sales.billed", "sales.refused")
                    : List.of("sales.placed", "sales.paused");
            names.forEach(name -> handlers.add(EventHandler.of(subscription, name, Object.class, (payload, _) -> {
                if (name.equals("sales.refused")) {
                    return Result.rejected("refused");
                }
                if (subscription.equals(BILLING)) {
                    billed.add(payload);
                }
                return Result.success();
            })));
        }
        pipeline.launch(PipelineStage.EXECUTOR, pipeline.newExecutor(handlers.build()));
        awaitUntil(() -> pipeline.health(PipelineStage.EXECUTOR).isReady());
    }

    private UUID insert(String name) throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute("INSERT INTO tailrace.outbox (id, event_name, payload) VALUES ('%s', '%s', '%s')"
                .formatted(id, name, PAYLOAD));
        return id;
    }

    private void awaitScrubbed(UUID id) {
        awaitUntil(() -> row(id).equals("{\"card_number\": null}{\"tailrace-scrubbed\":\"true\"}"));
    }

    private void assertWhole(UUID... ids) throws SQLException {
        for (UUID id : ids) {
            assertThat(row(id)).isEqualTo(PAYLOAD);
        }
    }

    private String row(UUID id) throws SQLException {
        return app.queryString("SELECT concat(payload, headers) FROM tailrace.outbox WHERE id = '" + id + "'");
    }

    private long count(String rowsWithId, UUID id) throws SQLException {
        return app.queryLong("SELECT count(*) FROM tailrace.%s = '%s'".formatted(rowsWithId, id));
    }

    private static void awaitUntil(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(90)).until(condition);
    }
}

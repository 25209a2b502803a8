package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * Renames a subscription of a recorded installation and doubles the partitions, and checks in a restored one that the
 * subscription continues. Its events are received with templates, and all have one ordering key. Not thread-safe.
 */
final class RecordedChanges {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final String OLD_NAME = "ledger";
    private static final String NEW_NAME = "accounts";
    private static final String RENAME = "subscriptions rename " + OLD_NAME + " " + NEW_NAME + " --by tester";
    private static final String PARTITIONS = "6";
    private static final String TOPIC = "depot.stock";
    private static final int EXIT_REFUSED = 3;

    record Entry(int n) {}

    private final List<Integer> handled = new CopyOnWriteArrayList<>();
    private final TestPipeline pipeline;

    RecordedChanges(TestPipeline pipeline) {
        this.pipeline = pipeline;
    }

    static PipelineSettings settingsBefore(PipelineSettings settings) {
        return withSubscription(settings, OLD_NAME);
    }

    static PipelineSettings settingsAfter(PipelineSettings settings) {
        return withSubscription(settings, NEW_NAME).with("topics.partitions", PARTITIONS);
    }

    private static PipelineSettings withSubscription(PipelineSettings settings, String name) {
        return settings.without("subscriptions." + OLD_NAME)
                .route("books.*")
                .subscription(name, "books.entry")
                .with("subscriptions." + name + ".on-dead-letter", "halt-key")
                .with("subscriptions." + name + ".from", "latest")
                .with("inbound.depot.topics", TOPIC)
                .with("inbound.depot.event-name", "books.{kind}")
                .with("inbound.depot.event-id", "{MessageId}")
                .with("inbound.depot.key", "article-{@key}");
    }

    /** Rejects all but the first event. */
    EventHandler handlerBefore() {
        return EventHandler.of(
                OLD_NAME,
                "*",
                Entry.class,
                (entry, _) -> entry.n() == 1 ? Result.success() : Result.rejected("the books are closed"));
    }

    EventHandler handlerAfter() {
        return EventHandler.of(NEW_NAME, "*", Entry.class, (entry, _) -> {
            handled.add(entry.n());
            return Result.success();
        });
    }

    /** Must run before an executor starts, so that the subscription skips the topic's first record. */
    void createTopic() {
        try (Admin admin = KafkaClients.admin(pipeline.config().kafka())) {
            AdminCalls.await(admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1)))
                    .all());
        }
        SentRecord.send(pipeline.config().kafka(), List.of(entry("history", 0)));
    }

    /** Leaves a handled event, a dead one, and a third that waits behind it. Needs all parts running. */
    void create() {
        SentRecord.send(pipeline.config().kafka(), List.of(entry("a", 1), entry("b", 2), entry("c", 3)));
        await("the stopped key").atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(pipeline.deadLetters().list(OLD_NAME, DeadLetterFilter.ALL))
                    .hasSize(1);
            assertThat(pipeline.run("keys -o json")).containsPattern("\"article-7\"[^}]*\"behind\" : 1");
        });
    }

    /** Needs the engine and the router running, and no executor. Both run again afterwards. */
    void renameAndGrow() {
        pipeline.stop(PipelineStage.ROUTER)
                .configure(settings -> withSubscription(settings, NEW_NAME))
                .start(PipelineStage.ROUTER);
        pipeline.run(RENAME);

        String grow = "topics grow --by tester --to " + PARTITIONS;
        pipeline.stop(PipelineStage.ENGINE);
        await("the router has read everything")
                .atMost(TIMEOUT)
                .until(() -> !pipeline.run(grow + " --dry-run", EXIT_REFUSED).contains("The routers have not read"));
        pipeline.stop(PipelineStage.ROUTER).run(grow);
        pipeline.configure(RecordedChanges::settingsAfter).start(PipelineStage.ROUTER, PipelineStage.ENGINE);
    }

    /** Returns when each subscription and each received topic began, which no later executor may change. */
    List<String> starts() throws SQLException {
        return new SqlRunner(pipeline.stack().jdbcUrl()).texts("""
                SELECT concat_ws(' ', subscription, pattern, since, from_earliest) FROM tailrace.subscription_start
                UNION ALL SELECT concat_ws(' ', topic, started_at) FROM tailrace.inbound_start""");
    }

    /** @param starts as they were before an executor started */
    void assertRenamedSubscriptionContinues(List<String> starts) throws SQLException {
        assertThat(pipeline.run(RENAME)).contains("already-renamed");
        // The id from the template makes the first record a repeat, although its content differs.
        SentRecord.send(pipeline.config().kafka(), List.of(entry("a", 9), entry("d", 4)));
        // The new name gets its dead letter only once an executor has run it.
        await("the dead letter under the new name")
                .atMost(TIMEOUT)
                .until(() -> pipeline.deadLetters()
                                .list(NEW_NAME, DeadLetterFilter.ALL)
                                .size()
                        == 1);
        pipeline.run("dlq replay --channel " + NEW_NAME + " --key article-7");
        await("the last event").atMost(TIMEOUT).until(() -> handled.contains(4));
        assertThat(handled).containsExactly(2, 3, 4);
        assertThat(starts()).containsExactlyInAnyOrderElementsOf(starts);
    }

    private static SentRecord entry(String id, int n) {
        return new SentRecord(TOPIC, 0, "7", "kind=entry MessageId=" + id, "{\"n\":" + n + "}");
    }
}

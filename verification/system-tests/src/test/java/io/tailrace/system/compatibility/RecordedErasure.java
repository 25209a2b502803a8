package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * Erases a tenant in a recorded installation, and checks in a restored one that its copies in Kafka have no effect. Not
 * thread-safe.
 */
final class RecordedErasure {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The key of a dead command and a dead event, which stopped it until the erasure. */
    private static final String STOPPED = "erased-stopped";
    /** The key of a command and an event that no executor has read. */
    static final String UNREAD = "erased-unread";

    /** Goes to the same destination as the shop's other events, so that a later event of its key is read after it. */
    static final String EVENT = "shop.note";

    private final TestApplication app;
    private final TestPipeline pipeline;

    RecordedErasure(TestApplication app, TestPipeline pipeline) {
        this.app = app;
        this.pipeline = pipeline;
    }

    static PipelineSettings settings(PipelineSettings settings) {
        return settings.section("subscriptions.billing", Map.of("events", List.of("shop.order", EVENT)));
    }

    /** Needs all parts running. */
    void eraseDeadRows() throws SQLException {
        insertRows(STOPPED, "{\"n\":1,\"rejectUnless\":\"never\"}");
        insertRows(STOPPED, "{\"n\":2}");
        await("the tenant's dead letters")
                .atMost(TIMEOUT)
                .until(() -> deadLetters().size() == 2);
        assertThat(pipeline.run("erase --tenant acme --by tester --why closed"))
                .contains("Erased 2 commands", "2 events", "2 dead letters");
    }

    /** Needs the engine and the router running, and no executor. */
    void insertUnreadRows() throws SQLException {
        insertRows(UNREAD, "{\"n\":1}");
    }

    void eraseUnreadRows() {
        assertThat(pipeline.run("erase --tenant acme --by tester --why latecomers"))
                .contains("Erased 1 command", "1 event");
    }

    /** Keeps the ids of the deleted commands from expiring, however old the archive is. */
    void makeDeletionsRecent() throws SQLException {
        pipeline.stack().execute("UPDATE tailrace.deleted_command SET deleted_at = now()");
    }

    /** Once another tenant's later rows of the same keys have run, the executor has passed the erased ones. */
    void assertKeysContinueWithoutErasedRows() throws SQLException {
        for (String key : List.of(STOPPED, UNREAD)) {
            app.insertCommand(key, "{\"n\":3}");
            app.insertEvent("shop.order", key, 3);
            await("the later rows of " + key)
                    .atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(app.effectsOf(key)).containsExactly(3, 3));
        }
    }

    void assertNothingCameBack() {
        assertThat(deadLetters()).as("dead letters of erased rows").isEmpty();
        assertThat(pipeline.run("erase --tenant acme --dry-run -o json"))
                .contains("\"commands\" : 0", "\"events\" : 0", "\"inboxRows\" : 0", "\"deadLetters\" : 0");
        assertThat(pipeline.run("log --since 2000-01-01 -o json")).contains("acme", "closed", "latecomers");
    }

    /** Needs the later events of {@link #assertKeysContinueWithoutErasedRows}, and no running executor. */
    void assertNewSubscriptionSkipsErasedEvents() {
        List<String> handled = new CopyOnWriteArrayList<>();
        EventHandler archive = EventHandler.of("archive", "*", Object.class, (_, event) -> {
            handled.add(event.name() + " " + event.orderingKey().orElse(""));
            return Result.success();
        });
        pipeline.configure(settings -> settings.subscription("archive", "shop.order", EVENT));
        try (CommandExecutor executor = pipeline.newExecutor(
                Handlers.builder().add(new BillingHandler()).add(archive).build())) {
            executor.start();
            await("the later events")
                    .atMost(TIMEOUT)
                    .until(() -> handled.containsAll(List.of("shop.order " + STOPPED, "shop.order " + UNREAD)));
        }
        assertThat(handled).noneMatch(event -> event.startsWith(EVENT));
    }

    private void insertRows(String key, String payload) throws SQLException {
        pipeline.stack().execute("""
                INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, tenant_id)
                VALUES ('shop.work', '%1$s', '%2$s', 'acme');
                INSERT INTO tailrace.outbox (event_name, ordering_key, payload, tenant_id)
                VALUES ('%3$s', '%1$s', '%2$s', 'acme')""".formatted(key, payload, EVENT));
    }

    private List<DeadLetter> deadLetters() {
        return Stream.of(Topics.COMMANDS, BillingHandler.BILLING)
                .flatMap(channel -> pipeline.deadLetters().list(channel, DeadLetterFilter.ALL).stream())
                .filter(letter ->
                        List.of(STOPPED, UNREAD).contains(letter.orderingKey().orElse("")))
                .toList();
    }
}

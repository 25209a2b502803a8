package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.DisasterInstallation.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.Health;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Follows the page on renaming a subscription, and tests what happens to those who do not. */
@RealParts
@Tag("long")
class RenameTest {

    private static final String RENAME = "subscriptions rename billing invoicing";
    private static final int REFUSED = 3;

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;

    private record Named(String subscription) implements EventHandler {
        @Override
        public Result handle(EventContext event) throws Exception {
            return new BillingHandler().handle(event);
        }
    }

    @BeforeEach
    void start(Stack shared) throws SQLException {
        stack = shared;
        app = TestApplication.create(stack);
        pipeline = TestPipeline.migrated(
                stack, settings -> settings.with("topics.partitions", "2").route("sales.*"));
        stack.createTopic("events.sales", 2);
        // The router has no subscription in its configuration, as when handlers declare them.
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        configure("billing");
        pipeline.run("subscriptions pause billing sales.returned");
        startExecutor("billing");
    }

    @AfterEach
    void stop() {
        pipeline.close();
    }

    @Test
    void eachEventTakesEffectOnceAndInOrder() throws Exception {
        insert("purged", 1, "");
        insert("done", 1, "");
        insert("stopped", 1, ", \"rejectUnless\": \"mended\"");
        insert("retrying", 1, ", \"unless\": \"mended\"");
        insert("stopped", 2, "");
        insert("retrying", 2, "");
        awaitInbox("status = 'COMPLETED'", 2);
        awaitInbox("status = 'PENDING' AND place IS NOT NULL", 3);
        awaitInbox("announced_at IS NOT NULL", 1);
        // The router writes it after the announcement, and the rename deletes only the letters that it finds.
        awaitUntil(
                "the old name has the dead letter",
                () -> !pipeline.deadLetters().rowIds("billing").isEmpty());
        app.insertEvent("sales.returned", "paused", 1);
        awaitInbox("hold IS NOT NULL", 1);
        assertThat(pipeline.run(RENAME, REFUSED)).contains("still configured");

        Procedure page = new Procedure("docs/run/changes.md", "Renaming a subscription");
        page.step();
        configure("invoicing");
        assertThat(pipeline.run(RENAME, REFUSED)).contains("still runs");
        pipeline.stop(PipelineStage.EXECUTOR);
        // Only the offsets know that this event was handled, as when its topic outlasts the inbox.
        stack.execute("DELETE FROM tailrace.delivery WHERE ordering_key = 'purged'");
        for (String key : List.of("purged", "done")) {
            insert(key, 2, "");
        }
        insert("stopped", 3, "");
        insert("retrying", 3, "");
        assertThat(pipeline.run("subscriptions rename biling invoicing", REFUSED))
                .contains("has ever run");
        assertThat(pipeline.run(RENAME + " --dry-run -o json"))
                .contains("\"pending\" : 4", "\"dead\" : 1", "\"pauses\" : 1");

        page.step();
        String rename = page.command().substring("tailrace ".length());
        // The first run fails after it has handed over the rows and the offsets.
        stack.execute("""
                CREATE FUNCTION app.refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'refused'; END $$;
                CREATE TRIGGER refuse BEFORE UPDATE OF turn ON tailrace.delivery EXECUTE FUNCTION app.refuse()""");
        pipeline.runFailing(rename);
        stack.execute("DROP FUNCTION app.refuse CASCADE");
        try (CommandExecutor early = pipeline.newExecutor(handlers("invoicing"))) {
            early.start();
            awaitUntil("the new name waits", () -> early.health().detail().contains("has not finished"));
        }
        assertThat(pipeline.run("subscriptions rename other invoicing", REFUSED))
                .contains("first run tailrace " + RENAME);
        assertThat(pipeline.run("topics grow --to 24 --dry-run", REFUSED)).contains("First run: tailrace " + RENAME);
        assertThat(pipeline.run(rename)).contains("renamed", "billing.dlq");

        page.step();
        startExecutor("invoicing");
        page.end();
        assertThat(pipeline.run(rename)).contains("already-renamed");
        awaitInbox("subscription = 'invoicing' AND status = 'PENDING' AND place IS NOT NULL", 6);
        awaitUntil(
                "the new name has the dead letter",
                () -> !pipeline.deadLetters().rowIds("invoicing").isEmpty());
        awaitInbox("hold IS NOT NULL", 1);
        assertThat(pipeline.deadLetters().list("billing", DeadLetterFilter.ALL)).isEmpty();
        app.switchOn("mended");
        pipeline.run("dlq replay --channel invoicing --key stopped");
        pipeline.run("subscriptions resume invoicing sales.returned");

        awaitInbox("status IN ('PENDING', 'DEAD')", 0);
        awaitUntil("all events are handled", () -> app.effects().size() >= 11);
        assertThat(app.effectsOf("purged")).containsExactly(1, 2);
        assertThat(app.effectsOf("done")).containsExactly(1, 2);
        assertThat(app.effectsOf("stopped")).containsExactly(1, 2, 3);
        assertThat(app.effectsOf("retrying")).containsExactly(1, 2, 3);
        assertThat(app.effectsOf("paused")).containsExactly(1);

        // A restore brings back a database that knows only the old name.
        pipeline.stop(PipelineStage.EXECUTOR);
        stack.execute("""
                DELETE FROM tailrace.delivery WHERE subscription = 'billing';
                UPDATE tailrace.delivery SET subscription = 'billing';
                UPDATE tailrace.subscription_start SET subscription = 'billing'""");
        Enrollments enrollments = new Enrollments(pipeline.config());
        Enrollment current = enrollments.read("invoicing").orElseThrow();
        assertThat(current.address()).isEqualTo("billing");
        pipeline.run(rename);
        assertThat(enrollments.read()).isEqualTo(Map.of("invoicing", current));
        assertThat(app.queryLong("SELECT count(*) FROM tailrace.delivery WHERE subscription = 'invoicing'"))
                .isEqualTo(10);

        // A deployment is rolled back.
        assertThat(pipeline.run("subscriptions rename billing third", REFUSED)).contains("renamed to invoicing");
        configure("billing");
        try (CommandExecutor old = pipeline.newExecutor(handlers("billing"))) {
            old.start();
            awaitUntil("the old name is held", () -> old.health().detail().contains("renamed to invoicing"));
            assertThat(old.health().state())
                    .as("a failed part ends its process")
                    .isEqualTo(Health.State.WAITING);
        }
    }

    @Test
    void renamesOnOneBrokerWithTheDefaults() {
        pipeline.stop(PipelineStage.EXECUTOR);
        configure("invoicing");

        assertThat(pipeline.run(settings -> settings.without("topics"), RENAME, 0))
                .contains("renamed");
        startExecutor("invoicing");
    }

    /** With {@code from: latest}, only the old name can still handle the events from before the new name's start. */
    @Test
    void followingStatusLosesNothingIfTheNewNameHasStartedFirst() throws Exception {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        Logger all = (Logger) LoggerFactory.getLogger("io.tailrace");
        all.addAppender(log);
        try {
            insert("stopped", 1, ", \"rejectUnless\": \"mended\"");
            insert("stopped", 2, "");
            insert("retrying", 1, ", \"unless\": \"mended\"");
            awaitInbox("status = 'PENDING' AND place IS NOT NULL", 2);
            awaitUntil(
                    "the router has logged the dead letter",
                    () -> log.list.stream()
                            .anyMatch(line -> line.getFormattedMessage().startsWith("Dead letter: ")));
        } finally {
            all.detachAppender(log);
        }
        pipeline.stop(PipelineStage.EXECUTOR);
        insert("unread", 1, "");
        stack.reader().awaitCount(4, Duration.ofMinutes(1), pipeline.destination("sales"));
        String counts = "2 pending events and 1 dead event";
        assertThat(status(0)).contains("Subscription billing is not running", counts);
        assertThat(log.list)
                .filteredOn(line -> line.getLevel().equals(Level.ERROR))
                .hasSize(1);

        pipeline.configure(settings -> only(settings, "invoicing").with("subscriptions.invoicing.from", "latest"));
        startExecutor("invoicing");
        insert("both", 1, "");
        awaitUntil("the new name runs", () -> !app.effectsOf("both").isEmpty());
        String advice = "run billing again until it has caught up and has no pending or dead events";
        assertThat(status(0)).contains("Subscription billing is not running", counts, advice, "take effect twice");
        assertThat(pipeline.run(RENAME, REFUSED)).contains(advice);

        pipeline.stop(PipelineStage.EXECUTOR);
        configure("billing");
        startExecutor("billing");
        app.switchOn("mended");
        pipeline.run("dlq replay --channel billing --key stopped");
        awaitInbox("subscription = 'billing' AND status = 'COMPLETED'", 5);
        pipeline.stop(PipelineStage.EXECUTOR);
        configure("invoicing");
        assertThat(status(0)).contains("0 pending events and 0 dead events");
        pipeline.run("subscriptions forget billing");

        assertThat(app.effectsOf("stopped")).containsExactly(1, 2);
        assertThat(app.effectsOf("retrying")).containsExactly(1);
        assertThat(app.effectsOf("unread")).containsExactly(1);
        assertThat(app.effectsOf("both")).containsExactly(1, 1);
    }

    @Test
    void aNewNameAloneIsNotSilent() throws Exception {
        stack.execute("SELECT tailrace.emit('sales.placed', 'k', '{\"rejectUnless\": \"never\"}')");
        awaitInbox("announced_at IS NOT NULL", 1);
        // The router stops the key in the transaction that writes the dead letter.
        stack.reader().awaitCount(1, Duration.ofMinutes(1), pipeline.topics().deadLetters("billing"));
        pipeline.stop(PipelineStage.EXECUTOR);
        assertThat(status(0)).contains("Subscription billing is not running", "rename billing", "forget billing");
        configure("invoicing");
        // The new name has no topics to read yet.
        assertThat(status(1)).contains("Subscription billing is not running", "rename billing", "forget billing");

        // The database loses the row of an event that stops its key in the router.
        stack.execute("UPDATE tailrace.delivery SET subscription = 'lost'");
        assertThat(pipeline.run(RENAME, REFUSED)).contains("has lost the rows of 1 of");
        stack.execute("UPDATE tailrace.delivery SET subscription = 'billing'");

        // Only the dead letter has this payload, once the raw topic has lost it.
        stack.execute("UPDATE tailrace.delivery SET raw_offset = raw_offset + 1");
        assertThat(pipeline.run(RENAME, REFUSED)).contains("no longer have 1 of");

        startExecutor("invoicing");
        assertThat(pipeline.health(PipelineStage.EXECUTOR).detail()).contains("may be billing", RENAME);
        pipeline.stop(PipelineStage.EXECUTOR)
                .configure(settings -> settings.with("subscriptions.invoicing.from", "earliest"));
        startExecutor("invoicing");
        assertThat(pipeline.run(RENAME, REFUSED)).contains("is or was in use");

        // Each of these rows takes a page.
        assertThat(status(0)).contains("0 pending events and 1 dead event.");
        stack.execute("""
                ALTER TABLE tailrace.delivery SET (fillfactor = 10);
                INSERT INTO tailrace.delivery (subscription, event_id, status, completed_at, last_error)
                SELECT 'other', gen_random_uuid(), 'COMPLETED', now(), repeat('x', 600) FROM generate_series(1, 16000)""");
        assertThat(status(0)).contains("0 pending events and 1 dead event, or more");

        pipeline.run("subscriptions forget billing");
        assertThat(status(0)).doesNotContain("forget billing");
    }

    private String status(int exitCode) {
        return pipeline.run("status --output json", exitCode);
    }

    private void configure(String name) {
        pipeline.configure(settings -> only(settings, name));
    }

    private static PipelineSettings only(PipelineSettings settings, String name) {
        return settings.without("subscriptions")
                .subscription(name, "sales.*")
                .with("subscriptions." + name + ".on-dead-letter", "halt-key")
                .with("subscriptions." + name + ".retry.max-attempts", "1000");
    }

    private static Handlers handlers(String name) {
        return Handlers.builder().add(new Named(name)).build();
    }

    private void startExecutor(String name) {
        pipeline.launch(PipelineStage.EXECUTOR, pipeline.newExecutor(handlers(name)));
        awaitUntil(
                "the executor is ready",
                () -> pipeline.health(PipelineStage.EXECUTOR).isReady());
    }

    private void insert(String key, int n, String job) throws SQLException {
        stack.execute(
                "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('sales.placed', '%s', '{\"n\": %d%s}')"
                        .formatted(key, n, job));
    }

    private void awaitInbox(String condition, int rows) {
        awaitUntil(
                rows + " inbox rows have " + condition,
                () -> app.queryLong("SELECT count(*) FROM tailrace.delivery WHERE " + condition) == rows);
    }
}

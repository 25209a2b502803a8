package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code dlq replay --payload-file}. The roster and the commands reject a date with dots, and billing reads no date. */
@RealParts
@Tag("ci")
class CorrectedPayloadTest {

    private static final String ROSTER = "roster";
    private static final String BILLING = "billing";
    private static final String COMMANDS = "commands";
    private static final String BOOKED = "visits.booked";
    private static final String WRONG = "31.01.2027";
    private static final String RIGHT = "2027-01-31";

    /** The first run with this date fails. */
    private static final String FLAKY = "2027-02-01";

    record Visit(String date) {}

    private final Map<String, List<String>> handled = new ConcurrentHashMap<>();
    private final Set<String> failed = ConcurrentHashMap.newKeySet();

    private Stack stack;
    private TestApplication app;
    private TestPipeline pipeline;
    private Path directory;

    @BeforeEach
    void start(Stack given, @TempDir Path temporary) throws IOException, SQLException {
        stack = given;
        directory = temporary;
        app = TestApplication.create(stack);
        Path contracts = Files.createDirectory(directory.resolve("contracts"));
        Files.writeString(
                contracts.resolve(BOOKED + ".v1.schema.json"),
                "{\"type\": \"object\", \"required\": [\"date\"], \"properties\": {\"date\": {\"type\": \"string\"}}}");
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.with("topics.partitions", "2")
                        .with("contracts.directory", contracts.toString())
                        .route("visits.*")
                        .subscription(ROSTER, "visits.*")
                        .subscription(BILLING, "visits.*"));
        stack.execute("SELECT tailrace.declare_secret('event', 'visits.paid', 'cardNumber', true)");
        stack.createTopic("events.visits", 2);
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        startExecutor(ROSTER);
    }

    @AfterEach
    void stop() {
        pipeline.close();
    }

    @Test
    void correctionReachesOneSubscriptionInItsPlaceAndLastsAsLongAsItsInboxRow() throws Exception {
        UUID id = insertEvent(BOOKED, "pet-1", date(WRONG));
        insertEvent(BOOKED, "pet-1", date("next"));
        awaitDeadLetter(ROSTER, id);
        awaitHandled(BILLING, WRONG, "next");

        assertThat(refusal(id, "{\"day\": 1}")).contains("violates the contract of visits.booked", "date");
        assertThat(refusal(id, date("x".repeat(1_200_000)))).contains("topics.max-message-bytes");
        assertThat(pipeline.run(correct(id, date(RIGHT)) + " --dry-run")).contains("would-replay");
        assertThat(corrections()).isZero();

        pipeline.run(correct(id, date("1.1.")));
        awaitUntil(() -> pipeline.deadLetters()
                .find(ROSTER, id.toString())
                .filter(letter -> letter.replayCount() == 1)
                .isPresent());
        assertThat(pipeline.run("dlq show " + id + " --payload"))
                .contains("1.1.")
                .doesNotContain(WRONG);

        pipeline.run(correct(id, "\uFEFF" + date(FLAKY) + "\r\n") + " --by dana");
        awaitHandled(ROSTER, FLAKY, "next");
        assertThat(failed).containsExactly(ROSTER);
        assertThat(refusal(id, date(RIGHT))).contains("nothing was corrected");
        assertThat(pipeline.run("log -o json"))
                .contains("dana", id.toString(), "--payload-file")
                .doesNotContain(FLAKY);
        assertThat(pipeline.run("trace " + id)).contains("Payload corrected");

        // A rerun reads the original from the raw topic.
        pipeline.stop(PipelineStage.EXECUTOR);
        pipeline.configure(settings -> settings.without("subscriptions")
                .subscription("rota", "visits.*")
                .subscription(BILLING, "visits.*"));
        pipeline.run("subscriptions rename roster rota");
        startExecutor("rota");
        pipeline.run("subscriptions rerun rota --since 1h");
        awaitHandled("rota", FLAKY, "next");
        assertThat(handled.get(BILLING)).containsExactly(WRONG, "next");

        pipeline.stop(PipelineStage.EXECUTOR);
        pipeline.configure(settings -> settings.without("subscriptions").subscription(BILLING, "visits.*"));
        assertThat(corrections()).isOne();
        pipeline.run("subscriptions forget rota");
        assertThat(corrections()).isZero();
    }

    @Test
    void correctionWithSecretsIsScrubbedAndErased() throws Exception {
        UUID id = insertEvent("visits.paid", "pet-2", "{\"date\": \"%s\", \"card_number\": \"4711\"}".formatted(WRONG));
        awaitDeadLetter(ROSTER, id);
        String withCard = "{\"date\": \"%s\", \"card_number\": %s}";

        assertThat(refusal(id, withCard.formatted(RIGHT, "null"))).contains("in place of a secret (cardNumber)");
        assertThat(refusal(id, withCard.formatted(RIGHT, "\"[redacted]\""))).contains("in place of a secret");

        // The next dead letter omits the payload, so a plain replay has only the stored correction.
        pipeline.run(correct(id, withCard.formatted("1.1.", "\"secret-4712\"")));
        awaitUntil(() -> pipeline.deadLetters()
                .find(ROSTER, id.toString())
                .filter(letter -> letter.replayCount() == 1)
                .isPresent());
        assertThat(pipeline.run("dlq show " + id + " --payload") + pipeline.run("trace " + id + " --payload"))
                .doesNotContain("secret-4712");
        stack.execute("UPDATE tailrace.corrected_payload SET payload = '%s'".formatted(withCard.formatted(RIGHT, "1")));
        pipeline.run("dlq replay " + id);
        awaitHandled(ROSTER, RIGHT);

        awaitUntil(() -> app.queryLong("SELECT count(*) FROM tailrace.corrected_payload WHERE payload IS NULL") == 1);
        insertEvent("visits.paid", "pet-2", date("next"));
        awaitHandled(ROSTER, RIGHT, "next");
        assertThat(pipeline.run("subscriptions rerun roster --since 1h")).contains("not retained:");
        awaitHandled(ROSTER, RIGHT, "next", "next");

        // Two corrections have outlasted their events.
        stack.execute("""
                INSERT INTO tailrace.corrected_payload (event_id, subscription, event_name, content_type, ordering_key)
                SELECT gen_random_uuid(), 'roster', 'visits.paid', 'application/json', unnest('{pet-2,pet-9}'::text[])""");
        pipeline.run("erase --key pet-2 --why request");
        assertThat(app.queryString("SELECT string_agg(ordering_key, ' ') FROM tailrace.corrected_payload"))
                .isEqualTo("pet-9");
    }

    @Test
    void commandIsCorrectedInItsRow() throws Exception {
        UUID id = UUID.randomUUID();
        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name, ordering_key, payload, dedup_key)
                VALUES ('%s', 'remind', 'pet-3', '%s', 'once'), (DEFAULT, 'remind', 'pet-3', '%s', NULL)""".formatted(id, date(WRONG), date("next")));
        awaitDeadLetter(COMMANDS, id);

        // A replay that is refused leaves the payload as it was.
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name, dedup_key, run_at) VALUES ('remind', 'once', now() + interval '1 day')");
        assertThat(pipeline.runFailing(correct(id, date(RIGHT)))).contains("duplicate", "tailrace dlq discard " + id);
        assertThat(app.queryString("SELECT payload FROM tailrace.internal_command WHERE id = '" + id + "'"))
                .isEqualTo(date(WRONG));
        stack.execute("SELECT tailrace.cancel_command(id) FROM tailrace.internal_command WHERE run_at > now()");

        pipeline.run(correct(id, date("1.1.")));
        awaitUntil(() -> pipeline.deadLetters()
                .find(COMMANDS, id.toString())
                .filter(letter -> letter.value().utf8().equals(date("1.1.")))
                .isPresent());
        pipeline.run(correct(id, date(FLAKY)));
        awaitHandled(COMMANDS, FLAKY, "next");
    }

    @Test
    void refusesWhatNoCorrectionWouldReach() throws Exception {
        UUID unrouted = insertEvent("nobody.reads", "pet-4", date(WRONG));
        UUID id = insertEvent(BOOKED, "pet-5", date(WRONG));
        awaitDeadLetter("events", unrouted);
        awaitDeadLetter(ROSTER, id);

        assertThat(refusal(unrouted, date(RIGHT))).contains("channel events", "insert the corrected event");
        assertThat(pipeline.run(correct(id, date(RIGHT)) + " " + unrouted, 2)).contains("give one id");

        stack.execute("UPDATE tailrace.delivery SET status = 'CANCELLED' WHERE status = 'DEAD'");
        assertThat(refusal(id, date(RIGHT))).contains("no longer dead");
        assertThat(corrections()).isZero();
    }

    private void startExecutor(String roster) {
        Handlers.Builder handlers =
                Handlers.builder().add(CommandHandler.of("remind", Visit.class, (visit, _) -> handle(COMMANDS, visit)));
        for (String subscription : List.of(roster, BILLING)) {
            for (String name : List.of(BOOKED, "visits.paid")) {
                handlers.add(
                        EventHandler.of(subscription, name, Visit.class, (visit, _) -> handle(subscription, visit)));
            }
        }
        pipeline.launch(PipelineStage.EXECUTOR, pipeline.newExecutor(handlers.build()));
        awaitUntil(() -> pipeline.health(PipelineStage.EXECUTOR).isReady());
    }

    private Result handle(String channel, Visit visit) {
        if (!channel.equals(BILLING) && visit.date().contains(".")) {
            return Result.rejected("not a date");
        }
        if (visit.date().equals(FLAKY) && failed.add(channel)) {
            throw new IllegalStateException("the first run fails");
        }
        handled.computeIfAbsent(channel, _ -> new CopyOnWriteArrayList<>()).add(visit.date());
        return Result.success();
    }

    private static String date(String date) {
        return "{\"date\": \"" + date + "\"}";
    }

    private UUID insertEvent(String name, String key, String payload) throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute(
                "INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload) VALUES ('%s', '%s', '%s', '%s')"
                        .formatted(id, name, key, payload));
        return id;
    }

    /** Returns the verb's arguments. */
    private String correct(UUID id, String payload) throws IOException {
        return "dlq replay %s --payload-file %s"
                .formatted(id, Files.writeString(directory.resolve("corrected.json"), payload));
    }

    private String refusal(UUID id, String payload) throws IOException {
        return pipeline.run(correct(id, payload), 3);
    }

    private long corrections() throws SQLException {
        return app.queryLong("SELECT count(*) FROM tailrace.corrected_payload");
    }

    private void awaitDeadLetter(String channel, UUID id) {
        awaitUntil(() -> pipeline.deadLetters().rowIds(channel).contains(id.toString()));
    }

    private void awaitHandled(String channel, String... dates) {
        await().atMost(Duration.ofSeconds(90))
                .untilAsserted(() -> assertThat(handled.get(channel)).containsExactly(dates));
    }

    private static void awaitUntil(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(90)).until(condition);
    }
}

package io.tailrace.system.guarantees;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.fixture.PipelineStage.ENGINE;
import static io.tailrace.system.fixture.PipelineStage.EXECUTOR;
import static io.tailrace.system.fixture.PipelineStage.ROUTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a secret which one party has declared is hidden by all the others, whose own settings lack it. */
@RealParts
@Tag("ci")
class DeclaredSecretsTest {

    private static final String SECRET = "4711-0042-secret";

    /** The handlers reject it with an error that quotes the secret. */
    private static final String REJECTED = "{\"n\":1,\"rejectUnless\":\"" + SECRET + "\"}";

    private static final String ACCEPTED = "{\"n\":1,\"card\":\"" + SECRET + "\"}";
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private static final Handlers HANDLERS = Handlers.builder()
            .add(new EffectHandler())
            .add(new BillingHandler())
            .build();

    @Test
    void pathsOfTheApplicationsSettingsReachRouterAndVerbs(Stack stack) throws SQLException {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, DeclaredSecretsTest::shop)) {
            pipeline.start(ENGINE, ROUTER);
            startExecutor(
                    pipeline,
                    pipeline.config(settings -> settings.secret("events", "*", "rejectUnless")
                            .secret("commands", EffectHandler.NAME, "rejectUnless", "card")));

            assertHiddenEverywhere(pipeline, app);

            UUID completed = app.insertCommand(null, ACCEPTED);
            await().atMost(TIMEOUT)
                    .until(() -> app.commandColumn(completed, "status").equals("COMPLETED"));
            assertThat(app.commandColumn(completed, "payload::text")).isEqualTo("{\"n\":1,\"card\":null}");
        }
    }

    @Test
    void pathsOfAWriterHideAtOnceButEraseNothing(Stack stack) throws SQLException {
        TestApplication app = TestApplication.create(stack);
        String writer = stack.namespace() + "_writer";
        stack.execute("CREATE ROLE " + writer);
        try (TestPipeline pipeline = TestPipeline.migrated(stack, DeclaredSecretsTest::shop)) {
            pipeline.run("db migrate --grant-insert-to " + writer);
            pipeline.start(ENGINE, ROUTER);
            startExecutor(pipeline, pipeline.config());
            // The executor now has a copy of the empty table.
            app.insertCommand(null, "{}");
            await().atMost(TIMEOUT).until(() -> app.effects().size() == 1);

            stack.execute("SET ROLE %s; SELECT tailrace.declare_secret('event', '*', 'rejectUnless'),".formatted(writer)
                    + " tailrace.declare_secret('command', 'shop.*', 'rejectUnless'),"
                    + " tailrace.declare_secret('command', 'shop.*', 'card'); RESET ROLE");

            assertHiddenEverywhere(pipeline, app);
            UUID completed = app.insertCommand(null, ACCEPTED);
            await().atMost(TIMEOUT)
                    .until(() -> app.commandColumn(completed, "status").equals("COMPLETED"));
            assertThat(app.commandColumn(completed, "payload::text")).isEqualTo(ACCEPTED);
            assertThat(pipeline.run("commands show " + completed + " --payload"))
                    .contains("\"card\":null");
            assertThat(pipeline.run("routes lint")).contains("command shop.*: card (only hidden)");

            // A new engine has only the table, and follows its changes again.
            pipeline.stop(ENGINE).start(ENGINE);
            assertThat(auditCopy(pipeline, insertEvent(stack, "shop.sold"))).doesNotContain(SECRET);
            stack.execute("SELECT tailrace.forget_secret('event', '*', 'rejectUnless')");
            assertThat(auditCopy(pipeline, insertEvent(stack, "shop.sold"))).contains(SECRET);
        } finally {
            stack.execute("DROP OWNED BY " + writer, "DROP ROLE " + writer);
        }
    }

    @Test
    void receivingServiceHidesWhatTheSendersRouterLists(Stack stack) throws SQLException {
        String topic = stack.createTopic("events.shop", 3);
        Stack other = stack.neighbour();
        TestApplication billing = TestApplication.create(other);
        try (TestPipeline sender = TestPipeline.migrated(stack, settings -> settings.route("shop.*"));
                TestPipeline receiver = TestPipeline.migrated(
                        other,
                        settings -> settings.with("inbound.shop.topics", topic).subscription(BILLING, "shop.*"))) {
            sender.start(ENGINE)
                    .configure(settings -> settings.secret("events", "*", "rejectUnless"))
                    .start(ROUTER);
            receiver.start(ENGINE, ROUTER);
            startExecutor(receiver, receiver.config());

            UUID id = insertEvent(stack, "shop.sold");

            assertThat(letter(receiver, BILLING, id))
                    .contains("switch [redacted] is off")
                    .doesNotContain(SECRET);
            assertThat(receiver.run("trace " + id + " --payload")).doesNotContain(SECRET);
            assertThat(billing.queryLong("SELECT count(*) FROM tailrace.secret_path"))
                    .isZero();
        }
    }

    private static PipelineSettings shop(PipelineSettings settings) {
        return settings.route("shop.*").subscription(BILLING, "shop.*").with("router.retry.max-attempts", "1");
    }

    private static void startExecutor(TestPipeline pipeline, TailraceConfig config) {
        pipeline.launch(EXECUTOR, new CommandExecutor(config, HANDLERS, new SimpleMeterRegistry(), Clock.systemUTC()));
        await().atMost(TIMEOUT).until(() -> pipeline.health(EXECUTOR).isReady());
    }

    private static void assertHiddenEverywhere(TestPipeline pipeline, TestApplication app) throws SQLException {
        Stack stack = pipeline.stack();
        UUID command = app.insertCommand("k", REJECTED);
        UUID subscribed = insertEvent(stack, "shop.sold");
        UUID unrouted = insertEvent(stack, "void.sold");
        UUID emitted = UUID.fromString(
                app.queryString("SELECT tailrace.emit('void.emitted', payload => '%s')".formatted(REJECTED)));

        assertThat(auditCopy(pipeline, subscribed))
                .contains("\"rejectUnless\":null")
                .doesNotContain(SECRET);
        assertThat(letter(pipeline, Topics.EVENTS, unrouted)).doesNotContain(SECRET);
        assertThat(letter(pipeline, Topics.EVENTS, emitted)).doesNotContain(SECRET);
        // The handlers have got the secret, and their errors quote it.
        assertThat(letter(pipeline, BILLING, subscribed))
                .contains("switch [redacted] is off")
                .doesNotContain(SECRET);
        assertThat(letter(pipeline, Topics.COMMANDS, command)).contains("switch [redacted] is off");
        assertThat(app.commandColumn(command, "last_error")).doesNotContain(SECRET);

        // The record of a replayed command has only its id, so its second dead letter is built from the row.
        pipeline.run("dlq replay --channel commands --id " + command);
        assertThat(textOf(awaitRecords(pipeline, pipeline.topics().deadLetters(Topics.COMMANDS), command, 2)))
                .doesNotContain(SECRET);
        for (UUID id : List.of(command, subscribed, unrouted, emitted)) {
            assertThat(pipeline.run("trace " + id + " --payload")).doesNotContain(SECRET);
        }
    }

    private static UUID insertEvent(Stack stack, String name) throws SQLException {
        UUID id = UUID.randomUUID();
        stack.execute("INSERT INTO tailrace.outbox (id, event_name, payload) VALUES ('%s', '%s', '%s')"
                .formatted(id, name, REJECTED));
        return id;
    }

    private static String auditCopy(TestPipeline pipeline, UUID id) {
        return textOf(awaitRecords(pipeline, pipeline.topics().auditFeed(), id, 1));
    }

    private static String letter(TestPipeline pipeline, String channel, UUID id) {
        return textOf(awaitRecords(pipeline, pipeline.topics().deadLetters(channel), id, 1));
    }

    private static List<ConsumerRecord<byte[], byte[]>> awaitRecords(
            TestPipeline pipeline, String topic, UUID id, int count) {
        return ofRow(
                pipeline.stack()
                        .reader()
                        .await(id + " in " + topic, all -> ofRow(all, id).size() >= count, TIMEOUT, topic),
                id);
    }

    private static List<ConsumerRecord<byte[], byte[]>> ofRow(List<ConsumerRecord<byte[], byte[]>> all, UUID id) {
        return all.stream()
                .filter(each -> each.value() != null && id.toString().equals(TopicReader.header(each, "ce_id")))
                .toList();
    }

    private static String textOf(List<ConsumerRecord<byte[], byte[]>> records) {
        return records.stream()
                .map(each -> TopicReader.text(each.value()) + " " + TopicReader.headers(each))
                .toList()
                .toString();
    }
}

package io.tailrace.system.guarantees;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which dead letters stop their keys if {@code on-dead-letter} is not stated. */
@RealParts
class DeadLetterOrderTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String CALLBACK = "shop.work-failed";
    private static final String REJECTED = "{\"n\":1,\"rejectUnless\":\"never\"}";

    private static Stack stack;
    private static TestApplication app;
    private static TestPipeline pipeline;
    private static CommandExecutor executor;
    private static String sender;

    record Anything() {}

    @BeforeAll
    static void start(Stack given) throws SQLException {
        stack = given;
        app = TestApplication.create(stack);
        sender = stack.neighbour().createTopic("sent", 1);
        for (String context : List.of("plain", "free", "unread")) {
            stack.createTopic("events." + context, 1, Map.of("max.message.bytes", "5000"));
        }
        Map<String, String> continues = Map.of("on-dead-letter", "continue");
        pipeline = TestPipeline.migrated(
                stack,
                settings -> settings.route("plain.*").route("free.*", continues).route("unread.*", continues));
        pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        // The router's configuration lacks the subscription, as it does if only the application declares it.
        pipeline.configure(settings -> settings.subscription(BILLING, "plain.*", "free.*", "sent.*")
                .with("inbound.other.topics", sender)
                .with("inbound.other.event-name", "sent.record"));
        executor = pipeline.newExecutor(Handlers.builder()
                .add(new EffectHandler())
                .add(new BillingHandler())
                .add(CommandHandler.of(CALLBACK, Anything.class, (_, _) -> Result.success()))
                .build());
        executor.start();
        publish("plain.noted", "first", "{\"n\":1}");
        awaitEffects("first", 1);
    }

    @AfterAll
    static void stop() {
        executor.close();
        pipeline.close();
    }

    @Test
    void commandWaitsBehindADeadLetterWhoseFailureCallbackRuns() throws SQLException {
        UUID dead = UUID.randomUUID();
        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name, ordering_key, payload, headers)
                VALUES ('%s', '%s', 'command', '{"n":1,"rejectUnless":"command"}', '{"tailrace.on-dead": "%s"}')""".formatted(dead, EffectHandler.NAME, CALLBACK));
        app.insertCommand("command", "{\"n\":2}");

        awaitLastRowSeen("internal_command", "command", 2);
        assertThat(app.effectsOf("command")).isEmpty();
        awaitCount("internal_command WHERE status = 'COMPLETED' AND causation_id = '" + dead + "'", 1);

        app.switchOn("command");
        replay("commands", dead);
        awaitEffects("command", 1, 2);
    }

    @Test
    void eventWaitsBehindADeadLetterOfItsSubscription() throws SQLException {
        UUID dead = publish("plain.noted", "event", "{\"n\":1,\"rejectUnless\":\"event\"}");
        publish("plain.noted", "event", "{\"n\":2}");

        awaitLastRowSeen("delivery", "event", 2);
        assertThat(app.effectsOf("event")).isEmpty();

        app.switchOn("event");
        replay(BILLING, dead);
        awaitEffects("event", 1, 2);
    }

    /** The route of {@code free} states {@code continue}, which does not decide for the subscription. */
    @ParameterizedTest
    @ValueSource(strings = {"plain", "free"})
    void subscriptionGetsNoEventPastTheRoutersDeadLetter(String context) throws SQLException {
        UUID dead = publishThreeWithOneTooLarge(context);

        awaitEffects(context, 1);
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> app.effectsOf(context).size() > 1
                        || pipeline.run("keys --key " + context + " -o json").matches("(?s).*\"behind\" ?: ?1.*"));
        assertThat(app.effectsOf(context)).containsExactly(1);
        assertThat(pipeline.run("status"))
                .containsSubsequence("stopped", "accepts at most 5000 bytes", "dlq replay --channel=");

        pipeline.run("dlq discard --channel events --why test " + dead);
        awaitEffects(context, 1, 3);
    }

    @Test
    void routeThatNoSubscriptionReadsContinuesIfItSaysSo() throws SQLException {
        publishThreeWithOneTooLarge("unread");

        assertThat(stack.reader().awaitCount(2, TIMEOUT, pipeline.destination("unread")))
                .hasSize(2);
    }

    @Test
    void scheduleRunsAgainAfterADeadLetter() throws SQLException {
        stack.execute(
                "SELECT tailrace.declare_schedule('nightly', '%s', every => '1 s', ordering_key => 'nightly', payload => '%s')"
                        .formatted(EffectHandler.NAME, REJECTED));

        awaitCount("internal_command WHERE ordering_key = 'nightly' AND status = 'DEAD' AND NOT halts", 2);
        stack.execute("SELECT tailrace.remove_schedule('nightly')");
    }

    @Test
    void receivedRecordStopsOnlyAKeyThatItsSenderGave() throws SQLException {
        send("sent", "{\"n\":1,\"rejectUnless\":\"sent\"}");
        send("sent", "{\"n\":2}");
        send(null, REJECTED);
        send(null, "{\"n\":2}");

        awaitEffects(sender + "-0", 2);
        awaitLastRowSeen("delivery", "sent", 2);
        assertThat(app.effectsOf("sent")).isEmpty();

        app.switchOn("sent");
        replay(
                BILLING,
                UUID.fromString(app.queryString(
                        "SELECT event_id FROM tailrace.delivery WHERE ordering_key = 'sent' AND halts")));
        awaitEffects("sent", 1, 2);
    }

    private static UUID publishThreeWithOneTooLarge(String context) throws SQLException {
        publish(context + ".noted", context, "{\"n\":1}");
        UUID large = publish(context + ".noted", context, "{\"n\":2,\"needs\":\"" + "x".repeat(10_000) + "\"}");
        publish(context + ".noted", context, "{\"n\":3}");
        return large;
    }

    private static UUID publish(String name, String key, String payload) throws SQLException {
        return UUID.fromString(app.queryString(
                "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('%s', '%s', '%s') RETURNING id"
                        .formatted(name, key, payload)));
    }

    private static void send(@Nullable String key, String value) {
        try (KafkaProducer<byte[], byte[]> producer =
                KafkaClients.producer(ClientSettings.producer(pipeline.config().kafka()))) {
            AdminCalls.await(producer.send(new ProducerRecord<>(
                    sender,
                    key == null ? null : Bytes.utf8(key).array(),
                    Bytes.utf8(value).array())));
        }
    }

    private static void replay(String channel, UUID id) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> pipeline.run("dlq list --channel " + channel).contains(id.toString()));
        pipeline.run("dlq replay --channel " + channel + " " + id);
    }

    /** Waits until an executor has run or queued each of a key's rows. */
    private static void awaitLastRowSeen(String table, String key, int rows) {
        awaitCount(
                "%s WHERE ordering_key = '%s' AND (place IS NOT NULL OR status <> 'PENDING')".formatted(table, key),
                rows);
    }

    private static void awaitCount(String rows, int atLeast) {
        await(rows).atMost(TIMEOUT).until(() -> app.queryLong("SELECT count(*) FROM tailrace." + rows) >= atLeast);
    }

    private static void awaitEffects(String key, Integer... numbers) {
        await("effects of " + key)
                .atMost(TIMEOUT)
                .until(() -> app.effectsOf(key), found -> found.size() >= numbers.length);
        await().untilAsserted(() -> assertThat(app.effectsOf(key)).containsExactly(numbers));
    }
}

package io.tailrace.system.operations;

import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static io.tailrace.system.operations.VerifiedPipeline.SOLD;
import static io.tailrace.system.operations.VerifiedPipeline.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.cli.runtime.RunningConsole;
import io.tailrace.client.TailraceEvent;
import io.tailrace.contract.header.Received;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.operations.TimeIds;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.BrokerFiles;
import io.tailrace.testkit.ConsoleBrowser;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the operator's verbs on events that were received from another service. */
@RealParts
class InboundOperationsTest {

    private static final String POSITIONS =
            "SELECT string_agg(concat_ws(':', partition, next_offset, refusal), ' ' ORDER BY partition) FROM tailrace.inbound_position";

    /** The sender made its ids long before they are received. */
    private final UUID yesterday = TimeIds.before(Instant.now().minus(Duration.ofDays(1)));

    @Test
    void seeksWithinWhatInboxRemembersAndShowsEachState(Stack stack) throws Exception {
        try (VerifiedPipeline pipeline = receiving(stack)) {
            pipeline.parts.createTopics(
                    pipeline.admin,
                    stack.bootstrapServers(),
                    pipeline.parts.topics().subscriptionStream());
            assertThat(pipeline.parts.run("status")).contains("sender: waiting.", "The topic does not exist.");
            assertThat(pipeline.parts.runFailing("subscriptions seek shop --to latest"))
                    .contains("does not exist");
            assertThat(pipeline.parts.runFailing("subscriptions seek crm --to latest"))
                    .contains("has [shop]");
            assertThat(pipeline.parts.runFailing("subscriptions seek shop --to latest --topic other"))
                    .contains("does not read other");

            stack.createTopic("sender", 2, Map.of("retention.ms", "-1"));
            send(pipeline, 1, "", Duration.ofDays(40));
            send(pipeline, 2, "", Duration.ofHours(3));
            send(pipeline, 3, "", Duration.ofHours(1));
            assertThat(pipeline.parts.run("status")).contains("is not received yet", "At most 3 records unread");
            assertThat(pipeline.parts.run("subscriptions seek shop --to earliest --dry-run"))
                    .doesNotContain("limited:");
            assertThat(pipeline.app.queryString(POSITIONS)).isEqualTo("null");

            pipeline.parts.run("subscriptions seek shop --to 2h --why moved");
            assertThat(pipeline.app.queryString(POSITIONS)).isEqualTo("0:2 1:0");
            assertThat(pipeline.parts.run("log")).contains("subscriptions seek", "2 offsets skipped", "moved");
            assertThat(pipeline.parts.run("status")).contains("sender: behind. At most 1 record unread");
            // As a position of release 0.4, before which every offset counts as received.
            stack.execute("UPDATE tailrace.inbound_position SET start_offset = DEFAULT, created_at = DEFAULT");
            assertThat(pipeline.parts.run("subscriptions seek shop --to earliest"))
                    .contains("limited:");
            assertThat(pipeline.app.queryString(POSITIONS)).isEqualTo("0:1 1:0");
            pipeline.parts.run("subscriptions seek shop --to latest");
            assertThat(pipeline.parts.run("status -o json")).containsPattern("\"reading\",\\s+\"mostRecords\" : 0");

            stack.execute("UPDATE tailrace.inbound_position SET waiting = 'No <router> runs.' WHERE partition = 1");
            assertThat(pipeline.parts.run("status")).contains("sender: waiting.", "No <router> runs.");
            try (RunningConsole console = RunningConsole.startForDevelopment(pipeline.parts.config())) {
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(page(console))
                                .contains("Inbound shop, topic " + sender(stack), "No &lt;router&gt; runs."));
            }

            // The former topic had more partitions, and nothing was received from it.
            stack.execute(
                    "INSERT INTO tailrace.inbound_position (topic, partition, inbound, topic_id, next_offset) VALUES ('%s', 2, 'shop', '', 9)"
                            .formatted(sender(stack)),
                    "UPDATE tailrace.inbound_position SET topic_id = 'former', refusal = 'recreated',"
                            + " start_offset = next_offset, earlier_ranges = DEFAULT");
            seekAsAdvised(pipeline, "deleted and recreated");
            assertThat(pipeline.app.queryString(POSITIONS)).isEqualTo("0:0 1:0");
            stack.execute("UPDATE tailrace.inbound_position SET refusal = 'copied'");
            seekAsAdvised(pipeline, "is a copy");
            assertThat(pipeline.app.queryString(POSITIONS)).isEqualTo("0:3 1:0");
        }
    }

    @Test
    void statusGivesTheReceiversCauseAtADamagedRecord(Stack stack) throws Exception {
        stack.createTopic("sender", 1);
        try (VerifiedPipeline pipeline = receiving(stack)) {
            pipeline.parts.createTopics(
                    pipeline.admin,
                    stack.bootstrapServers(),
                    pipeline.parts.topics().subscriptionStream());
            send(pipeline, 1, "", Duration.ofMinutes(10));
            send(pipeline, 2, "", Duration.ZERO);
            pipeline.parts.run("subscriptions seek shop --to earliest");
            BrokerFiles.flipByte(stack, "sender", 0, 17);
            stack.execute("UPDATE tailrace.inbound_position SET waiting = 'partition 0 cannot be read'");

            assertThat(pipeline.parts.run("status")).contains("sender: waiting.", "partition 0 cannot be read");

            pipeline.parts.run("subscriptions seek shop --topic %s --to 5m".formatted(sender(stack)));
            assertThat(pipeline.app.queryString(POSITIONS))
                    .as("only the damaged record is given up")
                    .isEqualTo("0:1");
        }
    }

    @Test
    @Tag("long")
    void eventsStayPrivateAndTakeEffectOnceThroughEveryVerb(Stack stack) throws SQLException {
        stack.createTopic("sender", 1);
        try (VerifiedPipeline pipeline = receiving(stack)) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.startExecutor();
            send(pipeline, 1, "", Duration.ZERO);
            send(pipeline, 2, ", \"rejectUnless\": \"mended\"", Duration.ZERO);
            pipeline.awaitClean(BILLING, Map.of(Verdict.DELIVERED, 1L, Verdict.DEAD, 1L));
            assertThat(pipeline.parts.run("trace " + id(1)))
                    .contains(
                            "Received from /shop in %s, partition 0, offset 0".formatted(sender(stack)),
                            "Delivered to " + pipeline.stream);
            assertThat(pipeline.report().notes()).noneMatch(note -> note.contains("received late"));
            assertThat(pipeline.reportWithoutScan().notes()).anyMatch(note -> note.contains("received late"));

            pipeline.app.switchOn("mended");
            await().atMost(TIMEOUT)
                    .until(() -> !pipeline.parts.deadLetters().rowIds(BILLING).isEmpty());
            pipeline.parts.run("dlq replay --channel billing " + id(2));
            awaitEffects(pipeline, 1, 2);
            pipeline.parts.run("subscriptions rerun billing --since 1h");
            awaitEffects(pipeline, 1, 2, 1, 2);

            pipeline.deleteRecords(pipeline.stream);
            pipeline.mend(pipeline.expectWrong("missing events", List.of(id(1), id(2))));
            pipeline.awaitRecords(pipeline.stream, 2);

            assertThat(pipeline.parts.run("erase --key k")).contains("2 events", pipeline.stream, "sending services");
            pipeline.parts.run("subscriptions seek shop --to earliest");
            send(pipeline, 3, "", Duration.ZERO);
            awaitEffects(pipeline, 1, 2, 1, 2, 3);
            assertThat(pipeline.app.queryLong("SELECT count(*) FROM tailrace.outbox"))
                    .as("the erased events are not stored again")
                    .isOne();
            assertThat(pipeline.report().findings()).isEmpty();

            pipeline.stopExecutor();
            send(pipeline, 4, "", Duration.ZERO);
            pipeline.deleteRecords(sender(stack));
            send(pipeline, 5, "", Duration.ZERO);
            pipeline.startExecutor();
            await().atMost(TIMEOUT)
                    .until(() -> pipeline.app.queryString(POSITIONS).equals("0:3:expired"));
            assertThat(pipeline.parts.run("verify --since 1h", 3)).contains("because it is refused");
            seekAsAdvised(pipeline, "no longer has the records");
            awaitEffects(pipeline, 1, 2, 1, 2, 3, 5);
            assertThat(pipeline.awaitRecords(pipeline.sales, 0)).isEmpty();
        }
    }

    /** The restore goes back to the first event. The second was handled, and the third is unread in the private topic. */
    @Test
    @Tag("long")
    void reconcileKeepsOrderOfEventsWhoseRowsWereLost(Stack stack) throws SQLException {
        stack.createTopic("sender", 1);
        try (VerifiedPipeline pipeline = receiving(stack)) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.startExecutor();
            send(pipeline, 1, "", Duration.ZERO);
            send(pipeline, 2, "", Duration.ZERO);
            awaitEffects(pipeline, 1, 2);
            pipeline.stopExecutor();
            send(pipeline, 3, "", Duration.ZERO);
            Received mark = new Received(
                    id(3), "shop", sender(stack), 0, 2, "/shop", id(3).toString(), Optional.empty(), Optional.empty());
            stack.execute("""
                    INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload, headers)
                    VALUES ('%s', '%s', 'k', '{"n": 3}', '{"%s": "%s"}')""".formatted(id(3), SOLD, Received.HEADER, mark.text()));
            pipeline.awaitRecords(pipeline.stream, 3);
            stack.execute(
                    "DELETE FROM tailrace.outbox WHERE id <> '%s'".formatted(id(1)),
                    "DELETE FROM tailrace.delivery WHERE event_id <> '%s'".formatted(id(1)),
                    "DELETE FROM app.effect WHERE n > 1",
                    "UPDATE tailrace.inbound_position SET next_offset = 1");

            pipeline.parts.run("reconcile --since 1h");
            pipeline.startExecutor();

            awaitEffects(pipeline, 1, 2, 3);
            pipeline.awaitRecords(pipeline.stream, 5);
            pipeline.awaitClean(BILLING, Map.of(Verdict.DELIVERED, 3L));
            assertThat(pipeline.app.effectsOf("k")).containsExactly(1, 2, 3);

            // A record that is in the raw topic twice is still found.
            String raw = pipeline.parts.topics().rawEvents();
            pipeline.copy(pipeline.awaitRecords(raw, 5).subList(0, 1), raw, true);
            pipeline.expectWrong("doubled events", List.of(id(1)));
        }
    }

    @TailraceEvent(SOLD)
    record Sold(int n) {}

    static final class Clerk {
        final List<String> handled = new CopyOnWriteArrayList<>();

        @OnEvent(subscription = BILLING, roles = "clerk")
        void on(Optional<Sold> sold, EventContext event) {
            handled.add(sold.map(each -> "n" + each.n()).orElse("tombstone") + (event.isReplay() ? " replayed" : ""));
        }
    }

    @Test
    @Tag("long")
    void correctedSettingsBringTheEventsAndTheDroppedRecordsAreCounted(Stack stack) throws SQLException {
        stack.createTopic("sender", 1);
        Clerk clerk = new Clerk();
        Handlers handlers = Handlers.builder().addMethods(clerk).build();
        try (VerifiedPipeline pipeline = receiving(stack)) {
            pipeline.parts.configure(settings -> settings.with("inbound.shop.event-name", "sale.order-placed")
                    .with("subscriptions.billing.on-dead-letter", "halt-key"));
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            sendUnderOneId(pipeline, "{\"n\":1}", "{\"n\":1}", "{\"n\":2}", "");
            readFromStart(
                    pipeline,
                    handlers,
                    () -> pipeline.app.queryString(POSITIONS).equals("0:4"));

            pipeline.parts.configure(settings -> settings.with("inbound.shop.event-name", SOLD));
            readFromStart(
                    pipeline,
                    handlers,
                    () -> !pipeline.parts.deadLetters().rowIds(BILLING).isEmpty());

            pipeline.parts.configure(settings -> settings.with("inbound.shop.trust-roles", "true"));
            pipeline.parts.run("subscriptions seek shop --to earliest");
            try (CommandExecutor executor = pipeline.parts.newExecutor(handlers)) {
                executor.start();
                pipeline.awaitRecords(pipeline.stream, 9);
                pipeline.parts.run("dlq replay --channel billing " + id(1));
                await().atMost(TIMEOUT)
                        .untilAsserted(() ->
                                assertThat(clerk.handled).containsExactly("n1 replayed", "n2", "tombstone replayed"));
                pipeline.awaitClean(BILLING, Map.of(Verdict.DELIVERED, 3L));
            }

            String counts = "2 records kept with the id of a different record; 1 record dropped for repeating an id";
            assertThat(pipeline.parts.run("verify --since 1h")).contains(counts, "Clean");
            assertThat(pipeline.parts.run("status")).contains(counts, "Set inbound.shop.event-id");
            pipeline.parts.configure(settings -> settings.with("inbound.shop.event-id", "position"));
            assertThat(pipeline.parts.run("status")).doesNotContain("Set inbound.shop.event-id");
        }
    }

    @Test
    @Tag("long")
    void anEventThatWaitsUnderAWrongNameRunsUnderTheCorrectedOne(Stack stack) throws SQLException {
        stack.createTopic("sender", 1);
        Clerk clerk = new Clerk();
        Handlers handlers = Handlers.builder().addMethods(clerk).build();
        try (VerifiedPipeline pipeline = new VerifiedPipeline(
                stack,
                settings -> settings.subscription(BILLING, "sales.*")
                        .with("inbound.shop.topics", sender(stack))
                        .with("inbound.shop.trust-roles", "true")
                        .with("inbound.shop.event-name", "sales.placed"))) {
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            sendUnderOneId(pipeline, "{\"n\":1}", "{\"n\":2}");
            readFromStart(
                    pipeline,
                    handlers,
                    () -> pipeline.app
                            .queryString("SELECT count(*) FROM tailrace.delivery WHERE status = 'PENDING'")
                            .equals("2"));

            pipeline.parts.configure(settings -> settings.with("inbound.shop.event-name", SOLD));
            pipeline.parts.run("subscriptions seek shop --to earliest");
            try (CommandExecutor executor = pipeline.parts.newExecutor(handlers)) {
                executor.start();
                pipeline.awaitRecords(pipeline.stream, 4);
                pipeline.parts.run("subscriptions resume billing sales.placed");
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(clerk.handled).containsExactly("n1", "n2"));
                pipeline.awaitClean(BILLING, Map.of(Verdict.DELIVERED, 2L));
            }
        }
    }

    private static void readFromStart(VerifiedPipeline pipeline, Handlers handlers, Callable<Boolean> isDone) {
        pipeline.parts.run("subscriptions seek shop --to earliest");
        try (CommandExecutor executor = pipeline.parts.newExecutor(handlers)) {
            executor.start();
            await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).until(isDone);
        }
    }

    /** The records have no key. An empty value stands for a tombstone that its sender has replayed. */
    private void sendUnderOneId(VerifiedPipeline pipeline, String... values) {
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(
                ClientSettings.producer(pipeline.parts.config().kafka()))) {
            for (String value : values) {
                var record = new ProducerRecord<byte[], byte[]>(
                        sender(pipeline.stack), value.isEmpty() ? null : utf8(value));
                record.headers()
                        .add("id", utf8(id(1).toString()))
                        .add("ce_userid", utf8("ann"))
                        .add("ce_userroles", utf8("clerk"));
                if (value.isEmpty()) {
                    record.headers().add("tailrace-replay-id", utf8("r"));
                }
                AdminCalls.await(producer.send(record));
            }
        }
    }

    private static VerifiedPipeline receiving(Stack stack) throws SQLException {
        return new VerifiedPipeline(
                stack,
                settings -> settings.subscription(BILLING, SOLD)
                        .with("inbound.shop.topics", sender(stack))
                        .with("console.port", "0"));
    }

    private static String sender(Stack stack) {
        return stack.namespace() + ".sender";
    }

    private UUID id(int n) {
        return new UUID(yesterday.getMostSignificantBits() | 0x7000, Long.MIN_VALUE | n);
    }

    private void send(VerifiedPipeline pipeline, int n, String moreFields, Duration age) {
        var record = new ProducerRecord<>(
                sender(pipeline.stack),
                0,
                Instant.now().minus(age).toEpochMilli(),
                utf8("k"),
                utf8("{\"n\": " + n + moreFields + "}"));
        Map.of("ce_specversion", "1.0", "ce_id", id(n).toString(), "ce_source", "/shop", "ce_type", SOLD)
                .forEach((name, value) -> record.headers().add(name, utf8(value)));
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(
                ClientSettings.producer(pipeline.parts.config().kafka()))) {
            AdminCalls.await(producer.send(record));
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static void awaitEffects(VerifiedPipeline pipeline, Integer... expected) throws SQLException {
        await().atMost(TIMEOUT).until(() -> pipeline.app.effectsOf("k").size() >= expected.length);
        assertThat(pipeline.app.effectsOf("k")).containsExactly(expected);
    }

    private static void seekAsAdvised(VerifiedPipeline pipeline, String cause) {
        String status = pipeline.parts.run("status");
        assertThat(status).startsWith("CRITICAL").contains("sender: refused.", cause);
        Matcher command = Pattern.compile("subscriptions seek .*(?= --dry-run)").matcher(status);
        assertThat(command.find()).as(status).isTrue();
        pipeline.parts.run(command.group());
    }

    private static String page(RunningConsole console) throws IOException, InterruptedException {
        return ConsoleBrowser.open(console.url()).get("/").body();
    }
}

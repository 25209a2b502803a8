package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.DisasterInstallation.awaitUntil;
import static io.tailrace.system.fixture.BillingHandler.BILLING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cli.topics.ClusterMove;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.PositionGuard;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Interrupts, aborts and refuses {@code topics move}. The shared broker is the old cluster. */
@RealParts
@Tag("long")
class ClusterMoveTest {

    private static EmbeddedBroker newBroker;

    private final Instant sent = Instant.now().minusSeconds(60).truncatedTo(ChronoUnit.SECONDS);

    /** Stands for a kill. */
    private static final class Interruption extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    @BeforeAll
    static void startBroker() {
        newBroker = EmbeddedBroker.builder().start();
    }

    @AfterAll
    static void stopBroker() {
        newBroker.close();
    }

    @Test
    void survivesInterruptionOfEachStepAndInsideItsTransactions(Stack stack, @TempDir Path directory) throws Exception {
        try (MovingShop shop = shop(stack, directory, settings -> settings)) {
            TestPipeline pipeline = shop.pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            shop.writeHistory();
            start(pipeline);
            shop.awaitFlow();
            shop.leaveUnfinishedRows();
            TailraceConfig old = pipeline.config();
            String move = shop.useNewCluster();
            assertThat(pipeline.run(move + " --dry-run", 3))
                    .contains("An engine runs", "A router still runs", "An executor still runs");
            shop.awaitDrained(move + " --dry-run");
            // A command may stay unread, and follows the stamped ones of its key.
            pipeline.stop(PipelineStage.EXECUTOR);
            shop.writeCommand("failing");
            awaitUntil(
                    "the command is due",
                    () -> stack.reader().read(old.topicNames().commands()).stream()
                                    .filter(record -> "failing".equals(TopicReader.text(record.key())))
                                    .count()
                            == 3);
            pipeline.stop(PipelineStage.ENGINE).stop(PipelineStage.ROUTER);

            Set<String> interrupted = new LinkedHashSet<>();
            while (!tryMove(pipeline.config(), old, interrupted::add)) {
                shop.write("meanwhile", "");
            }
            assertThat(interrupted).contains("a batch of: copying the operations topic", "opening the new cluster");
            assertThat(pipeline.run(move)).contains("already complete");
            assertThat(pipeline.run(move + " --abort", 3)).contains("can no longer be aborted");
            for (PipelineStage stage : PipelineStage.values()) {
                assertThatThrownBy(() -> startAndClose(stage, old))
                        .hasMessageContaining("has moved to another Kafka cluster");
            }

            start(pipeline);
            shop.finish();
            assertThat(pipeline.run(on(stack.bootstrapServers()), "verify", 3)).contains("has moved");
            assertThat(new TopicLosses(pipeline.config()).open(old.channels())).isEmpty();
            shop.requireNothingToMend(() -> pipeline.stop(PipelineStage.ENGINE));
        }
    }

    @Test
    void refusesWhatWouldStayBehindAndAborts(Stack stack, @TempDir Path directory) throws Exception {
        try (MovingShop shop = shop(stack, directory, settings -> settings.secret("events", "sales.*", "card"))) {
            TestPipeline pipeline = shop.pipeline;
            start(pipeline);
            shop.write("secret", ",\"card\":\"x\",\"rejectUnless\":\"mended\"");
            awaitUntil(
                    "the event is dead",
                    () -> !pipeline.deadLetters()
                            .list(BILLING, DeadLetterFilter.ALL)
                            .isEmpty());
            pipeline.stop(PipelineStage.EXECUTOR);
            shop.write("unread", "");
            stack.reader().awaitCount(2, Duration.ofSeconds(90), pipeline.destination("sales"));
            TailraceConfig old = pipeline.config();
            String move = shop.useNewCluster();
            assertThat(pipeline.run(move + " --dry-run", 3))
                    .contains("Subscription billing has not finished", "has the payload of 1 event");
            assertThat(pipeline.run(settings -> settings.with("topics.partitions", "4"), move, 3))
                    .contains("Set it to 2");
            assertThat(pipeline.run(on(stack.bootstrapServers()), move + " --dry-run", 3))
                    .contains("the same cluster");

            pipeline.configure(on(stack.bootstrapServers()));
            start(pipeline);
            shop.app.switchOn("mended");
            pipeline.run("dlq replay --key secret");
            awaitUntil("all rows are handled", () -> shop.app.effects().size() == 4);
            TailraceConfig next = pipeline.config(on(newBroker.bootstrapServers()));
            pipeline.stop(PipelineStage.ENGINE).stop(PipelineStage.EXECUTOR).stop(PipelineStage.ROUTER);
            assertThat(tryMove(next, old, "closing the old cluster"::equals)).isFalse();
            assertThatThrownBy(() -> startAndClose(PipelineStage.ENGINE, old)).hasMessageContaining("is moving");

            // An abort that is killed before its last write leaves this.
            try (PositionGuard guard = PositionGuard.acquire(old)) {
                PositionGuard.Fenced position = guard.fence();
                position.open(position.require(), 2);
            }
            assertThat(pipeline.run(on(newBroker.bootstrapServers()), move, 3)).contains("was interrupted");

            assertThat(pipeline.run(on(newBroker.bootstrapServers()), move + " --abort", 0))
                    .contains("aborted");
            assertThat(pipeline.run(on(newBroker.bootstrapServers()), move, 3)).contains("an aborted move");
            assertThatThrownBy(() -> startAndClose(PipelineStage.ENGINE, next)).hasMessageContaining("is moving");
            start(pipeline);
            shop.awaitFlow();
        }
    }

    @Test
    void acceptedLossOfPayloadsTakesOnlyTheEventThatNoTableHas(Stack stack, @TempDir Path directory) throws Exception {
        try (MovingShop shop = shop(stack, directory, settings -> settings.secret("events", "sales.*", "card"))) {
            TestPipeline pipeline = shop.pipeline;
            start(pipeline);
            shop.writePayment("stored", ",\"rejectUnless\":\"mended\"");
            shop.emit("emitted", ",\"card\":\"x\",\"rejectUnless\":\"mended\"");
            shop.writePayment("stored", "");
            shop.writePayment("emitted", "");
            shop.awaitFlow();
            awaitUntil(
                    "both events are dead",
                    () -> pipeline.deadLetters()
                                    .list(BILLING, DeadLetterFilter.ALL)
                                    .size()
                            == 2);
            String move = shop.useNewCluster();
            shop.awaitDrained(move + " --dry-run");
            pipeline.stop(PipelineStage.ENGINE).stop(PipelineStage.EXECUTOR).stop(PipelineStage.ROUTER);

            String refusal = pipeline.run(move, 3);
            pipeline.run(move + refusal.replaceFirst("(?s).*With( --\\S+) they move anyway.*", "$1"));
            start(pipeline);
            shop.app.switchOn("mended");
            pipeline.run("dlq replay --key stored");
            pipeline.run("dlq replay --key emitted");
            awaitUntil(
                    "the event without a payload is dead again",
                    () -> pipeline.deadLetters().list(BILLING, DeadLetterFilter.ALL).stream()
                            .anyMatch(letter -> !letter.reason().equals("rejected")));
            pipeline.run("dlq discard --key emitted --why lost");

            awaitUntil(
                    "the other events are handled",
                    () -> shop.app.numberedEffects(BILLING).size() >= 4);
            assertThat(shop.app.effectsOf("stored")).containsExactly(1, 3);
            assertThat(shop.app.effectsOf("emitted")).containsExactly(4);
        }
    }

    @Test
    void formerNameOfASubscriptionIsNoObstacle(Stack stack, @TempDir Path directory) throws Exception {
        try (MovingShop shop = shop(stack, directory, settings -> settings)) {
            TestPipeline pipeline = shop.pipeline;
            start(pipeline);
            shop.awaitFlow();
            pipeline.stop(PipelineStage.EXECUTOR);
            pipeline.configure(settings -> settings.without("subscriptions").subscription("invoicing", "sales.*"));
            pipeline.run("subscriptions rename billing invoicing");
            shop.write("unread", "");
            stack.reader().awaitCount(2, Duration.ofSeconds(90), pipeline.destination("sales"));
            pipeline.stop(PipelineStage.ENGINE).stop(PipelineStage.ROUTER);

            assertThat(pipeline.run(shop.useNewCluster(), 3))
                    .contains("Subscription invoicing has not finished")
                    .doesNotContain("Subscription billing");
        }
    }

    @Test
    void refusesASubscriptionThatHasNotReachedTheStream(Stack stack, @TempDir Path directory) throws Exception {
        try (MovingShop shop = shop(stack, directory, settings -> settings)) {
            TestPipeline pipeline = shop.pipeline;
            start(pipeline);
            shop.awaitFlow();
            TailraceConfig old = pipeline.config();
            String dryRun = shop.useNewCluster() + " --dry-run";
            shop.awaitDrained(dryRun);
            pipeline.stop(PipelineStage.EXECUTOR);
            Enrollments enrollments = new Enrollments(old);

            CatchUp catchUp = new CatchUp(CatchUp.Origin.RAW, List.of("sales.*"), "id", List.of(0L), Optional.empty());
            enrollments.write(BILLING, enrollments.read(BILLING).orElseThrow().with(Optional.of(catchUp)));
            assertThat(pipeline.run(dryRun, 3)).contains("Subscription billing is catching up");

            new OperationsTopic(old)
                    .delete(
                            OperationsKey.ENROLLMENT.prefix(BILLING),
                            List.of(old.source().name()));
            assertThat(pipeline.run(dryRun, 3)).contains("Subscription billing has not begun");

            enrollments.forget(BILLING);
            assertThat(pipeline.run(dryRun, 3)).doesNotContain("Subscription billing");
        }
    }

    @Test
    void receivesFromNewClusterAfterSeek(Stack stack, @TempDir Path directory) throws Exception {
        String partner = stack.createTopic("partner", 1);
        String mirrored = stack.createTopic("mirrored", 1);
        try (MovingShop shop = shop(
                stack,
                directory,
                settings -> settings.with("inbound.partner.topics", partner)
                        .with("inbound.partner.event-name", "sales.placed")
                        .with("inbound.warehouse.topics", mirrored)
                        .with("inbound.warehouse.event-name", "sales.placed"))) {
            TestPipeline pipeline = shop.pipeline;
            TailraceConfig old = pipeline.config();
            pipeline.run("subscriptions seek partner --to earliest");
            pipeline.run("subscriptions seek warehouse --to earliest");
            send(old, partner, 1);
            send(old, mirrored, 1, 2, 3);
            pipeline.start(PipelineStage.ROUTER);
            assertThat(pipeline.run(shop.useNewCluster() + " --dry-run", 3)).contains("has not received all");
            pipeline.configure(on(stack.bootstrapServers()));
            start(pipeline);
            awaitUntil("the events are handled", () -> shop.app.effects().size() == 4);

            String move = shop.useNewCluster();
            shop.awaitDrained(move + " --dry-run");
            pipeline.stop(PipelineStage.ENGINE).stop(PipelineStage.EXECUTOR).stop(PipelineStage.ROUTER);
            String notes = pipeline.run(move);
            try (Admin admin = KafkaClients.admin(pipeline.config().kafka())) {
                AdminCalls.await(admin.createTopics(
                                List.of(new NewTopic(partner, 1, (short) 1), new NewTopic(mirrored, 1, (short) 1)))
                        .all());
            }
            // Both senders had moved before the receiver read their last records on the old cluster.
            send(pipeline.config(), partner, 2);
            send(pipeline.config(), mirrored, 1, 2, 3, 4);
            pipeline.run(seeksIn(notes).get(0));
            String refusal = pipeline.run(seeksIn(notes).get(1), 3);
            assertThat(List.of(notes, refusal))
                    .allMatch(text -> text.contains(sent.plusMillis(4).toString()));
            assertThat(seeksIn(refusal).get(0)).endsWith("--accept-repeats");
            pipeline.run(seeksIn(refusal).get(1));
            start(pipeline);

            awaitUntil("all events are handled", () -> shop.app.effects().size() >= 6);
            assertThat(shop.app.effectsOf(partner)).containsExactly(1, 2);
            assertThat(shop.app.effectsOf(mirrored)).containsExactly(1, 2, 3, 4);
            assertThat(pipeline.run("subscriptions rerun billing --since 1h --dry-run"))
                    .contains("went to an earlier raw topic");
        }
    }

    @Test
    void movesUnreadCommandsOfEachSource(Stack stack, @TempDir Path directory) throws Exception {
        try (MovingShop shop = shop(stack, directory, settings -> settings)) {
            TestPipeline pipeline = shop.pipeline;
            String database = stack.anotherDatabase("second");
            TestApplication second =
                    TestApplication.create(new SqlRunner(stack.postgres().jdbcUrl(database)));
            pipeline.run(settings -> settings.with("source.database", database), "db migrate", 0);
            List<SourceConfig> sources = List.of(
                    pipeline.config().source(),
                    pipeline.config(settings -> settings.with("source.database", database))
                            .source());
            List<TestApplication> apps = List.of(shop.app, second);
            TailraceConfig old = pipeline.config().of(sources).subscribing(List.of());

            pipeline.start(PipelineStage.ROUTER);
            insertCommands(apps, 1);
            runUntil(
                    old,
                    List.of(PipelineStage.ENGINE),
                    () -> stack.reader().read(old.topicNames().commands()).size() == 2);
            pipeline.stop(PipelineStage.ROUTER);
            assertThat(pipeline.run(shop.useNewCluster() + " --dry-run", 3)).contains("also has a source");
            TailraceConfig next = old.with(pipeline.config().kafka());
            assertThat(tryMove(next, old, _ -> false)).isTrue();

            insertCommands(apps, 2);
            pipeline.start(PipelineStage.ROUTER);
            runUntil(
                    next,
                    List.of(PipelineStage.ENGINE, PipelineStage.EXECUTOR),
                    () -> shop.app.effects().size() + second.effects().size() >= 4);
            for (TestApplication app : apps) {
                assertThat(app.effectsOf("order")).containsExactly(1, 2);
            }
        }
    }

    private static void insertCommands(List<TestApplication> apps, int n) throws SQLException {
        for (TestApplication app : apps) {
            app.insertCommand("order", "{\"n\":" + n + "}");
        }
    }

    /** Runs these parts for each source. */
    private static void runUntil(TailraceConfig config, List<PipelineStage> stages, Callable<Boolean> condition) {
        List<Part> parts = config.eachSource().stream()
                .flatMap(source -> stages.stream().map(stage -> stage.create(source)))
                .toList();
        try {
            parts.forEach(Part::start);
            awaitUntil("the parts have done their work", condition);
        } finally {
            parts.forEach(Part::close);
        }
    }

    private static List<String> seeksIn(String output) {
        return Pattern.compile("tailrace (subscriptions seek .*)")
                .matcher(output)
                .results()
                .map(each -> each.group(1))
                .toList();
    }

    /** A record's key is its topic, and its timestamp depends only on its number, so that a copy keeps it. */
    private void send(TailraceConfig cluster, String topic, int... numbers) {
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(cluster.kafka()))) {
            for (int n : numbers) {
                AdminCalls.await(producer.send(new ProducerRecord<>(
                        topic,
                        0,
                        sent.toEpochMilli() + n,
                        Bytes.utf8(topic).array(),
                        Bytes.utf8("{\"n\":" + n + "}").array())));
            }
        }
    }

    private static MovingShop shop(Stack stack, Path directory, UnaryOperator<PipelineSettings> change)
            throws SQLException {
        return new MovingShop(
                stack,
                newBroker.bootstrapServers(),
                directory,
                settings -> change.apply(settings.with("topics.partitions", "2")));
    }

    private static UnaryOperator<PipelineSettings> on(String servers) {
        return settings -> settings.with("kafka.bootstrap-servers", servers);
    }

    /** Starts the parts that do not run. */
    private static void start(TestPipeline pipeline) {
        pipeline.launch(
                PipelineStage.EXECUTOR,
                pipeline.newExecutor(Handlers.builder()
                        .add(new EffectHandler())
                        .add(new BillingHandler())
                        .build()));
        awaitUntil(
                "the executor is ready",
                () -> pipeline.health(PipelineStage.EXECUTOR).isReady());
        pipeline.start(Stream.of(PipelineStage.ROUTER, PipelineStage.ENGINE)
                .filter(stage -> !pipeline.started().contains(stage))
                .toArray(PipelineStage[]::new));
    }

    private static void startAndClose(PipelineStage stage, TailraceConfig config) {
        try (Part part = stage.create(config)) {
            part.start();
        }
    }

    /** Returns false if the move was interrupted, at a step or in a batch that the predicate has chosen. */
    private static boolean tryMove(TailraceConfig next, TailraceConfig old, Predicate<String> interrupts)
            throws SQLException {
        AtomicReference<String> step = new AtomicReference<>();
        Consumer<String> point = name -> {
            if (interrupts.test(name)) {
                throw new Interruption();
            }
        };
        try {
            return new ClusterMove(next, old.kafka(), false, point.andThen(step::set))
                    .run(_ -> point.accept("a batch of: " + step.get()));
        } catch (Interruption _) {
            return false;
        }
    }
}

package io.tailrace.system.operations;

import static io.tailrace.system.operations.Polling.awaitCostly;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Part;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.operations.verify.VerifyRequest;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** A pipeline in which a test plants losses as a user could, and runs {@code verify} and the remedies that it prints. */
final class VerifiedPipeline implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(90);
    static final String SOLD = "sales.order-placed";

    private static final Pattern REMEDY = Pattern.compile("(?m)^ {4}tailrace (.+)$");

    final Stack stack;
    final TestApplication app;
    final TestPipeline parts;
    final Admin admin;
    final String sales;
    final String stream;
    private final Instant start = Instant.now().minusSeconds(2);
    private @Nullable Part executor;

    /** Starts no part. */
    VerifiedPipeline(Stack stack, UnaryOperator<PipelineSettings> change) throws SQLException {
        this.stack = stack;
        this.app = TestApplication.create(stack);
        this.sales = stack.createTopic("events.sales", 1);
        this.parts = TestPipeline.migrated(
                stack,
                settings -> change.apply(settings.with("topics.partitions", "1")
                        .with("engine.heartbeat-interval", "200ms")
                        .route("sales.*")));
        this.stream = parts.topics().subscriptionStream();
        this.admin = stack.admin();
    }

    void startExecutor() {
        Handlers.Builder handlers = Handlers.builder().add(new EffectHandler());
        if (!parts.config().subscriptions().isEmpty()) {
            handlers.add(new BillingHandler());
        }
        Part started = parts.newExecutor(handlers.build());
        executor = started;
        started.start();
        await().atMost(TIMEOUT).until(() -> started.health().isReady());
    }

    /** Waits until the subscription has ended its catch-up. A router must be running, or never have run. */
    void awaitStream(String subscription) {
        awaitCostly()
                .atMost(TIMEOUT)
                .until(() -> new Enrollments(parts.config())
                        .read(subscription)
                        .filter(each -> each.isConfirmed() && each.catchUp().isEmpty())
                        .isPresent());
    }

    void stopExecutor() {
        if (executor != null) {
            executor.close();
        }
    }

    VerifyReport report() {
        return report(start, Duration.ZERO);
    }

    /** Treats every table as too large to be searched. */
    VerifyReport reportWithoutScan() {
        return reportWithoutScan(start);
    }

    VerifyReport reportWithoutScan(Instant since) {
        return new Verifier(parts.config(), Clock.systemUTC(), _ -> {})
                .run(new VerifyRequest(
                        new TimeWindow(since, Instant.MAX),
                        parts.config().router().routes(),
                        Set.of(),
                        VerifyRequest.DEFAULT_PATIENCE,
                        0));
    }

    VerifyReport report(Instant since, Duration clockAhead, String... alsoTopics) {
        return new Verifier(parts.config(), Clock.offset(Clock.systemUTC(), clockAhead), _ -> {})
                .run(new VerifyRequest(
                        new TimeWindow(since, Instant.MAX),
                        parts.config().router().routes(),
                        Set.of(alsoTopics),
                        VerifyRequest.DEFAULT_PATIENCE,
                        VerifyRequest.DEFAULT_SCAN_BYTES));
    }

    /** Verifies until the counts of a channel are these and no others. No verification may find a wrong row meanwhile. */
    VerifyReport awaitClean(String channel, Map<Verdict, Long> expected) {
        return awaitClean(channel, expected, TIMEOUT);
    }

    VerifyReport awaitClean(String channel, Map<Verdict, Long> expected, Duration timeout) {
        return await().atMost(timeout)
                .pollDelay(Duration.ZERO)
                .until(
                        () -> {
                            VerifyReport report = report();
                            assertThat(report.findings()).isEmpty();
                            return report;
                        },
                        report -> report.isClean() && counts(report, channel).equals(expected));
    }

    static Map<Verdict, Long> counts(VerifyReport report, String channel) {
        Map<Verdict, Long> counts = new HashMap<>(report.counts().getOrDefault(channel, Map.of()));
        counts.values().removeIf(count -> count == 0);
        return counts;
    }

    /** Runs the verb, which must name these rows, and no others, with this verdict and channel. */
    String expectWrong(String verdictAndChannel, List<UUID> ids) {
        String output = parts.run("verify --since 1h", 1);

        assertThat(Pattern.compile("(?m)^  ((?:missing|doubled) \\S+ \\S+)")
                        .matcher(output)
                        .results()
                        .map(each -> each.group(1)))
                .as(output)
                .containsExactlyInAnyOrderElementsOf(
                        ids.stream().map(id -> verdictAndChannel + " " + id).toList());
        return output;
    }

    /** Runs the commands that {@code verify} has printed, each of which must succeed. */
    void mend(String output) {
        List<String> commands =
                REMEDY.matcher(output).results().map(each -> each.group(1)).toList();
        assertThat(commands).as(output).isNotEmpty();
        commands.forEach(parts::run);
    }

    void deleteRecords(String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        AdminCalls.await(admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(-1)))
                .all());
    }

    /** Moves a group without members to the end of a topic. */
    void skip(String group, String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        long end = AdminCalls.listOffsets(admin, List.of(partition), OffsetSpec.latest())
                .getOrDefault(partition, 0L);
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> AdminCalls.await(
                        admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(end)))
                                .all()));
    }

    /** Whether a subscription has finished the record at this offset of {@link #stream}. */
    boolean hasRead(String subscription, long offset) {
        OffsetAndMetadata next =
                AdminCalls.committedOffsets(admin, executorGroup(subscription)).get(new TopicPartition(stream, 0));
        return next != null && next.offset() > offset;
    }

    String executorGroup(String channel) {
        return parts.config()
                .namespace()
                .executorGroup(channel, parts.config().source().name());
    }

    /** Writes the records to a topic in a transaction. */
    void copy(List<ConsumerRecord<byte[], byte[]>> records, String topic, boolean commits) {
        Map<String, Object> settings = ClientSettings.producer(parts.config().kafka());
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, stack.namespace() + ".copier");
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            records.forEach(each -> AdminCalls.await(
                    producer.send(new ProducerRecord<>(topic, 0, each.key(), each.value(), each.headers()))));
            if (commits) {
                producer.commitTransaction();
            } else {
                producer.abortTransaction();
            }
        }
    }

    List<ConsumerRecord<byte[], byte[]>> awaitRecords(String topic, int count) {
        return stack.reader().awaitCount(count, TIMEOUT, topic);
    }

    @Override
    public void close() {
        try (parts;
                admin) {
            stopExecutor();
        }
    }
}

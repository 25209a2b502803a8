package io.tailrace.engine.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.engine.debezium.ColumnLayout;
import io.tailrace.engine.debezium.WalChange;
import io.tailrace.engine.debezium.WalLocation;
import io.tailrace.engine.mapping.CaptureSettings;
import io.tailrace.engine.mapping.ChangeMapper;
import io.tailrace.engine.mapping.RecordSizeLimit;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how batches are grouped into Kafka transactions. */
@RealParts
class BatchPublisherTest {

    private static final Instant NOW = Instant.parse("2024-02-29T12:00:00Z");

    private static final Duration OLD = Duration.ofMillis(1001);

    private static final Duration RECENT = Duration.ofMillis(999);

    private static final int LARGE_BATCH = 64;

    @Test
    void extendsTransactionDuringBacklogAndCommitsWhenIdle(Stack stack) throws Exception {
        try (PublisherFixture fixture = new PublisherFixture(stack)) {
            for (int i = 0; i < 3; i++) {
                assertThat(fixture.publish(LARGE_BATCH, OLD)).isFalse();
            }
            var sent = stack.reader().uncommitted().awaitCount(3 * LARGE_BATCH, Duration.ofSeconds(30), fixture.topic);
            assertThat(sent).hasSize(3 * LARGE_BATCH);
            assertThat(fixture.lastStableOffset()).isZero();
            assertThat(fixture.transactions).isEmpty();

            assertThat(fixture.publish(0, OLD)).isTrue();

            assertThat(fixture.transactions).containsExactly(3 * LARGE_BATCH);
            assertThat(stack.reader().read(fixture.topic)).hasSize(3 * LARGE_BATCH);
            assertThat(fixture.positions.readLast(new EngineTopics.TopicIds("", "", "")))
                    .map(StoredPosition::position)
                    .contains(fixture.cursor.position().withDefaultTimes(0));
        }
    }

    @Test
    void pausesOnlyAfterAKafkaCommitAndWhileATransactionIsOpen(Stack stack) throws Exception {
        try (PublisherFixture fixture = new PublisherFixture(stack)) {
            fixture.advanceTime(Duration.ofSeconds(1));
            fixture.publish(1, RECENT);
            assertThat(fixture.publisher.pauseNanos()).isPositive();

            fixture.advanceTime(Duration.ofSeconds(1));
            fixture.publish(0, RECENT);
            assertThat(fixture.publisher.pauseNanos()).isZero();

            assertThat(fixture.publish(LARGE_BATCH, OLD)).isFalse();
            assertThat(fixture.publisher.pauseNanos()).isPositive();
        }
    }

    @Test
    void smallBatchCommitsBacklogTransaction(Stack stack) throws Exception {
        try (PublisherFixture fixture = new PublisherFixture(stack)) {
            assertThat(fixture.publish(LARGE_BATCH, OLD)).isFalse();
            assertThat(fixture.publish(LARGE_BATCH - 1, OLD)).isTrue();
            assertThat(fixture.transactions).containsExactly(2 * LARGE_BATCH - 1);
        }
    }

    @Test
    void commitsAtTimeLimitDespiteBacklog(Stack stack) throws Exception {
        try (PublisherFixture fixture = new PublisherFixture(stack)) {
            for (int round = 0; round < 2; round++) {
                assertThat(fixture.publish(LARGE_BATCH, OLD)).isFalse();
                fixture.advanceTime(Duration.ofMillis(499));
                assertThat(fixture.publish(LARGE_BATCH, OLD)).isFalse();
                fixture.advanceTime(Duration.ofMillis(1));
                assertThat(fixture.publish(LARGE_BATCH, OLD)).isTrue();
            }
            assertThat(fixture.transactions).containsExactly(3 * LARGE_BATCH, 3 * LARGE_BATCH);
        }
    }

    @Test
    void commitsEachBatchWithoutBacklog(Stack stack) throws Exception {
        try (PublisherFixture fixture = new PublisherFixture(stack)) {
            assertThat(fixture.publish(LARGE_BATCH, RECENT)).isTrue();
            assertThat(fixture.publish(1, OLD)).isTrue();
            assertThat(fixture.transactions).containsExactly(LARGE_BATCH, 1);
        }
    }

    /** The rows are recent, and arrive in batches of the default size. Each commit takes 200 ms on the manual clock. */
    @ParameterizedTest
    @ValueSource(ints = {1_024, 16_384})
    void burstAfterARestTakesFewTransactions(int payloadBytes, Stack stack) throws Exception {
        try (PublisherFixture fixture = new PublisherFixture(stack)) {
            fixture.commitTime = Duration.ofMillis(200);
            int rows = (8 << 20) / payloadBytes;
            for (int left = rows; left > 0; left -= 2_048) {
                fixture.publish(Math.min(left, 2_048), RECENT, "\"" + "x".repeat(payloadBytes - 2) + "\"");
            }
            assertThat(fixture.publish(0, RECENT)).isTrue();

            assertThat(fixture.transactions).hasSizeBetween(2, 7);
            assertThat(fixture.transactions.stream().mapToInt(each -> each).sum())
                    .isEqualTo(rows);
        }
    }

    @Test
    void neitherPublishesNorConfirmsAfterStop(Stack stack) throws Exception {
        try (PublisherFixture fixture = new PublisherFixture(stack)) {
            assertThat(fixture.publish(LARGE_BATCH, OLD)).isFalse();
            assertThat(fixture.publisher.stop(Duration.ofSeconds(1))).isTrue();
            assertThat(fixture.publish(0, OLD)).isFalse();
            fixture.close();
            assertThat(fixture.transactions).isEmpty();
            assertThat(stack.reader().read(fixture.topic)).isEmpty();
            assertThat(fixture.positions.readLast(new EngineTopics.TopicIds("", "", "")))
                    .isEmpty();
        }
    }

    /** The cursor may be ahead of the records that were sent. */
    @Test
    void neitherPublishesNorConfirmsAfterError(Stack stack) throws Exception {
        try (PublisherFixture fixture = new PublisherFixture(stack)) {
            assertThat(fixture.publish(LARGE_BATCH, OLD)).isFalse();
            Object[] unreadable = {new Unreadable(), "some.event", "key", "{}"};
            WalChange change = WalChange.row(new WalLocation(900, 900, 908, 0), PublisherFixture.COLUMNS, unreadable);
            assertThatThrownBy(() -> fixture.publisher.accept(List.of(change))).isInstanceOf(OutOfMemoryError.class);
            assertThat(fixture.publish(0, OLD)).isFalse();
            assertThat(fixture.transactions).isEmpty();
        }
    }

    private static final class Unreadable {

        @Override
        public String toString() {
            throw new OutOfMemoryError("a drill");
        }
    }

    /** A publisher with its own topics and a manual clock. */
    private static final class PublisherFixture implements AutoCloseable {

        private static final ColumnLayout COLUMNS =
                ColumnLayout.named(List.of("id", "event_name", "ordering_key", "payload"));

        private final Stack stack;
        private final AtomicLong nanos = new AtomicLong(1);
        private final List<Integer> transactions = new ArrayList<>();
        private final ResumeCursor cursor = new ResumeCursor(WalPosition.initial("system", 1, "slot", 800));

        private final String topic;
        private final PositionTopic positions;
        private final RawProducer producer;
        private final BatchPublisher publisher;
        private long lsn = 800;
        private Duration commitTime = Duration.ZERO;

        PublisherFixture(Stack stack) {
            this.stack = stack;
            this.topic = stack.createTopic("raw", 1);
            KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
            this.positions = new PositionTopic(
                    kafka, stack.createTopic("positions", 1, Map.of("cleanup.policy", "compact")), "slot", 1);
            this.producer = new RawProducer(
                    new ProducerSink(kafka, stack.namespace() + ".publisher", 1 << 20, "none"),
                    positions,
                    new DroppedMarkers(kafka, new Topics(new Namespace(stack.namespace())), 1));
            producer.initTransactions();
            this.publisher = new BatchPublisher(
                    new ChangeMapper(new CaptureSettings(
                            "source",
                            topic,
                            topic,
                            TableNames.DEFAULT,
                            OutboxMode.TABLE,
                            "slot",
                            WalPosition.FIRST_EPOCH,
                            new RecordSizeLimit(1 << 20))),
                    cursor,
                    producer,
                    new CaptureProgress(Clock.fixed(NOW, ZoneOffset.UTC), Optional::empty),
                    _ -> {},
                    this::onStep,
                    nanos::get);
        }

        /** Passes the publisher the rows of one transaction with the given age. */
        boolean publish(int rows, Duration age) throws InterruptedException {
            return publish(rows, age, "{}");
        }

        boolean publish(int rows, Duration age, String payload) throws InterruptedException {
            long commitBefore = lsn;
            long micros = ChronoUnit.MICROS.between(Instant.EPOCH, NOW.minus(age));
            List<WalChange> changes = new ArrayList<>();
            for (int i = 0; i < rows; i++) {
                lsn += 8;
                Object[] values = {UUID.randomUUID().toString(), "some.event", "key", payload};
                changes.add(WalChange.row(new WalLocation(commitBefore, commitBefore, lsn, micros), COLUMNS, values));
            }
            return publisher.accept(changes);
        }

        void advanceTime(Duration time) {
            nanos.addAndGet(time.toNanos());
        }

        /** The end offset for read-committed consumers. */
        long lastStableOffset() throws Exception {
            TopicPartition partition = new TopicPartition(topic, 0);
            try (Admin admin = stack.admin()) {
                return admin.listOffsets(
                                Map.of(partition, OffsetSpec.latest()),
                                new ListOffsetsOptions(IsolationLevel.READ_COMMITTED))
                        .partitionResult(partition)
                        .get(30, TimeUnit.SECONDS)
                        .offset();
            }
        }

        private void onStep(BatchListener.PublishStep step, int records) {
            if (step == BatchListener.PublishStep.BEFORE_COMMIT) {
                advanceTime(commitTime);
            } else if (step == BatchListener.PublishStep.AFTER_COMMIT) {
                transactions.add(records);
            }
        }

        @Override
        public void close() {
            producer.close();
        }
    }
}

package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests rebalances in which a thread's transaction is aborted, while Kafka Streams would keep some of its tasks. */
@RealParts
@Tag("long")
class AbortedTransactionTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int PARTITIONS = 4;

    /** The longest commit interval. Output then stays in an open transaction until a rebalance or a stop. */
    private static final Duration RARELY = Duration.ofSeconds(30);

    private static final Duration OFTEN = Duration.ofMillis(20);

    private final List<OutboxRouter> routers = new ArrayList<>();
    private final List<CommitHistory.Row> rows = new ArrayList<>();
    private Stack stack;
    private Path state;
    private Admin admin;
    private String group;
    private String destination;

    @BeforeEach
    void open(Stack stack, @TempDir Path state) {
        this.stack = stack;
        this.state = state;
        this.admin = stack.admin();
        this.group = stack.namespace() + ".router";
        this.destination = stack.namespace() + ".events.sales";
        stack.createTopic("events.sales", 1);
    }

    @AfterEach
    void close() {
        routers.forEach(OutboxRouter::close);
        admin.close();
    }

    @Test
    void sendThatTimesOutDuringRebalanceLosesNoRowsOfOtherTasks() {
        FreezingClock clockOfB = new FreezingClock();
        start("a", RARELY, Clock.systemUTC());
        start("b", RARELY, clockOfB);
        awaitBalanced();
        List<Integer> ofA = partitionsOf("a");
        try (RouterInputWriter raw = RouterInputWriter.nonTransactional(stack.bootstrapServers(), stack.namespace());
                KafkaLog log = new KafkaLog()) {
            // The rebalance that c starts waits for b. Router a goes on processing, but does not commit.
            clockOfB.freezes = true;
            write(raw, "freezing", partitionsOf("b").get(0));
            await().atMost(TIMEOUT).until(clockOfB.frozen::isDone);
            start("c", RARELY, Clock.systemUTC());
            log.awaitLine("instanceId=" + group + ".a", "(Re-)joining group");

            IntStream.range(0, 10).forEach(i -> write(raw, "open-" + i, ofA.get(0)));
            awaitSent(destination, "open-9");
            MisdirectedSend.ARMED.set(true);
            write(raw, "timing-out", ofA.get(1));
            // Kafka Streams notices the failure at the next send.
            write(raw, "noticing", ofA.get(1));
            log.awaitLine("task [0_" + ofA.get(1) + "]", "Closing record collector dirty");
            assertThat(describeGroup().groupState()).isEqualTo(GroupState.PREPARING_REBALANCE);

            clockOfB.released.complete(null);
            write(raw, "following", ofA.get(0));
            awaitSent(destination, "following");
            stopAll();

            start("a", OFTEN, Clock.systemUTC());
            IntStream.range(0, PARTITIONS).forEach(partition -> write(raw, "last-" + partition, partition));
            assertDelivered(destination);
        } finally {
            clockOfB.released.complete(null);
        }
    }

    @Test
    void commitThatFailsAtRevocationLosesNoRowsThatTimersReleased() {
        String commands = stack.namespace() + ".commands";
        Instant due = Instant.now().plus(Duration.ofMinutes(10));
        Clock afterDue = Clock.offset(Clock.systemUTC(), Duration.ofMinutes(11));
        try (RouterInputWriter raw = RouterInputWriter.nonTransactional(stack.bootstrapServers(), stack.namespace())) {
            start("a", OFTEN, Clock.systemUTC());
            IntStream.range(0, PARTITIONS).forEach(partition -> schedule(raw, "waiting-" + partition, partition, due));
            await().atMost(TIMEOUT)
                    .until(() -> AdminCalls.committedOffsets(admin, group).values().stream()
                                    .filter(committed -> committed.offset() > 0)
                                    .count()
                            == PARTITIONS);
            stopAll();

            // These tasks read no record, so they have no offsets to commit.
            start("a", RARELY, afterDue);
            rows.forEach(row -> awaitSent(commands, row.id()));
            // A transaction that times out in a long rebalance ends in the same way.
            abortTransactions();
            // For b the commands are not due, so it leaves them alone.
            start("b", RARELY, Clock.systemUTC());
            awaitBalanced();
            stopAll();

            start("a", OFTEN, afterDue);
            IntStream.range(0, PARTITIONS)
                    .forEach(partition -> schedule(raw, "last-" + partition, partition, due.plusSeconds(1)));
            assertDelivered(commands);
        }
    }

    private void start(String id, Duration commitInterval, Clock clock) {
        RoutesConfig routes =
                new RoutesConfig(RoutesConfig.Default.NONE, List.of(new RoutesConfig.Rule("sales.*", destination)));
        Path directory = state.resolve(id);
        TailraceConfig config = RouterTestConfigs.of(
                        stack.namespace(), stack.bootstrapServers(), PARTITIONS, routes, TestRouters.RETRY, directory)
                .with(new RouterConfig(routes, TestRouters.RETRY, Optional.of(commitInterval), 1, directory, id, false))
                .with(new KafkaConfig(
                        stack.bootstrapServers(),
                        Map.of(
                                "producer.interceptor.classes",
                                MisdirectedSend.class.getName(),
                                // A frozen router must hold up its rebalance for as long as the test needs.
                                "max.poll.interval.ms",
                                "600000")));
        OutboxRouter router = new OutboxRouter(config, new SimpleMeterRegistry(), clock);
        routers.add(router);
        router.start();
    }

    /** Stops the routers, which commits their work, and frees their partitions. */
    private void stopAll() {
        routers.forEach(OutboxRouter::close);
        routers.clear();
        abortTransactions();
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> {
            if (!describeGroup().members().isEmpty()) {
                AdminCalls.await(
                        admin.removeMembersFromConsumerGroup(group, new RemoveMembersFromConsumerGroupOptions())
                                .all());
            }
            return true;
        });
    }

    private void abortTransactions() {
        List<String> ids = AdminCalls.await(admin.listTransactions().all()).stream()
                .map(TransactionListing::transactionalId)
                .filter(id -> id.startsWith(group))
                .toList();
        AdminCalls.await(admin.fenceProducers(ids).all());
    }

    private void awaitBalanced() {
        await().atMost(TIMEOUT)
                .until(() -> describeGroup().groupState() == GroupState.STABLE
                        && partitionsOf("a").size() == PARTITIONS / 2
                        && partitionsOf("b").size() == PARTITIONS / 2
                        && routers.stream().allMatch(router -> router.health().isReady()));
    }

    private List<Integer> partitionsOf(String router) {
        return describeGroup().members().stream()
                .filter(member -> member.groupInstanceId().orElse("").startsWith(group + "." + router))
                .flatMap(member -> member.assignment().topicPartitions().stream())
                .map(TopicPartition::partition)
                .distinct()
                .toList();
    }

    private ConsumerGroupDescription describeGroup() {
        return AdminCalls.await(admin.describeConsumerGroups(List.of(group)).all()).values().stream()
                .findFirst()
                .orElseThrow();
    }

    private void write(RouterInputWriter raw, String id, int partition) {
        raw.event(id, "sales.order-placed", keyOf(partition));
        rows.add(new CommitHistory.Row(id, keyOf(partition)));
    }

    private void schedule(RouterInputWriter raw, String id, int partition, Instant due) {
        raw.timer(id, keyOf(partition), due, id);
        rows.add(new CommitHistory.Row(id, keyOf(partition)));
    }

    private static String keyOf(int partition) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "k" + i)
                .filter(key -> Utils.toPositive(Utils.murmur2(Bytes.utf8(key).array())) % PARTITIONS == partition)
                .findFirst()
                .orElseThrow();
    }

    private void awaitSent(String topic, String id) {
        stack.reader().uncommitted().await(id, read -> ids(read).contains(id), TIMEOUT, topic);
    }

    /** Compares once the last row of each partition has arrived. */
    private void assertDelivered(String topic) {
        List<ConsumerRecord<byte[], byte[]>> delivered = stack.reader()
                .await(
                        "the last rows",
                        read -> IntStream.range(0, PARTITIONS)
                                .allMatch(partition -> ids(read).contains("last-" + partition)),
                        TIMEOUT,
                        topic);
        CommitHistory.of(rows)
                .compare(delivered, record -> String.valueOf(TopicReader.header(record, "ce_id")))
                .assertClean();
    }

    private static List<String> ids(List<ConsumerRecord<byte[], byte[]>> records) {
        return records.stream()
                .map(record -> String.valueOf(TopicReader.header(record, "ce_id")))
                .toList();
    }

    /** Directs one event to a missing topic, so that its send times out. Public because Kafka instantiates it. */
    public static final class MisdirectedSend implements ProducerInterceptor<byte[], byte[]> {

        static final AtomicBoolean ARMED = new AtomicBoolean();

        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            boolean isChosen = record.topic().endsWith(".events.sales")
                    && Bytes.of(record.value()).utf8().contains("timing-out");
            return isChosen && ARMED.getAndSet(false) ? new ProducerRecord<>("missing", record.value()) : record;
        }

        @Override
        public void configure(Map<String, ?> settings) {}

        @Override
        public void close() {}
    }

    /** Holds the stream thread that reads it, while that thread's heartbeats go on. */
    private static final class FreezingClock extends Clock {

        final CompletableFuture<Void> frozen = new CompletableFuture<>();
        final CompletableFuture<Void> released = new CompletableFuture<>();
        volatile boolean freezes;

        @Override
        public Instant instant() {
            if (freezes && Thread.currentThread().getName().contains("StreamThread")) {
                frozen.complete(null);
                released.join();
            }
            return Instant.now();
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    }

    /** Collects the log of two Kafka classes, which is the only sign of the steps that the test waits for. */
    private static final class KafkaLog extends AppenderBase<ILoggingEvent> implements AutoCloseable {

        private final Queue<String> lines = new ConcurrentLinkedQueue<>();
        private final List<Logger> loggers = List.of(
                (Logger) LoggerFactory.getLogger("org.apache.kafka.clients.consumer.internals.ConsumerCoordinator"),
                (Logger) LoggerFactory.getLogger("org.apache.kafka.streams.processor.internals.RecordCollectorImpl"));

        KafkaLog() {
            start();
            for (Logger logger : loggers) {
                logger.setLevel(Level.INFO);
                logger.setAdditive(false);
                logger.addAppender(this);
            }
        }

        void awaitLine(String subject, String text) {
            await().atMost(TIMEOUT)
                    .until(() -> lines.stream().anyMatch(line -> line.contains(subject) && line.contains(text)));
        }

        @Override
        protected void append(ILoggingEvent event) {
            lines.add(event.getFormattedMessage());
        }

        @Override
        public void close() {
            for (Logger logger : loggers) {
                logger.detachAppender(this);
                logger.setAdditive(true);
                logger.setLevel(null);
            }
        }
    }
}

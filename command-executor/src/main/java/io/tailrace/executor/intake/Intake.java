package io.tailrace.executor.intake;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RouterConfig.Guarantee;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.metric.ExecutorMetrics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The executor's Kafka consumer thread: it queues due records for the workers, commits settled offsets and pauses full
 * partitions.
 *
 * <p>Revocation does not wait for running rows. The next owner finds them locked, backs off, and later finds them
 * settled. Topics are subscribed by name, because a pattern would read new topics before their initial offsets are
 * committed.
 *
 * <p>Public methods may be called from any thread.
 */
public final class Intake implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Intake.class);

    private static final Duration POLL = Duration.ofMillis(50);

    /** Bounds how much the next owner rereads after a crash. */
    private static final Duration COMMIT_EVERY = Duration.ofMillis(200);

    /** For blocking Kafka calls, including the final commit and leaving the group. */
    private static final Duration LEAVE = Duration.ofSeconds(2);

    /** The coordinator counts as unreachable after this time or three missed heartbeats, whichever is longer. */
    private static final Duration SILENCE = Duration.ofSeconds(5);

    private static final Duration BEFORE_NEXT_CLIENT = Duration.ofSeconds(1);

    /**
     * A full partition may exceed its budget by one fetch, and the client buffers another. A larger batch is still
     * fetched whole.
     */
    private static final int FETCH_BYTES = 1 << 18;

    /** Added partitions are noticed within this time. */
    private static final int METADATA_MILLIS = 5_000;

    private static final int MOST_AT_ONCE = 500;

    private static final int SESSION_MILLIS = 10_000;

    private final TailraceConfig config;
    private final KeyQueues queues;
    private final ExecutorMetrics metrics;
    private final Feed feed;

    private final IntakeState state = new IntakeState();
    private final Partitions partitions;
    private final StartOffsets starts;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final Thread thread = Daemons.thread("tailrace-executor-intake", this::run);
    private final FirstOffsets firstOffsets = new FirstOffsets();

    private long nextCommit = System.nanoTime();
    private final Duration silence;
    private double heartbeats;
    private long lastSign = System.nanoTime();

    /** Does nothing until {@link #start}. */
    public Intake(TailraceConfig config, Feed feed, KeyQueues queues, ExecutorMetrics metrics) {
        this.config = config;
        this.feed = feed;
        this.queues = queues;
        this.metrics = metrics;
        this.starts = new StartOffsets(config, feed, LEAVE);
        this.partitions = new Partitions(queues, metrics, LEAVE, starts);
        Duration threeMissed = heartbeat(config).multipliedBy(3);
        this.silence = threeMissed.compareTo(SILENCE) > 0 ? threeMissed : SILENCE;
    }

    /** Returns the topics of due commands. Every partition must have a committed offset before {@link #start}. */
    public static List<String> topics(TailraceConfig config) {
        Topics topics = config.topicNames();
        return List.of(topics.commands(), topics.redelivery(Topics.COMMANDS));
    }

    public static String group(TailraceConfig config) {
        return config.namespace().executorGroup(Topics.COMMANDS, config.source().name());
    }

    /** Whether the router writes in transactions. Only then can a deleted offset be taken for a transaction marker. */
    public static boolean inTransactions(TailraceConfig config) {
        return config.router().guarantee() == Guarantee.EXACTLY_ONCE;
    }

    /** Returns the time without heartbeats after which the broker reassigns a member's partitions. */
    public static Duration session(TailraceConfig config) {
        String stated = config.kafka().properties().get(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG);
        return Duration.ofMillis(stated == null ? SESSION_MILLIS : Long.parseLong(stated));
    }

    private static Duration heartbeat(TailraceConfig config) {
        String stated = config.kafka().properties().get(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG);
        return stated == null ? session(config).dividedBy(5) : Duration.ofMillis(Long.parseLong(stated));
    }

    /**
     * Commits offsets for partitions that the group does not consume yet, and waits for the result.
     *
     * @throws KafkaException if the commit failed or its result is unknown; the caller may retry
     */
    public void commitFirst(Map<TopicPartition, OffsetAndMetadata> offsets) {
        firstOffsets.commit(offsets);
    }

    public void start() {
        thread.start();
    }

    public Health health() {
        return state.health();
    }

    /**
     * Commits settled offsets and leaves the group. Stop the workers first: offsets that settle later are not
     * committed.
     */
    @Override
    public void close() {
        stopping.countDown();

        try {
            thread.join(LEAVE.multipliedBy(3).toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (thread.isAlive()) {
            LOG.warn(
                    "Executor consumer did not leave its group in time; its partitions are reassigned after the session timeout");
        }
        state.become(State.STOPPED, "");
    }

    private void run() {
        while (!isStopping()) {
            try {
                KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(settings());
                try {
                    Rebalance rebalance = new Rebalance(consumer);
                    List<String> topics = List.of();
                    starts.reset();
                    while (!isStopping() && !starts.isOutdated()) {
                        List<String> now = feed.topics();
                        if (!now.equals(topics)) {
                            consumer.subscribe(now, rebalance);
                            topics = now;
                        }
                        once(consumer);
                    }
                } finally {
                    partitions.leave(consumer);
                    // Not try-with-resources: the default close waits 30 seconds for an unreachable broker.
                    consumer.close(CloseOptions.timeout(LEAVE));
                }
            } catch (InvalidOffsetException | StartRefused gone) {
                // Offsets or records were lost after startup. The next start reports the loss and its fix.

                state.become(State.FAILED, String.valueOf(gone.getMessage()));
                return;
            } catch (KafkaException e) {
                // A new consumer resumes from the committed offsets.
                state.become(State.WAITING, KafkaErrors.describe(e, config.kafka(), "Read"));
                metrics.intakeRestarted();
                pause(BEFORE_NEXT_CLIENT);
            } catch (RuntimeException bug) {
                LOG.error("Unexpected error in the executor consumer; restarting it", bug);
                metrics.intakeRestarted();
                pause(BEFORE_NEXT_CLIENT);
            }
        }
    }

    private Map<String, Object> settings() {
        Map<String, Object> settings = ClientSettings.consumer(config.kafka());
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, feed.group());
        KeyPartitions.useAssignor(settings, config, KeyPartitions.CooperativeSticky.class);
        settings.putIfAbsent(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, SESSION_MILLIS);
        settings.put(
                ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG,
                Math.toIntExact(heartbeat(config).toMillis()));
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, MOST_AT_ONCE);
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 100);
        settings.putIfAbsent(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, FETCH_BYTES);
        settings.putIfAbsent(ConsumerConfig.METADATA_MAX_AGE_CONFIG, METADATA_MILLIS);
        feed.clientId().ifPresent(id -> settings.putIfAbsent(ConsumerConfig.CLIENT_ID_CONFIG, id));
        return settings;
    }

    private void once(KafkaConsumer<byte[], byte[]> consumer) {
        ConsumerRecords<byte[], byte[]> records;
        try {
            records = consumer.poll(POLL);
        } catch (OffsetOutOfRangeException gone) {
            Map<TopicPartition, Long> passed = starts.passMarkers(consumer, gone);
            if (passed.isEmpty()) {
                starts.repair(consumer, gone);
                throw new KafkaException("a routed topic was recreated or truncated: " + gone.partitions());
            }
            partitions.readTo(passed);
            return;
        }
        firstOffsets.commitWith(consumer, LEAVE);
        partitions.begin(consumer);
        for (TopicPartition partition : records.partitions()) {
            take(partitions.get(partition), records.records(partition));
        }
        Map<TopicPartition, Long> positions = new HashMap<>();
        records.nextOffsets().forEach((partition, next) -> positions.put(partition, next.offset()));
        partitions.readTo(positions);
        for (Assignment assignment : partitions.all()) {
            assignment.watermark().turn().ifPresent(offset -> consumer.seek(assignment.partition(), offset));
        }
        throttle(consumer);
        if (System.nanoTime() - nextCommit >= 0) {
            partitions.commit(consumer);
            report(consumer);
            nextCommit = System.nanoTime() + COMMIT_EVERY.toNanos();
        }
    }

    /**
     * A member without partitions is also ready. Missing heartbeat responses are the only sign that the broker is
     * unreachable.
     */
    private void report(KafkaConsumer<byte[], byte[]> consumer) {
        metrics.oldestOpen(partitions.all().stream()
                .map(Assignment::oldestOpen)
                .filter(OptionalLong::isPresent)
                .mapToLong(OptionalLong::getAsLong)
                .min());
        // Count responses: Kafka's last-heartbeat metric only shows when a request was sent.
        double answered = consumer.metrics().entrySet().stream()
                .filter(metric -> metric.getKey().name().equals("heartbeat-total"))
                .map(metric -> metric.getValue().metricValue())
                .filter(Number.class::isInstance)
                .mapToDouble(value -> ((Number) value).doubleValue())
                .sum();
        if (answered != heartbeats) {
            heartbeats = answered;
            lastSign = System.nanoTime();
        }
        if (System.nanoTime() - lastSign > silence.toNanos()) {
            state.become(State.WAITING, "the group's coordinator does not answer");
        } else if (consumer.groupMetadata().generationId() > 0) {
            state.become(State.READY, "");
        }
    }

    private void take(Assignment assignment, List<ConsumerRecord<byte[], byte[]>> records) {
        List<DueRecord> due = new ArrayList<>(records.size());
        assignment.read(records.get(0).offset());
        for (ConsumerRecord<byte[], byte[]> record : records) {
            if (!feed.reader().wants(record)) {
                assignment.watermark().passOver(record.offset());
                continue;
            }
            try {
                DueRecord row = feed.reader().decode(record);
                if (assignment.watermark().offer(row.offset(), row.queueKey(), row.heapBytes())) {
                    due.add(row);
                }
            } catch (RecordReader.Unreadable problem) {
                unreadable(assignment, record, problem);
            }
        }
        queues.submit(assignment, due);
    }

    private void unreadable(Assignment assignment, ConsumerRecord<byte[], byte[]> record, Exception problem) {
        if (assignment.watermark().passOver(record.offset())) {
            LOG.error(
                    "Skipping malformed record {}@{}: {}",
                    assignment.partition(),
                    record.offset(),
                    problem.getMessage());
            metrics.unreadable();
        }
    }

    /** Pauses full partitions, or all partitions while the database is down, and resumes those that have room. */
    private void throttle(KafkaConsumer<byte[], byte[]> consumer) {
        boolean held = queues.isHeld();
        Set<TopicPartition> paused = consumer.paused();
        List<TopicPartition> stop = new ArrayList<>();
        List<TopicPartition> go = new ArrayList<>();
        int open = 0;
        for (Assignment assignment : partitions.all()) {
            Watermark watermark = assignment.watermark();
            open += watermark.open();
            boolean isPaused = paused.contains(assignment.partition());
            if (!isPaused && (held || watermark.isFull())) {
                stop.add(assignment.partition());
            } else if (isPaused && !held && watermark.hasRoom()) {
                go.add(assignment.partition());
            }
        }
        metrics.queued(open);
        consumer.pause(stop);
        consumer.resume(go);
    }

    private boolean isStopping() {
        return stopping.getCount() == 0;
    }

    private void pause(Duration wait) {
        try {
            stopping.await(wait.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private final class Rebalance implements ConsumerRebalanceListener {

        private final KafkaConsumer<byte[], byte[]> consumer;

        private Rebalance(KafkaConsumer<byte[], byte[]> consumer) {
            this.consumer = consumer;
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            partitions.await(consumer, assigned);
            lastSign = System.nanoTime();
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
            partitions.giveUp(consumer, revoked, true);
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> lost) {
            partitions.giveUp(consumer, lost, false);
        }
    }
}

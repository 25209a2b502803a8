package io.tailrace.executor.consumer;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.queue.KeyedWorkerPool;
import io.tailrace.executor.queue.PartitionAssignment;
import io.tailrace.executor.queue.QueueMemoryBudget;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.client.KafkaTimeouts;
import io.tailrace.kafka.client.RestingConsumer;
import io.tailrace.kafka.read.ConsumerPositions;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.PartitionCountCheck;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerConfig;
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
public final class ExecutorConsumer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ExecutorConsumer.class);

    /** The wait before a failed call to Kafka is repeated. */
    public static final Duration BACKOFF = Duration.ofSeconds(1);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

    /** Bounds how much the next owner rereads after a crash. */
    private static final Duration COMMIT_INTERVAL = Duration.ofMillis(200);

    /** After this time without rows, fetches are long, and the partitions and the health are reviewed only this often. */
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(1);

    /** For blocking Kafka calls, including the final commit and leaving the group. */
    static final Duration KAFKA_CALL_TIMEOUT = Duration.ofSeconds(2);

    /** The least time without a heartbeat's response after which the coordinator counts as unreachable. */
    private static final Duration MIN_HEARTBEAT_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration INITIAL_COMMIT_TIMEOUT = Duration.ofSeconds(10);

    /**
     * A full partition may exceed its budget by one fetch, and the client buffers another. A larger batch is still
     * fetched whole.
     */
    private static final int MAX_PARTITION_FETCH_BYTES = 1 << 18;

    /** Added partitions are noticed within this time. */
    private static final int METADATA_MAX_AGE_MILLIS = 5_000;

    private static final int MAX_POLL_RECORDS = 500;

    private final TailraceConfig config;
    private final KeyedWorkerPool queues;
    private final ExecutorMetrics metrics;
    private final ConsumerSpec spec;
    private final RecordIntake intake;

    private final ConsumerHealth state = new ConsumerHealth();
    private final BackgroundLoop loop =
            BackgroundLoop.paced("tailrace-executor-intake", BACKOFF, this::run, this::failUnexpectedly);
    private final Queue<CommitRequest> initialOffsets = new ConcurrentLinkedQueue<>();
    private final AtomicLong rebalances = new AtomicLong();

    private long nextCommit = System.nanoTime();
    private long lastBusyNanos = System.nanoTime();
    private long lastReviewNanos = System.nanoTime();
    private final Duration heartbeatTimeout;
    private double heartbeats;
    private long lastContactNanos = System.nanoTime();
    private boolean hasStoodBy;

    private record CommitRequest(Map<TopicPartition, OffsetAndMetadata> offsets, CompletableFuture<Void> done) {}

    /** Does nothing until {@link #start}. */
    public ExecutorConsumer(TailraceConfig config, ConsumerSpec spec, KeyedWorkerPool queues, ExecutorMetrics metrics) {
        this.config = config;
        this.spec = spec;
        this.queues = queues;
        this.metrics = metrics;
        this.intake = new RecordIntake(spec, queues, metrics);
        Duration threeMissed = heartbeatInterval(config).multipliedBy(3);
        // A member sends no heartbeats while it joins, and brokers delay a new group by 3 s for each wave of members.
        Duration joining = Collections.min(List.of(sessionTimeout(config), KafkaTimeouts.SESSION));
        this.heartbeatTimeout = Collections.max(List.of(MIN_HEARTBEAT_TIMEOUT, threeMissed, joining));
    }

    /** Returns the topics of due commands. Every partition must have a committed offset before {@link #start}. */
    public static List<String> commandTopics(TailraceConfig config) {
        Topics topics = config.topicNames();
        return List.of(topics.commands(), topics.redelivery(Topics.COMMANDS));
    }

    public static String commandGroup(TailraceConfig config) {
        return config.namespace().executorGroup(Topics.COMMANDS, config.source().name());
    }

    /** Returns the time without heartbeats after which the broker reassigns a member's partitions. */
    public static Duration sessionTimeout(TailraceConfig config) {
        String configured = config.kafka().properties().get(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG);
        return configured == null ? KafkaTimeouts.SESSION : Duration.ofMillis(Long.parseLong(configured));
    }

    private static Duration heartbeatInterval(TailraceConfig config) {
        String configured = config.kafka().properties().get(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG);
        return configured == null ? KafkaTimeouts.HEARTBEAT : Duration.ofMillis(Long.parseLong(configured));
    }

    /**
     * Commits offsets for partitions that the group does not consume yet, and waits for the result. The consumer thread does
     * it, because Kafka lets only a member commit for an active group.
     *
     * @throws KafkaException if the commit failed or its result is unknown; the caller may retry
     */
    public void commitInitialOffsets(Map<TopicPartition, OffsetAndMetadata> offsets) {
        CommitRequest request = new CommitRequest(Map.copyOf(offsets), new CompletableFuture<>());
        initialOffsets.add(request);
        try {
            AdminCalls.await(request.done().orTimeout(INITIAL_COMMIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
        } catch (KafkaException e) {
            // Withdraw the request: a late commit could rewind another member's progress.
            initialOffsets.remove(request);
            throw new KafkaException("could not commit the initial offsets of " + offsets.keySet(), e);
        }
    }

    public void start() {
        loop.start();
    }

    public Health health() {
        return state.health();
    }

    /** Counts the rebalances that this member has finished. While it is ready, no member joins or leaves without one. */
    public long rebalances() {
        return rebalances.get();
    }

    /**
     * Commits settled offsets and leaves the group. Stop the workers first: offsets that settle later are not
     * committed.
     */
    @Override
    public void close() {
        loop.stop();
        if (!loop.join(KAFKA_CALL_TIMEOUT.multipliedBy(3))) {
            LOG.warn(
                    "Executor consumer did not leave its group in time; its partitions are reassigned after the session timeout");
        }
        state.setState(State.STOPPED, "");
    }

    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement.
    private Duration run() {
        if (spec.topics().get().isEmpty()) {
            state.setState(State.READY, "");
            lastContactNanos = System.nanoTime();
            metrics.setQueued(0);
            metrics.oldestUnfinishedNanos(OptionalLong.empty());
            hasStoodBy = true;
            return BACKOFF;
        }
        try {
            if (hasStoodBy) {
                // Outside its group, nothing has told an operator's verb that this executor runs.
                PartitionCountCheck.requireUnchanged(config);
                hasStoodBy = false;
            }
            RestingConsumer consumer = RestingConsumer.create(settings());
            StartOffsets startOffsets = new StartOffsets(config, spec, KAFKA_CALL_TIMEOUT);
            AssignedPartitions partitions =
                    new AssignedPartitions(consumer, queues, metrics, startOffsets, this::onRebalanced);
            try {
                List<String> topics = List.of();
                while (!loop.isStopped() && !startOffsets.isOutdated()) {
                    List<String> currentTopics = spec.topics().get();
                    if (currentTopics.isEmpty()) {
                        break;
                    }
                    if (!currentTopics.equals(topics)) {
                        consumer.subscribe(currentTopics, partitions);
                        topics = currentTopics;
                    }
                    pollOnce(consumer, partitions, startOffsets);
                }
            } finally {
                partitions.releaseAll();
                // Not try-with-resources: the default close waits 30 seconds for an unreachable broker.
                consumer.close(KAFKA_CALL_TIMEOUT);
            }
            return Duration.ZERO;
        } catch (InvalidOffsetException | StartRefused gone) {
            // Offsets or records were lost after startup. The next start reports the loss and its fix.
            state.setState(State.FAILED, String.valueOf(gone.getMessage()));
            loop.stop();
        } catch (KafkaException e) {
            // A new consumer resumes from the committed offsets.
            state.setState(State.WAITING, KafkaErrors.describe(e, config.kafka(), "Read"));
            metrics.intakeRestarted();
        } catch (RuntimeException bug) {
            LOG.error("Unexpected error in the executor consumer; restarting it", bug);
            metrics.intakeRestarted();
        }
        return BACKOFF;
    }

    private void onRebalanced() {
        lastContactNanos = System.nanoTime();
        rebalances.incrementAndGet();
    }

    /** After an {@link Error} a new consumer is likely to fail too, and each would rebalance the whole group. */
    private void failUnexpectedly(Throwable error) {
        loop.stop();
        // First, because logging can run out of memory too.
        state.setState(State.FAILED, error.toString());
        LOG.error("The executor consumer stopped after an unexpected error", error);
    }

    private Map<String, Object> settings() {
        Map<String, Object> settings = ClientSettings.consumer(config.kafka());
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, spec.group());
        KeyPartitions.useAssignor(settings, config, KeyPartitions.OriginalCountStickyAssignor.class);
        KafkaTimeouts.addGroupMember(settings);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, MAX_POLL_RECORDS);
        settings.putIfAbsent(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, MAX_PARTITION_FETCH_BYTES);
        settings.putIfAbsent(ConsumerConfig.METADATA_MAX_AGE_CONFIG, METADATA_MAX_AGE_MILLIS);
        settings.compute(ConsumerConfig.CLIENT_ID_CONFIG, (_, configured) -> spec.newClientId(configured));
        return settings;
    }

    private void pollOnce(RestingConsumer consumer, AssignedPartitions partitions, StartOffsets startOffsets) {
        ConsumerRecords<byte[], byte[]> records;
        try {
            records = isIdle() && consumer.paused().isEmpty()
                    ? consumer.pollIdle(POLL_TIMEOUT)
                    : consumer.poll(POLL_TIMEOUT);
        } catch (OffsetOutOfRangeException e) {
            Map<TopicPartition, Long> skippedTo = startOffsets.skipExpired(consumer, e);
            if (skippedTo.isEmpty()) {
                skippedTo = startOffsets.skipDeletedMarkers(consumer, e);
            }
            if (skippedTo.isEmpty()) {
                startOffsets.repair(consumer, e);
                throw new KafkaException("a topic was recreated or truncated: " + e.partitions());
            }
            partitions.advanceTo(skippedTo);
            return;
        }
        commitRequestedOffsets(consumer);
        partitions.activate();
        if (mayRest(records)) {
            return;
        }
        Map<TopicPartition, Long> positions = new HashMap<>(ConsumerPositions.known(consumer));
        for (PartitionAssignment assignment : partitions.activeAssignments()) {
            TopicPartition partition = assignment.partition();
            List<ConsumerRecord<byte[], byte[]>> polled = records.records(partition);
            long end = endOf(assignment);
            long last = polled.isEmpty() ? -1 : polled.getLast().offset();
            if (positions.getOrDefault(partition, last + 1) > end) {
                polled = polled.stream().filter(record -> record.offset() < end).toList();
                consumer.seek(partition, end);
                positions.put(partition, end);
            }
            if (!polled.isEmpty()) {
                intake.enqueue(
                        assignment, polled, () -> consumer.currentLag(partition).orElse(0));
            }
        }
        partitions.advanceTo(positions);
        for (PartitionAssignment assignment : partitions.activeAssignments()) {
            assignment.offsetTracker().nextSeek().ifPresent(offset -> {
                consumer.seek(assignment.partition(), offset);
                positions.put(assignment.partition(), offset);
            });
        }
        applyBackpressure(consumer, partitions, positions);
        if (System.nanoTime() - nextCommit >= 0) {
            partitions.commitAsync();
            updateHealthAndMetrics(consumer, partitions);
            nextCommit = System.nanoTime() + COMMIT_INTERVAL.toNanos();
        }
    }

    /** An earlier owner may have read beyond the end, and the records that it has left unfinished must be read again. */
    private long endOf(PartitionAssignment assignment) {
        long end = spec.ends().applyAsLong(assignment.partition());
        return end == Long.MAX_VALUE
                ? end
                : Math.max(end, assignment.offsetTracker().firstUnread());
    }

    private boolean isIdle() {
        return System.nanoTime() - lastBusyNanos > IDLE_INTERVAL.toNanos();
    }

    private boolean mayRest(ConsumerRecords<byte[], byte[]> records) {
        long now = System.nanoTime();
        if (!records.isEmpty() || !state.health().isReady()) {
            lastBusyNanos = now;
        }
        if (isIdle() && now - lastReviewNanos < IDLE_INTERVAL.toNanos()) {
            return true;
        }
        lastReviewNanos = now;
        return false;
    }

    private void commitRequestedOffsets(KafkaConsumer<byte[], byte[]> consumer) {
        for (CommitRequest request = initialOffsets.poll(); request != null; request = initialOffsets.poll()) {
            try {
                consumer.commitSync(request.offsets(), KAFKA_CALL_TIMEOUT);
                request.done().complete(null);
            } catch (KafkaException e) {
                request.done().completeExceptionally(e);
            }
        }
    }

    /**
     * A member without partitions is also ready. Missing heartbeat responses are the only sign that the broker is
     * unreachable.
     */
    private void updateHealthAndMetrics(KafkaConsumer<byte[], byte[]> consumer, AssignedPartitions partitions) {
        metrics.oldestUnfinishedNanos(partitions.activeAssignments().stream()
                .flatMapToLong(assignment -> assignment.oldestUnsettledNanos().stream())
                .min());
        // Count responses: Kafka's last-heartbeat metric only shows when a request was sent.
        double responses = consumer.metrics().entrySet().stream()
                .filter(metric -> metric.getKey().name().equals("heartbeat-total"))
                .map(metric -> metric.getValue().metricValue())
                .filter(Number.class::isInstance)
                .mapToDouble(value -> ((Number) value).doubleValue())
                .sum();
        if (responses != heartbeats) {
            heartbeats = responses;
            lastContactNanos = System.nanoTime();
        }
        if (System.nanoTime() - lastContactNanos > heartbeatTimeout.toNanos()) {
            state.setState(State.WAITING, "the group's coordinator does not answer");
        } else if (consumer.groupMetadata().generationId() > 0) {
            state.setState(State.READY, "");
        }
    }

    /** Pauses the partitions that are full or at their end, or all partitions while the database is down, and resumes those that have room. */
    private void applyBackpressure(
            KafkaConsumer<byte[], byte[]> consumer,
            AssignedPartitions partitions,
            Map<TopicPartition, Long> positions) {
        boolean workersPaused = queues.isPaused();
        Set<TopicPartition> paused = consumer.paused();
        List<TopicPartition> toPause = new ArrayList<>();
        List<TopicPartition> toResume = new ArrayList<>();
        int unsettled = 0;
        boolean isReadingPaused = false;
        for (PartitionAssignment assignment : partitions.activeAssignments()) {
            unsettled += assignment.offsetTracker().unsettledCount();
            boolean mayRead = QueueMemoryBudget.PROCESS_WIDE.update(assignment) && !workersPaused;
            isReadingPaused |= !mayRead;
            mayRead &= positions.getOrDefault(assignment.partition(), 0L) < endOf(assignment);
            boolean isPaused = paused.contains(assignment.partition());
            if (!isPaused && !mayRead) {
                toPause.add(assignment.partition());
            } else if (isPaused && mayRead) {
                toResume.add(assignment.partition());
            }
        }
        metrics.setQueued(unsettled);
        if (unsettled > 0 || !paused.isEmpty() || !toPause.isEmpty()) {
            lastBusyNanos = System.nanoTime();
        }
        consumer.pause(toPause);
        consumer.resume(toResume);
        intake.reviewFloods(isReadingPaused);
    }
}

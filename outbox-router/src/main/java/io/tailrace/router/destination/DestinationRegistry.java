package io.tailrace.router.destination;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.RecordedDestinations;
import io.tailrace.kafka.topic.RecordedDestinations.Destination;
import io.tailrace.router.routing.DestinationStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records each destination in the operations topic at its first use, and maps keys to its partitions. Thread-safe.
 *
 * <p>A subscription keeps a key's order only if keys move to added partitions, and never between old ones. That holds
 * when the new count is a multiple of the old. So the subscriptions' stream is used up to the largest such
 * multiple: from 4 partitions to 6 it stays at 4, and to 9 it uses 8. The record lets all routers agree on that count.
 */
public final class DestinationRegistry implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DestinationRegistry.class);

    /** After this time, events no longer wait for the record of their destination. It is written later. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(5);

    /** A state of a topic that is not recorded yet. */
    private record Change(DestinationStatus status, long sinceNanos) {}

    private final TailraceConfig config;
    private final String auditFeed;
    private final Map<String, Destination> recorded = new ConcurrentHashMap<>();
    private final Map<String, Change> changes = new ConcurrentHashMap<>();
    private final ExecutorService writer = Daemons.timer("tailrace-router-destination-records", 1);
    private final AtomicBoolean isWriteQueued = new AtomicBoolean();
    private volatile boolean failing;

    /** Starts reading the records in the background, so that known destinations need not wait for them. */
    public DestinationRegistry(TailraceConfig config) {
        this.config = config;
        this.auditFeed = config.topicNames().auditFeed();
        writer.execute(this::update);
    }

    /**
     * Whether events may be sent to a writable topic. Records it in the background if it is new or has changed.
     *
     * @param onRecorded runs once the answer has become true
     */
    public boolean admit(String topic, DestinationStatus writable, Runnable onRecorded) {
        Destination known = recorded.get(topic);
        if (topic.equals(auditFeed) || isCurrent(known, writable)) {
            return true;
        }
        Change change = changes.merge(
                topic, new Change(writable, System.nanoTime()), (old, _) -> new Change(writable, old.sinceNanos()));
        // Events wait for added partitions too: another router may have moved their keys there already. If the record
        // takes too long, the previous count stays in use.
        boolean hasGrown = known != null && known.topicId().equals(writable.topicId());
        if (!hasGrown) {
            recorded.remove(topic);
        }
        if (isWriteQueued.compareAndSet(false, true)) {
            writer.execute(() -> {
                isWriteQueued.set(false);
                if (update()) {
                    onRecorded.run();
                }
            });
        }
        return failing || System.nanoTime() - change.sinceNanos() > MAX_WAIT.toNanos();
    }

    /**
     * Calls the action in the background for each of the topics that no router has used. A used topic that is missing
     * was deleted by its owner. Does nothing if the records cannot be read.
     */
    void forEachUnused(List<String> topics, Consumer<String> action) {
        try {
            writer.execute(() -> {
                if (!topics.isEmpty() && update()) {
                    topics.stream()
                            .filter(topic -> !recorded.containsKey(topic))
                            .forEach(action);
                }
            });
        } catch (RejectedExecutionException closed) {
            LOG.debug("The routes changed while the router stopped");
        }
    }

    /**
     * Sets the partition of a routed event. Returns other records unchanged, including those of moved tables, which
     * have no key yet. The producer's own choice would follow its metadata, which differ between threads for minutes.
     */
    public ProducerRecord<byte[], byte[]> assign(ProducerRecord<byte[], byte[]> record) {
        Destination destination = recorded.get(record.topic());
        if (destination == null || record.key() == null) {
            return record;
        }
        int partition = KeyPartitions.partitionFor(record.key(), destination.partitionsInUse());
        return new ProducerRecord<>(
                record.topic(), partition, record.timestamp(), record.key(), record.value(), record.headers());
    }

    @Override
    public void close() {
        writer.shutdownNow();
    }

    /** A broker whose metadata lag behind may report fewer partitions than another router has recorded. */
    private static boolean isCurrent(@Nullable Destination known, DestinationStatus status) {
        return known != null && known.topicId().equals(status.topicId()) && known.partitions() >= status.partitions();
    }

    /** Returns false if Kafka failed. The next check of the destination then tries again. */
    private boolean update() {
        try {
            Map<String, Change> batch = Map.copyOf(changes);
            RecordedDestinations store = new RecordedDestinations(config);
            // Read again, because another router may have recorded the change already.
            Map<String, Destination> stored = store.read();
            Map<String, Destination> changed = new HashMap<>();
            batch.forEach((topic, change) -> {
                if (!isCurrent(stored.get(topic), change.status())) {
                    changed.put(topic, next(topic, stored.get(topic), change.status()));
                }
            });
            store.write(changed);
            changed.forEach((topic, now) -> warnOfAddedPartitions(topic, stored.get(topic), now));
            stored.putAll(changed);
            recorded.putAll(stored);
            changes.keySet().removeAll(batch.keySet());
            failing = false;
            return true;
        } catch (RuntimeException e) {
            if (!failing && !writer.isShutdown()) {
                LOG.warn(
                        "The router cannot record its destinations in topic {} and keeps trying; events are delivered"
                                + " meanwhile: {}{}",
                        config.topicNames().operations(),
                        e.getMessage(),
                        KafkaErrors.advice(e));
            }
            failing = true;
            return false;
        }
    }

    private Destination next(String topic, @Nullable Destination before, DestinationStatus now) {
        int count = now.partitions();
        if (before == null || !before.topicId().equals(now.topicId())) {
            return new Destination(now.topicId(), count, count);
        }
        int multiple = count - count % before.partitionsInUse();
        if (multiple == count || !topic.equals(config.topicNames().subscriptionStream())) {
            return new Destination(now.topicId(), count, count);
        }
        LOG.warn(
                "Topic {} has {} partitions, of which only {} get events: subscriptions read it, and a count"
                        + " that is no multiple of the previous one would reorder its keys. To use all, run"
                        + " kafka-topics.sh --bootstrap-server {} --alter --topic {} --partitions {}",
                topic,
                count,
                multiple,
                config.kafka().bootstrapServers(),
                topic,
                (count / multiple + 1) * multiple);
        return new Destination(now.topicId(), count, multiple);
    }

    /** Only the router that records the change logs it. */
    private static void warnOfAddedPartitions(String topic, @Nullable Destination before, Destination now) {
        if (before != null
                && !Topics.isPrivate(topic)
                && before.topicId().equals(now.topicId())
                && now.partitionsInUse() > before.partitionsInUse()) {
            LOG.warn(
                    "Destination {} now gets events in {} partitions instead of {}. A consumer group that starts new"
                            + " partitions at their end, as most clients do by default, skips their first events;"
                            + " subscriptions do not. See docs/use/consumers.md#start-from-the-earliest-offset",
                    topic,
                    now.partitionsInUse(),
                    before.partitionsInUse());
        }
    }
}

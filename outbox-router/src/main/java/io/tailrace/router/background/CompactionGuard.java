package io.tailrace.router.background;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.router.topology.RouterTopology;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sees to it that Kafka's log compaction deletes no current dead letter, and that it deletes every removed payload.
 *
 * <p>Compaction would delete a dead letter when a later one has the same row id. So this class delays compaction of the
 * dead letter topics, and meanwhile copies such dead letters to unique keys. It then applies the {@link PayloadDeadline}
 * to these topics and to the changelogs.
 *
 * <p>One thread checks changed partitions every minute, or at least hourly if they are large. A state store of ids
 * would need a repartition step.
 */
public final class CompactionGuard implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CompactionGuard.class);

    private static final String LAG = TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG;

    private static final String LETTERS_AT_RISK = "Dead letters that share a row id may be lost to compaction";

    private static final String PAYLOADS_STAY = "Removed payloads may stay in Kafka without a deadline";

    private static final long MIN_PAUSE_MS = 60_000;

    private static final long MAX_PAUSE_MS = 3_600_000;

    /** The pause as a multiple of the last pass's duration, so that large topics are read rarely. */
    private static final int PAUSE_FACTOR = 50;

    /** About 20 MB of heap. */
    private static final int MAX_LETTERS = 50_000;

    private final TailraceConfig config;
    private final BackgroundLoop loop = BackgroundLoop.paced(
            "tailrace-compaction-guard",
            Duration.ofMillis(MIN_PAUSE_MS),
            this::runPass,
            error -> LOG.error("Looking after the compacted topics failed and is retried", error));

    /** End offsets up to which partitions have no hidden letter. */
    private final Map<TopicPartition, Long> checked = new HashMap<>();

    /** Steps whose failure was logged. */
    private final Set<String> failing = new HashSet<>();

    private final Supplier<List<String>> channels;
    private final PayloadDeadline deadline;

    /** @param channels called for each pass, because subscriptions come and go */
    public CompactionGuard(TailraceConfig config, Supplier<List<String>> channels, InstantSource clock) {
        this.channels = channels;
        this.config = config;
        this.deadline = new PayloadDeadline(config, clock);
    }

    /** Starts the first pass. */
    public CompactionGuard start() {
        loop.start();
        return this;
    }

    @Override
    public void close() {
        loop.stopNow();
    }

    /** Returns the pause before the next pass. */
    private Duration runPass() {
        long startNanos = System.nanoTime();
        attempt(LETTERS_AT_RISK, "connecting to Kafka", this::checkAllTopics);
        long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        return Duration.ofMillis(Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * tookMs)));
    }

    /** Checks every topic once. A failure is logged, and does not affect other topics. */
    public void checkAllTopics() {
        Admin admin = KafkaClients.admin(config.kafka());
        try {
            for (String channel : channels.get()) {
                String topic = config.topicNames().deadLetters(channel);
                // Compaction must not be hastened while a hidden letter may lack its copy.
                if (protect(admin, channel, topic)) {
                    keepDeadline(admin, topic, PayloadDeadline.LETTER_KEY);
                }
            }
            RouterTopology.changelogs(config)
                    .forEach(changelog -> keepDeadline(admin, changelog.name(), PayloadDeadline.STORE_KEY));
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    /** Returns whether all hidden letters of the topic have their copies. */
    private boolean protect(Admin admin, String channel, String topic) {
        attempt(
                LETTERS_AT_RISK,
                "setting %s=%s on %s".formatted(LAG, TopicSpec.COMPACTION_LAG_MS, topic),
                () -> delayCompaction(admin, topic));
        Map<TopicPartition, Long> ends = new HashMap<>();
        attempt(
                LETTERS_AT_RISK,
                "reading " + topic,
                () -> ends.putAll(AdminCalls.listOffsets(
                        admin, AdminCalls.listPartitions(admin, List.of(topic)), OffsetSpec.latest())));
        ends.forEach((partition, end) ->
                attempt(LETTERS_AT_RISK, "copying dead letters in " + partition, () -> check(channel, partition, end)));
        return !ends.isEmpty() && ends.entrySet().stream().allMatch(end -> isChecked(end.getKey(), end.getValue()));
    }

    private void keepDeadline(Admin admin, String topic, Bytes unusedKey) {
        attempt(PAYLOADS_STAY, "limiting the compaction lag of " + topic, () -> deadline.limitLag(admin, topic));
        attempt(
                PAYLOADS_STAY,
                "ending the quiet segments of " + topic,
                () -> deadline.endQuietSegments(admin, topic, unusedKey));
    }

    private void attempt(String risk, String step, Runnable work) {
        if (loop.isStopped()) {
            return;
        }
        try {
            work.run();
            if (failing.remove(step)) {
                LOG.info(
                        "A failed step in looking after Kafka's log compaction has now succeeded; no action is needed: {}",
                        step);
            }
        } catch (UnknownTopicOrPartitionException e) {
            LOG.debug("The topic is missing, so this maintenance step is skipped: {}", step, e);
        } catch (RuntimeException failed) {
            if (!loop.isStopped() && failing.add(step)) {
                LOG.warn(
                        "{}: {} failed and is retried: {}",
                        risk,
                        step,
                        failed.getMessage() + KafkaErrors.advice(failed));
            }
        }
    }

    private void delayCompaction(Admin admin, String topic) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        ConfigEntry lag = Objects.requireNonNull(AdminCalls.await(
                                admin.describeConfigs(List.of(resource)).all())
                        .get(resource))
                .get(LAG);
        if (lag != null && Long.parseLong(lag.value()) >= TopicSpec.COMPACTION_LAG_MS) {
            return;
        }
        if (!config.topics().autoCreate()) {
            throw new KafkaException("topics.auto-create is false, so the router does not change topics:"
                    + " set min.compaction.lag.ms with kafka-configs.sh --alter");
        }
        AlterConfigOp set = new AlterConfigOp(
                new ConfigEntry(LAG, Long.toString(TopicSpec.COMPACTION_LAG_MS)), AlterConfigOp.OpType.SET);
        AdminCalls.await(
                admin.incrementalAlterConfigs(Map.of(resource, List.of(set))).all());
    }

    private boolean isChecked(TopicPartition partition, long end) {
        return end == checked.getOrDefault(partition, 0L);
    }

    private void check(String channel, TopicPartition partition, long end) {
        if (isChecked(partition, end)) {
            return;
        }
        int written = new HiddenDeadLetterCopier(config, channel, partition.partition(), MAX_LETTERS).copy();
        checked.put(partition, end);
        if (written > 0) {
            LOG.info(
                    "Dead letters that share a row id were copied to unique Kafka keys,"
                            + " so that log compaction keeps them all: partition={} records={}",
                    partition,
                    written);
        }
    }
}

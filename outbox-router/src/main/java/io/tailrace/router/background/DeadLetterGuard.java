package io.tailrace.router.background;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.client.KafkaErrors;
import io.tailrace.broker.topic.TopicSpec;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.TailraceConfig;
import java.time.Duration;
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
 * Keeps Kafka's log compaction from deleting a dead letter when a later one has the same row id. It delays compaction
 * of the dead letter topics, and meanwhile copies such dead letters to unique keys.
 *
 * <p>One thread checks changed partitions every minute, or at least hourly if they are large. A state store of ids
 * would need a repartition step that release 0.1.0 cannot read.
 */
public final class DeadLetterGuard implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterGuard.class);

    private static final String LAG = TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG;

    private static final long MIN_PAUSE_MS = 60_000;

    private static final long MAX_PAUSE_MS = 3_600_000;

    /** The pause as a multiple of the last pass's duration, so that large topics are read rarely. */
    private static final int PAUSE_FACTOR = 50;

    /** About 20 MB of heap. */
    private static final int MAX_LETTERS = 50_000;

    private final TailraceConfig config;
    private final BackgroundLoop loop = BackgroundLoop.paced(
            "tailrace-dead-letter-guard",
            Duration.ofMillis(MIN_PAUSE_MS),
            this::runPass,
            error -> LOG.error("Protecting dead letters from compaction failed and is retried", error));

    /** End offsets up to which partitions have no hidden letter. */
    private final Map<TopicPartition, Long> checked = new HashMap<>();

    /** Steps whose failure was logged. */
    private final Set<String> failing = new HashSet<>();

    private final Supplier<List<String>> channels;

    /** Guards the configured channels. */
    public DeadLetterGuard(TailraceConfig config) {
        this(config, config::channels);
    }

    /** @param channels called for each pass, because subscriptions come and go */
    public DeadLetterGuard(TailraceConfig config, Supplier<List<String>> channels) {
        this.channels = channels;
        this.config = config;
    }

    /** Starts the first pass. */
    public DeadLetterGuard start() {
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
        attempt("connecting to Kafka", this::checkAllTopics);
        long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        return Duration.ofMillis(Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * tookMs)));
    }

    /** Checks every topic once. A failure is logged, and does not affect other topics. */
    public void checkAllTopics() {
        Admin admin = KafkaClients.admin(config.kafka());
        try {
            channels.get()
                    .forEach(channel ->
                            protect(admin, channel, config.topicNames().deadLetters(channel)));
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    private void protect(Admin admin, String channel, String topic) {
        attempt(
                "setting %s=%s on %s".formatted(LAG, TopicSpec.COMPACTION_LAG_MS, topic),
                () -> delayCompaction(admin, topic));
        Map<TopicPartition, Long> ends = new HashMap<>();
        attempt(
                "reading " + topic,
                () -> ends.putAll(AdminCalls.listOffsets(
                        admin, AdminCalls.listPartitions(admin, List.of(topic)), OffsetSpec.latest())));
        ends.forEach((partition, end) ->
                attempt("copying dead letters in " + partition, () -> check(channel, partition, end)));
    }

    private void attempt(String step, Runnable work) {
        if (loop.isStopped()) {
            return;
        }
        try {
            work.run();
            if (failing.remove(step)) {
                LOG.info(
                        "A failed step in protecting dead letters from Kafka's log"
                                + " compaction has now succeeded; no action is needed: {}",
                        step);
            }
        } catch (UnknownTopicOrPartitionException e) {
            LOG.debug("Dead letter topic is missing, so this maintenance step is skipped: {}", step, e);
        } catch (RuntimeException failed) {
            if (!loop.isStopped() && failing.add(step)) {
                LOG.warn(
                        "Dead letters that share a row id may be lost to compaction: {} failed and is retried: {}",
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

    private void check(String channel, TopicPartition partition, long end) {
        if (end == checked.getOrDefault(partition, 0L)) {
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

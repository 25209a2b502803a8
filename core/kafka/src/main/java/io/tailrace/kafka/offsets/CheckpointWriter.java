package io.tailrace.kafka.offsets;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.BackgroundTasks;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.PartitionCountCheck;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies consumer group offsets to the operations topic, periodically and at shutdown, so that they survive expiry.
 * Thread-safe.
 *
 * @see OffsetCheckpoint
 */
public final class CheckpointWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CheckpointWriter.class);

    /** Long, because every start must read all checkpoints that compaction has not removed yet. */
    static final Duration INTERVAL = Duration.ofMinutes(10);

    private static final long STOP_TIMEOUT_MS = 5_000;

    private final BackgroundLoop task;

    /** Starts the periodic task for all groups. The task also logs records in added partitions, which no group reads. */
    public CheckpointWriter(TailraceConfig config) {
        List<OffsetCheckpoint> groups = new ArrayList<>(executorCheckpoints(config));
        groups.add(new OffsetCheckpoint(config, config.namespace().routerApplicationId()));
        List<String> keyedTopics = new TopicCatalog(config.topicNames(), config.topics())
                .routerTopics(config.subscriptionNames()).stream()
                        .filter(spec -> !spec.allowsMorePartitions())
                        .map(TopicSpec::name)
                        .toList();
        task = BackgroundTasks.start("offset checkpoints", INTERVAL, INTERVAL, () -> {
            save(config, groups);
            try (Admin admin = KafkaClients.admin(config.kafka())) {
                new PartitionCountCheck(admin, config).requireEmpty(keyedTopics);
            } catch (StartRefused e) {
                LOG.error("Some events or commands in Kafka are not delivered: {}", e.getMessage());
            }
        });
    }

    /** Returns the checkpoints of the command and subscription groups of each source. */
    public static List<OffsetCheckpoint> executorCheckpoints(TailraceConfig config) {
        List<String> groups = new ArrayList<>();
        for (SourceConfig source : config.sources()) {
            groups.add(config.namespace().executorGroup(Topics.COMMANDS, source.name()));
            config.subscriptionNames()
                    .forEach(name -> groups.add(config.namespace().executorGroup(name, source.name())));
        }
        return groups.stream().map(group -> new OffsetCheckpoint(config, group)).toList();
    }

    /** Saves the checkpoints after this process's consumers have stopped. Blocks for at most 5 s. */
    public static void saveAtShutdown(TailraceConfig config, List<OffsetCheckpoint> groups) {
        Thread writer = Daemons.start("tailrace-offset-checkpoints", () -> {
            try {
                save(config, groups);
            } catch (KafkaException | StartRefused e) {
                LOG.info(
                        "Failed to save the backup of the consumer groups' offsets; the previous one is kept: {}",
                        e.toString());
            }
        });

        try {
            writer.join(STOP_TIMEOUT_MS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        writer.interrupt();
    }

    /** Tries every group, then throws the last failure. */
    static void save(TailraceConfig config, List<OffsetCheckpoint> groups) {
        Admin admin = KafkaClients.admin(config.kafka());
        RuntimeException failure = null;
        try {
            for (OffsetCheckpoint group : groups) {
                try {
                    group.save(admin);
                } catch (AuthorizationException e) {
                    LOG.debug("Not authorized to back up the offsets of consumer group {}", group.group(), e);
                } catch (InterruptException e) {
                    throw e;
                } catch (RuntimeException e) {
                    failure = e;
                }
            }
        } finally {
            admin.close(Duration.ZERO);
        }
        if (failure != null) {
            throw failure;
        }
    }

    @Override
    public void close() {
        task.close();
    }
}

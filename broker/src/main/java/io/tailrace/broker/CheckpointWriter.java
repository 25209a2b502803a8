package io.tailrace.broker;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes {@link OffsetCheckpoint}s: periodically for all groups, and for a part's own groups when it stops. Thread-safe. */
public final class CheckpointWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CheckpointWriter.class);

    /** Every start reads the checkpoints that compaction has not removed yet, so they are rare. */
    static final Duration INTERVAL = Duration.ofMinutes(10);

    private static final long STOP_TIMEOUT_MS = 5_000;

    private final PeriodicTask task;

    /** Starts the task. It also reports records in added partitions, which no group reads. */
    public CheckpointWriter(TailraceConfig config) {
        List<OffsetCheckpoint> groups = new ArrayList<>(ofExecutors(config));
        groups.add(new OffsetCheckpoint(config, config.namespace().routerApplicationId()));
        List<String> keyed = new TopicCatalog(config.topicNames(), config.topics())
                .router(config.subscriptionNames()).stream()
                        .filter(spec -> !spec.mayGrow())
                        .map(TopicSpec::name)
                        .toList();
        task = new PeriodicTask("offset checkpoints", INTERVAL, INTERVAL, () -> {
            save(config, groups);
            try (Admin admin = Clients.admin(config.kafka())) {
                new AddedPartitions(admin, config).requireEmpty(keyed);
            } catch (StartRefused unread) {
                LOG.error("Rows are not delivered: {}", unread.getMessage());
            }
        });
    }

    /** The groups for commands, subscriptions and scrubbing of each source. */
    public static List<OffsetCheckpoint> ofExecutors(TailraceConfig config) {
        List<String> groups = new ArrayList<>();
        for (SourceConfig source : config.sources()) {
            groups.add(config.namespace().executorGroup(Topics.COMMANDS, source.name()));
            config.subscriptionNames()
                    .forEach(name -> groups.add(config.namespace().executorGroup(name, source.name())));
            if (config.redact().scrubs()) {
                groups.add(config.namespace().scrubGroup(source.name()));
            }
        }
        return groups.stream().map(group -> new OffsetCheckpoint(config, group)).toList();
    }

    /** Saves the groups after this process's members have stopped. Takes 5 s at most. */
    public static void afterStop(TailraceConfig config, List<OffsetCheckpoint> groups) {
        Thread writer = Daemons.start("tailrace-offset-checkpoints", () -> {
            try {
                save(config, groups);
            } catch (KafkaException | StartRefused failed) {
                LOG.info("Offsets are not copied, the previous checkpoint stays: {}", failed.toString());
            }
        });

        try {
            writer.join(STOP_TIMEOUT_MS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        writer.interrupt();
    }

    private static void save(TailraceConfig config, List<OffsetCheckpoint> groups) {
        Admin admin = Clients.admin(config.kafka());
        try {
            for (OffsetCheckpoint group : groups) {
                try {
                    group.save(admin);
                } catch (AuthorizationException denied) {
                    LOG.debug("No right to checkpoint group {}", group.group(), denied);
                }
            }
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    @Override
    public void close() {
        task.close();
    }
}

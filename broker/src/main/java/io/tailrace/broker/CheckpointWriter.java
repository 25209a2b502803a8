package io.tailrace.broker;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Writes {@link OffsetCheckpoint}s: for a part's own groups when it stops, and periodically for groups whose members were killed. Thread-safe. */
public final class CheckpointWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CheckpointWriter.class);

    private static final long INTERVAL_SECONDS = 30;
    private static final long STOP_TIMEOUT_MS = 5_000;

    private final CountDownLatch closing = new CountDownLatch(1);
    private final Thread thread;

    /** Starts to watch the groups of the router and of the executors. */
    public CheckpointWriter(TailraceConfig config) {
        List<OffsetCheckpoint> groups = new ArrayList<>(ofExecutors(config));
        groups.add(new OffsetCheckpoint(config, config.namespace().routerApplicationId()));
        thread = start(() -> {
            try {
                while (!closing.await(INTERVAL_SECONDS, TimeUnit.SECONDS)) {
                    withAdmin(config, Level.DEBUG, admin -> groups.forEach(group -> saveIfAllowed(group, admin)));
                }
            } catch (InterruptedException closed) {
                Thread.currentThread().interrupt();
            }
        });
    }

    private static void saveIfAllowed(OffsetCheckpoint group, Admin admin) {
        try {
            group.saveIfEmpty(admin);
        } catch (AuthorizationException denied) {
            LOG.debug("No right to checkpoint the group of another part", denied);
        }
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

    /** Saves the groups that have no running member left. Call it after this process's members have stopped. Takes 5 s at most. */
    public static void afterStop(TailraceConfig config, List<OffsetCheckpoint> groups) {
        Thread writer = start(
                () -> withAdmin(config, Level.INFO, admin -> groups.forEach(group -> group.saveAfterStop(admin))));
        try {
            writer.join(STOP_TIMEOUT_MS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        writer.interrupt();
    }

    private static void withAdmin(TailraceConfig config, Level level, Consumer<Admin> work) {
        try {
            Admin admin = Clients.admin(config.kafka());
            try {
                work.accept(admin);
            } finally {
                admin.close(Duration.ZERO);
            }
        } catch (KafkaException | StartRefused failed) {
            LOG.atLevel(level)
                    .log(
                            "No checkpoint of the offsets is written; Kafka keeps them for offsets.retention.minutes: {}",
                            failed.toString());
        }
    }

    private static Thread start(Runnable work) {
        Thread thread = new Thread(work, "tailrace-offset-checkpoints");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    @Override
    public void close() {
        closing.countDown();
        thread.interrupt();
    }
}

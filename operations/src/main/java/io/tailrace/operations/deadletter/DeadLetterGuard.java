package io.tailrace.operations.deadletter;

import io.tailrace.broker.Ask;
import io.tailrace.broker.Clients;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperationFailed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs beside a router and keeps compaction from removing a dead letter whose row id another row has used too. It delays compaction of the
 * dead letter topics, and meanwhile copies such letters to keys of their own. To the outside it is the router. Single use.
 */
public final class DeadLetterGuard implements Part {

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterGuard.class);

    /** How long all routers may be down before a hidden letter is at risk. */
    private static final long COMPACTION_LAG_MS = Duration.ofDays(7).toMillis();

    private static final String LAG = TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG;

    private static final long MIN_PAUSE_MS = 60_000;

    private static final long MAX_PAUSE_MS = 3_600_000;

    /** The pause is so many times as long as the last pass, so that large topics are read rarely. */
    private static final int PAUSE_FACTOR = 50;

    /** About 20 MB of heap. */
    private static final int MAX_LETTERS = 50_000;

    private final Part router;
    private final TailraceConfig config;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(work -> {
        Thread daemon = new Thread(work, "tailrace-dead-letter-guard");
        daemon.setDaemon(true);
        return daemon;
    });

    /** End offsets up to which partitions have no hidden letter. */
    private final Map<TopicPartition, Long> checked = new HashMap<>();

    /** Steps whose failure was logged. */
    private final Set<String> failing = new HashSet<>();

    /** Starts and closes the router with itself. */
    public DeadLetterGuard(Part router, TailraceConfig config) {
        this.router = router;
        this.config = config;
    }

    @Override
    public String name() {
        return router.name();
    }

    @Override
    public void start() {
        router.start();
        schedule(0);
    }

    @Override
    public Health health() {
        return router.health();
    }

    @Override
    public void reload(RouterConfig changed) {
        router.reload(changed);
    }

    @Override
    public void close() {
        synchronized (this) {
            thread.shutdownNow();
        }
        router.close();
    }

    private synchronized void schedule(long delayMs) {
        if (!thread.isShutdown()) {
            var unused = thread.schedule(this::run, delayMs, TimeUnit.MILLISECONDS);
        }
    }

    private void run() {
        long begun = System.nanoTime();
        try {
            attempt("connecting to Kafka", this::pass);
        } finally {
            long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
            schedule(Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * tookMs)));
        }
    }

    private void pass() {
        List<String> channels = new ArrayList<>(List.of(Topics.EVENTS, Topics.COMMANDS));
        channels.addAll(config.subscriptionNames());
        Admin admin = Clients.admin(config.kafka());
        try {
            Set<String> existing = Ask.await(admin.listTopics().names());
            for (String x : channels) {
                String topic = config.topicNames().deadLetters(x);
                // The router creates a missing topic, or reports it.
                if (existing.contains(topic)) {
                    attempt(
                            "setting %s=%s on %s".formatted(LAG, COMPACTION_LAG_MS, topic),
                            () -> delayCompaction(admin, topic));
                    attempt(
                            "reading " + topic,
                            () -> ends(admin, topic)
                                    .forEach((partition, end) -> attempt(
                                            "copying letters in " + partition, () -> check(x, partition, end))));
                }
            }
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    private void attempt(String step, Runnable work) {
        if (thread.isShutdown()) {
            return;
        }
        try {
            work.run();
            if (failing.remove(step)) {
                LOG.info("Dead letter guard has succeeded in {}", step);
            }
        } catch (RuntimeException failed) {
            if (!thread.isShutdown() && failing.add(step)) {
                LOG.warn(
                        "Dead letters that share a row id may be lost to compaction: {} failed and is retried: {}",
                        step,
                        failed.getMessage() + KafkaErrors.advice(failed));
            }
        }
    }

    private void delayCompaction(Admin admin, String topic) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        ConfigEntry lag = Objects.requireNonNull(
                        Ask.await(admin.describeConfigs(List.of(resource)).all())
                                .get(resource))
                .get(LAG);
        if (lag != null && Long.parseLong(lag.value()) >= COMPACTION_LAG_MS) {
            return;
        }
        if (!config.topics().autoCreate()) {
            throw new OperationFailed("topics.auto-create is false: set it with kafka-configs.sh --alter");
        }
        AlterConfigOp set =
                new AlterConfigOp(new ConfigEntry(LAG, Long.toString(COMPACTION_LAG_MS)), AlterConfigOp.OpType.SET);
        Ask.await(admin.incrementalAlterConfigs(Map.of(resource, List.of(set))).all());
    }

    private static Map<TopicPartition, Long> ends(Admin admin, String topic) {
        Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
        Objects.requireNonNull(Ask.await(admin.describeTopics(List.of(topic)).allTopicNames())
                        .get(topic))
                .partitions()
                .forEach(each -> latest.put(new TopicPartition(topic, each.partition()), OffsetSpec.latest()));
        Map<TopicPartition, Long> ends = new HashMap<>();
        Ask.await(admin.listOffsets(latest).all()).forEach((partition, end) -> ends.put(partition, end.offset()));
        return ends;
    }

    private void check(String x, TopicPartition partition, long end) {
        if (end == checked.getOrDefault(partition, 0L)) {
            return;
        }
        int written = new HiddenLetters(config, x, partition.partition(), MAX_LETTERS).copy();
        checked.put(partition, end);
        if (written > 0) {
            LOG.info(
                    "Dead letters that share a row id are kept under their letter ids: partition={} records={}",
                    partition,
                    written);
        }
    }
}

package io.tailrace.executor;

import io.tailrace.broker.Ask;
import io.tailrace.broker.Clients;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.intake.DueRecord;
import io.tailrace.executor.intake.Intake;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.executor.run.Peers;
import java.lang.annotation.Target;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Discovers executors with different command handlers, so that a command without a local handler can be forwarded. Each
 * executor appends a digest of its handlers to its {@code client.id}. The group description then maps each digest to
 * partitions. Executors with a configured {@code client.id} are not discovered. Thread-safe.
 */
final class HandlerSets implements Peers, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(HandlerSets.class);

    private static final String MARK = "-handlers-";

    private static final Pattern MARKED = Pattern.compile(MARK + "([0-9a-f]{8})$");

    /** Keeps the metric current while no command is forwarded. */
    private static final Duration EVERY = Duration.ofMinutes(1);

    /** How long a description of the group, or the failure to get one, is used. */
    private static final Duration CACHED = Duration.ofSeconds(1);

    private static final int TIMEOUT_MILLIS = 10_000;

    /** Two clients of one process must not have the same name. */
    private static final AtomicInteger CLIENTS = new AtomicInteger();

    private final TailraceConfig config;
    private final String own;
    private final ScheduledThreadPoolExecutor timer;
    private volatile int count = 1;

    /** Guarded by this, as is its expiry. */
    private Optional<Map<String, List<TopicPartition>>> cached = Optional.empty();

    private long expiresNanos = System.nanoTime();

    HandlerSets(TailraceConfig config, Handlers handlers, ExecutorMetrics metrics) {
        this.config = config;
        this.own = handlers.digest();
        this.timer = Daemons.timer("tailrace-executor-handler-sets", 1);
        metrics.handlerSets(() -> count);
    }

    /** Returns the configuration with a {@code client.id} that advertises this executor's handlers. */
    TailraceConfig memberConfig() {
        Map<String, String> properties = new HashMap<>(config.kafka().properties());
        properties.putIfAbsent(
                CommonClientConfigs.CLIENT_ID_CONFIG,
                "consumer-" + Intake.group(config) + "-" + CLIENTS.incrementAndGet() + MARK + own);
        return config.with(new KafkaConfig(
                config.kafka().bootstrapServers(), properties, config.kafka().fromFiles()));
    }

    void start() {
        timer.scheduleWithFixedDelay(this::current, EVERY.toMillis(), EVERY.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public Optional<Target> next(DueRecord record) {
        Set<String> tried = new TreeSet<>(Set.of(own));
        record.headers().text(HeaderName.FORWARDED_BY).ifPresent(text -> tried.addAll(List.of(text.split(",", -1))));
        String forwardedBy = String.join(",", tried);
        Optional<Map<String, List<TopicPartition>>> sets = current();
        if (sets.isPresent() && tried.containsAll(sets.get().keySet())) {
            return Optional.empty();
        }
        List<TopicPartition> partitions = sets.orElse(Map.of()).entrySet().stream()
                .filter(set -> !tried.contains(set.getKey()))
                .flatMap(set -> set.getValue().stream())
                .toList();
        return Optional.of(new Target(
                partitions.isEmpty()
                        ? null
                        : partitions.get(Math.floorMod(record.key().hashCode(), partitions.size())),
                forwardedBy));
    }

    /** Returns the partitions by digest, or empty if Kafka does not respond. */
    private synchronized Optional<Map<String, List<TopicPartition>>> current() {
        if (System.nanoTime() - expiresNanos >= 0) {
            try (Admin admin = Clients.admin(config.kafka())) {
                cached = Optional.of(describe(admin));
                count = Math.max(1, cached.get().size());
            } catch (KafkaException later) {
                LOG.debug("Failed to discover the handlers of other executors; will retry", later);
                cached = Optional.empty();
            }
            expiresNanos = System.nanoTime() + CACHED.toNanos();
        }
        return cached;
    }

    /** Partitions by digest. During a rebalance the members are listed without partitions. */
    Map<String, List<TopicPartition>> describe(Admin admin) {
        Map<String, List<TopicPartition>> sets = new TreeMap<>();
        DescribeConsumerGroupsOptions options = new DescribeConsumerGroupsOptions().timeoutMs(TIMEOUT_MILLIS);
        for (ConsumerGroupDescription group : Ask.await(
                        admin.describeConsumerGroups(List.of(Intake.group(config)), options)
                                .all())
                .values()) {
            for (MemberDescription member : group.members()) {
                Matcher mark = MARKED.matcher(member.clientId());
                if (mark.find()) {
                    sets.computeIfAbsent(mark.group(1), digest -> new ArrayList<>())
                            .addAll(member.assignment().topicPartitions());
                }
            }
        }
        return sets;
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}

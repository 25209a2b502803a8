package io.tailrace.executor.consumer;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.executor.claim.RetryTime;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.executor.queue.DueRecord;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.BackgroundTasks;
import io.tailrace.kafka.client.KafkaClients;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Discovers executors with different handlers, so that a row without a local handler can be forwarded. Each executor
 * appends a digest of its handlers to its {@code client.id}. The group description then maps each digest to partitions.
 * An instance serves the commands or one subscription. Thread-safe.
 */
public final class PeerDiscovery {

    private static final Logger LOG = LoggerFactory.getLogger(PeerDiscovery.class);

    private static final String DIGEST_PREFIX = "-handlers-";

    private static final Pattern DIGEST_PATTERN = Pattern.compile(DIGEST_PREFIX + "([0-9a-f]{8})(?:$|-)");

    private static final String NO_HANDLERS = Handlers.none().digest();
    private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(1);

    /** How long a description of the group, or the failure to get one, is used. */
    private static final Duration CACHE_TTL = Duration.ofSeconds(1);

    private static final int TIMEOUT_MILLIS = 10_000;

    /** For the time in which no partition of the next executor is known, as in a rebalance. */
    private static final RowDecision AWAIT_PEER = new RowDecision.Wait(
            0,
            RetryTime.after(Duration.ofSeconds(1)),
            ErrorDetails.of(
                    "HandlerElsewhere",
                    "cannot forward the command: the executors that may have its handler own no known partition; if this "
                            + "persists, run fewer executors"),
            Outcome.UNAVAILABLE);

    private final TailraceConfig config;
    private final String group;

    /** The only topic to which a subscription's events are forwarded, because its others have further readers. */
    private final Optional<String> redeliveryTopic;

    private final String ownDigest;
    private final List<String> ownPatterns;
    private volatile int handlerSetCount = 1;
    private volatile boolean standsBy;

    /** Guarded by this, as is its expiry. */
    private Optional<Map<String, List<TopicPartition>>> cached = Optional.empty();

    private Deadline expiry = Deadline.after(Duration.ZERO);

    public PeerDiscovery(TailraceConfig config, Handlers handlers, ExecutorMetrics metrics) {
        this.config = config;
        this.group = ExecutorConsumer.commandGroup(config);
        this.redeliveryTopic = Optional.empty();
        this.ownDigest = handlers.digest();
        this.ownPatterns =
                handlers.names().stream().filter(name -> name.contains("*")).toList();

        metrics.registerHandlerSets(() -> handlerSetCount);
    }

    /** For the events of a subscription. */
    public PeerDiscovery(TailraceConfig config, SubscriptionConfig subscription, Handlers handlers) {
        String taken = new TreeSet<>(subscription.events()) + handlers.events().describe(subscription.name());
        this.config = config;
        this.group = config.namespace()
                .executorGroup(subscription.name(), config.source().name());
        this.redeliveryTopic = Optional.of(config.topicNames().redelivery(subscription.name()));
        this.ownDigest = UUID.nameUUIDFromBytes(taken.getBytes(StandardCharsets.UTF_8))
                .toString()
                .substring(0, 8);
        this.ownPatterns = List.of();
    }

    /** Advertises this executor's handlers. */
    public String clientIdSuffix() {
        return DIGEST_PREFIX + ownDigest;
    }

    private boolean hasOwnHandlers() {
        return !ownDigest.equals(NO_HANDLERS);
    }

    /** Whether this executor has no command handlers, and leaves all partitions to executors that have some. */
    public boolean standsBy() {
        return standsBy;
    }

    /**
     * Updates {@link #standsBy}. While no executor has handlers, those without read the commands, so that each is listed
     * under its paused name and outlasts the topic's retention.
     */
    public void updateStandby(Admin admin) {
        boolean next = !hasOwnHandlers() && !describe(admin).isEmpty();
        if (next != standsBy) {
            LOG.info(
                    next
                            ? "This executor has no command handlers, and leaves the commands to those that have: source={}"
                            : "No executor with command handlers is running; this one reads the commands until one starts: source={}",
                    config.source().name());
            standsBy = next;
        }
    }

    /** Keeps the metric current while no command is forwarded. The caller closes the task. */
    public BackgroundLoop start() {
        return BackgroundTasks.start(
                "executor-handler-sets", REFRESH_INTERVAL, REFRESH_INTERVAL, this::refreshIfExpired);
    }

    /** Where to forward a record; empty when every running set of handlers has seen it, or no peer can get an event. */
    public Optional<RowDecision> forward(DueRecord record) {
        Set<String> tried = new TreeSet<>(Set.of(ownDigest));
        record.headers().text(HeaderName.FORWARDED_BY).ifPresent(text -> tried.addAll(List.of(text.split(",", -1))));
        Optional<Map<String, List<TopicPartition>>> sets = refreshIfExpired();
        if (sets.isPresent() && tried.containsAll(sets.get().keySet())) {
            return Optional.empty();
        }
        List<TopicPartition> partitions = sets.orElse(Map.of()).entrySet().stream()
                .filter(set -> !tried.contains(set.getKey()))
                .flatMap(set -> set.getValue().stream())
                .filter(partition -> redeliveryTopic.stream().allMatch(partition.topic()::equals))
                .toList();
        if (partitions.isEmpty()) {
            // An event waits for its name instead, which a peer with the handler resumes.
            return redeliveryTopic.isPresent() ? Optional.empty() : Optional.of(AWAIT_PEER);
        }
        TopicPartition partition = partitions.get(Math.floorMod(record.key().hashCode(), partitions.size()));
        return Optional.of(new RowDecision.Forward(partition, String.join(",", tried)));
    }

    /** Returns the partitions by digest, or empty if Kafka does not respond. */
    private synchronized Optional<Map<String, List<TopicPartition>>> refreshIfExpired() {
        if (expiry.isExpired()) {
            try (Admin admin = KafkaClients.admin(config.kafka())) {
                cached = Optional.of(describe(admin));
            } catch (KafkaException e) {
                LOG.debug("Failed to discover the handlers of other executors; will retry", e);
                cached = Optional.empty();
            }
            expiry = Deadline.after(CACHE_TTL);
        }
        return cached;
    }

    /** A digest does not tell which names a peer has, so a pattern cannot leave those to it. */
    private void countHandlerSets(int count) {
        if (count > 1 && handlerSetCount == 1 && !ownPatterns.isEmpty()) {
            LOG.warn(
                    "Another executor has other command handlers. This one posts every command that matches {} to its"
                            + " webhook, even if the other has a handler for it; if it has, narrow the pattern: source={}",
                    String.join(" or ", ownPatterns),
                    config.source().name());
        }
        handlerSetCount = count;
    }

    /** The partitions of executors with handlers, by digest. During a rebalance the members are listed without any. */
    public Map<String, List<TopicPartition>> describe(Admin admin) {
        Map<String, List<TopicPartition>> sets = new TreeMap<>();
        DescribeConsumerGroupsOptions options = new DescribeConsumerGroupsOptions().timeoutMs(TIMEOUT_MILLIS);
        for (ConsumerGroupDescription described : AdminCalls.await(
                        admin.describeConsumerGroups(List.of(group), options).all())
                .values()) {
            for (MemberDescription member : described.members()) {
                Matcher matcher = DIGEST_PATTERN.matcher(member.clientId());
                if (matcher.find() && !matcher.group(1).equals(NO_HANDLERS)) {
                    sets.computeIfAbsent(matcher.group(1), _ -> new ArrayList<>())
                            .addAll(member.assignment().topicPartitions());
                }
            }
        }
        countHandlerSets(Math.max(1, sets.size()));
        return sets;
    }
}

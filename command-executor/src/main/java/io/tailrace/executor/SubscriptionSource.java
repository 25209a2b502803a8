package io.tailrace.executor;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.offsets.OffsetCheckpoint;
import io.tailrace.broker.topic.PartitionHistory;
import io.tailrace.broker.topic.PatternHistory;
import io.tailrace.broker.topic.TopicCatalog;
import io.tailrace.broker.topic.TopicProvisioner;
import io.tailrace.broker.topic.TopicRisks;
import io.tailrace.broker.topic.TopicSpec;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.DeadLetterPolicy;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.SubscribedTopics;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.SubscriptionPatterns.Role;
import io.tailrace.executor.consumer.ConsumerSpec;
import io.tailrace.executor.consumer.EventDecoder;
import io.tailrace.executor.consumer.ExecutorConsumer;
import io.tailrace.executor.consumer.SubscriptionOffsets;
import io.tailrace.postgres.SubscriptionStartTable.Start;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds a subscription's Kafka topics, initializes their offsets, and has its workers read them. One thread only. */
final class SubscriptionSource implements ChannelWorkers.RowSource {

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionSource.class);

    /** A static member can restart with other patterns, and cause no rebalance. */
    private static final Duration COMPARISON_INTERVAL = Duration.ofSeconds(30);

    private static final Duration RISK_INTERVAL = Duration.ofSeconds(30);

    private static final Duration CREATE_TIMEOUT = Duration.ofSeconds(10);

    private final TailraceConfig config;
    private final Supplier<RoutesConfig> routes;
    private final SubscriptionConfig subscription;
    private final Clock clock;
    private final ChannelWorkers workers;
    private final String redeliveryTopic;
    private final SubscriptionTopics finder;

    /** The topics being consumed, including the redelivery topic. */
    private volatile List<String> topics = List.of();

    /** The hash of each topic's id; set before the topic is consumed. */
    private final Map<String, String> topicIdHashes = new ConcurrentHashMap<>();

    /** Whether all topics that existed at startup have offsets. */
    private boolean started;

    private final SubscriptionPatterns patterns;
    private final StoredStart storedStart;
    private final FormerNames formerNames;

    private long comparedAtRebalance;
    private Deadline nextComparison = Deadline.after(Duration.ZERO);
    private Deadline nextRiskCheck = Deadline.after(Duration.ZERO);
    private List<String> risks = List.of();

    /** @param routes supplies the current routes, which a reload may change */
    SubscriptionSource(
            TailraceConfig config,
            Supplier<RoutesConfig> routes,
            SubscriptionConfig subscription,
            ChannelWorkers workers,
            Clock clock) {
        this.config = config;
        this.routes = routes;
        this.patterns = new SubscriptionPatterns(config, subscription, clock);
        this.storedStart = new StoredStart(config, subscription, workers::pool, clock);
        this.formerNames = new FormerNames(config, subscription);
        this.subscription = subscription;
        this.clock = clock;
        this.workers = workers;
        this.redeliveryTopic = config.topicNames().redelivery(subscription.name());
        this.finder = workers.closeOnStop(new SubscriptionTopics(config, subscription.name()));
        workers.metrics.registerHiddenTopics(finder::hiddenCount);
    }

    /** Returns the configuration of a subscription's workers. */
    static TailraceConfig configOf(TailraceConfig config, SubscriptionConfig subscription) {
        return config.with(new ExecutorConfig(
                        subscription.workers(),
                        subscription.retry(),
                        Map.of(),
                        config.executor().handlerTimeout(),
                        subscription.missing().onMissingHandler(),
                        config.executor().stopTimeout(),
                        subscription.missing().switchedOff())
                .with(config.executor().externalLease(), Map.of())
                .with(DeadLetterPolicy.of(subscription.onDeadLetter()))
                .withMissingHandlerTimeout(subscription.missing().timeout()));
    }

    /** Polls for new topics, because a routed topic is created only with its first event. */
    @Override
    public Optional<Duration> refresh(Admin admin) {
        Optional<String> rename = formerNames.reasonToWait();
        if (rename.isPresent()) {
            workers.markWaiting(rename.get());
            return Optional.of(ExecutorConsumer.BACKOFF);
        }
        compareWithMembers(admin);
        SubscribedTopics wanted = topicsOf(subscription.events());
        Map<String, Uuid> existing = finder.look(wanted, knownTopics());
        if (!started) {
            // Offsets may remain for any topic, and one that is missed now would be read from its start.
            existing = SubscriptionTopics.listAll(admin);
        }
        createOwnTopics(admin, existing.keySet());
        refreshTopics(admin, wanted, existing);
        if (started && patterns.role() != Role.AWAIT_HANDOVER) {
            finder.problem().ifPresentOrElse(workers::markWaiting, workers::markReady);
        }
        warnOfCompaction(admin, wanted);
        return Optional.of(started ? finder.untilNextLook() : ExecutorConsumer.BACKOFF);
    }

    /** Asks for the group's members only if they may have changed. */
    private void compareWithMembers(Admin admin) {
        ExecutorConsumer consumer = workers.startedConsumer();
        long rebalances = consumer == null ? 0 : consumer.rebalances();
        boolean isSettled = consumer != null && consumer.health().isReady() && patterns.role() == Role.READ;
        if (!isSettled || rebalances != comparedAtRebalance || nextComparison.isExpired()) {
            patterns.compareWithMembers(admin);
            comparedAtRebalance = rebalances;
            nextComparison = Deadline.after(COMPARISON_INTERVAL);
        }
    }

    /** The topics being consumed, and those that this executor would create again. */
    private List<String> knownTopics() {
        List<String> known = new ArrayList<>(topics);
        if (config.topics().autoCreate()) {
            new TopicCatalog(config.topicNames(), config.topics())
                    .restorableTopics(subscription.name())
                    .forEach(spec -> known.add(spec.name()));
        }
        return known;
    }

    /** The subscription reads on, because each pause would let compaction remove more. */
    private void warnOfCompaction(Admin admin, SubscribedTopics wanted) {
        if (nextRiskCheck.isExpired()) {
            nextRiskCheck = Deadline.after(RISK_INTERVAL);
            List<String> found = new TopicRisks(admin, config)
                    .ofDestinations(
                            subscription.name(),
                            topics.stream().filter(wanted::isRoutedTo).toList());
            found.stream()
                    .filter(risk -> !risks.contains(risk))
                    .forEach(risk -> LOG.warn("Events can be lost: {}", risk));
            risks = found;
        }
    }

    /** A router recreates them only if its configuration has the subscription. It reports those that stay missing. */
    private void createOwnTopics(Admin admin, Set<String> existing) {
        if (!config.topics().autoCreate()) {
            return;
        }
        TopicProvisioner provisioner =
                new TopicProvisioner(admin, config.kafka().bootstrapServers(), true);
        new TopicCatalog(config.topicNames(), config.topics())
                .restorableTopics(subscription.name()).stream()
                        .filter(spec -> !existing.contains(spec.name()))
                        // A first router that a quota refuses deletes only the dead letter topics that it created.
                        .filter(spec -> spec.cleanup() == TopicSpec.Cleanup.DELETE
                                || PartitionHistory.read(config).stored().isPresent())
                        .forEach(spec -> provisioner
                                .createAsync(spec, CREATE_TIMEOUT)
                                .exceptionally(error -> {
                                    LOG.debug("Topic {} cannot be created", spec.name(), error);
                                    return null;
                                }));
    }

    private void refreshTopics(Admin admin, SubscribedTopics wanted, Map<String, Uuid> existing) {
        SubscriptionOffsets offsets = offsets(admin);
        if (topics.isEmpty()) {
            new OffsetCheckpoint(config, offsets.group()).restore(admin);
        }
        // A topic that no route names any more may still hold or receive unhandled events.
        List<String> previous = topics.isEmpty() ? offsets.initializer().resumableTopics(existing.keySet()) : topics;
        List<String> routed = existing.keySet().stream()
                .filter(topic -> wanted.contains(topic) || previous.contains(topic))
                .filter(topic -> !topic.equals(redeliveryTopic))
                .sorted()
                .toList();
        List<String> all = new ArrayList<>(routed);
        all.add(redeliveryTopic);
        all.stream()
                .filter(existing::containsKey)
                .forEach(topic -> topicIdHashes.put(
                        topic, SubscriptionOffsets.topicIdHash(Objects.requireNonNull(existing.get(topic)))));
        if (started && all.equals(topics)) {
            storedStart.save(patterns.starts());
            return;
        }
        try {
            List<String> copies = routed.stream()
                    .filter(topic -> !previous.contains(topic) && wanted.isCopied(topic, previous))
                    .toList();
            if (!prepareStart(offsets, routed)) {
                return;
            }
            initializeOffsets(offsets, routed, copies);
        } catch (UnknownMemberIdException e) {
            // Only a member may commit now. Join with the topics that have offsets, and initialize the others next
            // time.
            if (previous.contains(redeliveryTopic)) {
                consume(previous);
            }
            return;
        }
        LOG.info("Subscription {} reads events from the topics {}", subscription.name(), all);
        storedStart.save(patterns.starts());
        consume(all);
        started = true;
    }

    private SubscribedTopics topicsOf(List<String> events) {
        return SubscribedTopics.of(events, routes.get(), config.topicNames(), config.subscriptionNames());
    }

    private SubscriptionOffsets offsets(Admin admin) {
        String group = patterns.group();
        ExecutorConsumer reader = workers.startedConsumer();
        return new SubscriptionOffsets(
                config,
                group,
                admin,
                reader == null
                        ? first -> AdminCalls.await(
                                admin.alterConsumerGroupOffsets(group, first).all())
                        : reader::commitInitialOffsets);
    }

    /** Settles where the subscription's patterns begin. Returns false if it has to be called again. */
    private boolean prepareStart(SubscriptionOffsets offsets, List<String> routed) {
        try {
            Optional<String> obstacle = started ? Optional.empty() : storedStart.reasonToWait();
            if (obstacle.isPresent()) {
                workers.markWaiting(obstacle.get());
                return false;
            }
            List<Start> stored = storedStart.readAll();
            if (offsets.initializer().hasStarted(redeliveryTopic)) {
                begin(offsets, routed, false);
            } else if (stored.stream().anyMatch(start -> start.subscription().equals(subscription.name()))) {
                Optional<Map<String, PatternHistory.Start>> restored = storedStart.restore();
                restored.ifPresentOrElse(patterns::restore, () -> workers.markWaiting(storedStart.progress()));
                return restored.isPresent();
            } else {
                formerNames.warnOnce(offsets.admin(), stored);
                begin(offsets, routed, true);
            }
        } catch (SQLException e) {
            if (!offsets.initializer().hasStarted(redeliveryTopic)) {
                workers.markWaiting("the database cannot tell whether it has run before: " + e.getMessage());
                return false;
            }
            begin(offsets, routed, false);
        }
        return true;
    }

    private void begin(SubscriptionOffsets offsets, List<String> routed, boolean isNew) {
        if (started) {
            return;
        }
        if (subscription.from() == From.LATEST) {
            // Topics that match no pattern of an earlier start are consumed from their end.
            SubscribedTopics known = topicsOf(isNew ? List.of() : patterns.ofEarlierStarts());
            offsets.ensure(
                    routed.stream().filter(topic -> !known.contains(topic)).toList(), OffsetSpec.latest());
        }
        patterns.store(isNew && subscription.from() == From.EARLIEST);
    }

    /** @param copies new topics that duplicate the events of topics already being consumed */
    private void initializeOffsets(SubscriptionOffsets offsets, List<String> routed, List<String> copies) {
        offsets.ensure(copies, oldestDeduplicatedOffset(config.retention(), clock));
        offsets.ensure(routed, OffsetSpec.earliest());
        // Must come last: the subscription counts as new until this topic has offsets.
        offsets.ensure(List.of(redeliveryTopic), OffsetSpec.earliest());
    }

    /** Returns the oldest offset that the inbox still deduplicates. Older events would be handled twice. */
    static OffsetSpec oldestDeduplicatedOffset(RetentionConfig retention, Clock clock) {
        if (retention.inbox().isZero()) {
            return OffsetSpec.earliest();
        }

        return OffsetSpec.forTimestamp(
                retention.oldestDeduplicated(clock.instant()).toEpochMilli());
    }

    private void consume(List<String> initialized) {
        EventDecoder decoder =
                new EventDecoder(subscription, config.topicNames(), config.ceSource(), PartitionHistory.read(config));
        topics = List.copyOf(initialized);
        nextRiskCheck = Deadline.after(Duration.ZERO);
        Supplier<List<String>> toRead = () -> patterns.role() == Role.YIELD ? List.of(redeliveryTopic) : topics;
        workers.consume(new ConsumerSpec(
                patterns.group(), toRead, decoder, topicIdHashes, patterns.clientIdSuffix(), patterns));
    }
}

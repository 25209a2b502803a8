package io.tailrace.executor;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.AdminCalls;
import io.tailrace.broker.HiddenTopicReporter;
import io.tailrace.broker.KafkaClients;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.OffsetCheckpoint;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.StartRefused;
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
import io.tailrace.executor.handler.Handlers;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes and handles the events of one subscription. It has its own workers, connections and consumer group, so it
 * cannot delay commands or other subscriptions. Thread-safe; single use.
 */
final class SubscriptionExecutor implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionExecutor.class);

    private static final Duration DISCOVERY_INTERVAL = Duration.ofSeconds(3);

    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);

    private final TailraceConfig config;
    private final Supplier<RoutesConfig> routes;
    private final SubscriptionConfig subscription;
    private final Clock clock;
    private final ChannelWorkers workers;
    private final String redeliveryTopic;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final HiddenTopicReporter hidden = new HiddenTopicReporter();

    private volatile Health ownHealth = new Health(State.STARTING, "");

    /** The topics being consumed, including the redelivery topic. */
    private volatile List<String> topics = List.of();

    /** The hash of each routed topic's id; set before the topic is consumed. */
    private final Map<String, String> topicIdHashes = new ConcurrentHashMap<>();

    /** Whether all topics that existed at startup have offsets. Used only by the discovery thread. */
    private boolean started;

    private final SubscriptionPatterns patterns;

    /** @param routes supplies the current routes, which a reload may change */
    SubscriptionExecutor(
            TailraceConfig config,
            Supplier<RoutesConfig> routes,
            SubscriptionConfig subscription,
            MeterRegistry registry,
            Clock clock) {
        this.config = config.with(toExecutorConfig(config.executor(), subscription));
        this.routes = routes;
        this.patterns = new SubscriptionPatterns(config, subscription);
        this.subscription = subscription;
        this.clock = clock;
        this.workers = new ChannelWorkers(this.config, subscription.name(), registry);
        this.redeliveryTopic = config.topicNames().redelivery(subscription.name());
    }

    private static ExecutorConfig toExecutorConfig(ExecutorConfig common, SubscriptionConfig subscription) {
        return new ExecutorConfig(
                        subscription.workers(),
                        subscription.retry(),
                        Map.of(),
                        common.handlerTimeout(),
                        subscription.missing().onMissingHandler(),
                        common.stopTimeout(),
                        subscription.missing().switchedOff())
                .with(DeadLetterPolicy.of(subscription.onDeadLetter()));
    }

    /** @throws StartRefused if the database does not meet the executor's requirements */
    void open(Handlers handlers) {
        workers.open(handlers, null, clock);
    }

    /** Starts discovering and consuming the subscription's topics in the background. */
    void startConsuming() {
        Daemons.start("tailrace-subscription-" + subscription.name(), this::runDiscoveryLoop);
    }

    Health health() {
        Health own = ownHealth;
        Health health = own.isReady() ? workers.health() : own;
        return health.isReady()
                ? health
                : new Health(health.state(), "subscription %s: %s".formatted(subscription.name(), health.detail()));
    }

    @Override
    public void close() {
        // Under the lock, so that no consumer starts after the workers have closed.
        synchronized (this) {
            stopping.countDown();
        }
        workers.close();
    }

    /** Polls for new topics, because a routed topic is created only with its first event. */
    private void runDiscoveryLoop() {
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            Duration wait = Duration.ZERO;
            while (!stopping.await(wait.toMillis(), TimeUnit.MILLISECONDS)) {
                wait = tryRefresh(admin) ? DISCOVERY_INTERVAL : RETRY_BACKOFF;
            }
        } catch (StartRefused refused) {
            LOG.error(
                    "Subscription {} is stopped until the executor restarts: {}",
                    subscription.name(),
                    refused.getMessage());
            ownHealth = new Health(State.FAILED, String.valueOf(refused.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException bug) {
            LOG.error("Unexpected error in subscription {}; restart the executor", subscription.name(), bug);
            ownHealth = new Health(State.FAILED, bug.toString());
        }
    }

    private boolean tryRefresh(Admin admin) {
        try {
            patterns.compareWithMembers(admin);
            refreshTopics(admin);
            if (started && patterns.role() != Role.AWAIT_HANDOVER) {
                ownHealth = Health.ready();
            }
            return started;
        } catch (KafkaException e) {
            LOG.debug("Failed to refresh the topics of {}; will retry", subscription.name(), e);
            if (!started) {
                ownHealth = new Health(State.WAITING, KafkaErrors.describe(e, config.kafka()));
            }
            return false;
        }
    }

    private void refreshTopics(Admin admin) {
        SubscribedTopics wanted = topicsOf(subscription.events());
        Map<String, TopicListing> existing = AdminCalls.await(admin.listTopics().namesToListings());
        hidden.report(admin, config.kafka(), subscription.name(), wanted.literalNames(), existing.keySet());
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
        routed.forEach(topic -> topicIdHashes.put(
                topic,
                SubscriptionOffsets.topicIdHash(
                        Objects.requireNonNull(existing.get(topic)).topicId())));
        List<String> all = new ArrayList<>(routed);
        all.add(redeliveryTopic);
        if (started && all.equals(topics)) {
            return;
        }
        try {
            List<String> copies = routed.stream()
                    .filter(topic -> !previous.contains(topic) && wanted.isCopied(topic, previous))
                    .toList();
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
        consume(all);
        started = true;
    }

    private SubscribedTopics topicsOf(List<String> events) {
        return SubscribedTopics.of(events, routes.get(), config.topicNames(), config.subscriptionNames());
    }

    private synchronized SubscriptionOffsets offsets(Admin admin) {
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

    /** @param copies new topics that duplicate the events of topics already being consumed */
    private void initializeOffsets(SubscriptionOffsets offsets, List<String> routed, List<String> copies) {
        if (!started) {
            if (subscription.from() == From.LATEST) {
                // Topics that match no pattern of the previous start are consumed from their end.
                SubscribedTopics known = topicsOf(
                        offsets.initializer().hasStarted(redeliveryTopic) ? patterns.ofPreviousStart() : List.of());
                offsets.ensure(
                        routed.stream().filter(topic -> !known.contains(topic)).toList(), OffsetSpec.latest());
            }
            patterns.store();
        }
        offsets.ensure(copies, oldestDeduplicatedOffset(config.retention(), clock));
        offsets.ensure(routed, OffsetSpec.earliest());
        // Must come last: the subscription counts as new until this topic has offsets.
        offsets.initializer().ensureOffsets(List.of(redeliveryTopic));
    }

    /** Returns the oldest offset that the inbox still deduplicates. Older events would be handled twice. */
    static OffsetSpec oldestDeduplicatedOffset(RetentionConfig retention, Clock clock) {
        if (retention.inbox().isZero()) {
            return OffsetSpec.earliest();
        }

        // Leave a 10% margin, because reading the backlog takes time.
        return OffsetSpec.forTimestamp(
                clock.millis() - retention.inbox().multipliedBy(9).dividedBy(10).toMillis());
    }

    private synchronized void consume(List<String> initialized) {
        topics = List.copyOf(initialized);
        if (workers.startedConsumer() == null && stopping.getCount() > 0) {
            Supplier<List<String>> toRead = () -> patterns.role() == Role.YIELD ? List.of(redeliveryTopic) : topics;
            EventDecoder decoder = new EventDecoder(
                    subscription,
                    config.topicNames(),
                    config.ceSource(),
                    config.topics().partitions());
            workers.consume(
                    new ConsumerSpec(patterns.group(), toRead, decoder, topicIdHashes, patterns.clientIdSuffix()));
        }
    }
}

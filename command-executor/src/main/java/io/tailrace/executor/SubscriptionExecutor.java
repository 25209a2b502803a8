package io.tailrace.executor;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.Ask;
import io.tailrace.broker.Clients;
import io.tailrace.broker.HiddenTopics;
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
import io.tailrace.executor.claim.DeliveryTable;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.intake.Feed;
import io.tailrace.executor.intake.Intake;
import io.tailrace.executor.intake.RoutedOffsets;
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.executor.run.EventHandling;
import io.tailrace.executor.run.RawEvents;
import io.tailrace.executor.run.RowSecrets;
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

    private static final Duration LOOK_EVERY = Duration.ofSeconds(3);

    private static final Duration BEFORE_NEXT_TRY = Duration.ofSeconds(1);

    private final TailraceConfig config;
    private final Supplier<RoutesConfig> routes;
    private final SubscriptionConfig subscription;
    private final Handlers handlers;
    private final Clock clock;
    private final ExecutorMetrics metrics;
    private final ChannelWorkers workers;
    private final String redelivery;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final HiddenTopics hidden = new HiddenTopics();

    /** Guarded by this. */
    private Health own = new Health(State.STARTING, "");

    /** The topics being consumed, including the redelivery topic. */
    private volatile List<String> topics = List.of();

    /** The hash of each routed topic's id; set before the topic is consumed. */
    private final Map<String, String> tags = new ConcurrentHashMap<>();

    /** Whether all topics that existed at startup have offsets. Used only by the discovery thread. */
    private boolean started;

    private final SubscriptionPatterns patterns;

    /** @param routes supplies the current routes, which a reload may change */
    SubscriptionExecutor(
            TailraceConfig config,
            Supplier<RoutesConfig> routes,
            SubscriptionConfig subscription,
            Handlers handlers,
            MeterRegistry registry,
            Clock clock) {
        this.config = config.with(asExecutor(config.executor(), subscription));
        this.routes = routes;
        this.patterns = new SubscriptionPatterns(config, subscription);
        this.subscription = subscription;
        this.handlers = handlers;
        this.clock = clock;
        this.metrics =
                new ExecutorMetrics(registry, config.source().name(), subscription.name(), subscription.workers());
        this.workers = new ChannelWorkers(this.config, subscription.name(), metrics);
        this.redelivery = config.topicNames().redelivery(subscription.name());
    }

    private static ExecutorConfig asExecutor(ExecutorConfig common, SubscriptionConfig subscription) {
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
    synchronized void open() {
        Duration limit = Pool.transactionLimit(config.executor());
        DeliveryTable table =
                new DeliveryTable(subscription.name(), config.source().tables(), limit);
        RawEvents raw = new RawEvents(config.kafka(), config.topicNames().rawEvents());
        workers.open(
                table, new EventHandling(subscription.name(), handlers, raw::read), RowSecrets.ofEvents(config), clock);
    }

    /** Starts discovering and consuming the subscription's topics in the background. */
    void join() {
        Daemons.start("tailrace-subscription-" + subscription.name(), this::followTopics);
    }

    synchronized Health health() {
        Health health = own.isReady() ? workers.health() : own;
        return health.isReady()
                ? health
                : new Health(health.state(), "subscription %s: %s".formatted(subscription.name(), health.detail()));
    }

    @Override
    public void close() {
        stopping.countDown();
        become(State.STOPPED, "");
        workers.close();
    }

    /** Polls for new topics, because a routed topic is created only with its first event. */
    private void followTopics() {
        try (Admin admin = Clients.admin(config.kafka())) {
            Duration wait = Duration.ZERO;
            while (!stopping.await(wait.toMillis(), TimeUnit.MILLISECONDS)) {
                wait = look(admin) ? LOOK_EVERY : BEFORE_NEXT_TRY;
            }
        } catch (StartRefused refused) {
            LOG.error(
                    "Subscription {} is stopped until the executor restarts: {}",
                    subscription.name(),
                    refused.getMessage());
            become(State.FAILED, String.valueOf(refused.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException bug) {
            LOG.error("Unexpected error in subscription {}; restart the executor", subscription.name(), bug);
            become(State.FAILED, bug.toString());
        }
    }

    private boolean look(Admin admin) {
        try {
            patterns.compareWithMembers(admin);
            follow(admin);
            if (started && patterns.role() != Role.AWAIT_HANDOVER) {
                become(State.READY, "");
            }
            return started;
        } catch (KafkaException later) {
            LOG.debug("Failed to refresh the topics of {}; will retry", subscription.name(), later);
            if (!started) {

                become(State.WAITING, KafkaErrors.describe(later, config.kafka()));
            }
            return false;
        }
    }

    private void follow(Admin admin) {
        SubscribedTopics wanted = topicsOf(subscription.events());
        Map<String, TopicListing> there = Ask.await(admin.listTopics().namesToListings());
        hidden.report(admin, config.kafka(), subscription.name(), wanted.literalNames(), there.keySet());
        RoutedOffsets offsets = offsets(admin);
        if (topics.isEmpty()) {
            new OffsetCheckpoint(config, offsets.group()).restore(admin);
        }
        // A topic that no route names any more may still hold or receive unhandled events.
        List<String> before = topics.isEmpty() ? offsets.beginning().goesOnIn(there.keySet()) : topics;
        List<String> routed = there.keySet().stream()
                .filter(topic -> wanted.has(topic) || before.contains(topic))
                .filter(topic -> !topic.equals(redelivery))
                .sorted()
                .toList();
        routed.forEach(topic -> tags.put(
                topic,
                RoutedOffsets.tag(Objects.requireNonNull(there.get(topic)).topicId())));
        List<String> all = new ArrayList<>(routed);
        all.add(redelivery);
        if (started && all.equals(topics)) {
            return;
        }
        try {
            List<String> copies = routed.stream()
                    .filter(topic -> !before.contains(topic) && wanted.isCopied(topic, before))
                    .toList();
            begin(offsets, routed, copies);
        } catch (UnknownMemberIdException othersRun) {
            // Only a member may commit now. Join with the topics that have offsets, and initialize the others next
            // time.
            if (before.contains(redelivery)) {
                read(before);
            }
            return;
        }
        LOG.info("Subscription {} reads {}", subscription.name(), all);
        read(all);
        started = true;
    }

    private SubscribedTopics topicsOf(List<String> events) {
        return SubscribedTopics.of(events, routes.get(), config.topicNames(), config.subscriptionNames());
    }

    private synchronized RoutedOffsets offsets(Admin admin) {
        String group = patterns.group();
        Intake reader = workers.intake();
        return new RoutedOffsets(
                config,
                group,
                admin,
                reader == null
                        ? first -> Ask.await(
                                admin.alterConsumerGroupOffsets(group, first).all())
                        : reader::commitFirst);
    }

    /** @param copies new topics that duplicate the events of topics already being consumed */
    private void begin(RoutedOffsets offsets, List<String> routed, List<String> copies) {
        if (!started) {
            if (subscription.from() == From.LATEST) {
                // Topics that match no pattern of the previous start are consumed from their end.
                SubscribedTopics known =
                        topicsOf(offsets.beginning().hasBegun(redelivery) ? patterns.ofPreviousStart() : List.of());
                offsets.ensure(
                        routed.stream().filter(topic -> !known.has(topic)).toList(), OffsetSpec.latest());
            }
            patterns.store();
        }
        offsets.ensure(copies, rememberedInTheInbox(config.retention(), clock));
        offsets.ensure(routed, OffsetSpec.earliest());
        // Must come last: the subscription counts as new until this topic has offsets.
        offsets.beginning().ensure(List.of(redelivery));
    }

    /** Returns the oldest offset that the inbox still deduplicates. Older events would be handled twice. */
    static OffsetSpec rememberedInTheInbox(RetentionConfig kept, Clock clock) {
        if (kept.inbox().isZero()) {
            return OffsetSpec.earliest();
        }

        // Leave a 10% margin, because reading the backlog takes time.
        return OffsetSpec.forTimestamp(
                clock.millis() - kept.inbox().multipliedBy(9).dividedBy(10).toMillis());
    }

    private Feed feed() {
        return Feed.ofSubscription(
                config,
                subscription,
                () -> patterns.role() == Role.YIELD ? List.of(redelivery) : topics,
                tags,
                patterns.newClientId());
    }

    private synchronized void read(List<String> begun) {
        topics = List.copyOf(begun);
        if (workers.intake() == null && stopping.getCount() > 0) {
            workers.consume(config, feed());
        }
    }

    private synchronized void become(State state, String detail) {
        if (own.state() != State.STOPPED) {
            own = new Health(state, detail);
        }
    }
}

package io.tailrace.kafka.topic;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.Settings;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a part with the topic settings that fit the Kafka cluster. Thread-safe.
 *
 * <p>If Kafka is down, the part starts with the defaults, so that its other checks and its health work as usual. It is
 * replaced if they turn out not to fit. It cannot have begun by then, because it refuses such settings itself.
 */
public final class FittedPart implements Part {
    private static final Logger LOG = LoggerFactory.getLogger(FittedPart.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
    private static final AtomicBoolean WARNED_OF_ONE_COPY = new AtomicBoolean();

    private final TailraceConfig config;
    private final Function<TailraceConfig, Part> factory;
    private final BackgroundLoop retries;

    // Written under this lock, because close and reload may race with the replacement.
    private volatile Part part;
    private TopicsConfig inUse;
    private @Nullable RouterConfig reloaded;
    private volatile boolean closed;

    /** While set, a failure of the part may be due to the defaults, and so is not final. */
    private volatile boolean awaitsKafka;

    private volatile @Nullable String refusal;

    private FittedPart(TailraceConfig config, Function<TailraceConfig, Part> factory) {
        this.config = config;
        this.factory = factory;
        this.inUse = config.topics();
        this.part = factory.apply(config);
        this.retries =
                BackgroundLoop.every("tailrace-" + part.name() + "-fit", RETRY_INTERVAL, this::retry, this::fail);
    }

    /** @param factory creates an unstarted part */
    public static Part of(TailraceConfig config, Function<TailraceConfig, Part> factory) {
        return TopicDefaults.dependOnCluster(config) ? new FittedPart(config, factory) : factory.apply(config);
    }

    @Override
    public String name() {
        return part.name();
    }

    @Override
    public void start() {
        // Fitting and the part then share their logins.
        Shared<SharedKafka> clients = SharedKafka.hold(config.kafka());
        try (clients) {
            fitAndStart();
        }
    }

    private void fitAndStart() {
        Optional<TopicsConfig> fitted = TopicDefaults.fit(config);
        fitted.ifPresent(this::replace);
        try {
            part.start();
        } catch (StartRefused refused) {
            // Kafka may have come up meanwhile, or another process may have created the topics.
            if (TopicDefaults.fit(config).filter(this::replace).isEmpty()) {
                throw refused;
            }
            part.start();
            return;
        }
        if (fitted.isEmpty()) {
            awaitsKafka = true;
            retries.startAfter(RETRY_INTERVAL);
        }
    }

    private void retry() {
        boolean hadFailed = part.health().state() == State.FAILED;
        Optional<TopicsConfig> fitted = TopicDefaults.fit(config);
        if (fitted.isPresent() && replace(fitted.get())) {
            part.start();
        }
        if (fitted.isPresent() || hadFailed) {
            awaitsKafka = false;
            retries.stop();
        }
    }

    private void fail(Throwable error) {
        retries.stop();
        if (!closed) {
            refusal = error instanceof StartRefused ? error.getMessage() : error.toString();
            LOG.error("The {} failed to start", name(), error);
        }
    }

    private static Map<String, Integer> numbersOf(TopicsConfig topics) {
        return Map.of(
                "topics.partitions", topics.partitions(),
                "topics.replication", topics.replication(),
                "topics.min-insync-replicas", topics.minInsyncReplicas());
    }

    /** Returns whether there is a new part, which the caller must start. */
    private synchronized boolean replace(TopicsConfig topics) {
        if (closed || topics.equals(inUse)) {
            return false;
        }
        if (topics.replication() != config.topics().replication() && !WARNED_OF_ONE_COPY.getAndSet(true)) {
            LOG.warn(
                    "Kafka has a single broker, so Tailrace keeps one copy of each topic, and the loss of that broker's disk"
                            + " loses rows. Run three brokers in production, or set topics.replication to 1");
        }
        Map<String, Integer> changes = new HashMap<>(numbersOf(topics));
        numbersOf(config.topics()).forEach(changes::remove);
        TailraceConfig fitted = Settings.fitted(config.with(topics), "the Kafka cluster", changes);
        LOG.info(
                "The {} uses further settings: {}",
                name(),
                Settings.list(fitted).stream()
                        .filter(Predicate.not(Settings.list(config)::contains))
                        .toList());
        // A part holds nothing before its start, and closing it would log a stop.
        if (part.health().state() != State.NEW) {
            part.close();
        }
        inUse = topics;
        part = factory.apply(fitted.with(Objects.requireNonNullElse(reloaded, config.router())));
        return true;
    }

    @Override
    public Health health() {
        String reason = refusal;
        if (reason != null && !closed) {
            return new Health(State.FAILED, reason);
        }
        boolean isProvisional = awaitsKafka && !closed;
        Health health = part.health();
        return isProvisional && (health.state() == State.FAILED || health.state() == State.STOPPED)
                ? new Health(State.STARTING, health.detail())
                : health;
    }

    @Override
    public synchronized void reload(RouterConfig changed) {
        part.reload(changed);
        reloaded = changed;
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        retries.stopNow();
        part.close();
    }
}

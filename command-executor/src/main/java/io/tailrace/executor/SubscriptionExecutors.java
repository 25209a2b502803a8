package io.tailrace.executor;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.Handlers;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and stops one {@link SubscriptionExecutor} for each subscription with a handler in this process. Thread-safe. */
final class SubscriptionExecutors implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionExecutors.class);

    private final List<SubscriptionExecutor> executors;

    /** Guarded by this. */
    private final List<Thread> closeThreads = new ArrayList<>();

    private SubscriptionExecutors(List<SubscriptionExecutor> executors) {
        this.executors = List.copyOf(executors);
    }

    /** @throws StartRefused if a handler names an unconfigured subscription and so would never be called */
    static SubscriptionExecutors of(
            TailraceConfig config,
            Supplier<RoutesConfig> routes,
            Handlers handlers,
            MeterRegistry registry,
            Clock clock) {
        requireConfigured(config, handlers);
        List<SubscriptionExecutor> executors = new ArrayList<>();
        for (SubscriptionConfig subscription : config.subscriptions()) {
            if (handlers.events().subscriptions().contains(subscription.name())) {
                executors.add(new SubscriptionExecutor(config, routes, subscription, handlers, registry, clock));
            } else {
                LOG.warn(
                        "No handler is registered for subscription {}: its events wait for a process that has one",
                        subscription.name());
            }
        }
        return new SubscriptionExecutors(executors);
    }

    /** @throws StartRefused if the database does not meet the executor's requirements */
    void open() {
        executors.forEach(SubscriptionExecutor::open);
    }

    /** Call this once Kafka is reachable and the internal topics exist. */
    void startConsuming() {
        executors.forEach(SubscriptionExecutor::startConsuming);
    }

    /** Returns the health of the first subscription that is not ready, or ready. */
    Health health() {
        return executors.stream()
                .map(SubscriptionExecutor::health)
                .filter(health -> !health.isReady())
                .findFirst()
                .orElseGet(() -> new Health(State.READY, ""));
    }

    /** Closes all subscriptions in parallel, so that their Kafka timeouts do not add up. Returns immediately. */
    synchronized void closeAsync() {
        if (closeThreads.isEmpty()) {
            for (SubscriptionExecutor executor : executors) {
                closeThreads.add(Daemons.start("tailrace-subscription-close", executor::close));
            }
        }
    }

    @Override
    public synchronized void close() {
        closeAsync();
        try {
            for (Thread thread : closeThreads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    static void requireConfigured(TailraceConfig config, Handlers handlers) {
        List<String> configured = config.subscriptionNames();
        List<String> unknown = handlers.events().subscriptions().stream()
                .filter(name -> !configured.contains(name))
                .sorted()
                .map(name ->
                        "a handler is registered for subscription %s, which is not configured: add subscriptions.%s.events"
                                .formatted(name, name))
                .toList();
        if (!unknown.isEmpty()) {
            throw new StartRefused(unknown);
        }
    }
}

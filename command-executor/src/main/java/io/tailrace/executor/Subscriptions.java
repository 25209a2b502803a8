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

/** The subscriptions that this process has handlers for, each at work by itself. Thread-safe. */
final class Subscriptions implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Subscriptions.class);

    private final List<SubscriptionExecutor> executors;

    /** Guarded by this. */
    private final List<Thread> closing = new ArrayList<>();

    private Subscriptions(List<SubscriptionExecutor> executors) {
        this.executors = List.copyOf(executors);
    }

    /**
     * Those of one source; nothing is opened yet.
     *
     * @param routes by which their events go now
     * @throws StartRefused when a handler works for a subscription that there is not: it would never be called
     */
    static Subscriptions of(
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
                        "No handler works for subscription {}: its events wait for a process that has one",
                        subscription.name());
            }
        }
        return new Subscriptions(executors);
    }

    /** @throws StartRefused when the database cannot be worked on as it is */
    void open() {
        executors.forEach(SubscriptionExecutor::open);
    }

    /** Kafka is there, and the topics of Tailrace's own are. */
    void join() {
        executors.forEach(SubscriptionExecutor::join);
    }

    /** That of the first that is not ready. */
    Health health() {
        return executors.stream()
                .map(SubscriptionExecutor::health)
                .filter(health -> !health.isReady())
                .findFirst()
                .orElseGet(() -> new Health(State.READY, ""));
    }

    /** Begins to close all of them, and returns at once. Each waits for Kafka by itself: together they have no more time than one. */
    synchronized void beginClose() {
        if (closing.isEmpty()) {
            for (SubscriptionExecutor executor : executors) {
                closing.add(Daemons.start("tailrace-subscription-close", executor::close));
            }
        }
    }

    @Override
    public synchronized void close() {
        beginClose();
        try {
            for (Thread thread : closing) {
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
                        "a handler works for subscription %s, which the configuration does not have: add subscriptions.%s.events"
                                .formatted(name, name))
                .toList();
        if (!unknown.isEmpty()) {
            throw new StartRefused(unknown);
        }
    }
}

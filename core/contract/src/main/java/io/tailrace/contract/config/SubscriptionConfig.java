package io.tailrace.contract.config;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.contract.route.RoutePattern;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Settings of a subscription, a named set of event handlers that run with the same guarantees as commands.
 *
 * @param name used in the subscription's topics, consumer group and inbox rows
 * @param events event name patterns, at least one
 * @param from the start position of a new subscription
 * @param workers number of concurrent handlers
 * @param retry the retry policy
 * @param onDeadLetter whether a dead event stops its key within this subscription
 * @param missing treatment of events whose handler is missing or disabled
 * @param webhook gets all events of the subscription, in place of Java handlers
 */
public record SubscriptionConfig(
        String name,
        List<String> events,
        From from,
        int workers,
        RetryPolicy retry,
        OnDeadLetter onDeadLetter,
        MissingConfig missing,
        Optional<WebhookConfig> webhook) {

    /** The start position of a subscription that has never run. */
    public enum From {
        /** The oldest event that the raw topic retains. */
        EARLIEST,
        /** The next event to be published. */
        LATEST
    }

    public SubscriptionConfig {
        Objects.requireNonNull(from, "from");
        Objects.requireNonNull(retry, "retry");
        Objects.requireNonNull(onDeadLetter, "onDeadLetter");
        Objects.requireNonNull(missing, "missing");
        Objects.requireNonNull(webhook, "webhook");
        events = List.copyOf(events);
        ConfigKeys.SUBSCRIPTION_WORKERS.validate(workers);
        if (!Topics.isSubscriptionName(name)) {
            throw new IllegalArgumentException(
                    "invalid subscription name '%s': %s".formatted(name, Topics.SUBSCRIPTION_NAME_RULE));
        }
        if (events.isEmpty()) {
            throw new IllegalArgumentException(
                    "subscription '%s' must list at least one event pattern".formatted(name));
        }
        Set<String> seen = new HashSet<>();
        for (String pattern : events) {
            new RoutePattern(pattern).validate().ifPresent(problem -> {
                throw new IllegalArgumentException(
                        "invalid pattern in the subscription's events '%s': %s".formatted(pattern, problem));
            });
            if (!seen.add(pattern)) {
                throw new IllegalArgumentException("event pattern '%s' is listed twice; remove one".formatted(pattern));
            }
        }
    }

    /** Creates a subscription with default settings. */
    public SubscriptionConfig(String name, List<String> events) {
        this(name, events, From.EARLIEST, 4, RetryPolicy.EVENTS);
    }

    /** Creates a subscription with the default treatment of dead letters and missing handlers. */
    public SubscriptionConfig(String name, List<String> events, From from, int workers, RetryPolicy retry) {
        this(name, events, from, workers, retry, OnDeadLetter.AUTO, MissingConfig.DEFAULT, Optional.empty());
    }

    /** Returns a copy with the given dead letter behaviour. */
    public SubscriptionConfig with(OnDeadLetter changed) {
        return new SubscriptionConfig(name, events, from, workers, retry, changed, missing, webhook);
    }

    /** Returns a copy with the given treatment of missing handlers. */
    public SubscriptionConfig with(MissingConfig changed) {
        return new SubscriptionConfig(name, events, from, workers, retry, onDeadLetter, changed, webhook);
    }

    /** Returns a copy with the given webhook. */
    public SubscriptionConfig with(WebhookConfig changed) {
        return new SubscriptionConfig(name, events, from, workers, retry, onDeadLetter, missing, Optional.of(changed));
    }

    /** Returns a copy with the given number of workers. */
    public SubscriptionConfig withWorkers(int count) {
        return new SubscriptionConfig(name, events, from, count, retry, onDeadLetter, missing, webhook);
    }

    /** Whether one of the subscription's patterns matches the event. */
    public boolean takes(RowName event, int version) {
        return RoutePattern.matching(event, version).stream().anyMatch(events::contains);
    }

    /** Whether the subscription passes a record although a pattern may match, because it is another service's history. */
    public boolean skipsAsHistory(Headers headers) {
        return from == From.LATEST
                && Received.of(headers).filter(Received::isHistory).isPresent();
    }
}

package io.tailrace.router.flow;

import io.tailrace.contract.name.Topics;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.RoutingDecider;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Predicate;

/**
 * The configuration and services that all stream tasks of one router share.
 *
 * @param subscriptions the names of the configured subscriptions
 * @param clock the tasks' only source of time
 * @param readsRetryTopic whether this router has found a subscription's retry topic since it started
 */
public record RouterContext(
        Topics topics,
        List<String> subscriptions,
        RoutingDecider decider,
        RowPolicies rules,
        RouterMetrics metrics,
        InstantSource clock,
        Predicate<String> readsRetryTopic) {

    public RouterContext {
        subscriptions = List.copyOf(subscriptions);
    }
}

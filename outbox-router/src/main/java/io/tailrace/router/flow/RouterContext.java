package io.tailrace.router.flow;

import io.tailrace.contract.name.Topics;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.RoutingDecider;
import java.time.InstantSource;
import java.util.List;

/**
 * The configuration and services that all stream tasks of one router share.
 *
 * @param subscriptions the names of the configured subscriptions
 * @param clock the tasks' only source of time
 */
public record RouterContext(
        Topics topics,
        List<String> subscriptions,
        RoutingDecider decider,
        RowPolicies rules,
        RouterMetrics metrics,
        InstantSource clock) {

    public RouterContext {
        subscriptions = List.copyOf(subscriptions);
    }
}

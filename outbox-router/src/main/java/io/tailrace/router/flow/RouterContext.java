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
 * @param canDispatch whether a channel's topics can be used now
 */
public record RouterContext(
        Topics topics,
        List<String> subscriptions,
        RoutingDecider decider,
        RowPolicies rules,
        RouterMetrics metrics,
        InstantSource clock,
        Predicate<String> canDispatch) {

    public RouterContext {
        subscriptions = List.copyOf(subscriptions);
    }
}

package io.tailrace.router.flow;

import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.history.RowWatch;
import io.tailrace.router.lane.KeyFilter;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.RoutingDecider;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Predicate;

/**
 * The configuration and services that all stream tasks of one router share.
 *
 * @param subscriptions the names of the configured subscriptions
 * @param clock the tasks' only source of time
 * @param canDispatch whether a channel's topics can be used now
 * @param watch is told which row each stream thread decides
 * @param dueKeySlots the largest size of the {@link KeyFilter} of a task's scheduled commands
 */
public record RouterContext(
        Topics topics,
        List<String> subscriptions,
        RoutingDecider decider,
        RowPolicies rules,
        RouterMetrics metrics,
        InstantSource clock,
        Predicate<String> canDispatch,
        RowWatch watch,
        int dueKeySlots) {

    /** Several times what the costliest check of a contract takes. */
    private static final Duration ROW_LIMIT = Duration.ofSeconds(15);

    public RouterContext {
        subscriptions = List.copyOf(subscriptions);
    }

    /** Creates a context with a watch of its own, which nothing samples yet. */
    public RouterContext(
            Topics topics,
            List<String> subscriptions,
            RoutingDecider decider,
            RowPolicies rules,
            RouterMetrics metrics,
            InstantSource clock,
            Predicate<String> canDispatch) {
        this(
                topics,
                subscriptions,
                decider,
                rules,
                metrics,
                clock,
                canDispatch,
                new RowWatch("router", ROW_LIMIT),
                KeyFilter.MAX_SLOTS);
    }

    /** Returns a copy whose filters are full sooner. */
    public RouterContext withDueKeySlots(int slots) {
        return new RouterContext(topics, subscriptions, decider, rules, metrics, clock, canDispatch, watch, slots);
    }
}

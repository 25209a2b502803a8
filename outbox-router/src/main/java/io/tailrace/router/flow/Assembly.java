package io.tailrace.router.flow;

import io.tailrace.contract.name.Topics;
import io.tailrace.router.decide.Decider;
import io.tailrace.router.observe.RouterMetrics;
import java.time.InstantSource;
import java.util.List;

/**
 * The configuration and services that all stream tasks of one router share.
 *
 * @param subscriptions the names of the configured subscriptions
 * @param clock the tasks' only source of time
 */
public record Assembly(
        Topics topics,
        List<String> subscriptions,
        Decider decider,
        RowRules rules,
        RouterMetrics metrics,
        InstantSource clock) {

    public Assembly {
        subscriptions = List.copyOf(subscriptions);
    }
}

package io.tailrace.router.flow;

import io.tailrace.contract.name.Topics;
import io.tailrace.router.decide.Decider;
import io.tailrace.router.observe.RouterMetrics;
import java.time.InstantSource;
import java.util.List;

/**
 * What all tasks of a router share.
 *
 * @param topics of the namespace
 * @param subscriptions of events, by name
 * @param decider about events and commands
 * @param rules of rows
 * @param metrics of all tasks
 * @param clock the only one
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

package io.tailrace.system.simulation;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.system.simulation.Violation.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Holds the simulated router's routes and checks deliveries against them. A route maps the first segment of an event
 * name to a topic.
 */
final class Routing {

    private static final Map<String, String> INITIAL = Map.of("a", "a", "b", "b", Channel.HANDLED, Channel.HANDLED);

    private final SimulatedRouter router;
    private final Map<String, String> targets = new TreeMap<>(INITIAL);

    Routing(SimulatedRouter router) {
        this.router = router;
        reload();
    }

    static String topic(String name) {
        return SimulatedRouter.topics().defaultDestination(name);
    }

    /** @param to empty to remove the route */
    void change(String events, String to) {
        if (to.isEmpty()) {
            targets.remove(events);
        } else {
            targets.put(events, to);
        }
        reload();
    }

    /** Restores the routes that were removed. */
    void heal() {
        if (targets.size() < INITIAL.size()) {
            INITIAL.forEach(targets::putIfAbsent);
            reload();
        }
    }

    /** Checks that an event followed the routes in force at its delivery, however long it has waited. */
    void check(Row event, String deliveredTo) {
        if (!deliveredTo.equals(topic(targets.getOrDefault(event.topic, "")))) {
            throw new Violation(
                    Promise.ROUTED, "%s went to %s, the routes are %s".formatted(event, deliveredTo, targets));
        }
    }

    private void reload() {
        List<Rule> rules = new ArrayList<>();
        targets.forEach((events, to) -> {
            rules.add(new Rule(events + ".*", topic(to)));
            rules.add(new Rule(events + Raw.HALTING, topic(to)).with(OnDeadLetter.HALT_KEY));
        });
        router.reload(new RoutesConfig(RoutesConfig.Default.NONE, rules));
    }
}

package io.tailrace.system.simulation;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import io.tailrace.system.simulation.GuaranteeViolation.Guarantee;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Holds the simulated router's routes and checks deliveries against them. A route maps the first segment of an event
 * name to a topic.
 */
final class SimulatedRoutes {

    private static final Map<String, String> INITIAL =
            Map.of("a", "a", "b", "b", SimulatedChannel.SUBSCRIBED_TOPIC, SimulatedChannel.SUBSCRIBED_TOPIC);

    private final SimulatedRouter router;
    private final Map<String, String> targets = new TreeMap<>(INITIAL);

    SimulatedRoutes(SimulatedRouter router) {
        this.router = router;
        reload();
    }

    static String topic(String name) {
        return SimulatedRouter.topics().defaultDestination(name);
    }

    /** @param to empty to remove the route */
    void change(String prefix, String to) {
        if (to.isEmpty()) {
            targets.remove(prefix);
        } else {
            targets.put(prefix, to);
        }
        reload();
    }

    /** Restores the routes that were removed. */
    void restoreRemoved() {
        if (targets.size() < INITIAL.size()) {
            INITIAL.forEach(targets::putIfAbsent);
            reload();
        }
    }

    /** Checks that an event followed the routes in force, however long it has waited, and its contract. */
    void checkDelivery(ModelRow event, TopicRecord delivery) {
        router.contracts().faultOf(delivery).ifPresent(fault -> {
            throw new GuaranteeViolation(Guarantee.ROUTED, event + " " + fault);
        });
        String deliveredTo = delivery.topic();
        if (!deliveredTo.equals(topic(targets.getOrDefault(event.topic, "")))) {
            throw new GuaranteeViolation(
                    Guarantee.ROUTED, "%s went to %s, the routes are %s".formatted(event, deliveredTo, targets));
        }
    }

    private void reload() {
        List<Rule> rules = new ArrayList<>();
        targets.forEach((prefix, to) -> {
            rules.add(new Rule(prefix + ".*", topic(to)).with(OnDeadLetter.CONTINUE));
            rules.add(new Rule(prefix + SimulatedRawRecords.STOPS_KEY_SUFFIX, topic(to)));
        });
        router.reload(new RoutesConfig(RoutesConfig.Default.NONE, rules));
    }
}

package io.tailrace.cli.demo;

import io.tailrace.cli.demo.DemoTopicObserver.ObservedRecord;
import io.tailrace.cli.demo.ShopDatabase.Effect;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Compares the demo's committed row ids with the delivered ids, and checks delivery order.
 *
 * @param missing committed ids that were not delivered
 * @param duplicated one entry for each repeated delivery
 * @param unexpected delivered ids that were rolled back or never written
 */
record DeliveryComparison(
        int committed, int delivered, Set<String> missing, List<String> duplicated, Set<String> unexpected) {

    static DeliveryComparison of(Set<UUID> committed, List<String> delivered) {
        Set<String> missing = new LinkedHashSet<>();
        committed.forEach(id -> missing.add(id.toString()));
        Set<String> expected = Set.copyOf(missing);
        Set<String> distinct = new HashSet<>();
        List<String> duplicated = new ArrayList<>();
        Set<String> unexpected = new LinkedHashSet<>();
        for (String id : delivered) {
            missing.remove(id);
            if (!distinct.add(id)) {
                duplicated.add(id);
            }
            if (!expected.contains(id)) {
                unexpected.add(id);
            }
        }
        return new DeliveryComparison(committed.size(), delivered.size(), missing, duplicated, unexpected);
    }

    /**
     * Finds records whose sequence number does not increase within their topic and key, or whose key changed partition.
     * Also finds a replayed record that the router has marked as late.
     */
    static List<String> eventsOutOfOrder(List<ObservedRecord> routed) {
        List<String> violations = new ArrayList<>();
        Map<String, ObservedRecord> last = new HashMap<>();
        for (ObservedRecord record : routed) {
            if (record.isLate()) {
                violations.add("%s %s: %d is late".formatted(record.topic(), record.key(), record.sequence()));
            }
            ObservedRecord previous = last.put(record.topic() + " " + record.key(), record);
            if (previous != null
                    && (previous.sequence() >= record.sequence() || previous.partition() != record.partition())) {
                violations.add("%s %s: %d at %d-%d after %d at %d-%d"
                        .formatted(
                                record.topic(),
                                record.key(),
                                record.sequence(),
                                record.partition(),
                                record.offset(),
                                previous.sequence(),
                                previous.partition(),
                                previous.offset()));
            }
        }
        return violations;
    }

    /** Finds effects of the named command that came after any effect of their customer's later orders. */
    static List<String> overtaken(List<Effect> effects, String name) {
        List<String> violations = new ArrayList<>();
        Map<String, Integer> highest = new HashMap<>();
        for (Effect effect : effects) {
            int newest = highest.merge(effect.customer(), effect.sequence(), Math::max);
            if (effect.name().equals(name) && newest > effect.sequence()) {
                violations.add("%s %s: %d after %d".formatted(name, effect.customer(), effect.sequence(), newest));
            }
        }
        return violations;
    }

    /** Finds effects of the named command whose sequence number does not increase for their customer. */
    static List<String> effectsOutOfOrder(List<Effect> effects, String name) {
        List<String> violations = new ArrayList<>();
        Map<String, Integer> last = new HashMap<>();
        for (Effect effect : effects) {
            if (!effect.name().equals(name)) {
                continue;
            }
            Integer previous = last.put(effect.customer(), effect.sequence());
            if (previous != null && previous >= effect.sequence()) {
                violations.add("%s %s: %d after %d".formatted(name, effect.customer(), effect.sequence(), previous));
            }
        }
        return violations;
    }
}

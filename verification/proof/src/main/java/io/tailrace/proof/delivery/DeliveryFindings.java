package io.tailrace.proof.delivery;

import java.util.ArrayList;
import java.util.List;

/**
 * The result of comparing committed rows with their deliveries, dead letters and replays.
 *
 * @param deadLettered rows that became a dead letter at least once
 * @param missing rows that are not delivered, not dead letters, and not allowed to wait
 * @param duplicated repeated records, and records of rows that were never committed
 * @param examples descriptions of the first few violations
 */
public record DeliveryFindings(
        long committed,
        long delivered,
        long deadLettered,
        long replayed,
        long missing,
        long duplicated,
        long orderViolations,
        List<String> examples) {

    public DeliveryFindings {
        examples = List.copyOf(examples);
    }

    public boolean isClean() {
        return missing == 0 && duplicated == 0 && orderViolations == 0;
    }

    public DeliveryFindings plus(DeliveryFindings other) {
        List<String> all = new ArrayList<>(examples);
        all.addAll(other.examples);
        return new DeliveryFindings(
                committed + other.committed,
                delivered + other.delivered,
                deadLettered + other.deadLettered,
                replayed + other.replayed,
                missing + other.missing,
                duplicated + other.duplicated,
                orderViolations + other.orderViolations,
                all);
    }
}

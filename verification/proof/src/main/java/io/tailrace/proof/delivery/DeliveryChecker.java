package io.tailrace.proof.delivery;

import io.tailrace.contract.record.Place;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks that committed rows were delivered exactly once and in key order, allowing for dead letters and replays.
 *
 * <ol>
 * <li><b>Exactly once.</b> For each row, deliveries plus dead letters minus replays must equal 1, or 0 if the row may
 * still wait. Less means missing, more means duplicated.
 * <li><b>Key order.</b> Within a topic and key, both the record's place and the row's commit number must ascend. Only
 * replayed rows may be marked late. Late rows need to be ordered only within their replay.
 * </ol>
 *
 * <p>Add all committed rows first, then their outcomes. Add the deliveries of a topic in reading order. Not
 * thread-safe.
 */
public final class DeliveryChecker {

    /** Begins the keys whose dead letters stop them, as by default. None of their rows may be late. */
    public static final String STOPPING_KEYS = "stops/";

    private static final class RowOutcomes {
        private final CommittedRow row;
        private int delivered;
        private int deadLetters;
        private int replays;

        private RowOutcomes(CommittedRow row) {
            this.row = row;
        }

        private int netCount() {
            return delivered + deadLetters - replays;
        }

        private boolean isMissing() {
            return netCount() < (row.mayWait() ? 0 : 1);
        }
    }

    /** A group of deliveries within which order is checked. */
    private record OrderScope(
            String topic, String key, @Nullable String replay) {}

    private final String name;
    private final Map<String, RowOutcomes> rows = new LinkedHashMap<>();
    private final List<ObservedDelivery> deliveries = new ArrayList<>();
    private ViolationExamples examples = new ViolationExamples();
    private long phantoms;
    private long orderViolations;

    /** @param name the prefix of the examples, such as {@code event} */
    public DeliveryChecker(String name) {
        this.name = name;
    }

    public void addCommitted(CommittedRow row) {
        if (rows.putIfAbsent(row.id(), new RowOutcomes(row)) != null) {
            throw new IllegalArgumentException("two committed rows with the id " + row.id());
        }
    }

    public void addDelivery(ObservedDelivery delivery) {
        RowOutcomes outcomes = findOrCountPhantom(delivery.id());
        if (outcomes == null) {
            return;
        }
        outcomes.delivered++;
        if (outcomes.delivered == 1) {
            // Only the first delivery is checked for order. Later ones count as duplicates.
            deliveries.add(delivery);
        }
    }

    public void addDeadLetter(String id) {
        RowOutcomes outcomes = findOrCountPhantom(id);
        if (outcomes != null) {
            outcomes.deadLetters++;
        }
    }

    public void addReplay(String id) {
        RowOutcomes outcomes = findOrCountPhantom(id);
        if (outcomes != null) {
            outcomes.replays++;
        }
    }

    /**
     * Records the effects of commands as deliveries. Call it after all replays are recorded. A replayed command counts as late if a
     * command of its key with a later place ran before it.
     *
     * @param ids command ids in the order of their effects
     * @param places where each command became due
     * @return the number of late commands
     */
    public int addEffects(List<String> ids, Map<String, Place> places) {
        Map<String, Place> highest = new HashMap<>();
        Set<String> late = new HashSet<>();
        for (String id : ids) {
            RowOutcomes outcomes = rows.get(id);
            Place place = places.get(id);
            if (outcomes == null || outcomes.row.key() == null || place == null) {
                continue;
            }
            Place before = highest.get(outcomes.row.key());
            if (before == null || before.compareTo(place) < 0) {
                highest.put(outcomes.row.key(), place);
            } else if (outcomes.replays > 0) {
                late.add(id);
            }
        }
        ids.forEach(
                id -> addDelivery(new ObservedDelivery(id, "its effect", places.get(id), "replay", late.contains(id))));
        return late.size();
    }

    /** Checks both rules. */
    public DeliveryFindings findings() {
        examples = new ViolationExamples();
        orderViolations = 0;
        long missing = 0;
        long duplicated = 0;
        for (RowOutcomes outcomes : rows.values()) {
            int places = outcomes.netCount();
            if (outcomes.isMissing()) {
                missing++;
                examples.add(name + ", missing", describe(outcomes));
            } else if (places > 1) {
                duplicated += places - 1;
                examples.add(name + ", doubled", describe(outcomes));
            }
        }
        checkOrder();
        return new DeliveryFindings(
                rows.size(),
                rows.values().stream().mapToLong(outcomes -> outcomes.delivered).sum(),
                rows.values().stream()
                        .filter(outcomes -> outcomes.deadLetters > 0)
                        .count(),
                rows.values().stream().mapToLong(outcomes -> outcomes.replays).sum(),
                missing,
                duplicated + phantoms,
                orderViolations,
                examples.all());
    }

    private void checkOrder() {
        Map<OrderScope, ObservedDelivery> last = new HashMap<>();
        for (ObservedDelivery delivery : deliveries) {
            RowOutcomes outcomes = Objects.requireNonNull(rows.get(delivery.id()));
            String key = outcomes.row.key();
            if (key == null) {
                continue;
            }
            if (delivery.late() && outcomes.replays == 0) {
                addOrderViolation(delivery, "is marked late but was never replayed");
            }
            if (delivery.late() && key.startsWith(STOPPING_KEYS)) {
                addOrderViolation(delivery, "was overtaken, although its dead letter stops key " + key);
            }
            OrderScope scope = new OrderScope(delivery.topic(), key, delivery.late() ? delivery.replayId() : null);
            ObservedDelivery before = last.put(scope, delivery);
            if (before != null && !isInOrder(before, delivery)) {
                addOrderViolation(
                        delivery,
                        "was delivered after " + before.id() + " with place " + before.place() + ", key " + key);
                // Keep comparing with the highest place so far.
                last.put(scope, before);
            }
        }
    }

    private boolean isInOrder(ObservedDelivery before, ObservedDelivery after) {
        Place first = before.place();
        Place second = after.place();
        return first != null && second != null && first.compareTo(second) < 0 && number(before) < number(after);
    }

    private long number(ObservedDelivery delivery) {
        return Objects.requireNonNull(rows.get(delivery.id())).row.number();
    }

    private void addOrderViolation(ObservedDelivery delivery, String problem) {
        orderViolations++;
        examples.add(
                name + ", out of order",
                "%s with place %s at %s %s".formatted(delivery.id(), delivery.place(), delivery.topic(), problem));
    }

    private @Nullable RowOutcomes findOrCountPhantom(String id) {
        RowOutcomes outcomes = rows.get(id);
        if (outcomes == null) {
            phantoms++;
        }
        return outcomes;
    }

    private static String describe(RowOutcomes outcomes) {
        return "%s of key %s: %d deliveries, %d dead letters, %d replays"
                .formatted(
                        outcomes.row.id(),
                        outcomes.row.key(),
                        outcomes.delivered,
                        outcomes.deadLetters,
                        outcomes.replays);
    }
}

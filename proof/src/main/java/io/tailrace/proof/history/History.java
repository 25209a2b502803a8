package io.tailrace.proof.history;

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
public final class History {

    private static final class Seen {
        private final Row row;
        private int delivered;
        private int deadLetters;
        private int replays;

        private Seen(Row row) {
            this.row = row;
        }

        private int places() {
            return delivered + deadLetters - replays;
        }
    }

    /** A group of deliveries within which order is checked. */
    private record Line(String where, String key, @Nullable String replay) {}

    private final String name;
    private final Map<String, Seen> rows = new LinkedHashMap<>();
    private final List<Delivery> deliveries = new ArrayList<>();
    private Examples examples = new Examples();
    private long madeUp;
    private long orderViolations;

    /** @param name the prefix of the examples, such as {@code event} */
    public History(String name) {
        this.name = name;
    }

    public void committed(Row row) {
        if (rows.putIfAbsent(row.id(), new Seen(row)) != null) {
            throw new IllegalArgumentException("two committed rows with the id " + row.id());
        }
    }

    public void delivered(Delivery delivery) {
        Seen seen = known(delivery.id());
        if (seen == null) {
            return;
        }
        seen.delivered++;
        if (seen.delivered == 1) {
            // Only the first delivery is checked for order. Later ones count as duplicates.
            deliveries.add(delivery);
        }
    }

    public void deadLettered(String id) {
        Seen seen = known(id);
        if (seen != null) {
            seen.deadLetters++;
        }
    }

    public void replayed(String id) {
        Seen seen = known(id);
        if (seen != null) {
            seen.replays++;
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
    public int effects(List<String> ids, Map<String, Place> places) {
        Map<String, Place> furthest = new HashMap<>();
        Set<String> late = new HashSet<>();
        for (String id : ids) {
            Seen seen = rows.get(id);
            Place place = places.get(id);
            if (seen == null || seen.row.key() == null || place == null) {
                continue;
            }
            Place before = furthest.get(seen.row.key());
            if (before == null || before.compareTo(place) < 0) {
                furthest.put(seen.row.key(), place);
            } else if (seen.replays > 0) {
                late.add(id);
            }
        }
        ids.forEach(id -> delivered(new Delivery(id, "its effect", places.get(id), "replay", late.contains(id))));
        return late.size();
    }

    /** Checks both rules. */
    public Findings findings() {
        examples = new Examples();
        orderViolations = 0;
        long missing = 0;
        long duplicated = 0;
        for (Seen seen : rows.values()) {
            int places = seen.places();
            if (places < 1 && !(places == 0 && seen.row.mayWait())) {
                missing++;
                examples.add(name + ", missing", describe(seen));
            } else if (places > 1) {
                duplicated += places - 1;
                examples.add(name + ", doubled", describe(seen));
            }
        }
        checkOrder();
        return new Findings(
                rows.size(),
                rows.values().stream().mapToLong(seen -> seen.delivered).sum(),
                rows.values().stream().filter(seen -> seen.deadLetters > 0).count(),
                rows.values().stream().mapToLong(seen -> seen.replays).sum(),
                missing,
                duplicated + madeUp,
                orderViolations,
                examples.all());
    }

    private void checkOrder() {
        Map<Line, Delivery> last = new HashMap<>();
        for (Delivery delivery : deliveries) {
            Seen seen = Objects.requireNonNull(rows.get(delivery.id()));
            String key = seen.row.key();
            if (key == null) {
                continue;
            }
            if (delivery.late() && seen.replays == 0) {
                violation(delivery, "is marked late but was never replayed");
            }
            Line line = new Line(delivery.where(), key, delivery.late() ? delivery.replay() : null);
            Delivery before = last.put(line, delivery);
            if (before != null && !isBehind(before, delivery)) {
                violation(
                        delivery,
                        "was delivered after " + before.id() + " with place " + before.place() + ", key " + key);
                // Keep comparing with the highest place so far.
                last.put(line, before);
            }
        }
    }

    private boolean isBehind(Delivery before, Delivery after) {
        Place first = before.place();
        Place second = after.place();
        return first != null && second != null && first.compareTo(second) < 0 && number(before) < number(after);
    }

    private long number(Delivery delivery) {
        return Objects.requireNonNull(rows.get(delivery.id())).row.number();
    }

    private void violation(Delivery delivery, String how) {
        orderViolations++;
        examples.add(
                name + ", out of order",
                "%s with place %s at %s %s".formatted(delivery.id(), delivery.place(), delivery.where(), how));
    }

    private @Nullable Seen known(String id) {
        Seen seen = rows.get(id);
        if (seen == null) {
            madeUp++;
        }
        return seen;
    }

    private static String describe(Seen seen) {
        return "%s of key %s: %d deliveries, %d dead letters, %d replays"
                .formatted(seen.row.id(), seen.row.key(), seen.delivered, seen.deadLetters, seen.replays);
    }
}

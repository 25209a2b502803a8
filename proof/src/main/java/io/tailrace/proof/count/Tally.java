package io.tailrace.proof.count;

import io.tailrace.proof.history.Examples;
import io.tailrace.proof.load.RowId;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Counts missing, duplicated, uncommitted and reordered records in the raw topics, using one bit per row. Add all
 * committed rows first, then the records in reading order. Not thread-safe.
 */
public final class Tally {

    /** Whether a record carries a row or its cancellation. */
    public enum Of {
        ROW,
        CANCELLATION
    }

    private record Series(RowId.Table table, Of of, int writer) {}

    private final Map<Series, BitSet> committed = new HashMap<>();
    private final Map<Series, BitSet> seen = new HashMap<>();
    private final Map<String, Integer> lastOfKey = new HashMap<>();
    private final Examples examples = new Examples();
    private long committedCount;
    private long read;
    private long duplicated;
    private long phantoms;
    private long orderViolations;

    public void committed(UUID id, Of of) {
        RowId row = RowId.of(id).orElseThrow(() -> new IllegalStateException("no writer wrote row " + id));
        bits(committed, row, of).set(row.number());
        committedCount++;
    }

    /**
     * Adds a record. Call it in partition order.
     *
     * @param key the topic and ordering key, within which order is checked
     * @param where the record's location, for examples
     */
    public void read(String id, Of of, String key, String where) {
        read++;
        Optional<RowId> known = parse(id);
        if (known.isEmpty() || !bits(committed, known.get(), of).get(known.get().number())) {
            phantoms++;
            examples.add(
                    "never committed", of + " " + known.map(RowId::toString).orElse(id) + " at " + where);
            return;
        }
        RowId row = known.get();
        BitSet before = bits(seen, row, of);
        if (before.get(row.number())) {
            duplicated++;
            examples.add("doubled", of + " " + row + " at " + where);
            return;
        }
        before.set(row.number());
        checkOrder(row, of, key, where);
    }

    public Counts counts() {
        long missing = 0;
        for (Map.Entry<Series, BitSet> each : committed.entrySet()) {
            BitSet left = (BitSet) each.getValue().clone();
            left.andNot(seen.getOrDefault(each.getKey(), new BitSet()));
            missing += left.cardinality();
            Series series = each.getKey();
            left.stream()
                    .limit(Examples.LIMIT)
                    .forEach(number -> examples.add(
                            "missing", series.of() + " " + new RowId(series.table(), series.writer(), number)));
        }
        return new Counts(committedCount, read, missing, duplicated, phantoms, orderViolations, examples.all());
    }

    /** A cancellation must follow its command. The rows of a key must have ascending numbers. */
    private void checkOrder(RowId row, Of of, String key, String where) {
        boolean wrong;
        if (of == Of.CANCELLATION) {
            wrong = !bits(seen, row, Of.ROW).get(row.number());
        } else {
            Integer last = lastOfKey.get(key);
            wrong = last != null && last > row.number();
            lastOfKey.put(key, last == null ? row.number() : Math.max(last, row.number()));
        }
        if (wrong) {
            orderViolations++;
            examples.add("out of order", of + " " + row + " at " + where);
        }
    }

    private static BitSet bits(Map<Series, BitSet> bySeries, RowId row, Of of) {
        return bySeries.computeIfAbsent(new Series(row.table(), of, row.writer()), series -> new BitSet());
    }

    private static Optional<RowId> parse(String id) {
        try {
            return RowId.of(UUID.fromString(id));
        } catch (IllegalArgumentException notOne) {
            return Optional.empty();
        }
    }
}

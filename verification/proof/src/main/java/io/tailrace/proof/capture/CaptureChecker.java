package io.tailrace.proof.capture;

import io.tailrace.proof.delivery.ViolationExamples;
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
final class CaptureChecker {

    /** Whether a record carries a row or its cancellation. */
    enum RecordType {
        ROW,
        CANCELLATION
    }

    private record Series(RowId.Table table, RecordType type, int writer) {}

    private final Map<Series, BitSet> committed = new HashMap<>();
    private final Map<Series, BitSet> seen = new HashMap<>();
    private final Map<String, Integer> lastNumberByKey = new HashMap<>();
    private final ViolationExamples examples = new ViolationExamples();
    private long committedCount;
    private long read;
    private long duplicated;
    private long phantoms;
    private long orderViolations;

    void addCommitted(UUID id, RecordType type) {
        RowId row = RowId.of(id)
                .orElseThrow(() -> new IllegalStateException("the proof found a row that it never wrote: " + id));
        bits(committed, row, type).set(row.number());
        committedCount++;
    }

    /**
     * Adds a record. Call it in partition order.
     *
     * @param key the topic and ordering key, within which order is checked
     * @param location the record's location, for examples
     */
    void addRecord(String id, RecordType type, String key, String location) {
        read++;
        Optional<RowId> parsed = parse(id);
        if (parsed.isEmpty()
                || !bits(committed, parsed.get(), type).get(parsed.get().number())) {
            phantoms++;
            examples.add(
                    "never committed", type + " " + parsed.map(RowId::toString).orElse(id) + " at " + location);
            return;
        }
        RowId row = parsed.get();
        BitSet before = bits(seen, row, type);
        if (before.get(row.number())) {
            duplicated++;
            examples.add("doubled", type + " " + row + " at " + location);
            return;
        }
        before.set(row.number());
        checkOrder(row, type, key, location);
    }

    CaptureCounts counts() {
        long missing = 0;
        for (Map.Entry<Series, BitSet> each : committed.entrySet()) {
            BitSet unread = (BitSet) each.getValue().clone();
            unread.andNot(seen.getOrDefault(each.getKey(), new BitSet()));
            missing += unread.cardinality();
            Series series = each.getKey();
            unread.stream()
                    .limit(ViolationExamples.LIMIT)
                    .forEach(number -> examples.add(
                            "missing", series.type() + " " + new RowId(series.table(), series.writer(), number)));
        }
        return new CaptureCounts(committedCount, read, missing, duplicated, phantoms, orderViolations, examples.all());
    }

    /** A cancellation must follow its command. The rows of a key must have ascending numbers. */
    private void checkOrder(RowId row, RecordType type, String key, String location) {
        boolean outOfOrder;
        if (type == RecordType.CANCELLATION) {
            outOfOrder = !bits(seen, row, RecordType.ROW).get(row.number());
        } else {
            Integer last = lastNumberByKey.get(key);
            outOfOrder = last != null && last > row.number();
            lastNumberByKey.put(key, last == null ? row.number() : Math.max(last, row.number()));
        }
        if (outOfOrder) {
            orderViolations++;
            examples.add("out of order", type + " " + row + " at " + location);
        }
    }

    private static BitSet bits(Map<Series, BitSet> bySeries, RowId row, RecordType type) {
        return bySeries.computeIfAbsent(new Series(row.table(), type, row.writer()), _ -> new BitSet());
    }

    private static Optional<RowId> parse(String id) {
        try {
            return RowId.of(UUID.fromString(id));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }
}

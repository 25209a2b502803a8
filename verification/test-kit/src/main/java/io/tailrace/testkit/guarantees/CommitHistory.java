package io.tailrace.testkit.guarantees;

import io.tailrace.localservers.harness.SqlRunner;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The rows that a test committed, used to find missing, duplicated and reordered deliveries.
 *
 * <p>Order is checked only within a key. A row's first delivery counts for order, and later ones are duplicates.
 */
public final class CommitHistory {

    private final Map<String, Row> committed = new LinkedHashMap<>();

    private CommitHistory() {}

    /**
     * A committed row.
     *
     * @param key the ordering key within one source; null if the row is unordered
     */
    public record Row(String id, @Nullable String key) {}

    /** @param rows in commit order; only the order within a key matters */
    public static CommitHistory of(Collection<Row> rows) {
        CommitHistory history = new CommitHistory();
        rows.forEach(history::add);
        return history;
    }

    /** Reads the rows from a query that returns id and key, in commit order. */
    public static CommitHistory of(Connection connection, String query) throws SQLException {
        CommitHistory history = new CommitHistory();
        SqlRunner.forEach(connection, query, row -> new Row(row.getString(1), row.getString(2)), history::add);
        return history;
    }

    /** Takes rows whose ids have the form {@code <key>/<number>}. The numbers of a key ascend in commit order. */
    public static CommitHistory ofNumbered(Set<String> ids) {
        return of(ids.stream()
                .sorted(Comparator.comparingInt(id -> Integer.parseInt(id.substring(id.lastIndexOf('/') + 1))))
                .map(id -> new Row(id, id.substring(0, id.lastIndexOf('/'))))
                .toList());
    }

    private void add(Row row) {
        if (committed.putIfAbsent(row.id(), row) != null) {
            throw new IllegalArgumentException("Two committed rows with the id " + row.id());
        }
    }

    /** Compares the committed rows with the ids that were delivered, which must be in reading order within a key. */
    public Findings compare(List<String> delivered) {
        return compare(delivered, id -> id);
    }

    /**
     * Compares the committed rows with deliveries. The deliveries of each key must be given in reading order.
     *
     * @param id extracts the row id; null counts as a row that was never committed
     */
    public <T> Findings compare(Iterable<T> delivered, Function<T, @Nullable String> id) {
        Set<String> seen = new LinkedHashSet<>();
        List<String> duplicated = new ArrayList<>();
        List<String> unknown = new ArrayList<>();
        for (T delivery : delivered) {
            String rowId = id.apply(delivery);
            if (rowId == null || !committed.containsKey(rowId)) {
                unknown.add(String.valueOf(rowId));
            } else if (!seen.add(rowId)) {
                duplicated.add(rowId);
            }
        }
        List<String> missing =
                committed.keySet().stream().filter(row -> !seen.contains(row)).toList();
        return new Findings(committed.size(), missing, List.copyOf(duplicated), List.copyOf(unknown), outOfOrder(seen));
    }

    private List<String> outOfOrder(Set<String> delivered) {
        Map<String, Integer> commitIndex = new HashMap<>();
        committed.keySet().forEach(id -> commitIndex.put(id, commitIndex.size()));
        Map<String, String> latestByKey = new HashMap<>();
        List<String> violations = new ArrayList<>();
        for (String id : delivered) {
            Row row = committed.get(id);
            if (row == null || row.key() == null) {
                continue;
            }
            String before = latestByKey.get(row.key());
            if (before != null && commitIndex.getOrDefault(before, 0) > commitIndex.getOrDefault(id, 0)) {
                violations.add(
                        "key " + row.key() + ": " + id + " was committed before " + before + " and delivered after it");
            } else {
                latestByKey.put(row.key(), id);
            }
        }
        return violations;
    }

    /**
     * The violations found by a comparison.
     *
     * @param rows the number of committed rows
     * @param missing ids that were committed but not delivered
     * @param duplicated ids delivered again, once per repetition
     * @param unknown ids that were delivered but not committed
     * @param outOfOrder a description of each row that was overtaken within its key
     */
    public record Findings(
            int rows, List<String> missing, List<String> duplicated, List<String> unknown, List<String> outOfOrder) {

        public boolean isClean() {
            return missing.isEmpty() && duplicated.isEmpty() && unknown.isEmpty() && outOfOrder.isEmpty();
        }

        /** Counts the deliveries that should not have happened: the duplicated and the unknown ones. */
        public int surplus() {
            return duplicated.size() + unknown.size();
        }

        /** Returns one line for a test's report. "Doubled" is the {@link #surplus}. */
        public String counts() {
            return rows + " rows, " + missing.size() + " missing, " + surplus() + " doubled, " + outOfOrder.size()
                    + " out of order";
        }

        /** @throws AssertionError with counts and the first few of each kind if anything is wrong */
        public void assertClean() {
            if (!isClean()) {
                throw new AssertionError("missing " + summarize(missing) + ", duplicated " + summarize(duplicated)
                        + ", unknown " + summarize(unknown) + ", out of order " + summarize(outOfOrder));
            }
        }

        private static String summarize(List<String> findings) {
            return findings.size() + " " + findings.subList(0, Math.min(5, findings.size()));
        }
    }
}

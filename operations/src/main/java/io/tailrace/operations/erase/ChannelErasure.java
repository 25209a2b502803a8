package io.tailrace.operations.erase;

import io.tailrace.contract.name.Topics;
import io.tailrace.operations.erase.ErasureReport.Counts;
import io.tailrace.operations.erase.Row.State;
import io.tailrace.postgres.Commits;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Erases the rows of one channel and one database, in one round. The last rows of a key go first, and a row that blocks
 * its key stays while a later one is busy. A freed key therefore runs nothing that is to be erased. Single use.
 */
final class ChannelErasure {

    /** A row takes an advisory lock, and PostgreSQL's lock table is small. */
    private static final int BATCH_ROWS = 100;

    private final ChannelTable table;
    private final List<Row> rows;
    private final Progress progress;
    private final Set<UUID> left = new HashSet<>();
    private final Set<String> busyKeys = new HashSet<>();
    private final ErasureCounts erased = new ErasureCounts();
    private long busy;
    private long withoutLetter;

    /** @param found oldest first */
    ChannelErasure(ChannelTable table, List<Row> found, Progress progress) {
        this.table = table;
        this.progress = progress;
        this.rows = new ArrayList<>(found);
        rows.sort(Comparator.comparingLong(Row::place));
        Collections.reverse(rows);
    }

    String channel() {
        return table.channel();
    }

    List<Row> rows() {
        return rows;
    }

    /** The first step, which erases the rows that could run. One that has died meanwhile is left to the next round. */
    void eraseLive(Connection connection) throws SQLException {
        erase(connection, row -> row.state().isLive(), row -> mustStay(row, _ -> true));
    }

    /** Replaces both steps if the rows are only a slice. It erases those that no other row's order depends on. */
    void eraseUnordered(Connection connection, Predicate<UUID> hasLetter) throws SQLException {
        Predicate<Row> stays = row -> !row.isUnordered() || hasLetter.test(row.id());
        rows.stream().filter(stays).forEach(row -> left.add(row.id()));
        erase(connection, stays.negate(), stays);
    }

    /** Whether the dead letter of this row must stay for now, because discarding it may free its key. */
    boolean holdsBack(UUID id, @Nullable String key) {
        return left.contains(id) || busyKeys.contains(key);
    }

    /**
     * The second step, after the dead letters were discarded. It erases the other rows.
     *
     * @param hasLetter finds the rows whose dead letter is still there; a discard may need the row
     */
    void eraseRest(Connection connection, Predicate<UUID> hasLetter) throws SQLException {
        erase(connection, row -> !row.state().isLive(), row -> mustStay(row, hasLetter));
    }

    /** The rows that this round has left as they were. */
    Set<UUID> left() {
        return left;
    }

    ErasureCounts erased() {
        return erased;
    }

    long busy() {
        return busy;
    }

    /** The number of inbox rows that stop their key, which only the discard of a dead letter would free. */
    long withoutLetter() {
        return withoutLetter;
    }

    /** Selects among the rows as they were found, and then asks whether each one stays as it is now. */
    private void erase(Connection connection, Predicate<Row> selects, Predicate<Row> stays) throws SQLException {
        progress.begin("erasing rows of " + channel());
        List<Row> selected = rows.stream().filter(selects).toList();
        for (List<Row> batch :
                selected.stream().gather(Gatherers.windowFixed(BATCH_ROWS)).toList()) {
            Statements.begin(connection);
            Map<UUID, Row> taken = table.take(connection, batch);
            List<Row> erasable = new ArrayList<>();
            for (Row found : batch) {
                Row row = taken.get(found.id());
                if (row != null && stays.test(row)) {
                    left.add(row.id());
                } else if (row != null) {
                    erasable.add(row);
                    erased.add(found.name(), Counts.ofRow(channel(), found));
                }
            }
            table.erase(connection, erasable);
            Commits.commit(connection);
            progress.add(batch.size());
        }
    }

    private boolean mustStay(Row row, Predicate<UUID> hasLetter) {
        if (row.state() == State.BUSY) {
            busy++;
            if (row.key() != null) {
                busyKeys.add(row.key());
            }
            return true;
        }
        if (row.state().isDead() && hasLetter.test(row.id())) {
            return true;
        }
        if (row.state() == State.STOPS_KEY && !channel().equals(Topics.COMMANDS)) {
            withoutLetter++;
            return true;
        }
        boolean blocksKey = row.state() == State.STOPS_KEY || (row.state().isLive() && row.place() != Row.UNPLACED);
        return blocksKey && busyKeys.contains(row.key());
    }
}

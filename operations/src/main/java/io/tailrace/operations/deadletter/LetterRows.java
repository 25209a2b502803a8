package io.tailrace.operations.deadletter;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.Database;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads and changes the command rows or inbox rows of dead letters, in the database of each source. */
final class LetterRows {

    private static final int STEP = 1_000;

    /** Uses the id index and, for rows that stop their key, the small partial index of waiting rows. */
    private static final String LOOK = """
            SELECT h.%2$s, h.status = 'DEAD' AND h.halts, others.waiting, others.before FROM %1$s h
            CROSS JOIN LATERAL (
                SELECT count(*) FILTER (WHERE w.place > h.place AND w.status = 'PENDING') AS waiting,
                    coalesce(bool_or(w.place < h.place), false) AS before
                FROM %1$s w
                WHERE h.status = 'DEAD' AND h.halts AND w.ordering_key = h.ordering_key AND w.%2$s <> h.%2$s
                    AND w.place IS NOT NULL AND w.status IN ('PENDING', 'DEAD') AND (w.status = 'PENDING' OR w.halts) %3$s) others
            WHERE h.%2$s = ANY (?)""";

    private static final String SAME_LANE = "AND w.subscription = h.subscription AND w.source = h.source";

    private static final String GIVE_UP = """
            UPDATE %s SET status = 'CANCELLED', completed_at = clock_timestamp(), hold = NULL, halts = false
            WHERE subscription = ? AND event_id = ANY (?) AND status = 'DEAD'""";

    private static final String GO_ON = """
            UPDATE %s SET halts = false WHERE subscription = ? AND event_id = ANY (?) AND status = 'DEAD' AND halts""";

    private final TailraceConfig config;
    private final String x;

    /** @param x for {@code events} all methods do nothing, because outbox rows have no state */
    LetterRows(TailraceConfig config, String x) {
        this.config = config;
        this.x = x;
    }

    /**
     * The stopped keys and unknown sources found for a list of dead letters.
     *
     * @param foreign keys of dead letters that name an unknown source and whose rows are in no configured database
     */
    record Seen(Halts halts, Set<String> foreign) {

        boolean isForeign(DeadLetter letter) {
            return foreign.contains(letter.key());
        }
    }

    /** Finds the rows that stop their key. Takes no lock. */
    Seen look(List<DeadLetter> letters) {
        Map<String, Halt> halts = new HashMap<>();
        Set<String> known =
                config.eachSource().stream().map(TailraceConfig::ceSource).collect(Collectors.toSet());
        Set<String> foreign = withRows(letters)
                .filter(letter -> !letter.isOrder() && !letter.source().isEmpty() && !known.contains(letter.source()))
                .map(DeadLetter::key)
                .collect(Collectors.toCollection(HashSet::new));
        inSteps(letters, (source, some) -> {
            Map<UUID, Optional<Halt>> rows = new Database(source)
                    .read("reading stopped keys", connection -> look(connection, source.tables(), some));
            for (DeadLetter letter : some) {
                letter.uuid().map(rows::get).ifPresent(row -> {
                    foreign.remove(letter.key());
                    row.ifPresent(halt -> halts.put(letter.key(), halt));
                });
            }
        });
        return new Seen(new Halts(halts, foreign.isEmpty()), foreign);
    }

    private Map<UUID, Optional<Halt>> look(Connection connection, TableNames tables, List<DeadLetter> letters)
            throws SQLException {
        Sql.RowMapper<Optional<Halt>> halt =
                row -> row.getBoolean(2) ? Optional.of(new Halt(row.getLong(3), !row.getBoolean(4))) : Optional.empty();
        if (x.equals(Topics.COMMANDS)) {
            String sql = LOOK.formatted(tables.qualified(tables.internalCommand()), "id", "");
            return Sql.map(connection, sql, UUID.class, halt, ids(connection, letters));
        }
        String sql = LOOK.formatted(tables.qualified(TableNames.DELIVERY), "event_id", SAME_LANE);
        return Sql.map(connection, sql + " AND h.subscription = ?", UUID.class, halt, ids(connection, letters), x);
    }

    /**
     * Unblocks the keys of inbox rows. Call this before removing the dead letters, because operators cannot select the
     * rows afterwards. Call it before notifying the router too, or executors would send the dispatched rows back. After
     * a crash in between, repeating the action notifies the router.
     */
    void goOn(List<DeadLetter> letters) {
        change("unblocking keys", GO_ON, letters);
    }

    /**
     * Cancels dead inbox rows. Call it after their letters are removed: the replay of a cancelled row would be ignored silently, whereas a
     * dead row without a letter does no harm.
     */
    void giveUp(List<DeadLetter> letters) {
        change("cancelling dead inbox rows", GIVE_UP, letters);
    }

    /** Uses the primary key and locks the rows. */
    private void change(String what, String template, List<DeadLetter> letters) {
        inSteps(letters, (source, some) -> {
            String sql = template.formatted(source.tables().qualified(TableNames.DELIVERY));
            new Database(source).call(what, connection -> Sql.run(connection, sql, x, ids(connection, some)));
        });
    }

    /**
     * Processes the dead letters in batches per source. A single source gets all of them, because its database may have
     * been renamed. A dead letter without a source is tried in every source.
     */
    private void inSteps(List<DeadLetter> letters, BiConsumer<SourceConfig, List<DeadLetter>> work) {
        for (TailraceConfig one : config.eachSource()) {
            List<DeadLetter> own = withRows(letters)
                    .filter(letter -> config.sources().size() == 1
                            || letter.source().isEmpty()
                            || letter.source().equals(one.ceSource()))
                    .toList();
            for (int from = 0; from < own.size(); from += STEP) {
                work.accept(one.source(), own.subList(from, Math.min(own.size(), from + STEP)));
            }
        }
    }

    private Stream<DeadLetter> withRows(List<DeadLetter> letters) {
        return letters.stream()
                .filter(letter -> !x.equals(Topics.EVENTS) && letter.uuid().isPresent());
    }

    private static Array ids(Connection connection, List<DeadLetter> letters) throws SQLException {
        return Sql.array(connection, "uuid", letters, letter -> letter.uuid().orElseThrow());
    }
}

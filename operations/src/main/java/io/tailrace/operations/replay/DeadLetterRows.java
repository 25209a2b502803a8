package io.tailrace.operations.replay;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** Reads and changes the command rows or inbox rows of dead letters, in the database of each source. */
public final class DeadLetterRows {

    private static final int BATCH_SIZE = 1_000;

    /** Uses the id index and, for rows that stop their key, the small partial index of waiting rows. */
    private static final String SELECT_STOPPED = """
            SELECT h.${id}, h.status = 'DEAD' AND h.halts, others.waiting, others.before FROM ${table} h
            CROSS JOIN LATERAL (
                SELECT count(*) FILTER (WHERE w.place > h.place AND w.status = 'PENDING') AS waiting,
                    coalesce(bool_or(w.place < h.place), false) AS before
                FROM ${table} w
                WHERE h.status = 'DEAD' AND h.halts AND ${same_key w h} AND w.${id} <> h.${id}
                    AND ${blocks_key w}) others
            WHERE h.${id} = ANY (?) AND ${channel h} = ?""";

    private static final String CANCEL_DEAD = """
            UPDATE ${inbox} SET status = 'CANCELLED', completed_at = clock_timestamp(), hold = NULL, halts = false
            WHERE subscription = ? AND event_id = ANY (?) AND status = 'DEAD'""";

    private static final String UNBLOCK_KEYS = """
            UPDATE ${inbox} SET halts = false WHERE subscription = ? AND event_id = ANY (?) AND status = 'DEAD' AND halts""";

    /** The expression for {@link Result#failure}. */
    static final String FAILURE = """
            CASE WHEN status = 'COMPLETED' THEN -1
                WHEN isfinite(failed_at) THEN (extract(epoch FROM failed_at) * 1000000)::bigint ELSE 0 END""";

    private static final String SELECT_RESULTS =
            "SELECT r.${id}, status, " + FAILURE + " FROM ${table} r WHERE r.${id} = ANY (?) AND ${channel r} = ?";

    private final TailraceConfig config;
    private final String channel;

    /** @param channel for {@code events} all methods do nothing, because outbox rows have no state */
    public DeadLetterRows(TailraceConfig config, String channel) {
        this.config = config;
        this.channel = channel;
    }

    /**
     * The stopped keys and unknown sources found for a list of dead letters.
     *
     * @param foreign keys of dead letters that name an unknown source and whose rows are in no configured database
     */
    record KeyStates(StoppedKeys stoppedKeys, Set<String> foreign) {

        boolean isForeign(DeadLetter letter) {
            return foreign.contains(letter.key());
        }
    }

    /**
     * The state of a command or inbox row.
     *
     * @param failure the time of the last failure in microseconds; 0 if there is none, -1 if the row is completed. Unlike
     *     the revision, it does not change when a row is skipped, requeued or blocked
     */
    public record Result(String status, long failure) {
        public static final Result MISSING = new Result("", 0);
    }

    /**
     * A row as it was before the replay.
     *
     * @param laneHash the hash code of its {@link LaneKey#key}, which may be long
     * @param failure see {@link Result#failure}
     * @param isReplayed false if the job does not know whether it replayed the row
     */
    public record Row(String letterId, String source, int laneHash, long place, long failure, boolean isReplayed) {

        public String rowId() {
            return DeadLetterIds.rowId(letterId);
        }

        public Row replayed() {
            return new Row(letterId, source, laneHash, place, failure, true);
        }
    }

    /** Reads rows by their primary key, and returns their states by letter id. */
    public Map<String, Result> results(List<Row> rows) {
        Map<String, Result> results = new HashMap<>();
        for (TailraceConfig each : config.eachSource()) {
            Map<String, UUID> ids = new HashMap<>();
            rows.stream()
                    .filter(row -> config.sources().size() == 1 || row.source().equals(each.ceSource()))
                    .forEach(row ->
                            OperatorDatabase.parseUuid(row.rowId()).ifPresent(id -> ids.put(row.letterId(), id)));
            if (!ids.isEmpty() && !channel.equals(Topics.EVENTS)) {
                Map<UUID, Result> found = results(each.source(), ids.values());
                ids.forEach((letterId, id) -> results.put(letterId, found.getOrDefault(id, Result.MISSING)));
            }
        }
        return results;
    }

    private Map<UUID, Result> results(SourceConfig source, Collection<UUID> ids) {
        String sql = WorkTable.of(channel).sql(source.tables()).fill(SELECT_RESULTS);
        Sql.RowMapper<Result> result = row -> new Result(row.getString(2), row.getLong(3));
        return new OperatorDatabase(source).read("reading replayed rows", connection -> {
            Array idArray = connection.createArrayOf("uuid", ids.toArray());
            return Sql.map(connection, sql, UUID.class, result, idArray, channel);
        });
    }

    /** Finds the rows that stop their key. Takes no lock. */
    KeyStates findStopped(List<DeadLetter> letters) {
        Map<String, StoppedKey> stoppedKeys = new HashMap<>();
        Set<String> known =
                config.eachSource().stream().map(TailraceConfig::ceSource).collect(Collectors.toSet());
        Set<String> foreign = withRows(letters)
                .filter(letter ->
                        !letter.isControlRecord() && !letter.source().isEmpty() && !known.contains(letter.source()))
                .map(DeadLetter::key)
                .collect(Collectors.toCollection(HashSet::new));
        forEachBatch(letters, (source, batch) -> {
            Map<UUID, Optional<StoppedKey>> rows = new OperatorDatabase(source)
                    .read("reading stopped keys", connection -> findStopped(connection, source.tables(), batch));
            for (DeadLetter letter : batch) {
                letter.uuid().map(rows::get).ifPresent(row -> {
                    foreign.remove(letter.key());
                    row.ifPresent(stoppedKey -> stoppedKeys.put(letter.key(), stoppedKey));
                });
            }
        });
        return new KeyStates(new StoppedKeys(stoppedKeys, foreign.isEmpty()), foreign);
    }

    private Map<UUID, Optional<StoppedKey>> findStopped(
            Connection connection, TableNames tables, List<DeadLetter> letters) throws SQLException {
        Sql.RowMapper<Optional<StoppedKey>> stoppedKey = row ->
                row.getBoolean(2) ? Optional.of(new StoppedKey(row.getLong(3), !row.getBoolean(4))) : Optional.empty();
        String sql = WorkTable.of(channel).sql(tables).fill(SELECT_STOPPED);
        return Sql.map(connection, sql, UUID.class, stoppedKey, ids(connection, letters), channel);
    }

    /**
     * Unblocks the keys of inbox rows. Call this before removing the dead letters, because operators cannot select the
     * rows afterwards. Call it before notifying the router too, or executors would send the dispatched rows back. After
     * a crash in between, repeating the action notifies the router.
     */
    void unblockKeys(List<DeadLetter> letters) {
        update("unblocking keys", UNBLOCK_KEYS, letters);
    }

    /**
     * Cancels dead inbox rows. Call it after their letters are removed: the replay of a cancelled row would be ignored silently, whereas a
     * dead row without a letter does no harm.
     */
    void cancelDead(List<DeadLetter> letters) {
        update("cancelling dead inbox rows", CANCEL_DEAD, letters);
    }

    /** Uses the primary key and locks the rows. */
    private void update(String operation, String template, List<DeadLetter> letters) {
        forEachBatch(letters, (source, batch) -> {
            String sql = WorkTable.INBOX.sql(source.tables()).fill(template);
            new OperatorDatabase(source)
                    .call(operation, connection -> Sql.run(connection, sql, channel, ids(connection, batch)));
        });
    }

    /**
     * Processes the dead letters in batches per source. A single source gets all of them, because its database may have
     * been renamed. A dead letter without a source is tried in every source.
     */
    private void forEachBatch(List<DeadLetter> letters, BiConsumer<SourceConfig, List<DeadLetter>> work) {
        for (TailraceConfig sourceConfig : config.eachSource()) {
            List<List<DeadLetter>> batches = withRows(letters)
                    .filter(letter -> config.sources().size() == 1
                            || letter.source().isEmpty()
                            || letter.source().equals(sourceConfig.ceSource()))
                    .gather(Gatherers.windowFixed(BATCH_SIZE))
                    .toList();
            for (List<DeadLetter> batch : batches) {
                work.accept(sourceConfig.source(), batch);
            }
        }
    }

    private Stream<DeadLetter> withRows(List<DeadLetter> letters) {
        return letters.stream()
                .filter(letter ->
                        !channel.equals(Topics.EVENTS) && letter.uuid().isPresent());
    }

    private static Array ids(Connection connection, List<DeadLetter> letters) throws SQLException {
        return Sql.array(connection, "uuid", letters, letter -> letter.uuid().orElseThrow());
    }
}

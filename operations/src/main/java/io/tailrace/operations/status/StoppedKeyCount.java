package io.tailrace.operations.status;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.status.StatusCollector.SourceStatus;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The number of ordering keys that a dead letter stops. A key of a source counts once, however many channels stop it.
 *
 * @param isComplete if false, there may be more
 */
public record StoppedKeyCount(long count, boolean isComplete) {

    private static final int MAX_KEYS = 100_000;

    /** Steps from key to key, so a long queue hides no other key. Returns null for a key that only waits. */
    private static final String STOPPED_KEYS = """
            WITH RECURSIVE heads AS (
                SELECT channel, own, n.* FROM unnest(?::text[]) AS given (channel), CAST(? AS text) AS own,
                    LATERAL (${queued} AND ordering_key >= '' ORDER BY ordering_key, place LIMIT 1) n
                UNION ALL
                SELECT channel, own, n.* FROM heads h,
                    LATERAL (${queued} AND ordering_key > h.ordering_key ORDER BY ordering_key, place LIMIT 1) n)
            SELECT CASE WHEN status = 'DEAD' THEN ordering_key END FROM heads LIMIT ${max_keys}""";

    private static final String QUEUED = "SELECT ordering_key, status FROM ${table} r WHERE ${blocks_key r}";

    private record Key(String source, Optional<String> key) {}

    /** Takes the keys of events from the router's lanes, and all others from the tables, as the verdict does. */
    static StoppedKeyCount read(
            TailraceConfig config,
            List<SourceStatus> sources,
            Map<String, Reading<DeadLetterSummary>> deadLetters,
            Reading<WaitingKey.Listing> eventKeys) {
        List<String> channels = new ArrayList<>(deadLetters.keySet());
        channels.removeIf(channel -> Reading.of(DeadLetterSummary.NONE).equals(deadLetters.get(channel)));
        Set<Key> keys = new HashSet<>();
        boolean isComplete = true;
        if (channels.remove(Topics.EVENTS)) {
            eventKeys.value().ifPresent(listing -> keys.addAll(keysOf(stopped(listing))));
            isComplete = eventKeys.value().filter(all -> all.gaps().isEmpty()).isPresent();
        }
        for (int i = 0; i < sources.size() && !channels.isEmpty(); i++) {
            TailraceConfig source = config.eachSource().get(i);
            isComplete &= Reading.attempt(sources.get(i).slot().error(), () -> addFromTables(source, channels, keys))
                    .value()
                    .orElse(false);
        }
        return new StoppedKeyCount(keys.size(), isComplete);
    }

    public static StoppedKeyCount of(WaitingKey.Listing listing) {
        return new StoppedKeyCount(distinct(stopped(listing)), listing.gaps().isEmpty());
    }

    /** Counts each key once. */
    static int distinct(List<WaitingKey> keys) {
        return keysOf(keys).size();
    }

    private static List<WaitingKey> stopped(WaitingKey.Listing listing) {
        return listing.keys().stream()
                .filter(key -> key.head().progress().state() == RowState.STOPPED)
                .toList();
    }

    private static Set<Key> keysOf(List<WaitingKey> keys) {
        return keys.stream().map(key -> new Key(key.source(), key.key())).collect(Collectors.toSet());
    }

    /** Returns whether it has read all keys. */
    private static boolean addFromTables(TailraceConfig config, List<String> channels, Set<Key> keys) {
        String source = config.ceSource();
        return new OperatorDatabase(config.source()).read("counting stopped keys", connection -> {
            IndexPlans.force(connection);
            boolean isComplete = true;
            for (var table : channels.stream()
                    .collect(Collectors.groupingBy(WorkTable::of))
                    .entrySet()) {
                var sql = table.getKey().sql(config.source().tables());
                String ofChannel =
                        table.getKey() == WorkTable.INBOX ? " AND subscription = channel AND source = own" : "";
                List<Optional<String>> heads = Sql.list(
                        connection,
                        sql.with("queued", sql.fill(QUEUED + ofChannel))
                                .with("max_keys", MAX_KEYS)
                                .fill(STOPPED_KEYS),
                        row -> Optional.ofNullable(row.getString(1)),
                        Sql.array(connection, "text", table.getValue(), name -> name),
                        source);
                heads.stream().filter(Optional::isPresent).forEach(key -> keys.add(new Key(source, key)));
                isComplete &= heads.size() < MAX_KEYS;
            }
            return isComplete;
        });
    }
}

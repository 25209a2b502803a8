package io.tailrace.operations.deadletter;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.operations.Database;
import io.tailrace.operations.deadletter.Replay.Newer;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Looks at the rows of dead letters: plain reads, no lock. */
final class CommandRows {

    /** A row's xmax is the transaction that has locked or changed it; one that still runs holds a lock on its own id. */
    private static final String STANDINGS = """
            SELECT c.id, CASE
                WHEN c.status <> 'DEAD' THEN c.status
                WHEN c.xmax IN (SELECT l.transactionid FROM pg_locks l WHERE l.transactionid IS NOT NULL AND l.granted)
                    THEN 'DEAD_AND_TAKEN'
                WHEN EXISTS (SELECT FROM %1$s p WHERE md5(p.dedup_key) = md5(c.dedup_key)
                        AND p.status = 'PENDING' AND p.dedup_key IS NOT NULL)
                    THEN 'DEAD_AND_FOLLOWED'
                ELSE 'DEAD' END
            FROM %1$s c WHERE c.id = ANY (?)""";

    /**
     * A row that ran well at once has no place; what was done after this one had failed stood behind it, for what stood before it had to
     * be done first. Reads the whole table: rows that are done are in no index.
     */
    private static final String NEWER = """
            SELECT d.id, count(n.id) FROM %1$s d
            LEFT JOIN %1$s n ON n.ordering_key = d.ordering_key AND n.id <> d.id AND n.status = 'COMPLETED'
                AND (n.place > d.place OR n.place IS NULL AND n.completed_at > d.failed_at)
            WHERE d.id = ANY (?) AND d.ordering_key IS NOT NULL GROUP BY d.id""";

    /** Nobody waits longer for a number, and nobody's table is read for longer because of it. */
    private static final String IN_TIME = "SET LOCAL statement_timeout = '10s'";

    private static final String CANCELLED = "57014";

    private final Database database;
    private final String standings;
    private final String newer;

    CommandRows(SourceConfig source) {
        this.database = new Database(source);
        String table = source.tables().qualified(source.tables().internalCommand());
        this.standings = STANDINGS.formatted(table);
        this.newer = NEWER.formatted(table);
    }

    /** Omits rows that are gone. */
    Map<UUID, Standing> standings(List<DeadLetter> letters) {
        Object[] ids =
                letters.stream().flatMap(letter -> letter.uuid().stream()).toArray();
        if (ids.length == 0) {
            return Map.of();
        }
        return database.read("looking at commands", connection -> {
            Array wanted = connection.createArrayOf("uuid", ids);
            return Sql.map(connection, standings, UUID.class, row -> Standing.valueOf(row.getString(2)), wanted);
        });
    }

    /** By row id: newer rows of its key that were completed. What is not in it has no order to keep. */
    Map<UUID, Newer> newer(Stream<DeadLetter> letters) {
        Set<UUID> ids = letters.filter(letter -> letter.orderingKey().isPresent())
                .flatMap(letter -> letter.uuid().stream())
                .collect(Collectors.toSet());
        if (ids.isEmpty()) {
            return Map.of();
        }
        return database.read("counting newer commands", connection -> {
            Sql.run(connection, IN_TIME);
            try {
                Array wanted = connection.createArrayOf("uuid", ids.toArray());
                return Sql.map(connection, newer, UUID.class, row -> new Newer(row.getLong(2), true), wanted);
            } catch (SQLException failed) {
                if (!CANCELLED.equals(failed.getSQLState())) {
                    throw failed;
                }
                return ids.stream().collect(Collectors.toMap(id -> id, id -> new Newer(0, false)));
            }
        });
    }
}

package io.tailrace.operations.replay;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.RowName;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.replay.Replay.NewerCount;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.HeadersColumn;
import java.sql.Array;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the state of the command rows that belong to dead letters, and counts the newer rows that have completed. Takes no locks. */
final class DeadCommandReader {

    /**
     * Detects a locked row without locking it: xmax is the locking transaction, which holds a lock on its own id while
     * it runs.
     */
    private static final String SELECT_STATUSES = """
            SELECT c.id, CASE
                WHEN c.status <> 'DEAD' THEN c.status
                WHEN c.xmax IN (SELECT l.transactionid FROM pg_locks l WHERE l.transactionid IS NOT NULL AND l.granted)
                    THEN 'DEAD_AND_TAKEN'
                ELSE 'DEAD' END, ${duplicate}
            FROM ${commands} c WHERE c.id = ANY (?)""";

    /** The pending command for which {@code requeue_command} refuses the command {@code c}. */
    private static final String DUPLICATE = """
            (SELECT p.id FROM unnest(ARRAY['', 'tailrace.next:']) n (prefix), ${commands} p
                WHERE ${has_same_key} AND p.status = 'PENDING' AND p.dedup_key IS NOT NULL
                    AND (NOT c.halts OR starts_with(c.dedup_key, 'tailrace.next:') = (n.prefix <> '')
                        AND p.ordering_key IS DISTINCT FROM c.ordering_key)
                LIMIT 1)""";

    private static final String SELECT_NAMES_AND_HEADERS =
            "SELECT id, command_name, left(headers::text, ?) FROM ${commands} WHERE id = ANY (?)";

    /** Stored commands can have the prefix {@code tailrace.tenant:}, which the index ignores. */
    private static final String PLAIN_KEY =
            "regexp_replace(c.dedup_key, '^(tailrace[.]next:)?(tailrace[.]tenant:[^:]*:)?', '')";

    /** The two columns of the index of {@code V023__tenant_index.sql}, for a key and a tenant. */
    private static final String TENANT_INDEX = """
            (sha256(decode(replace(regexp_replace(${key}, '^(tailrace[.]next:|)tailrace[.]tenant:[^:]*:', chr(92) || '1'),
                    chr(92), repeat(chr(92), 2)), 'escape')),
                repeat(coalesce(${tenant}, ''), (${key} !~ '^(tailrace[.]next:|)tailrace[.]all:')::integer) COLLATE "C")""";

    /**
     * A row that succeeded on its first run has no place. It counts as newer if it completed after the dead row failed,
     * because older rows had to finish first. Scans the table, because an index for this would slow every insert.
     */
    private static final String COUNT_NEWER = """
            SELECT d.id, count(n.id) FROM ${commands} d
            LEFT JOIN ${commands} n ON n.ordering_key = d.ordering_key AND n.id <> d.id AND n.status = 'COMPLETED'
                AND (n.place > d.place OR n.place IS NULL AND n.completed_at > d.failed_at)
            WHERE d.id = ANY (?) AND d.ordering_key IS NOT NULL GROUP BY d.id""";

    /** Bounds the table scan. After a timeout the count is reported as incomplete. */
    private static final String SET_TIMEOUT = "SET LOCAL statement_timeout = '10s'";

    private static final String QUERY_CANCELED = "57014";

    /** @param duplicate the pending command that prevents the replay of a dead one */
    record RowStatus(CommandRowStatus status, Optional<UUID> duplicate) {
        static final RowStatus GONE = new RowStatus(CommandRowStatus.GONE, Optional.empty());
    }

    private final OperatorDatabase database;
    private final NamedSql sql;

    DeadCommandReader(SourceConfig source) {
        this.database = new OperatorDatabase(source);
        this.sql = NamedSql.of(source.tables());
    }

    /** Returns the status by row id. Deleted rows are omitted. */
    Map<UUID, RowStatus> statuses(List<DeadLetter> letters) {
        List<UUID> ids =
                letters.stream().flatMap(letter -> letter.uuid().stream()).toList();
        return ids.isEmpty() ? Map.of() : database.read("reading commands", connection -> statuses(connection, ids));
    }

    /** Returns the pending command for which a replay was just refused, unless that command has finished since. */
    Optional<UUID> duplicateOf(Connection connection, UUID id) throws SQLException {
        return statuses(connection, List.of(id))
                .getOrDefault(id, RowStatus.GONE)
                .duplicate();
    }

    private Map<UUID, RowStatus> statuses(Connection connection, List<UUID> ids) throws SQLException {
        String duplicate = sql.with("has_same_key", hasSameKey()).fill(DUPLICATE);
        return Sql.map(
                connection,
                sql.with("duplicate", duplicate).fill(SELECT_STATUSES),
                UUID.class,
                row -> new RowStatus(
                        CommandRowStatus.valueOf(row.getString(2)), Optional.ofNullable(row.getObject(3, UUID.class))),
                connection.createArrayOf("uuid", ids.toArray()));
    }

    /** Returns the condition in the form that the table's unique index serves. */
    private String hasSameKey() {
        return sql.with("key", "p.dedup_key").with("tenant", "p.tenant_id").fill(TENANT_INDEX) + " = "
                + sql.with("key", "(n.prefix || " + PLAIN_KEY + ")")
                        .with("tenant", "c.tenant_id")
                        .fill(TENANT_INDEX);
    }

    /**
     * Returns the ids of the dead letters of invalid rows that are valid by now, because they were corrected or an earlier
     * release was stricter. A replay runs the row as it is.
     */
    Set<String> validByNow(List<DeadLetter> letters) {
        List<DeadLetter> invalid = letters.stream()
                .filter(letter -> letter.isInvalidRow() && letter.uuid().isPresent())
                .toList();
        if (invalid.isEmpty()) {
            return Set.of();
        }
        Map<UUID, Boolean> isValid = database.read(
                "reading commands",
                connection -> Sql.map(
                        connection,
                        sql.fill(SELECT_NAMES_AND_HEADERS),
                        UUID.class,
                        row -> RowName.command(row.getString(2)).name().isPresent()
                                && HeadersColumn.parse(row.getString(3))
                                        .problems()
                                        .isEmpty(),
                        HeadersColumn.MAX_CHARS + 1,
                        Sql.array(
                                connection,
                                "uuid",
                                invalid,
                                letter -> letter.uuid().orElseThrow())));
        return invalid.stream()
                .filter(letter -> isValid.getOrDefault(letter.uuid().orElseThrow(), false))
                .map(DeadLetter::letterId)
                .collect(Collectors.toSet());
    }

    /** Counts the newer completed rows of each row's key, by row id. Rows without a key are omitted. */
    Map<UUID, NewerCount> countNewer(Stream<DeadLetter> letters) {
        Set<UUID> ids = letters.filter(letter -> letter.orderingKey().isPresent())
                .flatMap(letter -> letter.uuid().stream())
                .collect(Collectors.toSet());
        if (ids.isEmpty()) {
            return Map.of();
        }
        return database.read("counting newer commands", connection -> {
            Sql.run(connection, SET_TIMEOUT);
            try {
                Array idArray = connection.createArrayOf("uuid", ids.toArray());
                return Sql.map(
                        connection,
                        sql.fill(COUNT_NEWER),
                        UUID.class,
                        row -> new NewerCount(row.getLong(2), true),
                        idArray);
            } catch (SQLException e) {
                if (!QUERY_CANCELED.equals(e.getSQLState())) {
                    throw e;
                }
                return ids.stream().collect(Collectors.toMap(id -> id, _ -> new NewerCount(0, false)));
            }
        });
    }
}

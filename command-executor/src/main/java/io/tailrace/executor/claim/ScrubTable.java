package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.postgres.Sql;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Takes secret values out of rows that are done. The publication carries INSERT only, so nobody hears of it. A payload that the values
 * cannot be cut out of goes whole. Doing it twice changes nothing. Index: that on the id; lock: the row.
 */
public final class ScrubTable {

    private static final String DEFAULT_CONTENT_TYPE = "application/json";

    /** Two rows of one id are two events, and the other may still be needed: none of them is touched. */
    private static final String READ = """
            SELECT t.payload::text, t.payload_binary, t.content_type, t.headers::text, %4$s FROM %1$s t
            WHERE t.id = ? AND %2$s AND (SELECT count(*) FROM %1$s o WHERE o.id = t.id) = 1
                AND t.%3$s = coalesce(?::text, t.%3$s)
                AND coalesce(t.ordering_key, t.id::text) = coalesce(?::text, t.ordering_key, t.id::text) FOR UPDATE""";

    /** If another tool publishes updates, one partition without a replica identity blocks every UPDATE of the table. */
    private static final String LACKS_IDENTITY = """
            EXISTS (SELECT FROM pg_publication WHERE pubupdate) AND EXISTS (
                SELECT FROM pg_partition_tree(pg_partition_root(t.tableoid)) p
                WHERE (SELECT c.relreplident FROM pg_class c WHERE c.oid = p.relid) = 'd')""";

    private static final String WRITE =
            "UPDATE %1$s SET payload = ?::json, payload_binary = ?, headers = ?::json WHERE id = ?";

    /** What a trigger or a constraint has deferred is said now, and so about this row. */
    private static final String SPEAK_NOW = "SET CONSTRAINTS ALL IMMEDIATE";

    /** Whoever holds a row, or its table, does not hold up the others for longer. */
    private static final String LIMIT = "SET LOCAL lock_timeout = '100ms'";

    private static final String UNSEEN =
            "SELECT NOT EXISTS (SELECT FROM %1$s t WHERE t.id = ? AND %3$s) AND %2$s(?) = 'in progress'";

    private final String read;
    private final String write;
    private final String unseen;
    private final String setIdentity;

    private ScrubTable(String table, TableNames names, String isDone, String name) {
        read = READ.formatted(table, isDone, name, LACKS_IDENTITY);
        setIdentity = "SELECT " + names.qualified("set_replica_identity") + "()";
        write = WRITE.formatted(table);
        unseen = UNSEEN.formatted(table, names.qualified("transaction_state"), isDone);
    }

    /** Rows that were delivered: which ones, the caller knows. */
    public static ScrubTable ofEvents(TableNames names) {
        return new ScrubTable(names.qualified(names.outbox()), names, "true", "event_name");
    }

    /** Rows that are completed or cancelled. */
    public static ScrubTable ofCommands(TableNames names) {
        return new ScrubTable(
                names.qualified(names.internalCommand()),
                names,
                "t.status IN ('COMPLETED', 'CANCELLED')",
                "command_name");
    }

    /** In this transaction a row that somebody else has locked is waited for only briefly. */
    public static void waitBriefly(Connection connection) throws SQLException {
        Sql.run(connection, LIMIT);
    }

    /**
     * A row as others speak of it. An event that is a message may have the id of somebody else's row.
     *
     * @param key its ordering key, or its id if it has none
     */
    public record Mentioned(UUID id, String name, String key) {}

    /**
     * Scrubs a row if it is the one that is meant, in the transaction of the connection.
     *
     * @return whether there was anything to scrub
     */
    public boolean scrub(Connection connection, Mentioned row, SecretPaths paths) throws SQLException {
        return scrub(connection, row.id(), row.name(), row.key(), paths);
    }

    /** Scrubs a row that the caller has, in the transaction of the connection; says whether there was anything to scrub. */
    public boolean scrub(Connection connection, UUID id, SecretPaths paths) throws SQLException {
        return scrub(connection, id, null, null, paths);
    }

    private boolean scrub(
            Connection connection, UUID id, @Nullable String name, @Nullable String key, SecretPaths paths)
            throws SQLException {
        Optional<Columns> found = read(connection, id, name, key);
        Optional<Columns> scrubbed =
                found.map(columns -> columns.without(paths)).filter(columns -> !columns.equals(found.get()));
        if (scrubbed.isPresent()) {
            write(connection, id, scrubbed.get());
        }
        return scrubbed.isPresent();
    }

    /** Whether the row is not here, or not done, because that transaction is still in progress for others: ask again later. */
    public boolean isUnseen(Connection connection, UUID id, long xid) throws SQLException {
        return Sql.isTrue(connection, unseen, id, xid);
    }

    private Optional<Columns> read(Connection connection, UUID id, @Nullable String name, @Nullable String key)
            throws SQLException {
        Sql.RowMapper<Columns> columns = row -> {
            if (row.getBoolean(5)) {
                Sql.run(connection, setIdentity);
            }
            return new Columns(row.getString(1), bytes(row.getBytes(2)), row.getString(3), row.getString(4));
        };
        return Sql.first(connection, read, columns, id, Sql.text(name), Sql.text(key));
    }

    private void write(Connection connection, UUID id, Columns columns) throws SQLException {
        Bytes binary = columns.binary();
        Sql.run(connection, write, columns.json(), binary == null ? null : binary.array(), columns.headers(), id);
        Sql.run(connection, SPEAK_NOW);
    }

    private static @Nullable Bytes bytes(byte @Nullable [] array) {
        return array == null ? null : Bytes.of(array);
    }

    /** What of a row may hold secrets. */
    private record Columns(
            @Nullable String json,
            @Nullable Bytes binary,
            @Nullable String contentType,
            @Nullable String headers) {

        Columns without(SecretPaths paths) {
            String type = Objects.requireNonNullElse(contentType, DEFAULT_CONTENT_TYPE);
            return new Columns(
                    json == null
                            ? null
                            : paths.cut(Bytes.of(json.getBytes(StandardCharsets.UTF_8)), type)
                                    .map(Bytes::utf8)
                                    .orElse(null),
                    binary == null
                            ? null
                            : paths.cut(binary, Objects.requireNonNullElse(contentType, "application/octet-stream"))
                                    .orElse(null),
                    contentType,
                    headers == null ? null : paths.cutHeaders(headers).orElse(null));
        }
    }
}

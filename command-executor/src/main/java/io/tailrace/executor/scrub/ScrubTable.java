package io.tailrace.executor.scrub;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.outbox.ScrubFlag;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Erases secret values from the payload and headers of finished rows. If the values cannot be removed individually, the
 * whole payload is erased. Scrubbing is idempotent, uses the id index and locks only the row. The update is not
 * captured, because the publication carries only inserts. It gives an event the {@link ScrubFlag}; a command needs none,
 * because a completed or cancelled one never runs again.
 */
public final class ScrubTable {

    /** Skips an id that several rows share, because one of those events may still be needed. */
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

    /** Runs deferred triggers and constraints now, so that an error is attributed to this row. */
    private static final String CHECK_CONSTRAINTS = "SET CONSTRAINTS ALL IMMEDIATE";

    /** Limits how long a locked row or table delays the other rows. */
    private static final String SET_LOCK_TIMEOUT = "SET LOCAL lock_timeout = '100ms'";

    private static final String NOT_YET_VISIBLE =
            "SELECT NOT EXISTS (SELECT FROM %1$s t WHERE t.id = ? AND %3$s) AND %2$s(?) = 'in progress'";

    private final String read;
    private final String write;
    private final String notYetVisible;
    private final String setIdentity;
    private final boolean marksRows;

    private ScrubTable(String table, TableNames names, String finishedCondition, String name, boolean marksRows) {
        this.marksRows = marksRows;
        read = READ.formatted(table, finishedCondition, name, LACKS_IDENTITY);
        setIdentity = "SELECT " + names.qualified("set_replica_identity") + "()";
        write = WRITE.formatted(table);
        notYetVisible = NOT_YET_VISIBLE.formatted(table, names.qualified("transaction_state"), finishedCondition);
    }

    /** Scrubs the outbox. The caller must know that the events were delivered. */
    public static ScrubTable ofEvents(TableNames names) {
        return new ScrubTable(names.qualified(names.outbox()), names, "true", "event_name", true);
    }

    /** Scrubs completed and cancelled commands. */
    public static ScrubTable ofCommands(TableNames names) {
        return new ScrubTable(
                names.qualified(names.internalCommand()),
                names,
                "t.status IN ('COMPLETED', 'CANCELLED')",
                "command_name",
                false);
    }

    /** Applies until the current transaction ends. */
    public static void setShortLockTimeout(Connection connection) throws SQLException {
        Sql.run(connection, SET_LOCK_TIMEOUT);
    }

    /** Returns the SQLSTATE and the violated constraint as log fields, without the message, in which a trigger may quote secrets. */
    public static String describe(SQLException error) {
        ServerErrorMessage server = error instanceof PSQLException psql ? psql.getServerErrorMessage() : null;
        String constraint = server == null ? null : server.getConstraint();
        return "sqlState=" + error.getSQLState() + (constraint == null ? "" : " constraint=" + constraint);
    }

    /**
     * Identifies a row to scrub. The id alone is not enough, because a WAL message may reuse the id of an unrelated
     * row.
     *
     * @param name null matches any name
     * @param key the ordering key, or the id if the row has none; null matches any key
     */
    public record RowReference(
            UUID id, @Nullable String name, @Nullable String key) {}

    /**
     * Scrubs the row if its id, name and key match, in the current transaction.
     *
     * @return whether the row changed
     */
    public boolean scrub(Connection connection, RowReference row, SecretPaths paths) throws SQLException {
        Optional<Columns> found = read(connection, row);
        Optional<Columns> scrubbed =
                found.map(columns -> columns.without(paths)).filter(columns -> !columns.equals(found.get()));
        if (scrubbed.isPresent()) {
            Columns columns = scrubbed.get();
            Bytes binary = columns.binary();
            Sql.run(
                    connection,
                    write,
                    columns.json(),
                    binary == null ? null : binary.array(),
                    marksRows ? ScrubFlag.addTo(columns.headers()) : columns.headers(),
                    row.id());
            Sql.run(connection, CHECK_CONSTRAINTS);
        }
        return scrubbed.isPresent();
    }

    /** Scrubs a row that the caller has locked, in the current transaction. Returns whether the row changed. */
    public boolean scrub(Connection connection, UUID id, SecretPaths paths) throws SQLException {
        return scrub(connection, new RowReference(id, null, null), paths);
    }

    /** Returns whether the row appears missing or unfinished while transaction {@code xid} is not visible yet. */
    public boolean isNotYetVisible(Connection connection, UUID id, long xid) throws SQLException {
        return Sql.isTrue(connection, notYetVisible, id, xid);
    }

    private Optional<Columns> read(Connection connection, RowReference wanted) throws SQLException {
        Sql.RowMapper<Columns> columns = row -> {
            if (row.getBoolean(5)) {
                Sql.run(connection, setIdentity);
            }
            return new Columns(row.getString(1), bytes(row.getBytes(2)), row.getString(3), row.getString(4));
        };
        return Sql.first(connection, read, columns, wanted.id(), Sql.text(wanted.name()), Sql.text(wanted.key()));
    }

    private static @Nullable Bytes bytes(byte @Nullable [] array) {
        return array == null ? null : Bytes.of(array);
    }

    /** The columns that may contain secrets. */
    private record Columns(
            @Nullable String json,
            @Nullable Bytes binary,
            @Nullable String contentType,
            @Nullable String headers) {

        Columns without(SecretPaths paths) {
            Bytes text = redact(paths, json == null ? null : Bytes.utf8(json), "application/json");
            return new Columns(
                    text == null ? null : text.utf8(),
                    redact(paths, binary, "application/octet-stream"),
                    contentType,
                    headers == null ? null : paths.redactHeaders(headers).orElse(null));
        }

        private @Nullable Bytes redact(SecretPaths paths, @Nullable Bytes payload, String defaultType) {
            String type = Objects.requireNonNullElse(contentType, defaultType);
            return payload == null ? null : paths.redact(payload, type).orElse(null);
        }
    }
}

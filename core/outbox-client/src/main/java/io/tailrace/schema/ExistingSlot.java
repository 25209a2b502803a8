package io.tailrace.schema;

import io.tailrace.contract.StartRefused;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A replication slot as listed in {@code pg_replication_slots}, with the checks that a migration makes on it. */
record ExistingSlot(
        String name, @Nullable String plugin, @Nullable String database, boolean temporary, boolean lost) {

    static Optional<ExistingSlot> read(Connection connection, String name) throws SQLException {
        return SchemaJdbc.first(
                connection,
                """
                SELECT slot_name, plugin, database, temporary, wal_status = 'lost'
                FROM pg_catalog.pg_replication_slots WHERE slot_name = ?""",
                row -> new ExistingSlot(
                        row.getString(1), row.getString(2), row.getString(3), row.getBoolean(4), row.getBoolean(5)),
                name);
    }

    /** Warns if failover is off for the slot on PostgreSQL 17 or later, as for one created by hand or before an upgrade. */
    static List<String> notices(Connection connection, String name) throws SQLException {
        // to_jsonb avoids an error before PostgreSQL 17, where the column does not exist.
        return SchemaJdbc.list(
                connection,
                """
                SELECT slot_name FROM pg_catalog.pg_replication_slots s
                WHERE slot_name = ? AND NOT (pg_catalog.to_jsonb(s) ->> 'failover')::boolean""",
                row ->
                        ("slot %1$s is not a failover slot, so it is lost when a standby is promoted. If there is a standby, stop "
                                        + "the engine and run on a replication connection: ALTER_REPLICATION_SLOT %1$s ( FAILOVER true )")
                                .formatted(row.getString(1)),
                name);
    }

    /** Warns if a failover to a synchronous standby can undo rows that Kafka has. Only PostgreSQL 17 and later can prevent that. */
    static List<String> standbyNotices(Connection connection) throws SQLException {
        return SchemaJdbc.list(
                connection,
                """
                SELECT WHERE pg_catalog.current_setting('synchronous_standby_names') <> ''
                    AND pg_catalog.current_setting('synchronized_standby_slots', true) = ''""",
                _ ->
                        "rows reach Kafka before the synchronous standby has them, so a failover can undo commits whose events"
                                + " are published, and their commands then publish them again. Fix: name the standby's physical slot in"
                                + " synchronized_standby_slots");
    }

    /** Older drivers take {@link Connection#getCatalog} from the URL, where it may be a pooler's alias. */
    boolean belongsTo(Connection connection) throws SQLException {
        return database != null
                && SchemaJdbc.exists(connection, "SELECT WHERE pg_catalog.current_database() = ?", database);
    }

    /** @throws StartRefused if the slot belongs to another database, as the original's does for a copy on its server */
    void requireOwnDatabase(Connection connection) throws SQLException {
        if (database != null && !belongsTo(connection)) {
            throw new StartRefused(
                    "slot %s belongs to database %s of this server. %s. Otherwise see tailrace engine check"
                            .formatted(name, database, StartRefused.COPY_ADVICE));
        }
    }

    /** @throws StartRefused unless this is a valid, permanent pgoutput slot of the connected database */
    void requireUsable(Connection connection) throws SQLException {
        if (!belongsTo(connection)) {
            throw new StartRefused(
                    ("slot %s belongs to %s of this server. Fix: configure another namespace or source.name for this"
                                    + " database. Tests need no slot: use tailrace db migrate --only tables")
                            .formatted(name, database == null ? "a standby" : "database " + database));
        }
        if (!"pgoutput".equals(plugin) || temporary || lost) {
            throw new StartRefused(
                    ("slot %s already exists and cannot be used (plugin %s, database %s%s%s). Fix: run SELECT "
                                    + "pg_drop_replication_slot('%s') if no consumer needs the slot, or configure another namespace")
                            .formatted(
                                    name,
                                    plugin,
                                    database,
                                    temporary ? ", temporary" : "",
                                    lost ? ", lost" : "",
                                    name));
        }
    }
}

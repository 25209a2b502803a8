package io.tailrace.postgres;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.format.Lsn;
import io.tailrace.postgres.format.PositionJson;
import io.tailrace.postgres.format.PositionJson.Field;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Tells whether a database may be a copy of the one that fills the namespace's topics, by comparing it with the engine's
 * position. The successor after a failover looks the same until it has written a position. Needs no grant. Immutable.
 *
 * @param systemId empty if this role may not read it
 * @param startMicros when the server was started, in microseconds since 1970
 * @param nowMs the server's time
 * @param walEnd the LSN up to which the server has WAL
 * @param lostOwner the name of the tables' publication, under any namespace, if this database lacks its slot
 * @param publication the configured name
 * @param mixedData the doubt of {@link DataOrigin}
 */
public record CopyCheck(
        String systemId,
        long startMicros,
        long nowMs,
        long walEnd,
        Slot slot,
        Optional<String> lostOwner,
        String publication,
        Optional<String> mixedData) {

    /** The state of the configured slot, as this database sees it. */
    public enum Slot {
        MISSING,
        OF_OTHER_DATABASE,
        IDLE,
        /** A replication connection reads it. An engine opens one only after it has checked the WAL. */
        STREAMED,
        /** The role may not read the catalogs that every role may by default. Only the system id counts then. */
        HIDDEN
    }

    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    private static final String QUERY = """
            SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,
                (extract(epoch FROM clock_timestamp()) * 1000)::bigint,
                coalesce(CASE WHEN pg_is_in_recovery() THEN NULL ELSE pg_current_wal_flush_lsn() END, 'FFFFFFFF/0')::text,
                coalesce((SELECT CASE WHEN s.database IS DISTINCT FROM current_database() THEN 'OF_OTHER_DATABASE'
                        WHEN s.active_pid IN (SELECT pid FROM pg_stat_replication) THEN 'STREAMED' ELSE 'IDLE' END
                    FROM pg_replication_slots s WHERE s.slot_name = ?), 'MISSING'),
                (SELECT min(p.pubname::text) FROM pg_publication p
                    JOIN pg_publication_rel r ON r.prpubid = p.oid AND r.prrelid = to_regclass(?)
                    LEFT JOIN pg_replication_slots s ON s.slot_name = p.pubname AND s.database = current_database()
                    WHERE starts_with(p.pubname, 'tailrace_') HAVING count(s.slot_name) = 0)""";

    /**
     * Reads the database's side. Call it after the position was read, which is then never beyond the original's WAL. Roll an
     * open transaction back afterwards.
     */
    public static CopyCheck read(Connection connection, TailraceConfig config) throws SQLException {
        String systemId = Sql.isTrue(connection, "SELECT has_function_privilege('pg_control_system()', 'EXECUTE')")
                // SQL has it signed, and the replication protocol unsigned. They differ for clusters created from 2038.
                ? Sql.one(
                        connection,
                        "SELECT system_identifier FROM pg_control_system()",
                        row -> Long.toUnsignedString(row.getLong(1)))
                : "";
        Optional<String> mixedData =
                DataOrigin.doubt(connection, config.source().tables());
        try {
            return read(connection, config, systemId, mixedData);
        } catch (SQLException e) {
            if (!INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())) {
                throw e;
            }
            return new CopyCheck(systemId, 0, 0, 0, Slot.HIDDEN, Optional.empty(), config.publication(), mixedData);
        }
    }

    private static CopyCheck read(
            Connection connection, TailraceConfig config, String systemId, Optional<String> mixedData)
            throws SQLException {
        TableNames tables = config.source().tables();
        return Sql.one(
                connection,
                QUERY,
                row -> new CopyCheck(
                        systemId,
                        row.getLong(1),
                        row.getLong(2),
                        Lsn.parse(row.getString(3)),
                        Slot.valueOf(row.getString(4)),
                        Optional.ofNullable(row.getString(5)),
                        config.publication(),
                        mixedData),
                config.slot(),
                tables.qualified(tables.internalCommand()));
    }

    /**
     * Returns why the database must not work with the namespace's topics, and the fix; empty if it may.
     *
     * @param position as it is stored in Kafka; a damaged one counts as missing
     */
    public Optional<String> doubt(Optional<String> position) {
        return mixedData.or(() -> evidence(position.flatMap(CopyCheck::parse))
                .map(evidence ->
                        "This database may be a copy, because %s. %s. If it replaces the original, start its engine,"
                                        .formatted(evidence, StartRefused.COPY_ADVICE)
                                + " after tailrace engine recover if tailrace engine check asks for that"));
    }

    /** Whether the position was read from another server, or from this one before its last start. */
    public boolean isOfOtherServerRun(String position) {
        return parse(position)
                .map(Origin::startMicros)
                .filter(start -> start != 0 && start != startMicros)
                .isPresent();
    }

    private Optional<String> evidence(Optional<Origin> position) {
        if (slot == Slot.OF_OTHER_DATABASE) {
            return Optional.of("its replication slot belongs to another database of this server");
        }
        if (lostOwner.filter(name -> !name.equals(publication)).isPresent()) {
            return Optional.of("its tables belong to another namespace or source, whose replication slot it lacks");
        }
        if (position.isEmpty()) {
            return lostOwner.isPresent()
                    ? Optional.of("its tables have no replication slot, and Kafka has no position for them")
                    : Optional.empty();
        }
        Origin origin = position.get();
        if (!systemId.isEmpty() && !systemId.equals(origin.systemId())) {
            return Optional.of(
                    "the topics were filled from another database cluster, with system id " + origin.systemId());
        }
        if (origin.startMicros() == startMicros || slot == Slot.STREAMED || slot == Slot.HIDDEN) {
            return Optional.empty();
        }
        if (slot == Slot.MISSING) {
            return Optional.of("it lacks the replication slot from which the topics were filled");
        }
        if (Lsn.compare(origin.commitLsn(), walEnd) > 0) {
            return Optional.of("the topics were filled from WAL that it does not have");
        }
        return origin.startMicros() != 0 && origin.readUpToMs() > startMicros / 1_000
                ? Optional.of("another server has filled the topics since this one was started")
                : Optional.empty();
    }

    /** @param startMicros 0 in the position of a recovery or of an earlier release */
    private record Origin(String systemId, long startMicros, long commitLsn, long readUpToMs) {}

    private static Optional<Origin> parse(String position) {
        try {
            PositionJson json = PositionJson.parse(position, Field.SYSTEM_ID);
            return Optional.of(new Origin(
                    json.text(Field.SYSTEM_ID),
                    json.number(Field.SERVER_START_MICROS),
                    json.lsn(Field.COMMIT_LSN),
                    json.number(Field.READ_UP_TO_MS)));
        } catch (IllegalArgumentException damaged) {
            return Optional.empty();
        }
    }
}

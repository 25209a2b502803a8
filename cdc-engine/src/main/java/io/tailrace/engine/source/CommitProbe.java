package io.tailrace.engine.source;

import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.engine.preflight.SourceState;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.Lsn;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks in the slot for the last transaction that the engine has read. A server that was started from a copy of the
 * data directory has the same system id, timeline and slot, and soon the same LSNs and transaction ids. But it lacks a
 * commit of that microsecond at that place.
 *
 * <pre>
 * server                               slot                   the transaction
 * has run since the position           any                    is not looked for
 * was restarted, or has crashed        at the position        is not looked for if the slot has confirmed it
 *                                      fell back              is found
 * copy taken after the transaction     either                 the same: nothing was lost
 * copy taken before the transaction    before it              is missing
 * was promoted                         any                    is not looked for: the timeline's history decides
 * </pre>
 *
 * <p>A position that a recovery or an older release wrote has no commit time, and is trusted. Decoding does not move
 * the slot, but needs it idle.
 */
public record CommitProbe(SourceConnections connections, PreflightCheck preflight) {

    private static final Logger LOG = LoggerFactory.getLogger(CommitProbe.class);

    /** The SQL state if an engine streams from the slot. */
    public static final String SLOT_IN_USE = "55006";

    /** The publication is newer than a change, the slot is invalid, WAL is missing. Other checks report these. */
    private static final List<String> UNREADABLE_SLOT = List.of("42704", "55000", "58P01");

    private static final String TIMED_OUT = "57014";

    /** The server spools a whole peek: {@code temp_file_limit} was exceeded, or the disk is full. */
    private static final List<String> NO_ROOM = List.of("53400", "53100");

    private static final long MICROS_FROM_1970_TO_2000 = 946_684_800_000_000L;

    /** A commit of pgoutput has 'C', flags (1 byte), two LSNs (8 each) and microseconds since 2000 (8). */
    private static final String PEEK = """
            SELECT count(*), coalesce(bool_or(is_commit AND beyond), false),
                   coalesce(bool_or(is_commit AND (beyond OR lsn = resume) AND substr(data, 19, 8) = int8send(?)), false)
              FROM pg_logical_slot_peek_binary_changes(?, ?::pg_lsn, nullif(?::int, 0),
                       'proto_version', '1', 'publication_names', quote_ident(?), 'messages', 'true'),
                   (SELECT ?::pg_lsn AS resume) p,
                   LATERAL (SELECT get_byte(data, 0) = ascii('C') AS is_commit, lsn > resume AS beyond) c""";

    /** @param passed whether a commit after the position's {@code commitLsn} was decoded */
    private record Peek(long changes, boolean passed, boolean found) {}

    /**
     * Returns the facts, with the mark that the commit is missing if it is.
     *
     * @param timeout for each decoding, which takes as long as the start of a stream; zero for none
     */
    SourceState verify(SourceState facts, WalPosition position, Duration timeout) throws SQLException {
        if (!isNeeded(facts, position)) {
            return facts;
        }
        LOG.info(
                "PostgreSQL was started since the last position; checking that it has the WAL that was read: slot={}",
                preflight.slotName());
        try (Connection connection = connections.openSql("tailrace-engine-" + preflight.slotName())) {
            connection.setNetworkTimeout(Runnable::run, 0);
            Sql.run(connection, "SET statement_timeout = " + timeout.toMillis());
            long confirmedLsn = facts.slot().orElseThrow().confirmedLsn();
            return isMissing(connection, position, confirmedLsn) ? facts.withoutLastCommit() : facts;
        }
    }

    /** Whether only decoding can tell if this server has the WAL that the position was read from. */
    private boolean isNeeded(SourceState facts, WalPosition position) {
        if (position.history().lastCommitMicros() == 0
                || position.history().serverStartMicros() == facts.server().startMicros()
                || !position.systemId().equals(facts.systemId())
                || position.timeline() != facts.timeline()
                || facts.inRecovery()
                || Lsn.compare(position.commitLsn(), facts.flushLsn()) > 0) {
            return false;
        }
        return facts.slot()
                .filter(actual ->
                        actual.plugin().equals("pgoutput") && actual.database().equals(preflight.database()))
                .map(actual -> Lsn.compare(actual.confirmedLsn(), position.commitLsn()))
                .filter(order -> order < 0 || (order == 0 && position.txId() != WalPosition.NO_TRANSACTION))
                .isPresent();
    }

    /** @param confirmedLsn where the slot stood when {@link #isNeeded} was decided */
    private boolean isMissing(Connection connection, WalPosition position, long confirmedLsn) throws SQLException {
        try {
            if (find(connection, position)) {
                return false;
            }
        } catch (SQLException e) {
            if (UNREADABLE_SLOT.contains(String.valueOf(e.getSQLState()))) {
                return false;
            }
            if (TIMED_OUT.equals(e.getSQLState())) {
                throw new SQLException(
                        "slot %s was not decoded in time, so a restored snapshot cannot be ruled out. The server may be waiting for a standby of synchronized_standby_slots. An engine repeats this check at its start, without a limit"
                                .formatted(preflight.slotName()),
                        TIMED_OUT,
                        e);
            }
            if (NO_ROOM.contains(String.valueOf(e.getSQLState()))) {
                throw new SQLException(
                        "slot %s cannot be checked for a restored snapshot, because the server has no room to decode it: %s. Free disk space, or lift the limit until the engine has started: ALTER ROLE <source.user> SET temp_file_limit = -1"
                                .formatted(preflight.slotName(), e.getMessage()),
                        e.getSQLState(),
                        e);
            }
            throw e;
        }
        String unmoved = "SELECT confirmed_flush_lsn = ?::pg_lsn FROM pg_replication_slots WHERE slot_name = ?";
        if (!Sql.isTrue(connection, unmoved, Lsn.format(confirmedLsn), preflight.slotName())) {
            throw new SQLException("slot " + preflight.slotName() + " was moved while it was checked", SLOT_IN_USE);
        }
        return true;
    }

    private boolean find(Connection connection, WalPosition position) throws SQLException {
        Peek peek = peek(connection, position, position.commitLsn(), 0);
        if (position.txId() == WalPosition.NO_TRANSACTION) {
            return peek.found();
        }
        // The transaction is the next to commit, at an unknown LSN. The server stops after the transaction, or the
        // message outside one, that reaches the limit. So it does not decode the backlog.
        for (long limit = peek.changes() + 1; ; limit = 2 * peek.changes()) {
            peek = peek(connection, position, SlotBacklog.END_OF_WAL, limit);
            if (peek.passed() || peek.changes() < limit) {
                return peek.found();
            }
        }
    }

    private Peek peek(Connection connection, WalPosition position, long upToLsn, long limit) throws SQLException {
        return Sql.one(
                connection,
                PEEK,
                row -> new Peek(row.getLong(1), row.getBoolean(2), row.getBoolean(3)),
                position.history().lastCommitMicros() - MICROS_FROM_1970_TO_2000,
                preflight.slotName(),
                Lsn.format(upToLsn),
                limit,
                preflight.publicationName(),
                Lsn.format(position.commitLsn()));
    }
}

package io.tailrace.engine.source;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.record.Sha256;
import io.tailrace.postgres.Sql;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The exclusive right to stream from a replication slot, held as a session advisory lock in the source database. An
 * engine without the lease must use neither the slot nor the transactional id, because {@code initTransactions()} would
 * fence the holder.
 *
 * <p>The server ends the session, and with it the lock, after {@link #IDLE_TIMEOUT} without activity. The holder pings
 * every {@link #PING_INTERVAL}. A paused or disconnected holder therefore loses the lease even if its TCP connection
 * looks alive, and notices at its next ping. Until then it is harmless, because its successor has fenced its producer
 * and terminated its stream.
 *
 * <p>Thread-safe.
 */
public final class SlotLease implements AutoCloseable {

    /** The lease expires after this time without a ping. With a takeover, a frozen holder then costs under 15 s. */
    public static final Duration IDLE_TIMEOUT = Duration.ofSeconds(8);

    /** Several pings fit into the timeout, so one slow response does not lose the lease. */
    static final Duration PING_INTERVAL = Duration.ofSeconds(1);

    /** A refused engine in a restart loop holds the lease briefly on each attempt. */
    private static final Duration ACQUIRE_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration ACQUIRE_INTERVAL = Duration.ofMillis(200);

    private static final Logger LOG = LoggerFactory.getLogger(SlotLease.class);

    private final Connection connection;
    private final BackgroundLoop pinger;
    private final CompletableFuture<Throwable> lost = new CompletableFuture<>();

    private SlotLease(Connection connection, String slot) {
        this.connection = connection;
        this.pinger = BackgroundLoop.every(
                "tailrace-lease-" + slot,
                PING_INTERVAL,
                this::ping,
                bug -> LOG.warn("Unexpected error while renewing the lease; retrying: slot={}", slot, bug));
        pinger.startAfter(PING_INTERVAL);
    }

    /**
     * Polls for the lease over one reused session. It does not block on the lock, because a waiting statement holds
     * back vacuum. Not thread-safe.
     */
    public static final class Candidate implements AutoCloseable {

        private final SourceConnections connections;
        private final String slot;
        private @Nullable Connection pollingSession;

        public Candidate(SourceConnections connections, String slot) {
            this.connections = Objects.requireNonNull(connections);
            this.slot = Objects.requireNonNull(slot);
        }

        /**
         * Acquires the lease if it is free.
         *
         * @return empty if another session holds the lease
         */
        public Optional<SlotLease> tryAcquire() throws SQLException {
            Connection session = pollingSession;
            if (session != null) {
                try {
                    return tryAcquire(session);
                } catch (SQLException ended) {
                    // The session may have timed out while this process was paused, so try a new one.
                    LOG.debug(
                            "The database session in which this engine waits for the slot's lock has ended; reconnecting: slot={}",
                            slot,
                            ended);
                    close();
                }
            }
            session = connections.openSql("tailrace-lease-" + slot);
            pollingSession = session;
            try {
                // Set before locking, so that the lock is never held without a timeout.
                Sql.run(
                        session,
                        "SET idle_session_timeout = " + IDLE_TIMEOUT.toMillis() + "; SET statement_timeout = 10000");
                return tryAcquire(session);
            } catch (SQLException e) {
                close();
                throw e;
            }
        }

        @Override
        public void close() {
            SourceConnections.closeQuietly(pollingSession);
            pollingSession = null;
        }

        private Optional<SlotLease> tryAcquire(Connection session) throws SQLException {
            if (!Sql.isTrue(session, "SELECT pg_try_advisory_lock(?)", lockKey(slot))) {
                return Optional.empty();
            }
            // The lease now owns the session, and closes it only after everything else has stopped.
            pollingSession = null;
            connections.exemptFromAbort(session);
            return Optional.of(new SlotLease(session, slot));
        }
    }

    /**
     * Acquires the lease for an operator's verb.
     *
     * @throws StartRefused if an engine keeps it
     */
    public static SlotLease acquire(SourceConnections connections, String slot) throws SQLException {
        Deadline deadline = Deadline.after(ACQUIRE_TIMEOUT);
        try (Candidate candidate = new Candidate(connections, slot)) {
            while (true) {
                Optional<SlotLease> lease = candidate.tryAcquire();
                if (lease.isPresent()) {
                    return lease.get();
                }
                if (deadline.isExpired()) {
                    throw new StartRefused(
                            heldMessage(slot, describeHolder(connections, slot).orElse("its lease is held")));
                }
                LockSupport.parkNanos(ACQUIRE_INTERVAL.toNanos());
            }
        }
    }

    /** Tells an operator that a verb needs the lease. */
    public static String heldMessage(String slot, String holder) {
        return "An engine runs for slot %s (%s). Stop all engines of this slot, including standbys, which would take over"
                .formatted(slot, holder);
    }

    /** Describes the session that holds a slot's lease; empty if there is none or this role may not see it. */
    public static Optional<String> describeHolder(SourceConnections connections, String slot) throws SQLException {
        String query = """
                SELECT format('PostgreSQL backend %s, a client at %s, connected since %s',
                           a.pid, coalesce(host(a.client_addr) || ':' || a.client_port, 'a local socket'), a.backend_start)
                  FROM pg_locks l JOIN pg_stat_activity a ON a.pid = l.pid
                 WHERE l.locktype = 'advisory' AND l.granted AND l.objsubid = 1
                   AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
                   AND l.classid::bigint << 32 | l.objid::bigint = ?
                """;
        try (Connection connection = connections.openSql("tailrace-lease-" + slot)) {
            return Sql.first(connection, query, row -> row.getString(1), lockKey(slot));
        }
    }

    /** Completes with the cause when the lease is lost. Does not complete on {@link #close}. */
    public CompletionStage<Throwable> lost() {
        return lost;
    }

    /**
     * Verifies that the lease is still held. Call it just before an action that would disturb another holder.
     *
     * @throws SQLException if the lease is lost or the database does not respond
     */
    public void verifyHeld() throws SQLException {
        try {
            touchSession();
        } catch (SQLException e) {
            Throwable cause = lost.getNow(e);
            throw new SQLException(
                    ("The lease on the slot is lost (%s). That happens if this process pauses or cannot reach the database"
                                    + " for %d s. It is safe to try again")
                            .formatted(cause.getMessage(), IDLE_TIMEOUT.toSeconds()),
                    e.getSQLState(),
                    cause);
        }
    }

    /** The lock is held as long as the session is alive. */
    private void touchSession() throws SQLException {
        Sql.run(connection, "SELECT 1");
    }

    /** Releases the lease. If the database is unreachable, the lease expires instead. */
    @Override
    public void close() {
        pinger.stopNow();
        SourceConnections.closeQuietly(connection);
    }

    /** The advisory lock key, which all engines of a slot share. Advisory locks, like slots, belong to one database. */
    static long lockKey(String slot) {
        byte[] hash = Sha256.bytes("tailrace engine lease " + slot);
        return ByteBuffer.wrap(hash).getLong();
    }

    private void ping() {
        try {
            touchSession();
        } catch (SQLException e) {
            if (!pinger.isStopped()) {
                lost.complete(e);
            }
            pinger.stop();
        }
    }
}

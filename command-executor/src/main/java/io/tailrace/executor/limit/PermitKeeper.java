package io.tailrace.executor.limit;

import io.tailrace.contract.Health;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.AdvisoryLocks;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs a {@link Limiter} with the database. It has a session of its own, because workers can exhaust the pool, and
 * because the session's advisory lock shows that this executor is alive. One thread uses it; any may read its health.
 *
 * <table>
 * <caption>Crash points</caption>
 * <tr><th>event</th><th>result</th></tr>
 * <tr><td>the process dies</td><td>others get its permits after its term; those of a rate count as spent</td></tr>
 * <tr><td>it freezes, or its host vanishes</td><td>the same, once the server has ended the idle session</td></tr>
 * <tr><td>an answer is lost</td><td>starts are counted twice</td></tr>
 * <tr><td>it has no session for over a term</td><td>it starts nothing, but others no longer count its runs</td></tr>
 * </table>
 */
final class PermitKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(PermitKeeper.class);

    /** The database is called this often even without asks, to renew the permits and to learn who else needs them. */
    static final Duration HEARTBEAT = Duration.ofMillis(100);

    private static final Duration MIN_REST = Duration.ofMillis(5);
    private static final Duration BUSY_PAUSE = Duration.ofMillis(15);
    private static final Duration IDLE_PAUSE = Duration.ofMillis(500);
    private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(10);
    private static final String LOCK_TIMEOUT = "55P03";

    private final UUID executor = UUID.randomUUID();
    private final SyncHealth health = new SyncHealth();
    private final Sessions sessions;
    private final PermitTable table;
    private final Limiter limiter;
    private final Duration longestRun;

    private @Nullable Connection session;
    private long generation;
    private boolean hasPresence;
    private long syncedAtNanos = System.nanoTime() - HEARTBEAT.toNanos();

    /** @param longestRun how long a run can last after its executor has fallen silent */
    PermitKeeper(SourceConfig source, PermitTable table, Limiter limiter, Duration longestRun) {
        this.sessions = Sessions.of(source, SessionPurpose.WORKER)
                .named("tailrace limits")
                .socketTimeout(SOCKET_TIMEOUT);
        this.table = table;
        this.limiter = limiter;
        this.longestRun = longestRun;
    }

    /** Syncs if that is due, and returns the pause before the next step. */
    Duration step(StopSignal stop) {
        long start = System.nanoTime();
        try {
            sync(connect());
        } catch (SQLException error) {
            // After a lock timeout the call is rolled back, and the session still shows that this executor is alive.
            if (!LOCK_TIMEOUT.equals(error.getSQLState())) {
                disconnect();
            }
            LOG.debug("Failed to sync the permits of the limits; will retry", error);
            health.onFailure(
                    Duration.ofNanos(System.nanoTime() - start),
                    SafeText.singleLine(String.valueOf(error.getMessage())));
            stop.sleep(HEARTBEAT);
            return Duration.ZERO;
        }
        // Unlike the pause, no waiting row ends this. It leaves the database's lock to the other executors.
        stop.sleep(Duration.ofNanos(
                Math.min(HEARTBEAT.toNanos(), Math.max(MIN_REST.toNanos(), System.nanoTime() - start))));
        return limiter.isIdle() ? IDLE_PAUSE : BUSY_PAUSE;
    }

    private void sync(Connection connection) throws SQLException {
        Limiter.Sync sync = limiter.nextSync();
        if (sync.asks().isEmpty() && sync.sentAtNanos() - syncedAtNanos < HEARTBEAT.toNanos()) {
            return;
        }
        // A former session may still have the lock, or another executor tests it. Syncing without it is safe.
        hasPresence = hasPresence || PermitTable.tryLockPresence(connection, executor);
        try {
            limiter.onAnswer(sync, table.sync(connection, executor, generation, sync.asks(), sync.term()));
        } catch (SQLException error) {
            limiter.onFailure(sync);
            throw error;
        }
        syncedAtNanos = sync.sentAtNanos();
        health.onAnswer(Duration.ofNanos(System.nanoTime() - syncedAtNanos));
    }

    Health health() {
        return health.health();
    }

    private Connection connect() throws SQLException {
        Connection connection = session;
        if (connection == null) {
            connection = sessions.open();
            session = connection;
            generation++;
            AdvisoryLocks.expireAfter(connection, longestRun.plusSeconds(2));
        }
        return connection;
    }

    /** Gives the permits back, once the workers have stopped. */
    void finish() {
        Connection connection = session;
        try {
            if (connection != null) {
                for (List<PermitTable.Ask> asks : limiter.lastAsks().stream()
                        .gather(Gatherers.windowFixed(SyncInterval.MAX_ASKS))
                        .toList()) {
                    table.sync(connection, executor, generation, asks, SyncInterval.MIN_TERM);
                }
            }
        } catch (SQLException error) {
            LOG.debug("Failed to return the permits of the limits; other executors will reclaim them", error);
        } finally {
            disconnect();
        }
    }

    private void disconnect() {
        Connection connection = session;
        session = null;
        hasPresence = false;
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (SQLException error) {
            LOG.debug("The session for the limits had already ended", error);
        }
    }
}

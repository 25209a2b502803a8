package io.tailrace.operations;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Caches at most one idle JDBC connection to each source database for the web console, because a login costs the server
 * more than most reads. Thread-safe.
 */
public final class ConsoleConnections implements AutoCloseable {

    /** An unused console holds no connection after this time, and a used one follows a failover. */
    private static final Duration LIFETIME = Duration.ofMinutes(1);

    private static final int CHECK_TIMEOUT_SECONDS = 2;

    private final ScheduledExecutorService timer = Daemons.timer("tailrace-console-connections", 1);
    private final Map<String, Session> idle = new HashMap<>();

    private record Session(Connection connection, Deadline expiry) {

        void close() {
            try {
                connection.close();
            } catch (SQLException alreadyBroken) {
                // The session has only read.
            }
        }
    }

    /** Like {@link OperatorDatabase#forConsole}, but with the connections of this object. */
    public OperatorDatabase database(SourceConfig source) {
        return new OperatorDatabase(source, new OperatorDatabase.Connector() {
            @Override
            public <T> T use(OperatorDatabase.SqlCallback<T> work) throws SQLException {
                Session session = acquire(source);
                boolean isKept = false;
                try {
                    T result = work.apply(session.connection());
                    session.connection().setAutoCommit(true);
                    session.connection().setReadOnly(false);
                    isKept = keep(source.name(), session);
                    return result;
                } finally {
                    if (!isKept) {
                        session.close();
                    }
                }
            }
        });
    }

    private Session acquire(SourceConfig source) throws SQLException {
        Optional<Session> kept = take(source.name());
        if (kept.isPresent() && kept.get().connection().isValid(CHECK_TIMEOUT_SECONDS)) {
            return kept.get();
        }
        kept.ifPresent(Session::close);
        Connection connection = Sessions.of(source, SessionPurpose.CONSOLE).openMigrated();
        return new Session(connection, Deadline.after(LIFETIME));
    }

    private synchronized Optional<Session> take(String source) {
        return Optional.ofNullable(idle.remove(source));
    }

    private synchronized boolean keep(String source, Session session) {
        if (timer.isShutdown() || session.expiry().isExpired() || idle.putIfAbsent(source, session) != null) {
            return false;
        }
        var _ = timer.schedule(() -> expire(source, session), session.expiry().remainingNanos(), TimeUnit.NANOSECONDS);
        return true;
    }

    @SuppressWarnings("ReferenceEquality") // A connection behind a pooler is a proxy.
    private synchronized void expire(String source, Session session) {
        if (session == idle.get(source)) {
            idle.remove(source);
            session.close();
        }
    }

    @Override
    public synchronized void close() {
        timer.shutdownNow();
        idle.values().forEach(Session::close);
        idle.clear();
    }
}

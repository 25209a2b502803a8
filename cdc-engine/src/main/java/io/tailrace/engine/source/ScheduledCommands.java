package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads when the scheduled commands with an ordering key fall due, and writes the heartbeats for them. One thread may scan
 * while another writes heartbeats, and any may call {@link #cancelScan}.
 */
public final class ScheduledCommands {

    /**
     * A command that is overdue or beyond the horizon counts as due now. One with a place is on a lane, and waits for no
     * mark. No index has the due time, so this reads the table.
     */
    private static final String DUE_TIMES = """
            SELECT DISTINCT ceil(extract(epoch FROM CASE WHEN due BETWEEN now() AND now() + ? * interval '1 ms'
                                                         THEN due ELSE now() END) * 1000 / ?)::bigint
              FROM %s c, LATERAL (SELECT coalesce(c.not_before, c.run_at)) AS scheduled(due)
             WHERE c.status = 'PENDING' AND c.ordering_key IS NOT NULL AND c.place IS NULL
               AND due > least(c.created_at, now()) AND isfinite(due)""";

    private final SourceConnections connections;
    private final String applicationName;
    private final String dueTimesQuery;
    private final String heartbeatQuery;
    private @Nullable Connection forHeartbeats;
    private volatile @Nullable Connection forScan;

    ScheduledCommands(SourceConnections connections, String applicationName, TableNames tables, String heartbeat) {
        this.connections = connections;
        this.applicationName = applicationName;
        this.dueTimesQuery = DUE_TIMES.formatted(tables.qualified(tables.internalCommand()));
        this.heartbeatQuery = heartbeat + ", floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint AS written";
    }

    /** Returns the distinct due times in epoch milliseconds, rounded up to a step. */
    public List<Long> dueTimes(Duration horizon, long stepMillis) throws SQLException {
        try (Connection connection = connections.openWithoutTimeout(applicationName)) {
            forScan = connection;
            // A policy that would hide rows makes the query fail instead.
            Sql.run(connection, "SET row_security = off");
            return Sql.list(
                    connection, dueTimesQuery, row -> row.getLong(1) * stepMillis, horizon.toMillis(), stepMillis);
        } finally {
            forScan = null;
        }
    }

    /** Ends a call of {@link #dueTimes}. */
    public void cancelScan() {
        Connection connection = forScan;
        if (connection != null) {
            SourceConnections.abort(connection);
        }
    }

    /** Returns the database's time before the heartbeat's commit, in epoch milliseconds. The connection stays open. */
    public long writeHeartbeat() throws SQLException {
        if (forHeartbeats == null) {
            forHeartbeats = connections.openSql(applicationName);
        }
        return Sql.one(forHeartbeats, heartbeatQuery, row -> row.getLong("written"));
    }

    public void disconnect() {
        SourceConnections.closeQuietly(forHeartbeats);
        forHeartbeats = null;
    }
}

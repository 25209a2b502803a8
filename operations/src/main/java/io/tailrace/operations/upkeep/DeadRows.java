package io.tailrace.operations.upkeep;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Dead commands that are given up: DEAD becomes CANCELLED, and nothing can requeue them any more. A row that somebody has locked, to
 * requeue it, is left alone. On a connection that commits by itself.
 */
public final class DeadRows {

    private static final String OLD = """
            UPDATE ONLY %1$s d SET status = 'CANCELLED', completed_at = clock_timestamp(), hold = NULL
            WHERE d.status = 'DEAD' AND NOT d.halts AND d.ctid = ANY (ARRAY(
                SELECT c.ctid FROM ONLY %1$s c WHERE c.ctid > ?::tid AND c.ctid < ?::tid
                    AND c.status = 'DEAD' AND NOT c.halts AND c.failed_at < clock_timestamp() - ? * interval '1 millisecond'
                    LIMIT %2$s FOR UPDATE SKIP LOCKED))""";

    private final String table;

    public DeadRows(TableNames names) {
        this.table = names.qualified(names.internalCommand());
    }

    /**
     * Gives up those that failed last so long ago, but for those at which their keys stop.
     *
     * @return rows
     */
    public long giveUpOlderThan(Connection connection, Duration age, Waiting waiting) throws SQLException {
        AtomicLong rows = new AtomicLong();
        Sweep.over(connection, table, waiting, stretch -> {
            String sql = OLD.formatted(stretch.table(), Sweep.ROWS);
            int changed = Sql.run(connection, sql, stretch.after(), stretch.before(), age.toMillis());
            rows.addAndGet(changed);
            // What is changed is not found again: the stretch is asked from its beginning until nothing is left.
            return changed == Sweep.ROWS ? Optional.of(stretch.after()) : Optional.empty();
        });
        return rows.get();
    }
}

package io.tailrace.benchmarks.harness;

import io.tailrace.localservers.harness.SqlRunner;
import java.sql.Connection;
import java.sql.SQLException;

/** Reads how many bytes of WAL a server has produced. */
final class WalPosition {

    private WalPosition() {}

    static long of(Connection connection) throws SQLException {
        return SqlRunner.list(connection, "SELECT pg_current_wal_insert_lsn() - '0/0'", row -> row.getLong(1))
                .getFirst();
    }
}

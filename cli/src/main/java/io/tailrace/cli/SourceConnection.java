package io.tailrace.cli;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.Purpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;

/** One connection to the configured database. */
final class SourceConnection {

    private SourceConnection() {}

    static Connection open(SourceConfig source) throws SQLException {
        return Sessions.of(source, Purpose.SCHEMA).open();
    }
}

package io.tailrace.schema;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;

/** Compares an application's connection with that of its migration tool. Public for the starters only. Stateless. */
public final class Logins {

    private Logins() {}

    /** An advisory lock conflicts only within one database of one server, whatever the addresses look like. */
    public static boolean isSameDatabase(Connection own, Connection other) throws SQLException {
        if (!other.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
            return false;
        }
        String tryLock = "SELECT WHERE pg_catalog.pg_try_advisory_xact_lock(%s)"
                .formatted(UUID.randomUUID().getLeastSignificantBits());
        boolean autoCommit = own.getAutoCommit();
        own.setAutoCommit(false);
        try {
            return SchemaJdbc.exists(own, tryLock) && !SchemaJdbc.exists(other, tryLock);
        } finally {
            own.rollback();
            own.setAutoCommit(autoCommit);
        }
    }

    public static String role(Connection connection) throws SQLException {
        return SchemaJdbc.first(connection, "SELECT current_user", row -> row.getString(1))
                .orElseThrow();
    }
}

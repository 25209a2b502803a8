package io.tailrace.executor.claim;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Describes a SQL error without its message, in which a trigger may have quoted a row's secrets. */
public final class RedactedSqlError {

    private RedactedSqlError() {}

    /** Returns the SQLSTATE and the violated constraint, if any, as log fields. */
    public static String describe(SQLException error) {
        String constraint = constraintOf(error);
        return "sqlState=" + error.getSQLState() + (constraint == null ? "" : " constraint=" + constraint);
    }

    private static @Nullable String constraintOf(SQLException error) {
        ServerErrorMessage serverError = error instanceof PSQLException server ? server.getServerErrorMessage() : null;
        return serverError == null ? null : serverError.getConstraint();
    }
}

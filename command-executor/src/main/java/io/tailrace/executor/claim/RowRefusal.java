package io.tailrace.executor.claim;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Describes a SQL error without its message, in which a trigger may have quoted a row's secrets. */
public final class RowRefusal {

    private RowRefusal() {}

    /** Returns the SQLSTATE and the violated constraint, if any, as log fields. */
    public static String of(SQLException error) {
        String constraint = constraintOf(error);
        return "sqlState=" + error.getSQLState() + (constraint == null ? "" : " constraint=" + constraint);
    }

    private static @Nullable String constraintOf(SQLException error) {
        ServerErrorMessage said = error instanceof PSQLException server ? server.getServerErrorMessage() : null;
        return said == null ? null : said.getConstraint();
    }
}

package io.tailrace.operations.work;

import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.work.RowActions.ActionResult;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Set;
import java.util.UUID;

/** Stores and reads the cancellations of running commands, in the caller's transaction.  */
public final class CancelRequests {

    /** Follows the state of a command that has a request. */
    public static final String NOTE = "cancellation requested, will not be retried";

    private static final String MAY_CALL =
            "SELECT coalesce(has_function_privilege(to_regprocedure(?)::oid, 'EXECUTE'), false)";

    private CancelRequests() {}

    /** Cancels a pending command. If it is running, it is not retried. */
    public static Cancellation request(Connection connection, TableNames tables, UUID id) throws SQLException {
        String result = RowActions.call(connection, tables.qualified("request_cancel"), id);
        return result.equals("REQUESTED")
                ? new Cancellation(ActionResult.RUNNING, true)
                : new Cancellation(ActionResult.valueOf(result), false);
    }

    /** Returns those of the commands that are pending and will not be retried. Finds none if the role may not ask. */
    public static Set<UUID> among(Connection connection, TableNames tables, Collection<UUID> ids) throws SQLException {
        String function = tables.qualified("is_cancel_requested");
        if (ids.isEmpty() || !Sql.isTrue(connection, MAY_CALL, function + "(uuid)")) {
            return Set.of();
        }
        return Set.copyOf(Sql.list(
                connection,
                "SELECT id FROM unnest(?::uuid[]) AS id WHERE " + function + "(id)",
                row -> row.getObject(1, UUID.class),
                connection.createArrayOf("uuid", ids.toArray())));
    }
}

package io.tailrace.operations.rename;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;

/** Runs the statements of {@code tailrace subscriptions rename} in a session of the simulation. */
public final class SimulatedRename {

    private static final String OTHER = "renamed";

    private SimulatedRename() {}

    /** Renames the subscription and then renames it back, because the simulation knows only one name. */
    public static void run(Connection connection, String subscription) throws SQLException {
        rename(connection, subscription, OTHER);
        rename(connection, OTHER, subscription);
        connection.commit();
    }

    private static void rename(Connection connection, String from, String to) throws SQLException {
        new SubscriptionRows(connection, TableNames.DEFAULT, from).handOverTo(to, _ -> {});
        Sql.run(connection, "DELETE FROM tailrace.delivery WHERE subscription = ?", from);
    }
}

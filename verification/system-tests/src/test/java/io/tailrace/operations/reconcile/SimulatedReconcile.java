package io.tailrace.operations.reconcile;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;

/** Runs the statements of {@code tailrace reconcile} in a session of the simulation, which has a clock of its own. */
public final class SimulatedReconcile {

    private SimulatedReconcile() {}

    public static void run(SourceConfig source, Connection connection) throws SQLException {
        CommandReconciler reconciler = new CommandReconciler(source, false);
        reconciler.send(connection, Sql.list(connection, reconciler.findQuery(), row -> row.getObject(1, UUID.class)));
        connection.commit();
    }
}

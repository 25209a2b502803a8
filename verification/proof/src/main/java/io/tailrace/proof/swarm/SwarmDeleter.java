package io.tailrace.proof.swarm;

import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.child.SwarmMain;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/** Deletes commands with plain SQL, whatever their state. Such a DELETE waits for the running handlers. Not thread-safe. */
record SwarmDeleter(Connection connection, SwarmLedger ledger, Random random) {

    private static final String DEADLOCK = "40P01";

    private static final int BACKLOG_ROWS = 96;
    private static final int BACKLOG_KEYS = 8;

    /** Quick and slow rows alternate, so that the DELETE meets completed, running and queued commands. */
    private static final int SLOW_MS = 100;

    /** A backlog that has not begun by then is deleted as it is. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private record Deleted(String id, String status, String name) {}

    /** Deletes a command, and sometimes also the finished commands of its key. */
    boolean deleteRow(String id) throws SQLException {
        String finished =
                " OR completed_at IS NOT NULL AND ordering_key = (SELECT key FROM proof_swarm WHERE id = '%s')"
                        .formatted(id);
        return delete("id = '%s'".formatted(id) + (random.nextBoolean() ? finished : ""));
    }

    /** Gives a new tenant a backlog, and deletes it while it runs. The handlers of other rows are too quick to be met. */
    boolean deleteTenant() throws SQLException {
        String tenant = "leaving-" + random.nextInt(Integer.MAX_VALUE);
        String name = SwarmMain.name(false, false, random.nextInt(8) == 0);
        connection.setAutoCommit(false);
        for (int i = 0; i < BACKLOG_ROWS; i++) {
            UUID id = new UUID(random.nextLong(), random.nextLong());
            var script = new SwarmMain.Script(0, 0, false, false, (i / BACKLOG_KEYS) % 2 == 0 ? 0 : SLOW_MS);
            SwarmRow row = new SwarmRow(id, name, tenant + "/" + (i % BACKLOG_KEYS), tenant, script);
            row.insertCommand(connection, 0);
            ledger.add(row, Topics.COMMANDS, true);
        }
        connection.setAutoCommit(true);
        String effects = "SELECT FROM proof_swarm_effect WHERE tenants[1] = '%s'".formatted(tenant);
        Wait.until(
                PATIENCE,
                10,
                () -> SqlRunner.list(connection, effects, _ -> true).size() > BACKLOG_ROWS / 3);
        return delete("tenant_id = '%s'".formatted(tenant));
    }

    private boolean delete(String condition) throws SQLException {
        ledger.adoptOtherCommands();
        String sql = "DELETE FROM tailrace.internal_command WHERE " + condition + " RETURNING id, status, command_name";
        List<Deleted> deleted;
        try {
            deleted = SqlRunner.list(
                    connection, sql, row -> new Deleted(row.getString(1), row.getString(2), row.getString(3)));
        } catch (SQLException e) {
            if (DEADLOCK.equals(e.getSQLState())) {
                return false;
            }
            throw e;
        }
        for (Deleted row : deleted) {
            if (row.status().equals("COMPLETED")) {
                continue;
            }
            if (row.name().startsWith(SwarmMain.HOOKED_PREFIX)) {
                // The DELETE does not wait for a request that is under way.
                ledger.needNotRun(row.id());
                ledger.mayBeOvertaken(row.id());
            } else {
                ledger.mustNotRun(row.id());
            }
        }
        return !deleted.isEmpty();
    }
}

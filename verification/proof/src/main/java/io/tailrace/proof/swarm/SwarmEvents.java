package io.tailrace.proof.swarm;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.work.RowActions;
import io.tailrace.operations.work.RowActions.ActionResult;
import io.tailrace.proof.child.SwarmMain;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

/** Acts on the oldest event that waits in a subscription, as {@code commands} does. Each method returns whether it has. */
record SwarmEvents(Connection connection, SwarmLedger ledger, SourceConfig source) {

    private record Event(String subscription, UUID id, boolean isWebhook) {}

    private static final String OLDEST = """
            SELECT subscription, id, starts_with(name, '%s') FROM tailrace.delivery JOIN proof_swarm ON id = event_id
            WHERE status = 'PENDING' AND place IS NOT NULL ORDER BY n LIMIT 1""".formatted(SwarmMain.HOOKED_PREFIX);

    boolean runNow() throws SQLException {
        for (Event event : oldest()) {
            if (RowActions.run(source, false, rows -> rows.runNow(event.subscription(), event.id()))
                    == ActionResult.OK) {
                return true;
            }
        }
        return false;
    }

    boolean cancel() throws SQLException {
        for (Event event : oldest()) {
            if (RowActions.run(source, false, rows -> rows.cancel(event.subscription(), event.id()))
                            .result()
                    == ActionResult.OK) {
                ledger.eventCancelled(event.id(), event.isWebhook());
                return true;
            }
        }
        return false;
    }

    private List<Event> oldest() throws SQLException {
        return SqlRunner.list(
                connection,
                OLDEST,
                row -> new Event(row.getString(1), row.getObject(2, UUID.class), row.getBoolean(3)));
    }
}

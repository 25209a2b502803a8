package io.tailrace.proof.swarm;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.work.LeaseAdmin;
import io.tailrace.proof.child.SwarmMain;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;

/** Ends the leases of commands and events, as {@code end-lease} does. Each method returns whether it has ended any. */
record SwarmLeases(Connection connection, SwarmLedger ledger, SourceConfig source) {

    private static final String LEASED = """
            SELECT channel, id
            FROM (SELECT subscription AS channel, event_id AS id, event_name AS name, status, claim_token, claimed_until
                  FROM tailrace.delivery
                  UNION ALL
                  SELECT 'commands', id, command_name, status, claim_token, claimed_until FROM tailrace.internal_command) r
            WHERE claimed_until > now() AND status = 'PENDING' AND (%s)""";

    /** A request that has had its effect cannot take another after its repetition, so its living holder may be fenced. */
    private static final String HAS_EFFECT = "id IN (SELECT id FROM proof_swarm_effect)";

    private static final String IS_LOST_NAME = "name = '%s'".formatted(SwarmMain.LOST);

    /** The time limit of these requests is 61 minutes. One that has had no answer for 20 s has lost its executor. */
    private static final String IS_LOST = "%s AND (%s OR claimed_until < now() + '60 min 40 s')"
            .formatted(IS_LOST_NAME, WorkTable.COMMANDS.sql(TableNames.DEFAULT).fill("${awaits_lost_request r}"));

    /** Ends those whose end cannot double an effect, even while the executors run. */
    boolean endHarmless() throws SQLException {
        return end(HAS_EFFECT + " OR " + IS_LOST);
    }

    /** Ends those that would outlast the run. */
    boolean endLost() throws SQLException {
        return end(IS_LOST);
    }

    /** @param all false leaves those that expire soon */
    boolean endAfterKill(boolean all) throws SQLException {
        return end(all ? "true" : IS_LOST_NAME);
    }

    private boolean end(String condition) throws SQLException {
        boolean isDone = false;
        for (var row : SqlRunner.list(
                connection,
                LEASED.formatted(condition),
                each -> Map.entry(each.getString(1), each.getObject(2, UUID.class)))) {
            if (new LeaseAdmin(source).end(row.getKey(), row.getValue()).isPresent()) {
                ledger.leaseEnded(row.getValue());
                isDone = true;
            }
        }
        return isDone;
    }
}

package io.tailrace.system.simulation;

import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.claim.RowTable;
import io.tailrace.executor.claim.SharedClaim;
import io.tailrace.executor.queue.DueRecord;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** The ways in which a worker claims and completes a row. The record's offset chooses one, so a scenario repeats. */
enum SimulatedTransaction {
    ALONE,
    SHARED;

    static SimulatedTransaction of(DueRecord record) {
        return values()[(int) (record.offset() % values().length)];
    }

    /** Claims the row alone. Checks that a shared claim would take it only if it may run. */
    Claim claim(RowTable table, Connection connection, DueRecord record) throws SQLException {
        boolean mayShare = false;
        if (this == SHARED) {
            mayShare = table.claimMany(connection, List.of(record.row()))
                    .take(record.row(), record.name())
                    .isPresent();
            connection.rollback();
        }
        Claim claim = table.claim(connection, record.row());
        if (mayShare && claim.verdict() != Claim.Verdict.RUN) {
            throw new IllegalStateException("a shared claim takes a row that is " + claim.verdict());
        }
        return claim;
    }

    /** Returns false if the claim is lost. */
    boolean completeAndCommit(RowTable table, Connection connection, Claim claim) throws SQLException {
        return this == SHARED ? completeShared(table, connection, claim) : table.completeAndCommit(connection, claim);
    }

    private static boolean completeShared(RowTable table, Connection connection, Claim alone) throws SQLException {
        ClaimRequest request = alone.request();
        connection.rollback();
        SharedClaim shared = table.claimMany(connection, List.of(request));
        Optional<Claim> taken = shared.take(request, alone.name());
        if (taken.isEmpty()) {
            connection.rollback();
            return table.completeAndCommit(connection, table.claim(connection, request));
        }
        boolean isCompleted = shared.complete(List.of(taken.get()));
        connection.commit();
        return isCompleted;
    }
}

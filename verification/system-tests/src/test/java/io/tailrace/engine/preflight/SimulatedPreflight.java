package io.tailrace.engine.preflight;

import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.engine.preflight.SourceState.Owner;
import io.tailrace.engine.preflight.SourceState.Slot;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Publication;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Runs the engine's start-up checks against the simulation's real publication. Server, slot and topics are always
 * reported as healthy.
 */
public final class SimulatedPreflight {

    private static final TableNames TABLES = TableNames.DEFAULT;

    private static final long LSN = 8;

    private final Ownership owner;
    private final PreflightCheck preflight;
    private WalPosition position;

    /** The first check ties the position to the publication. */
    public SimulatedPreflight(Ownership owner) {
        this.owner = owner;
        this.preflight = new PreflightCheck(owner.namespace(), "shop", owner.slot(), owner.publication(), TABLES);
        this.position = WalPosition.initial("system", 1, owner.slot(), LSN);
    }

    /** Returns the problems that stop the engine, or an empty list if it may continue. */
    public List<Problem> check(Connection connection) throws SQLException {
        SourceState facts = new SourceState(
                "system",
                1,
                List.of(),
                LSN,
                false,
                "logical",
                60_000,
                Optional.of(new Slot("logical", "pgoutput", "shop", LSN, Optional.empty(), "reserved", "")),
                Publication.read(connection, owner.publication()),
                Optional.of(
                        new Owner(owner.namespace(), owner.slot(), owner.publication(), Optional.empty(), true, "")),
                Optional.empty(),
                SourceState.TransactionStatus.COMMITTED,
                List.of(),
                new SourceState.ServerRun(0, false));
        connection.commit();
        PreflightResult assessment = preflight.assess(facts, Optional.of(position), "events", "commands");
        if (assessment.problems().isEmpty()) {
            position = assessment.resumePosition().orElseThrow();
        }
        return assessment.problems();
    }
}

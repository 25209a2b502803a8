package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.source.Preflight.Problem;
import io.tailrace.engine.source.SourceFacts.Owner;
import io.tailrace.engine.source.SourceFacts.Slot;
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
    private final Preflight preflight;
    private Position position;

    /** The first check ties the position to the publication. */
    public SimulatedPreflight(Ownership owner) {
        this.owner = owner;
        this.preflight = new Preflight(owner.namespace(), "shop", owner.slot(), owner.publication(), TABLES);
        this.position = Position.seed("system", 1, owner.slot(), LSN);
    }

    /** Returns the problems that stop the engine, or an empty list if it may continue. */
    public List<Problem> check(Connection connection) throws SQLException {
        SourceFacts facts = new SourceFacts(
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
                SourceFacts.TransactionStatus.COMMITTED);
        connection.commit();
        Assessment found = preflight.assess(facts, Optional.of(position), "events", "commands");
        if (found.problems().isEmpty()) {
            position = found.next().orElseThrow();
        }
        return found.problems();
    }
}

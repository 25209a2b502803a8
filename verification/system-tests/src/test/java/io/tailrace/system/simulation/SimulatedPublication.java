package io.tailrace.system.simulation;

import io.tailrace.contract.record.RecordKind;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.engine.preflight.SimulatedPreflight;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import io.tailrace.schema.Ownership;
import io.tailrace.system.simulation.GuaranteeViolation.Guarantee;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Simulates an administrator who alters the real publication or the partitions of the outbox. The operator runs a
 * recovery only if the engine refuses to continue, so rows that are skipped unnoticed count as lost.
 */
final class SimulatedPublication {

    private static final String ALTER = "ALTER PUBLICATION <name> ";

    /** A change, the statement that undoes it, and the rows that the server skips in between. */
    enum Alteration {
        WITHOUT_OUTBOX(ALTER + "DROP TABLE tailrace.outbox", ALTER + "ADD TABLE tailrace.outbox", true, false),
        WITHOUT_COMMANDS(
                ALTER + "DROP TABLE tailrace.internal_command",
                ALTER + "ADD TABLE tailrace.internal_command",
                false,
                true),
        FILTERED(
                ALTER + "SET TABLE tailrace.outbox WHERE (false), tailrace.internal_command",
                ALTER + "SET TABLE tailrace.outbox, tailrace.internal_command",
                true,
                false),
        WITHOUT_INSERT(ALTER + "SET (publish = '')", ALTER + "SET (publish = 'insert')", true, true),
        BY_PARTITION(
                ALTER + "SET (publish_via_partition_root = false)",
                ALTER + "SET (publish_via_partition_root = true)",
                true,
                false),
        DROPPED(
                "DROP PUBLICATION <name>",
                "CREATE PUBLICATION <name> FOR TABLE tailrace.outbox, tailrace.internal_command"
                        + " WITH (publish = 'insert', publish_via_partition_root = true)",
                true,
                true),
        NEW_PARTITION(
                "CREATE TABLE tailrace.outbox_2999 PARTITION OF tailrace.outbox FOR VALUES FROM ('2999-01-01') TO ('3000-01-01')",
                "DROP TABLE tailrace.outbox_2999",
                false,
                false);

        private final String change;
        private final String undo;
        private final boolean skipsEvents;
        private final boolean skipsCommands;

        Alteration(String change, String undo, boolean skipsEvents, boolean skipsCommands) {
            this.change = change;
            this.undo = undo;
            this.skipsEvents = skipsEvents;
            this.skipsCommands = skipsCommands;
        }
    }

    private final SimulatedDatabase database;
    private final Ownership owner;
    private @Nullable SimulatedPreflight preflight;
    private @Nullable Alteration current;
    private boolean wasIncomplete;
    private @Nullable List<Problem> problems = List.of();

    SimulatedPublication(SimulatedDatabase database, Ownership owner) {
        this.database = database;
        this.owner = owner;
    }

    /** Undoes the previous alteration first. */
    void alter(Alteration next) throws SQLException {
        if (preflight == null) {
            preflight = new SimulatedPreflight(owner);
            problems = null;
            refusesEngine();
        }
        undo();
        run(next.change);
        current = next;
        wasIncomplete |= next.skipsEvents || next.skipsCommands;
    }

    void undo() throws SQLException {
        if (current != null) {
            run(current.undo);
            current = null;
        }
    }

    private void run(String statement) throws SQLException {
        database.queryAtAnyTime(statement.replace("<name>", owner.publication()));
        problems = null;
    }

    /** Whether the server skips a row that commits now. Control messages need no publication. */
    boolean skips(TopicRecord record) {
        RecordKind kind = record.headers().kind().orElseThrow();
        return current != null
                && (kind == RecordKind.EVENT
                        ? current.skipsEvents
                        : kind == RecordKind.COMMAND && current.skipsCommands);
    }

    /** The engine checks only when it next publishes, so it may never see an alteration that was undone. */
    boolean refusesEngine() throws SQLException {
        if (preflight == null) {
            return false;
        }
        if (problems == null) {
            problems = preflight.check(database.connection());
        }
        if (!problems.isEmpty() && !wasIncomplete) {
            throw new GuaranteeViolation(
                    Guarantee.DONE_IN_TIME,
                    "the engine refuses to continue although the publication was always complete: " + problems);
        }
        return !problems.isEmpty();
    }

    /** The operator restores the publication, and runs a recovery if the engine is still refused. */
    void recover(SimulatedEngine engine) throws SQLException {
        undo();
        if (refusesEngine()) {
            engine.recover();
            preflight = null;
            wasIncomplete = false;
        }
    }
}

package io.tailrace.proof.swarm;

import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Reason;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.SwarmMain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The contracts of the swarm's events, and one event that violates its contract, which shows that the router checks
 * them. They mark no secret and encode nothing, so only the router reads them. Thread-safe.
 */
public final class SwarmContracts {

    /** Describes {@link SwarmMain.Script}. */
    private static final String SCHEMA = """
            {
              "type": "object",
              "required": ["fail", "downUntil", "rejects"],
              "additionalProperties": false,
              "properties": {
                "fail": {"type": "integer", "minimum": 0},
                "downUntil": {"type": "integer"},
                "rejects": {"type": "boolean"},
                "snoozes": {"type": "boolean"},
                "workMs": {"type": "integer"}
              }
            }""";

    private static final UUID VIOLATION_ID = new UUID(0, 1);

    /** No round uses this key, and the operator acts only on owed rows and on the dead letters of handlers. */
    private static final String VIOLATION_KEY = "violation";

    private SwarmContracts() {}

    /** Writes a contract for each event name, and returns the directory. */
    public static Path writeTo(Path directory) throws IOException {
        Files.createDirectories(directory);
        List<Boolean> both = List.of(false, true);
        for (boolean isLimited : both) {
            write(directory, SwarmMain.hookedName(isLimited));
            for (boolean stopsKey : both) {
                for (boolean shares : both) {
                    write(directory, SwarmMain.name(isLimited, stopsKey, shares));
                }
            }
        }
        return directory;
    }

    private static void write(Path directory, String name) throws IOException {
        Files.writeString(directory.resolve(name + ".v1.schema.json"), SCHEMA);
    }

    /** The handler would accept this payload, so the ledger finds an effect if the router lets it pass. */
    static void insertViolation(Connection connection, SwarmLedger ledger) throws SQLException {
        String name = SwarmMain.name(false, false, false);
        SwarmRow row = new SwarmRow(VIOLATION_ID, name, VIOLATION_KEY, null, new SwarmMain.Script(-1, 0, false));
        row.insertEvent(connection);
        ledger.add(row, SwarmMain.SUBSCRIPTION, false);
        ledger.mustNotRun(VIOLATION_ID.toString());
    }

    /** Waits for the violation's dead letter, because the router's one retry can outlast a single round. */
    static void addCheck(Testbed testbed, Runnable supervise, ProofResult verdict) {
        DeadLetterAdmin deadLetters =
                new DeadLetterAdmin(testbed.childSettings().config());
        DeadLetterFilter filter = DeadLetterFilter.ofRows(Set.of(VIOLATION_ID.toString()));
        boolean isRefused = Wait.until(testbed.timeout, 500, () -> {
            supervise.run();
            return deadLetters.listWithoutPayloads(Topics.EVENTS, filter).stream()
                    .anyMatch(letter -> letter.reason().equals(Reason.CONTRACT_VIOLATED.text()));
        });
        verdict.addViolations("swarmUnchecked", isRefused ? 0 : 1);
        if (!isRefused) {
            verdict.addExamples(List.of("swarmUnchecked: no dead letter names the contract of row " + VIOLATION_ID));
        }
    }
}

package io.tailrace.proof.swarm;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.SwarmMain;
import java.sql.SQLException;
import java.time.Clock;

/**
 * A subscription that is deployed after the last round, and reads all events from the beginning. It must handle the
 * outbox's events that are owed, and no erased event. It runs in this JVM, because it is never killed.
 */
final class LateSubscription {

    private static final String IS_OWN_EVENT =
            "channel <> 'commands' AND NOT starts_with(key, '" + SwarmSender.KEY_PREFIX + "')";

    /** A key's last event shows that its erased events have been read. No other subscription takes that name. */
    private static final String PREPARE = """
            CREATE TABLE proof_swarm_late (id uuid NOT NULL);
            CREATE TABLE proof_swarm_last AS SELECT gen_random_uuid() AS id, key FROM proof_swarm WHERE erased AND %s GROUP BY key;
            INSERT INTO tailrace.outbox (id, event_name, ordering_key) SELECT id, 'swarm.last', key FROM proof_swarm_last""".formatted(IS_OWN_EVENT);

    private static final String MISSING = """
            SELECT id FROM proof_swarm WHERE owed AND %s UNION SELECT id FROM proof_swarm_last
            EXCEPT SELECT id FROM proof_swarm_late""".formatted(IS_OWN_EVENT);

    private static final String ERASED =
            "SELECT concat_ws(' ', key, id) FROM proof_swarm JOIN proof_swarm_late USING (id) WHERE erased";

    private LateSubscription() {}

    /** Runs the subscription until it has caught up. */
    static void addChecks(Testbed testbed, SwarmLedger ledger, Runnable supervise, ProofResult verdict)
            throws SQLException {
        testbed.log("Adding a subscription that reads all events");
        testbed.sql.execute(PREPARE);
        Handlers handlers = Handlers.builder().add(new Recorder(SwarmMain.LATE)).build();
        try (CommandExecutor executor = new CommandExecutor(
                SwarmMain.lateConfig(testbed.childSettings()),
                handlers,
                new SimpleMeterRegistry(),
                Clock.systemUTC())) {
            executor.start();
            testbed.awaitZero("SELECT count(*) FROM (" + MISSING + ") missing", supervise);
        }
        ledger.addCheck(verdict, "swarmLateMissing", MISSING);
        ledger.addCheck(verdict, "swarmErasedHandled", ERASED);
    }

    private record Recorder(String subscription) implements EventHandler {

        @Override
        public Result handle(EventContext event) throws SQLException {
            SqlRunner.execute(event.connection(), "INSERT INTO proof_swarm_late VALUES (?)", event.id());
            return Result.success();
        }
    }
}

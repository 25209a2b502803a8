package io.tailrace.proof.router;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.KillSettings;
import io.tailrace.proof.ProofAbortedException;
import io.tailrace.proof.ProofProcess;
import io.tailrace.proof.ProofReplayer;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.ChildSettings;
import io.tailrace.proof.child.RouterChildSettings;
import io.tailrace.proof.child.ScriptedHandler;
import io.tailrace.proof.delivery.DeliveryFindings;
import io.tailrace.proof.load.EnumCounts;
import io.tailrace.proof.load.RowInserter;
import io.tailrace.proof.load.WriterPool;
import io.tailrace.proof.router.TopicObserver.ObservedState;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Crash test of the router: injects kills and outages under load, blocks a hot key, replays all dead letters, then
 * checks every record. The control run also counts the records of aborted transactions, as a consumer without {@code
 * read_committed} does, to show that the checks find duplicates.
 */
public final class RouterProof {

    /** The wait after the last row, in which a duplicate would arrive. */
    private static final long QUIET_MS = 1_000;

    /** A router checks a destination's size limit every second. */
    private static final long LIMIT_NOTICED_MS = 2_500;

    /** Longer than a row's retry budget, and shorter than a router's session. */
    private static final long BROKER_PAUSE_MS =
            RouterChildSettings.RETRY_BUDGET.plus(ChildSettings.SESSION_TIMEOUT).toMillis() / 2;

    /** Kills beyond the requested number, for faults that a busy machine missed. */
    private static final int MAX_EXTRA_KILLS = 5;

    private static final List<String> DELETED_TOPICS = List.of(RouterChildSettings.topic(RouterChildSettings.DELETED));

    private final Clock clock = Clock.systemUTC();
    private final EnumCounts<RouterFaults.Point> kills = new EnumCounts<>(RouterFaults.Point.class);
    private final KillSettings settings;
    private final Testbed testbed;
    private final EventInserter events;
    private final RouterProofNames names;
    private final TopicObserver observer;
    private final ProofReplayer replays;
    private final RouterProofAdmin admin;
    private final RouterPair routers;

    private RouterProof(KillSettings settings, Testbed testbed, EventInserter events) {
        this.settings = settings;
        this.testbed = testbed;
        this.events = events;
        names = new RouterProofNames(testbed.config.topicNames());
        observer = new TopicObserver(testbed, names);
        replays = new ProofReplayer(testbed, "tailrace prove router");
        testbed.startEngine();
        admin = new RouterProofAdmin(testbed);
        admin.createTopics();
        routers = new RouterPair(testbed);
    }

    /** @throws ProofAbortedException if a wait times out or the run is cancelled */
    public static ProofResult run(
            KillSettings settings, Path directory, Consumer<String> progress, BooleanSupplier cancelled)
            throws IOException, SQLException {
        try (Testbed testbed = new Testbed(directory, progress, cancelled);
                Connection connection = testbed.sql.connect()) {
            connection.setAutoCommit(false);
            return new RouterProof(
                            settings, testbed, new EventInserter(connection, new RowInserter(RowInserter.PROOF_WRITER)))
                    .run();
        }
    }

    private ProofResult run() throws SQLException {
        RouterFaults faults = new RouterFaults(testbed, routers, admin, events, observer, settings, clock);
        Handlers handlers = Handlers.of(new ScriptedHandler.Plain());
        try (CommandExecutor executor =
                        new CommandExecutor(testbed.config, handlers, new SimpleMeterRegistry(), clock);
                TopicObserver.Reader reader = observer.read(names.observedTopics())) {
            executor.start();
            testbed.log("Started two routers and an executor");
            Set<String> deleted = deleteDestination();
            testbed.log("Deleted a destination topic for the duration of the kills");
            killUnderLoad(faults);
            admin.recreateDestination();
            try (TopicObserver.Reader recreatedReader = observer.read(DELETED_TOPICS)) {
                awaitOutcomes(false);
                testbed.log("Kills finished and destination recreated; testing a blocked hot key");
                OtherKeysLatency latency = new HotKeyTrial(events, observer, testbed).measure();
                routers.deploy(routers.routes().asRepaired());
                Wait.millis(LIMIT_NOTICED_MS);
                replayAndWait(Topics.EVENTS);
                testbed.sql.execute(ScriptedHandler.REPAIR_SQL);
                replayAndWait(Topics.COMMANDS);
                awaitOutcomes(true);
                Wait.millis(QUIET_MS);
                recreatedReader.finish();
                reader.finish();
                if (settings.isControl()) {
                    observer.rereadUncommitted(RouterChildSettings.topic(RouterChildSettings.SHOP));
                }
                testbed.log("Checking the results");
                RouterChecker checker = new RouterChecker(
                        RouterTablesSnapshot.read(testbed.sql), observer.all(), testbed.config.topicNames());
                ProofResult result =
                        checkResults(checker, faults.excused(), latency).toResult(settings.seed(), kills);
                result.expectNonZero(
                        "rewinds", faults.rewinds(), "Kafka forgot no commit, so rewound offsets are untested.");
                result.addVerification(testbed.verify(routers.routesConfig()), deleted);
                return result;
            }
        }
    }

    /** Delivers to a destination, reads it, deletes it, and waits until both routers have noticed. Returns its events. */
    private Set<String> deleteDestination() throws SQLException {
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            ids.add(events.insert(RouterProofNames.DELETED, RouterProofNames.BEFORE_OUTAGE + i));
        }
        events.commit();
        try (TopicObserver.Reader reader = observer.read(DELETED_TOPICS)) {
            testbed.requireInTime(
                    observer.await(ObservedState.DELIVERED, ids),
                    "the router did not deliver the crash test's first rows");
            reader.finish();
        }
        routers.running().forEach(ProofProcess::mark);
        admin.deleteDestination();
        routers.running().forEach(router -> router.awaitReportSinceMark(Health.State.WAITING.name()));
        return Set.copyOf(ids);
    }

    private void killUnderLoad(RouterFaults faults) throws SQLException {
        try (WriterPool writers = new WriterPool(testbed.sql, settings.seed())) {
            RouterWorkload.start(writers);
            for (int i = 1; i <= settings.kills() + (hasMissedAFault(faults) ? MAX_EXTRA_KILLS : 0); i++) {
                writers.allow(RouterWorkload.ROWS_PER_KILL);
                RouterFaults.Point point = faults.inject();
                kills.add(point);
                testbed.log("%d of %d kills, the last one at %s".formatted(i, settings.kills(), EnumCounts.key(point)));
                if (i == (settings.kills() + 1) / 2) {
                    writers.allow(RouterWorkload.ROWS_PER_KILL);
                    testbed.broker.process().pause();
                    Wait.millis(BROKER_PAUSE_MS);
                    testbed.broker.process().resume();
                    testbed.log("Broker resumed after a pause");
                    // The next kill hits the replayed rows on their way. Large ones get through, others fail again.
                    admin.raiseSizeLimit();
                    replays.replayAll(Topics.EVENTS);
                }
                writers.requireHealthy();
                testbed.requireNotCancelled(i, settings.kills());
            }
            writers.finish();
        }
    }

    private boolean hasMissedAFault(RouterFaults faults) {
        Map<String, Long> hits = kills.byKey();
        return settings.kills() >= hits.size() && (hits.containsValue(0L) || faults.rewinds() == 0);
    }

    /** The last replay, after the causes are fixed. It refuses the rows with an invalid name. */
    private void replayAndWait(String channel) {
        List<String> replayed = replays.replayAll(channel).stream()
                .map(row -> row.letter().rowId())
                .toList();
        if (!observer.await(ObservedState.DELIVERED, replayed)) {
            testbed.print("Some replayed rows were not delivered within %d s".formatted(testbed.timeout.toSeconds()));
        }
    }

    /** Waits until every due row is delivered or a dead letter. Rows that time out are later counted as missing. */
    private void awaitOutcomes(boolean withStoppingKeys) throws SQLException {
        List<String> ids = RouterTablesSnapshot.read(testbed.sql).dueIds(withStoppingKeys);
        if (!observer.await(ObservedState.FINISHED, ids)
                || !Wait.until(testbed.timeout, 100, () -> testbed.pendingCommands() == 0)) {
            int missing =
                    ids.size() - observer.latest(ObservedState.FINISHED, ids).size();
            testbed.print("Rows did not finish within %d s; %d are neither delivered nor dead letters"
                    .formatted(testbed.timeout.toSeconds(), missing));
        }
    }

    private RouterFindings checkResults(RouterChecker checker, Set<String> excused, OtherKeysLatency latency)
            throws SQLException {
        List<String> replayed = replays.replayedIds(Topics.EVENTS);
        List<String> effects = testbed.sql.texts("SELECT command_id FROM proof_effect ORDER BY n");
        DeliveryFindings rows =
                checker.checkEvents(replayed).plus(checker.checkEffects(effects, replays.replayedIds(Topics.COMMANDS)));
        DeliveryFindings copies = checker.checkAuditCopies(replayed)
                .plus(checker.checkLegacyCopies(replayed))
                .plus(checker.checkDispatches(clock));
        return new RouterFindings(
                rows,
                copies,
                checker.unexpectedAttempts(excused),
                latency,
                checker.coverage(effects, replays.unfinished()));
    }
}

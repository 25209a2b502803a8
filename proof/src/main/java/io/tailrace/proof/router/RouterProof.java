package io.tailrace.proof.router;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.name.Topics;
import io.tailrace.embedded.harness.Wait;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.operations.deadletter.Replay;
import io.tailrace.proof.Child;
import io.tailrace.proof.KillSettings;
import io.tailrace.proof.Replays;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.Verdict;
import io.tailrace.proof.child.RouterSite;
import io.tailrace.proof.child.Site;
import io.tailrace.proof.child.Worker;
import io.tailrace.proof.history.Findings;
import io.tailrace.proof.load.EnumCounts;
import io.tailrace.proof.load.Inserts;
import io.tailrace.proof.load.Writers;
import io.tailrace.proof.router.Sightings.Of;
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
 * checks every record. The control run uses at-least-once mode, to show that the kills can cause duplicates.
 */
public final class RouterProof {

    /** The wait after the last row, in which a duplicate would arrive. */
    private static final long QUIET_MS = 1_000;

    /** A router checks a destination's size limit every second. */
    private static final long LIMIT_NOTICED_MS = 2_500;

    /** Longer than a row's retry budget, and shorter than a router's session. */
    private static final long BROKER_PAUSE_MS =
            RouterSite.RETRY_BUDGET.plus(Site.SESSION).toMillis() / 2;

    /** Kills beyond the requested number, for points that a busy machine missed. */
    private static final int MAX_EXTRA_KILLS = 5;

    private static final List<String> AWAY = List.of(RouterSite.topic(RouterSite.AWAY));

    private final Clock clock = Clock.systemUTC();
    private final EnumCounts<Strikes.Point> kills = new EnumCounts<>(Strikes.Point.class);
    private final KillSettings settings;
    private final Testbed bed;
    private final Events events;
    private final Names names;
    private final Sightings sightings;
    private final Replays replays;
    private final Cluster cluster;
    private final Pair pair;

    private RouterProof(KillSettings settings, Testbed bed, Events events) {
        this.settings = settings;
        this.bed = bed;
        this.events = events;
        names = new Names(bed.config.topicNames());
        sightings = new Sightings(bed, names);
        replays = new Replays(bed, "tailrace prove router");
        bed.startEngine();
        cluster = new Cluster(bed);
        cluster.createTopics();
        pair = new Pair(bed, settings.guarantee());
    }

    /** @throws ProofStuck if a wait times out or the run is cancelled */
    public static Verdict run(
            KillSettings settings, Path directory, Consumer<String> progress, BooleanSupplier cancelled)
            throws IOException, SQLException {
        try (Testbed bed = new Testbed(directory, settings.patience(), progress, cancelled);
                Connection connection = bed.sql.connect()) {
            connection.setAutoCommit(false);
            return new RouterProof(settings, bed, new Events(connection, new Inserts(Inserts.PROOF))).run();
        }
    }

    private Verdict run() throws SQLException {
        Strikes strikes = new Strikes(bed, pair, cluster, events, sightings, settings, clock);
        Handlers handlers = Handlers.of(new Worker.Plain());
        try (CommandExecutor executor = new CommandExecutor(bed.config, handlers, new SimpleMeterRegistry(), clock);
                Sightings.Reader reader = sightings.read(names.read())) {
            executor.start();
            bed.log("Started two routers and an executor");
            deleteDestination();
            bed.log("Deleted a destination topic for the duration of the kills");
            killUnderLoad(strikes);
            cluster.createAway();
            try (Sightings.Reader away = sightings.read(AWAY)) {
                awaitEnds();
                bed.log("Kills finished and destination recreated; testing a blocked hot key");
                Latency latency = new HotKey(events, sightings, bed).measure();
                pair.deploy(pair.routes().asMended());
                Wait.millis(LIMIT_NOTICED_MS);
                replayAndWait(Topics.EVENTS);
                bed.sql.execute(Worker.MEND);
                replayAndWait(Topics.COMMANDS);
                awaitEnds();
                Wait.millis(QUIET_MS);
                away.finish();
                reader.finish();
                bed.log("Checking the results");
                return judge(strikes.excused(), latency).verdict(settings.seed(), kills);
            }
        }
    }

    /** Delivers to a destination, reads it, deletes it, and waits until both routers have noticed. */
    private void deleteDestination() throws SQLException {
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            ids.add(events.insert(Names.AWAY, Names.BEFORE_OUTAGE + i));
        }
        events.commit();
        try (Sightings.Reader reader = sightings.read(AWAY)) {
            bed.require(sightings.await(Of.DELIVERED, ids), "the first rows were not delivered");
            reader.finish();
        }
        pair.running().forEach(Child::mark);
        cluster.deleteAway();
        pair.running().forEach(router -> router.requireSinceMark(Health.State.WAITING.name()));
    }

    private void killUnderLoad(Strikes strikes) throws SQLException {
        try (Writers writers = new Writers(bed.sql, settings.seed())) {
            Load.start(writers);
            for (int i = 1; i <= settings.kills() + (hasMissedAPoint() ? MAX_EXTRA_KILLS : 0); i++) {
                Strikes.Point point = strikes.strike();
                kills.add(point);
                bed.log("%d of %d kills, the last one at %s".formatted(i, settings.kills(), EnumCounts.key(point)));
                if (i == (settings.kills() + 1) / 2) {
                    bed.broker.process().pause();
                    Wait.millis(BROKER_PAUSE_MS);
                    bed.broker.process().resume();
                    bed.log("Broker resumed after a pause");
                    // The next kill hits the replayed rows on their way. Large ones get through, others fail again.
                    cluster.mend();
                    replays.replayAll(Topics.EVENTS);
                }
                writers.requireHealthy();
                bed.requireNotCancelled(i, settings.kills());
            }
            writers.finish();
        }
    }

    private boolean hasMissedAPoint() {
        Map<String, Long> hits = kills.byKey();
        return !settings.isControl() && settings.kills() >= hits.size() && hits.containsValue(0L);
    }

    /** The last replay, after the causes are fixed. Only rows with an invalid name become dead letters again. */
    private void replayAndWait(String channel) {
        List<Replay.Row> rows = replays.replayAll(channel);
        List<String> valid = rows.stream()
                .filter(row -> !row.letter().name().equals(Names.NO_NAME))
                .map(row -> row.letter().rowId())
                .toList();
        if (sightings.await(Of.DELIVERED, valid)) {
            Wait.until(bed.timeout, 100, () -> replays.deadLetters(channel) >= rows.size() - valid.size());
        } else {
            bed.print("Some replayed rows were not delivered within %d s".formatted(bed.timeout.toSeconds()));
        }
    }

    /** Waits until every due row is delivered or a dead letter. Rows that time out are later counted as missing. */
    private void awaitEnds() throws SQLException {
        List<String> ids = Stored.read(bed.sql).mustEnd();
        if (!sightings.await(Of.ENDED, ids) || !Wait.until(bed.timeout, 100, () -> bed.pendingCommands() == 0)) {
            int nowhere = ids.size() - sightings.of(Of.ENDED, ids).size();
            bed.print("Rows did not finish within %d s; %d are neither delivered nor dead letters"
                    .formatted(bed.timeout.toSeconds(), nowhere));
        }
    }

    private RouterResult judge(Set<String> excused, Latency latency) throws SQLException {
        Judge checker = new Judge(Stored.read(bed.sql), sightings.all(), bed.config.topicNames());
        List<String> replayed = replays.ids(Topics.EVENTS);
        List<String> effects = bed.sql.texts("SELECT command_id FROM proof_effect ORDER BY n");
        Findings rows = checker.events(replayed).and(checker.commands(effects, replays.ids(Topics.COMMANDS)));
        Findings copies = checker.audit(replayed).and(checker.legacy(replayed)).and(checker.due(clock));
        return new RouterResult(
                rows, copies, checker.burned(excused), latency, checker.evidence(effects, replays.unfinished()));
    }
}

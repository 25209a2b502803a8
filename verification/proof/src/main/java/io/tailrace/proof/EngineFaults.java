package io.tailrace.proof;

import io.tailrace.contract.Health;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.child.ChildSettings;
import io.tailrace.proof.child.EngineMain;
import io.tailrace.proof.child.ParentChannel;
import io.tailrace.proof.child.StockDebeziumMain;
import io.tailrace.proof.load.WriterPool;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Runs engine processes up to a chosen step of their work and injects a {@link Fault} there, for the crash test. Not
 * thread-safe.
 */
final class EngineFaults {

    private static final String HEAP = "256m";
    private static final int ROWS_PER_FAULT = 1_000;
    private static final int TRICKLE_ROWS = 200;
    private static final int MAX_OUTAGE_MS = 700;

    /** Small batches end inside a COPY, which is the hard case for a resume. Half of the engines use the default size. */
    private static final List<Integer> BATCH_SIZES = List.of(100, 700, 2048, 2048);

    private final Testbed testbed;
    private final WriterPool writers;
    private final Random random;
    private final Class<?> main;
    /** The engines that outlive a fault: the streaming one, then its standby if it has one. */
    private final List<ProofProcess> survivors = new ArrayList<>();

    private int started;
    private int selfHalts;

    EngineFaults(EngineProofSettings settings, Testbed testbed, WriterPool writers) {
        this.testbed = testbed;
        this.writers = writers;
        this.random = new Random(settings.seed());
        this.main = settings.resume() == ResumeMode.STOCK ? StockDebeziumMain.class : EngineMain.class;
    }

    void archiveClasses() {
        ProofProcess first = testbed.startArchiving(
                "engine-first", main, HEAP, testbed.childSettings(1000).arguments());
        first.awaitReport(ParentChannel.FLOWING);
        first.exit();
    }

    ProofProcess startEngine() {
        ChildSettings settings = testbed.childSettings(BATCH_SIZES.get(random.nextInt(BATCH_SIZES.size())));
        return testbed.start("engine-%04d".formatted(++started), main, HEAP, settings.arguments());
    }

    /** How often an engine halted itself and was restarted. */
    int selfHalts() {
        return selfHalts;
    }

    /** Injects one kind of fault repeatedly, and reports each hit with its number. Afterwards both servers run and no engine does. */
    void inject(EngineProofSettings.Phase phase, BiConsumer<KillPoint, Integer> onHit) throws SQLException {
        Set<KillPoint> points = EnumSet.copyOf(phase.points());
        if (phase.fault() != Fault.ENGINE) {
            // A surviving engine does not search for its position again.
            points.remove(KillPoint.SEARCHING);
            survivors.add(startEngine());
        }
        if (phase.fault() == Fault.ZOMBIE) {
            survivors.get(0).awaitReport(ParentChannel.FLOWING);
            survivors.add(startEngine());
            survivors.get(1).awaitReport(Health.State.STANDBY.name());
        }
        KillPointDeck<KillPoint> deck = KillPointDeck.of(points, random);
        for (int i = 1; i <= phase.kills(); i++) {
            KillPoint point = deck.draw();
            switch (phase.fault()) {
                case ENGINE -> point = killEngine(point);
                case POSTGRES -> killServer(point, testbed.postgres::stopImmediate, testbed.postgres::start);
                case BROKER -> killServer(point, testbed.broker::kill, testbed.broker::start);
                case ZOMBIE -> pauseUntilTakeover(point, i % 2 == 1);
            }
            onHit.accept(point, i);
        }
        survivors.forEach(ProofProcess::kill);
        survivors.clear();
    }

    private KillPoint killEngine(KillPoint point) throws SQLException {
        ProofProcess engine = startEngine();
        runTo(engine, point);
        engine.kill();
        // The engine may have found its position just before the kill.
        return point == KillPoint.SEARCHING && engine.hasReported(ParentChannel.FLOWING) ? KillPoint.RANDOM : point;
    }

    /** The engine is blocked while the server dies. It continues either during the outage or after it. */
    private void killServer(KillPoint point, Runnable kill, Runnable start) throws SQLException {
        ProofProcess engine = runSupervised(each -> runTo(each, point));
        boolean duringOutage = random.nextBoolean();
        kill.run();
        if (duringOutage) {
            unblock(engine, point);
        }
        Wait.millis(random.nextInt(MAX_OUTAGE_MS));
        start.run();
        if (!duringOutage) {
            unblock(engine, point);
        }
    }

    /** Pauses the streaming engine until the standby has taken over, then lets it continue its batch. The two swap roles. */
    private void pauseUntilTakeover(KillPoint point, boolean endLease) throws SQLException {
        ProofProcess zombie = survivors.get(0);
        runTo(zombie, point);
        survivors.forEach(ProofProcess::mark);
        zombie.pause();
        if (endLease) {
            // As the server does when the holder's host is gone. Otherwise the lease expires.
            testbed.sql.execute(
                    "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND granted");
        }
        writers.allow(ROWS_PER_FAULT);
        survivors.get(1).awaitReportSinceMark(Health.State.READY.name());
        writers.allow(ROWS_PER_FAULT);
        Wait.millis(random.nextInt(500));
        zombie.resume();
        unblock(zombie, point);
        runSupervised(engine -> engine.awaitReportSinceMark(Health.State.STANDBY.name()));
        Collections.reverse(survivors);
    }

    private interface EngineAction {
        void run(ProofProcess engine) throws SQLException;
    }

    /** Runs an action on the first survivor. Restarts the engine and the action if the engine halts itself. */
    private ProofProcess runSupervised(EngineAction action) throws SQLException {
        while (true) {
            ProofProcess engine = survivors.getFirst();
            try {
                action.run(engine);
                return engine;
            } catch (ProofAbortedException e) {
                if (!engine.hasHalted()) {
                    throw e;
                }
                selfHalts++;
                survivors.set(0, startEngine());
            }
        }
    }

    /** Returns when the engine is at the point while rows flow. At a step of a batch, the engine is blocked. */
    private void runTo(ProofProcess engine, KillPoint point) throws SQLException {
        writers.allow(ROWS_PER_FAULT);
        if (point.step().isPresent()) {
            engine.blockAt(point.step().get(), 1 + random.nextInt(4), Duration.ofMillis(50), this::trickle);
            // Records given to the producer should sometimes be in flight and sometimes written.
            Wait.millis(random.nextInt(80));
        } else if (point == KillPoint.SEARCHING) {
            engine.awaitReport(ParentChannel.SEARCHING, ParentChannel.FLOWING);
            Wait.millis(random.nextInt(400));
        } else {
            engine.awaitReport(ParentChannel.FLOWING);
            trickle();
            Wait.millis(random.nextInt(600));
        }
    }

    private void trickle() throws SQLException {
        writers.allow(writers.allowance() < TRICKLE_ROWS ? TRICKLE_ROWS : 0);
    }

    private static void unblock(ProofProcess engine, KillPoint point) {
        if (point.step().isPresent()) {
            engine.send(ParentChannel.GO);
        }
    }
}

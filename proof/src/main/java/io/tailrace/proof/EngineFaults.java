package io.tailrace.proof;

import io.tailrace.contract.Health;
import io.tailrace.embedded.harness.Wait;
import io.tailrace.proof.child.EngineMain;
import io.tailrace.proof.child.Parent;
import io.tailrace.proof.child.Site;
import io.tailrace.proof.child.StockMain;
import io.tailrace.proof.load.Writers;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;

/** Runs engines up to a kill point and injects a {@link Fault} there. Not thread-safe. */
final class EngineFaults {

    private static final String HEAP = "256m";
    private static final int ROWS_PER_FAULT = 1_000;
    private static final int TRICKLE_ROWS = 200;
    private static final int LONGEST_OUTAGE_MS = 700;

    /** Small batches end inside a COPY, which is the hard case for a resume. Half of the engines use the default size. */
    private static final List<Integer> BATCH_SIZES = List.of(100, 700, 2048, 2048);

    private final Testbed bed;
    private final Writers writers;
    private final Random random;
    private final Class<?> main;
    /** The engines that outlive a fault: the streaming one, then its standby if it has one. */
    private final List<Child> survivors = new ArrayList<>();

    private int started;
    private int halts;

    EngineFaults(ProofSettings settings, Testbed bed, Writers writers) {
        this.bed = bed;
        this.writers = writers;
        this.random = new Random(settings.seed());
        this.main = settings.resume() == Resume.STOCK ? StockMain.class : EngineMain.class;
    }

    void archiveClasses() {
        Child first =
                bed.startArchiving("engine-first", main, HEAP, bed.site(1000).arguments());
        first.require(Parent.FLOWING);
        first.end();
    }

    Child startEngine() {
        Site site = bed.site(BATCH_SIZES.get(random.nextInt(BATCH_SIZES.size())));
        return bed.start("engine-%04d".formatted(++started), main, HEAP, site.arguments());
    }

    /** How often an engine halted itself and was restarted. */
    int halts() {
        return halts;
    }

    /** Injects one kind of fault repeatedly, and reports each hit with its number. Afterwards both servers run and no engine does. */
    void inject(ProofSettings.Act act, BiConsumer<KillPoint, Integer> onHit) throws SQLException {
        Set<KillPoint> points = EnumSet.copyOf(act.points());
        if (act.fault() != Fault.ENGINE) {
            // A surviving engine does not search for its position again.
            points.remove(KillPoint.SEARCHING);
            survivors.add(startEngine());
        }
        if (act.fault() == Fault.ZOMBIE) {
            survivors.get(0).require(Parent.FLOWING);
            survivors.add(startEngine());
            survivors.get(1).require(Health.State.STANDBY.name());
        }
        Deck<KillPoint> deck = Deck.of(points, random);
        for (int i = 1; i <= act.kills(); i++) {
            KillPoint point = deck.draw();
            switch (act.fault()) {
                case ENGINE -> point = killEngine(point);
                case POSTGRES -> killServer(point, bed.postgres::stopImmediate, bed.postgres::start);
                case BROKER -> killServer(point, bed.broker::kill, bed.broker::start);
                case ZOMBIE -> pauseUntilTakeover(point, i % 2 == 1);
            }
            onHit.accept(point, i);
        }
        survivors.forEach(Child::kill);
        survivors.clear();
    }

    private KillPoint killEngine(KillPoint point) throws SQLException {
        Child engine = startEngine();
        bring(engine, point);
        engine.kill();
        // The engine may have found its position just before the kill.
        return point == KillPoint.SEARCHING && engine.hasReported(Parent.FLOWING) ? KillPoint.RANDOM : point;
    }

    /** The engine is blocked while the server dies. It continues either during the outage or after it. */
    private void killServer(KillPoint point, Runnable kill, Runnable start) throws SQLException {
        Child engine = supervised(each -> bring(each, point));
        boolean duringOutage = random.nextBoolean();
        kill.run();
        if (duringOutage) {
            unblock(engine, point);
        }
        Wait.millis(random.nextInt(LONGEST_OUTAGE_MS));
        start.run();
        if (!duringOutage) {
            unblock(engine, point);
        }
    }

    /** Pauses the streaming engine until the standby has taken over, then lets it continue its batch. The two swap roles. */
    private void pauseUntilTakeover(KillPoint point, boolean endLease) throws SQLException {
        Child zombie = survivors.get(0);
        bring(zombie, point);
        survivors.forEach(Child::mark);
        zombie.pause();
        if (endLease) {
            // As the server does when the holder's host is gone. Otherwise the lease expires.
            bed.sql.execute("SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND granted");
        }
        writers.allow(ROWS_PER_FAULT);
        survivors.get(1).requireSinceMark(Health.State.READY.name());
        writers.allow(ROWS_PER_FAULT);
        Wait.millis(random.nextInt(500));
        zombie.resume();
        unblock(zombie, point);
        supervised(engine -> engine.requireSinceMark(Health.State.STANDBY.name()));
        Collections.reverse(survivors);
    }

    private interface EngineAction {
        void run(Child engine) throws SQLException;
    }

    /** Runs an action on the first survivor. Restarts the engine and the action if the engine halts itself. */
    private Child supervised(EngineAction action) throws SQLException {
        while (true) {
            Child engine = survivors.get(0);
            try {
                action.run(engine);
                return engine;
            } catch (ProofStuck stuck) {
                if (!engine.hasHalted()) {
                    throw stuck;
                }
                halts++;
                survivors.set(0, startEngine());
            }
        }
    }

    /** Returns when the engine is at the point while rows flow. At a step of a batch, the engine is blocked. */
    private void bring(Child engine, KillPoint point) throws SQLException {
        writers.allow(ROWS_PER_FAULT);
        if (point.step().isPresent()) {
            engine.blockAt(point.step().get(), 1 + random.nextInt(4), Duration.ofMillis(50), this::trickle);
            // Records given to the producer should sometimes be in flight and sometimes written.
            Wait.millis(random.nextInt(80));
        } else if (point == KillPoint.SEARCHING) {
            engine.require(Parent.SEARCHING, Parent.FLOWING);
            Wait.millis(random.nextInt(400));
        } else {
            engine.require(Parent.FLOWING);
            trickle();
            Wait.millis(random.nextInt(600));
        }
    }

    private void trickle() throws SQLException {
        writers.allow(writers.allowance() < TRICKLE_ROWS ? TRICKLE_ROWS : 0);
    }

    private static void unblock(Child engine, KillPoint point) {
        if (point.step().isPresent()) {
            engine.send(Parent.GO);
        }
    }
}

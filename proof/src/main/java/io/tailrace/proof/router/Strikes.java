package io.tailrace.proof.router;

import io.tailrace.contract.Health;
import io.tailrace.embedded.harness.Wait;
import io.tailrace.proof.Child;
import io.tailrace.proof.Deck;
import io.tailrace.proof.KillSettings;
import io.tailrace.proof.ProofStuck;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.RouterSite;
import io.tailrace.proof.child.Site;
import io.tailrace.proof.router.Sightings.Of;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Kills one of two routers at a chosen point while rows wait for a retry.
 *
 * <p>Before each kill it writes events that have no route yet, followed by more rows of their keys. It then deploys the
 * route, so that the retry succeeds on whichever router owns the key. A kill point counts only if it was observed. Not
 * thread-safe.
 */
final class Strikes {

    /** Where a router is killed, and when it comes back. */
    enum Point {
        /** It is paused with uncommitted records at a destination. */
        OPEN_TRANSACTION,
        /** A row's failure is committed, and the router comes back after the row's delay. */
        PAST_DELAY,
        /** Within one delay, the other router takes over the waiting rows and this one takes its share back. */
        MID_DELAY,
        /** It is starting after a graceful stop. */
        STARTING,
        /** Any moment while rows flow. */
        RANDOM
    }

    private static final int KEYS = 12;
    private static final int LONGEST_PAUSE_MS = 500;
    private static final int MOST_LOOKS = 200;

    /** Long enough for two rebalances: one after a router's session expires, and one after it rejoins. */
    private static final Duration LONG_WAIT = Site.SESSION.multipliedBy(4);

    private final Testbed bed;
    private final Pair pair;
    private final Cluster cluster;
    private final Events events;
    private final Sightings sightings;
    private final KillSettings settings;
    private final Clock clock;
    private final Random random;
    private final Deck<Point> deck;
    private final Set<String> excused = new HashSet<>();

    Strikes(
            Testbed bed,
            Pair pair,
            Cluster cluster,
            Events events,
            Sightings sightings,
            KillSettings settings,
            Clock clock) {
        this.pair = pair;
        this.cluster = cluster;
        this.bed = bed;
        this.events = events;
        this.sightings = sightings;
        this.settings = settings;
        this.clock = clock;
        this.random = new Random(settings.seed());
        this.deck = Deck.of(EnumSet.allOf(Point.class), random);
    }

    /** Kills one router and waits until both run again. Returns the point that was actually hit. */
    Point strike() throws SQLException {
        int victim = victim();
        Point wanted = deck.draw();
        Point there = strike(wanted, victim);
        pair.requireRunning();
        if (there != wanted && !settings.isControl()) {
            deck.putBack(wanted);
        }
        return there;
    }

    /**
     * Returns the rows whose retry was due before their route was deployed. On a slow machine they correctly become
     * dead letters.
     */
    Set<String> excused() {
        return Set.copyOf(excused);
    }

    private Point strike(Point point, int victim) throws SQLException {
        return switch (point) {
            case OPEN_TRANSACTION -> openTransaction(victim);
            case PAST_DELAY -> pastDelay(victim);
            case MID_DELAY -> midDelay(victim);
            case STARTING -> starting(victim);
            case RANDOM -> random(victim);
        };
    }

    private Point random(int victim) throws SQLException {
        List<String> failing = writeFailing();
        Wait.millis(random.nextInt(LONGEST_PAUSE_MS));
        pair.kill(victim);
        deploy(failing);
        pair.start(victim);
        return Point.RANDOM;
    }

    /** Pauses the router inside a transaction, then kills it. */
    private Point openTransaction(int victim) throws SQLException {
        List<String> failing = writeFailing();
        boolean isOpen = stopWithAnOpenTransaction(victim);
        pair.kill(victim);
        deploy(failing);
        pair.start(victim);
        return isOpen ? Point.OPEN_TRANSACTION : Point.RANDOM;
    }

    private boolean stopWithAnOpenTransaction(int victim) {
        if (settings.isControl()) {
            // At-least-once mode uses no transactions.
            Wait.millis(random.nextInt(LONGEST_PAUSE_MS));
            return false;
        }
        for (int look = 0; look < MOST_LOOKS; look++) {
            pair.get(victim).pause();
            if (cluster.isTransactionOpen()) {
                return true;
            }
            pair.get(victim).resume();
            Wait.millis(random.nextInt(50));
        }
        throw new ProofStuck(
                pair.name(victim) + " was never seen with an open transaction; check that rows are being routed");
    }

    private Point pastDelay(int victim) throws SQLException {
        List<String> failing = writeFailing();
        List<Sighting> notes = awaitFailed(failing);
        pair.kill(victim);
        deploy(failing);
        long over = notes.stream().mapToLong(Sighting::notBefore).max().orElseThrow();
        Wait.millis(over - clock.millis() + random.nextInt(LONGEST_PAUSE_MS));
        pair.start(victim);
        return Point.PAST_DELAY;
    }

    private Point midDelay(int victim) throws SQLException {
        int other = 1 - victim;
        pair.deploy(pair.routes().waiting(LONG_WAIT));
        List<String> failing = writeFailing();
        List<Sighting> notes = awaitFailed(failing);
        pair.kill(victim);
        Child next = pair.prepare(victim);
        cluster.awaitOwned(pair.name(other), pair.name(victim));
        pair.start(victim, next);
        cluster.awaitOwned(pair.name(victim), "");
        pair.requireRunning();
        long firstEnd = notes.stream().mapToLong(Sighting::notBefore).min().orElseThrow();
        boolean isInTime = clock.millis() < firstEnd;
        pair.deploy(pair.routes().waiting(RouterSite.WAIT));
        deploy(failing);
        return isInTime ? Point.MID_DELAY : Point.RANDOM;
    }

    private Point starting(int victim) throws SQLException {
        List<String> failing = writeFailing();
        deploy(failing);
        pair.stop(victim);
        pair.start(victim);
        pair.get(victim).require(Health.State.STARTING.name());
        Wait.millis(random.nextInt(LONGEST_PAUSE_MS));
        boolean hasStarted = pair.kill(victim);
        pair.start(victim);
        return hasStarted ? Point.RANDOM : Point.STARTING;
    }

    /**
     * For several keys, writes a row that only the next deployment can route, and two more rows. Returns the ids of the
     * failing rows.
     */
    private List<String> writeFailing() throws SQLException {
        int deployment = pair.routes().deployment() + 1;
        List<String> failing = new ArrayList<>();
        for (int i = 0; i < KEYS; i++) {
            String key = "later/" + i;
            failing.add(events.insert(Names.later(deployment), key));
            events.insert(Names.SHOP, key);
            events.insert(Names.SHOP, key);
        }
        events.commit();
        return failing;
    }

    private List<Sighting> awaitFailed(List<String> failing) {
        bed.require(sightings.await(Of.FAILED, failing), "rows without a route did not reach the retry topic");
        return sightings.of(Of.FAILED, failing);
    }

    private void deploy(List<String> failing) {
        pair.deploy(pair.routes().next());
        long done = clock.millis();
        sightings.of(Of.FAILED, failing).stream()
                .filter(note -> note.notBefore() <= done)
                .forEach(note -> excused.add(note.id()));
    }

    /** Chooses a router that owns partitions, because only such a router has waiting rows. */
    private int victim() {
        int first = random.nextInt(2);
        return cluster.owned(pair.name(first)) > 0 ? first : 1 - first;
    }
}

package io.tailrace.proof.router;

import io.tailrace.contract.Health;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.KillPointDeck;
import io.tailrace.proof.KillSettings;
import io.tailrace.proof.ProofProcess;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.ChildSettings;
import io.tailrace.proof.child.RouterChildSettings;
import io.tailrace.proof.delivery.DeliveryChecker;
import io.tailrace.proof.router.TopicObserver.ObservedState;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Kills one of two routers at a chosen point while rows wait for a retry.
 *
 * <p>Before each kill it writes events that have no route yet, followed by more rows of their keys. It then deploys the
 * route, so that the retry succeeds on whichever router owns the key. A kill point counts only if it was observed. After
 * some kills, Kafka forgets the killed router's latest commits. Not thread-safe.
 */
final class RouterFaults {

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
    private static final int MAX_PAUSE_MS = 500;
    private static final int MAX_LOOK_GAP_MS = 40;

    /** Long enough for two rebalances: one after a router's session expires, and one after it rejoins. */
    private static final Duration LONG_RETRY_DELAY = ChildSettings.SESSION_TIMEOUT.multipliedBy(4);

    private static final int KILLS_BETWEEN_REWINDS = 2;

    private final Testbed testbed;
    private final RouterPair routers;
    private final RouterProofAdmin admin;
    private final EventInserter events;
    private final TopicObserver observer;
    private final Clock clock;
    private final Random random;
    private final KillPointDeck<Point> deck;
    private final GroupRewinder rewinder;
    private final Set<String> excused = new HashSet<>();
    private int killsUntilRewind;

    /** The retry delay of the next {@link Point#MID_DELAY}. */
    private Duration longDelay = LONG_RETRY_DELAY;

    /** The failing rows of the last {@link Point#MID_DELAY}. */
    private List<String> longDelayed = List.of();

    RouterFaults(
            Testbed testbed,
            RouterPair routers,
            RouterProofAdmin admin,
            EventInserter events,
            TopicObserver observer,
            KillSettings settings,
            Clock clock) {
        this.routers = routers;
        this.admin = admin;
        this.testbed = testbed;
        this.events = events;
        this.observer = observer;
        this.clock = clock;
        this.random = new Random(settings.seed());
        this.deck = KillPointDeck.of(EnumSet.allOf(Point.class), random);
        this.rewinder = new GroupRewinder(testbed);
    }

    /** Kills one router and waits until both run again. Returns the point that was actually hit. */
    Point inject() throws SQLException {
        int victim = chooseVictim();
        Point wanted = deck.draw();
        rewinder.mark(admin.ownedPartitions(routers.name(victim)));
        Point hit = inject(wanted, victim);
        routers.requireRunning();
        if (hit != wanted) {
            deck.putBack(wanted);
        }
        return hit;
    }

    /**
     * Returns the rows whose retry was due before their route was deployed. On a slow machine they correctly become
     * dead letters.
     */
    Set<String> excused() {
        return Set.copyOf(excused);
    }

    /** Counts the kills after which Kafka forgot commits. */
    long rewinds() {
        return rewinder.rewinds();
    }

    private Point inject(Point point, int victim) throws SQLException {
        return switch (point) {
            case OPEN_TRANSACTION -> killInTransaction(victim);
            case PAST_DELAY -> killPastDelay(victim);
            case MID_DELAY -> killMidDelay(victim);
            case STARTING -> killWhileStarting(victim);
            case RANDOM -> killAtRandom(victim);
        };
    }

    private Point killAtRandom(int victim) throws SQLException {
        List<String> failing = writeFailing();
        Wait.millis(random.nextInt(MAX_PAUSE_MS));
        killAndRewind(victim);
        deploy(failing);
        routers.start(victim);
        return Point.RANDOM;
    }

    /** Pauses the router inside a transaction, then kills it. */
    private Point killInTransaction(int victim) throws SQLException {
        List<String> failing = writeFailing();
        pauseInTransaction(victim);
        killAndRewind(victim);
        deploy(failing);
        routers.start(victim);
        return Point.OPEN_TRANSACTION;
    }

    private void pauseInTransaction(int victim) {
        // A router that restores its stores writes nothing, and the restore takes longer with every kill.
        testbed.requireInTime(
                Wait.until(testbed.timeout, 10, () -> !routers.isRestoring(victim) && pauseIfOpen(victim)),
                routers.name(victim) + " was not seen with an open transaction");
    }

    private boolean pauseIfOpen(int victim) {
        Wait.millis(random.nextInt(MAX_LOOK_GAP_MS));
        routers.get(victim).pause();
        if (admin.isTransactionOpen()) {
            return true;
        }
        routers.get(victim).resume();
        return false;
    }

    private Point killPastDelay(int victim) throws SQLException {
        List<String> failing = writeFailing();
        List<RouterOutputRecord> failures = awaitFailed(failing);
        killAndRewind(victim);
        deploy(failing);
        long lastRetryMillis =
                failures.stream().mapToLong(RouterOutputRecord::notBefore).max().orElseThrow();
        Wait.millis(lastRetryMillis - clock.millis() + random.nextInt(MAX_PAUSE_MS));
        routers.start(victim);
        return Point.PAST_DELAY;
    }

    private Point killMidDelay(int victim) throws SQLException {
        int other = 1 - victim;
        // Behind rows that still wait, the keys would fail far apart, and the first would be due before the kill.
        testbed.requireInTime(
                observer.await(ObservedState.FINISHED, longDelayed), "rows were not retried after their delay");
        routers.deploy(routers.routes().withDelay(longDelay));
        long startMillis = clock.millis();
        List<String> failing = writeFailing();
        List<RouterOutputRecord> failures = awaitFailed(failing);
        killAndRewind(victim);
        ProofProcess next = routers.prepare(victim);
        admin.awaitOwned(routers.name(other), routers.name(victim));
        routers.start(victim, next);
        admin.awaitOwned(routers.name(victim), "");
        routers.requireRunning();
        long firstRetryMillis =
                failures.stream().mapToLong(RouterOutputRecord::notBefore).min().orElseThrow();
        boolean isInTime = clock.millis() < firstRetryMillis;
        longDelay = chooseDelay(Duration.ofMillis(clock.millis() - startMillis));
        longDelayed = failing;
        routers.deploy(routers.routes().withDelay(RouterChildSettings.RETRY_DELAY));
        deploy(failing);
        return isInTime ? Point.MID_DELAY : Point.RANDOM;
    }

    /** Follows the machine's speed, but ends before a wait for the delayed rows would time out. */
    private Duration chooseDelay(Duration lastHandover) {
        Duration wanted = Collections.max(List.of(LONG_RETRY_DELAY, lastHandover.multipliedBy(2)));
        return Collections.min(List.of(wanted, testbed.timeout.multipliedBy(2).dividedBy(3)));
    }

    private Point killWhileStarting(int victim) throws SQLException {
        List<String> failing = writeFailing();
        deploy(failing);
        routers.stop(victim);
        routers.start(victim);
        routers.get(victim).awaitReport(Health.State.STARTING.name());
        Wait.millis(random.nextInt(MAX_PAUSE_MS));
        boolean hasStarted = routers.kill(victim);
        routers.start(victim);
        return hasStarted ? Point.RANDOM : Point.STARTING;
    }

    private void killAndRewind(int victim) {
        routers.kill(victim);
        if (killsUntilRewind > 0) {
            killsUntilRewind--;
        } else if (rewinder.rewind()) {
            killsUntilRewind = KILLS_BETWEEN_REWINDS;
        }
    }

    /**
     * For several keys, writes a row that only the next deployment can route, and two more rows. Returns the ids of the
     * failing rows.
     */
    private List<String> writeFailing() throws SQLException {
        int deployment = routers.routes().deployment() + 1;
        List<String> failing = new ArrayList<>();
        for (int i = 0; i < KEYS; i++) {
            // A row whose route comes too late stops its key, which must not hold up the next deployment's rows.
            String key = DeliveryChecker.STOPPING_KEYS + "later/" + deployment + "/" + i;
            failing.add(events.insert(RouterProofNames.routedFrom(deployment), key));
            events.insert(RouterProofNames.SHOP, key);
            events.insert(RouterProofNames.SHOP, key);
        }
        events.commit();
        return failing;
    }

    private List<RouterOutputRecord> awaitFailed(List<String> failing) {
        testbed.requireInTime(
                observer.await(ObservedState.FAILED, failing), "rows without a route did not reach the retry topic");
        return observer.latest(ObservedState.FAILED, failing);
    }

    private void deploy(List<String> failing) {
        routers.deploy(routers.routes().nextDeployment());
        long deployedMillis = clock.millis();
        observer.latest(ObservedState.FAILED, failing).stream()
                .filter(failure -> failure.notBefore() <= deployedMillis)
                .forEach(failure -> excused.add(failure.id()));
    }

    /** Chooses a router that owns partitions, because only such a router has waiting rows. */
    private int chooseVictim() {
        int first = random.nextInt(2);
        return admin.ownedPartitions(routers.name(first)).isEmpty() ? 1 - first : first;
    }
}

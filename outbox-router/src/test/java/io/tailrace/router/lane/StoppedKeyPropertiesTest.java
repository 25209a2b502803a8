package io.tailrace.router.lane;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.RowState;
import io.tailrace.router.lane.LaneEvent.Kind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;

/**
 * Compares an event lane with a list model under random failures, outages, operator actions and crashes. The
 * printed seed reproduces a failure.
 */
class StoppedKeyPropertiesTest {

    private static final LaneKey LANE = LaneKey.of("events", "shop/shop", "k", "-");
    private static final RawRecord RECORD = new RawRecord("t", 0, 0, null, null, Headers.empty());

    /**
     * With halt-key, rows are delivered once and in order. A dead row blocks later rows until it is replayed, skipped
     * or discarded.
     */
    @Property(tries = 60)
    void noRowOvertakesStoppedRow(@ForAll long seed) {
        new Simulation(new Random(seed), true).run();
    }

    /** With continue, failed heads become dead letters and leave the lane. */
    @Property(tries = 60)
    void continuingKeyLosesNoRows(@ForAll long seed) {
        new Simulation(new Random(seed), false).run();
    }

    @Property(tries = 300)
    @Tag("long")
    void bothPropertiesHoldForMoreSeeds(@ForAll long seed) {
        noRowOvertakesStoppedRow(seed);
        continuingKeyLosesNoRows(seed);
    }

    private static final class Simulation {

        /** A row's state in the model. The lane must hold exactly the waiting and stopped rows. */
        private enum ModelState {
            WAITING,
            DELIVERED,
            DEAD,
            STOPPED,
            SKIPPED
        }

        private final Random random;
        private final boolean stopsKey;
        private final InMemoryLaneStores stores = new InMemoryLaneStores();
        private LaneScheduler lanes;
        private TreeMap<Place, ModelState> states = new TreeMap<>();
        private List<Place> delivered = new ArrayList<>();
        private Set<Place> replayed = new HashSet<>();

        private long next;
        private long now;
        private boolean isDown;
        private boolean failuresDisabled;
        private Runnable rollback = () -> {};

        Simulation(Random random, boolean stopsKey) {
            this.random = random;
            this.stopsKey = stopsKey;
            this.lanes = open();
        }

        private LaneScheduler open() {
            return stores.lanes(4);
        }

        void run() {
            commit();
            for (int step = 0; step < 600; step++) {
                int dice = random.nextInt(22);
                if (dice == 20) {
                    discard();
                } else if (dice == 21) {
                    isDown = !isDown && random.nextInt(3) == 0;
                } else if (dice < 8) {
                    arrive();
                } else if (dice < 10) {
                    replay();
                } else if (dice < 11) {
                    skip();
                } else if (dice < 18) {
                    now += random.nextInt(60);
                    tick();
                } else if (random.nextInt(4) == 0) {
                    rollback.run();
                }
                assertInvariants();
                if (random.nextInt(3) == 0) {
                    commit();
                }
            }
            drain();
        }

        private void arrive() {
            LaneRow row = LaneRow.fresh(new Place(1, next++), RECORD);
            if (!lanes.isBlocked(LANE)) {
                states.put(row.place(), ModelState.WAITING);
                LaneEvent outcome = attempt(row);
                if (outcome.kind() != Kind.DONE && outcome.kind() != Kind.DEAD) {
                    InMemoryLaneStores.apply(lanes, LANE, outcome, now, this::dispatch, budget());
                }
            } else if (stopsKey && random.nextInt(20) == 0) {
                // A malformed row is given up when it arrives, wherever its place is.
                reject(row.place());
            } else {
                states.put(row.place(), ModelState.WAITING);
                InMemoryLaneStores.apply(
                        lanes, LANE, LaneEvent.of(Kind.ARRIVED, row.place(), 0, RECORD), now, this::dispatch, budget());
            }
        }

        /** Replays a random dead letter, which need not be the head. */
        private void replay() {
            List<Place> dead = states.entrySet().stream()
                    .filter(each -> each.getValue() == ModelState.STOPPED
                            || each.getValue() == ModelState.DEAD
                            || each.getValue() == ModelState.SKIPPED)
                    .map(each -> each.getKey())
                    .toList();
            if (dead.isEmpty()) {
                return;
            }
            Place place = dead.get(random.nextInt(dead.size()));
            LaneRow row = LaneRow.fresh(place, RECORD);
            if (states.get(place) != ModelState.STOPPED) {
                replayed.add(place);
            }
            if (lanes.isBlocked(LANE)) {
                states.put(place, ModelState.WAITING);
                InMemoryLaneStores.apply(
                        lanes,
                        LANE,
                        LaneEvent.of(Kind.REPLAYED_UNFENCED, place, 0, RECORD),
                        now,
                        this::dispatch,
                        budget());
                return;
            }
            states.put(place, ModelState.WAITING);
            LaneEvent outcome = attempt(row);
            if (outcome.kind() != Kind.DONE && outcome.kind() != Kind.DEAD) {
                InMemoryLaneStores.apply(lanes, LANE, outcome, now, this::dispatch, budget());
            }
        }

        /** Makes the row a dead letter that stops its key. */
        private void reject(Place place) {
            states.put(place, ModelState.STOPPED);
            InMemoryLaneStores.apply(
                    lanes, LANE, LaneEvent.of(Kind.STOPPED, place, 0, RECORD), now, this::dispatch, budget());
        }

        /** Discards a random stopped row, anywhere on the lane. */
        private void discard() {
            List<Place> stopped = queuedPlaces().stream()
                    .filter(place -> states.get(place) == ModelState.STOPPED)
                    .toList();
            if (stopped.isEmpty()) {
                return;
            }
            Place place = stopped.get(random.nextInt(stopped.size()));
            LaneRow row = lanes.row(LANE, place);
            if (row == null || row.state() != RowState.STOPPED) {
                throw new AssertionError("expected a stopped row at " + place + ", but found " + row);
            }
            states.put(place, ModelState.SKIPPED);
            int revision = row.status().revision();
            InMemoryLaneStores.apply(
                    lanes, LANE, LaneEvent.of(Kind.SKIPPED, place, revision, RECORD), now, this::dispatch, budget());
        }

        /** Skips the head, which has an effect only if it is stopped. */
        private void skip() {
            LaneRow head = lanes.head(LANE);
            if (head == null) {
                return;
            }
            if (head.state() == RowState.STOPPED) {
                states.put(head.place(), ModelState.SKIPPED);
            }
            InMemoryLaneStores.apply(
                    lanes,
                    LANE,
                    LaneEvent.of(Kind.SKIPPED, head.place(), head.status().revision(), head.record()),
                    now,
                    this::dispatch,
                    budget());
        }

        private void tick() {
            Lane lane = stores.get(LANE);
            if (lane != null && stores.pollDueTimer(now) != null) {
                lanes.onTimer(LANE, lane.wakeAt(), now, this::dispatch, budget());
            }
        }

        private Optional<LaneEvent> dispatch(LaneKey key, LaneRow row) {
            assertThat(row.status().notBefore()).as("never early").isLessThanOrEqualTo(now);
            Place first = queuedPlaces().get(0);
            assertThat(row.place()).as("only the head is attempted").isEqualTo(first);
            return Optional.of(attempt(row));
        }

        private LaneEvent attempt(LaneRow row) {
            int dice = failuresDisabled ? 0 : random.nextInt(10);
            if (isDown) {
                RowStatus before = row.status();
                long later = now + 1 + random.nextInt(100);
                return new LaneEvent(
                        Kind.UNDELIVERABLE,
                        row.place(),
                        before.revision() + 1,
                        later,
                        before.attempts(),
                        before.waits() + 1,
                        RECORD);
            }
            if (dice < 5) {
                deliver(row.place());
                return LaneEvent.of(Kind.DONE, row.place(), row.status().revision(), RECORD);
            }
            if (dice < 7) {
                return dead(row);
            }
            int revision = row.status().revision() + 1;
            return new LaneEvent(Kind.FAILED, row.place(), revision, now + random.nextInt(100), revision, 0, RECORD);
        }

        private LaneEvent dead(LaneRow row) {
            states.put(row.place(), stopsKey ? ModelState.STOPPED : ModelState.DEAD);
            Kind kind = stopsKey ? Kind.STOPPED : Kind.DEAD;
            return LaneEvent.of(kind, row.place(), row.status().revision(), RECORD);
        }

        private void deliver(Place place) {
            assertThat(states.put(place, ModelState.DELIVERED))
                    .as("delivered twice")
                    .isEqualTo(ModelState.WAITING);
            boolean isLate = replayed.contains(place);
            assertThat(isLate || delivered.isEmpty() || last().compareTo(place) < 0)
                    .as("%s delivered after %s", place, delivered)
                    .isTrue();
            assertThat(states.headMap(place).values())
                    .as("no earlier row is waiting or stopped")
                    .doesNotContain(ModelState.STOPPED, ModelState.WAITING);
            if (!isLate) {
                delivered.add(place);
            }
        }

        private Place last() {
            return delivered.get(delivered.size() - 1);
        }

        private void assertInvariants() {
            Lane lane = stores.get(LANE);
            List<Place> expected = queuedPlaces();
            assertThat(lane == null ? 0 : lane.rows()).isEqualTo(expected.size());
            LaneRow head = lanes.head(LANE);
            assertThat(head == null ? List.of() : List.of(head.place()))
                    .isEqualTo(expected.isEmpty() ? List.of() : expected.subList(0, 1));
        }

        private List<Place> queuedPlaces() {
            return states.entrySet().stream()
                    .filter(each -> each.getValue() == ModelState.WAITING || each.getValue() == ModelState.STOPPED)
                    .map(each -> each.getKey())
                    .toList();
        }

        /** Ends all failures and skips stopped heads until the lane is empty. */
        private void drain() {
            failuresDisabled = true;
            isDown = false;
            for (int step = 0; step < 10_000 && !stores.isEmpty(); step++) {
                skip();
                now += 50;
                tick();
                assertInvariants();
            }
            assertThat(stores.isEmpty()).as("stores are empty").isTrue();
            assertThat(states.values()).doesNotContain(ModelState.WAITING, ModelState.STOPPED);
        }

        /** Sometimes one row, so that ticks end in the middle of a lane. */
        private WorkBudget budget() {
            return new WorkBudget(random.nextInt(3) == 0 ? 1 : 1_000, 1_000, () -> 0);
        }

        private void commit() {
            Runnable restoreStores = stores.snapshot();
            TreeMap<Place, ModelState> savedStates = new TreeMap<>(states);
            List<Place> savedDelivered = new ArrayList<>(delivered);
            Set<Place> savedReplayed = new HashSet<>(replayed);
            long savedNext = next;
            rollback = () -> {
                restoreStores.run();
                lanes = open();
                states = savedStates;
                delivered = savedDelivered;
                replayed = savedReplayed;
                next = savedNext;
                commit();
            };
        }
    }
}

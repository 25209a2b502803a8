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

/** Compares the lane scheduler with simple models under random failures, duplicates, crashes and replays. */
class LanePropertiesTest {

    private static final LaneKey LANE = LaneKey.of("x", "shop/shop", "k", "-");
    private static final int WINDOW = 4;
    private static final RawRecord RECORD = new RawRecord("t", 0, 0, null, null, Headers.empty());

    /**
     * Handlers fail, replies are duplicated or lost, the router crashes and its clock moves backwards. After each step
     * the lane must have dispatched the same rows as the reference model. Every row must end done or dead. A revision
     * may be dispatched twice only after an early or missing reply.
     */
    @Property(tries = 300)
    void subscriptionLaneMatchesReferenceModel(@ForAll long seed) {
        new Simulation(new Random(seed)).run();
    }

    /**
     * Synchronous attempts have random outcomes. Every row must be delivered once and in order, or become a dead
     * letter.
     */
    @Property(tries = 300)
    void eventsAreDeliveredOnceInOrder(@ForAll long seed) {
        Random random = new Random(seed);
        InMemoryLaneStores stores = new InMemoryLaneStores();
        LaneScheduler lanes = stores.lanes(WINDOW);
        List<Long> delivered = new ArrayList<>();
        Set<Long> dead = new HashSet<>();
        RowDispatcher attempt = (_, row) -> Optional.of(attempt(row, random, delivered, dead, 0));
        long now = 0;
        long rows = 5L + random.nextInt(40);
        for (long offset = 0; offset < rows; offset++) {
            LaneRow row = LaneRow.fresh(new Place(1, offset), RECORD);
            if (lanes.isBlocked(LANE)) {
                InMemoryLaneStores.apply(
                        lanes, LANE, LaneEvent.of(Kind.ARRIVED, row.place(), 0, RECORD), now, attempt, budget(random));
            } else {
                LaneEvent outcome = attempt(row, random, delivered, dead, now);
                if (outcome.kind() == Kind.FAILED) {
                    InMemoryLaneStores.apply(lanes, LANE, outcome, now, attempt, budget(random));
                }
            }
            now += random.nextInt(30);
            fireTimers(lanes, stores, now, attempt, random);
        }
        for (int tick = 0; tick < 10_000 && !stores.isEmpty(); tick++) {
            now += 10;
            fireTimers(lanes, stores, now, attempt, random);
        }
        assertThat(stores.isEmpty()).isTrue();
        assertThat(delivered).isSorted().doesNotHaveDuplicates();
        assertThat(delivered.size() + dead.size()).isEqualTo((int) rows);
    }

    private static LaneEvent attempt(LaneRow row, Random random, List<Long> delivered, Set<Long> dead, long now) {
        int revision = row.status().revision();
        int dice = random.nextInt(10);
        if (dice < 5) {
            delivered.add(row.place().offset());
            return LaneEvent.of(Kind.DONE, row.place(), revision, RECORD);
        }
        if (dice < 6) {
            assertThat(dead.add(row.place().offset())).isTrue();
            return LaneEvent.of(Kind.DEAD, row.place(), revision, RECORD);
        }
        long until = Math.max(now, row.status().notBefore()) + random.nextInt(100);
        return new LaneEvent(Kind.FAILED, row.place(), revision + 1, until, revision + 1, 0, RECORD);
    }

    private static void fireTimers(
            LaneScheduler lanes, InMemoryLaneStores stores, long now, RowDispatcher dispatcher, Random random) {
        for (int left = 50; left > 0; left--) {
            Lane lane = stores.get(LANE);
            if (lane == null || stores.pollDueTimer(now) == null) {
                return;
            }
            lanes.onTimer(LANE, lane.wakeAt(), now, dispatcher, budget(random));
        }
    }

    /** Sometimes one row, so that ticks end in the middle of a lane. */
    private static WorkBudget budget(Random random) {
        return new WorkBudget(random.nextInt(4) == 0 ? 1 : 1_000, 1_000, () -> 0);
    }

    /**
     * Simulates an executor, its table, and the retry and redelivery topics around the real lane and the reference
     * model.
     */
    private static final class Simulation {

        private static final class Row {
            final Place place;
            int revision;
            boolean isWaiting;
            boolean isDone;
            boolean isDead;
            long notBefore;
            Kind lastReply = Kind.BLOCKED;

            Row(Place place) {
                this.place = place;
            }
        }

        private record Dispatch(Place place, int revision) {}

        private final Random random;
        private final InMemoryLaneStores stores = new InMemoryLaneStores();
        private LaneScheduler lanes = open();
        private final ReferenceLane model = new ReferenceLane(WINDOW);
        private final TreeMap<Place, Row> table = new TreeMap<>();
        private final List<LaneEvent> retryTopic = new ArrayList<>();
        private List<Dispatch> redeliveryTopic = new ArrayList<>();
        private final Set<Dispatch> allowedTwice = new HashSet<>();
        private int read;
        private int redelivered;
        private int committed;
        private boolean dropsReplies;
        private long now = 100_000_000;
        private Runnable rollback = () -> {};
        private List<Place> dispatched = new ArrayList<>();

        Simulation(Random random) {
            this.random = random;
        }

        void run() {
            int rows = 3 + random.nextInt(25);
            commit();
            for (int step = 0; step < 3_000; step++) {
                int dice = random.nextInt(10);
                if (dice < 2 && table.size() < rows) {
                    deliverNewRow(new Place(1, table.size()));
                } else if (dice < 5) {
                    consumeReply();
                } else if (dice < 7) {
                    dropsReplies = random.nextInt(10) == 0;
                    execute();
                    dropsReplies = false;
                } else if (dice < 8 && random.nextInt(10) == 0) {
                    replay();
                } else if (dice < 9) {
                    now += random.nextInt(60);
                    tick();
                } else if (random.nextInt(5) == 0) {
                    rollback.run();
                    // The restarted router would detect a clock rollback since the commit.
                    lanes.wakeAll(_ -> true, now);
                } else if (random.nextInt(50) == 0) {
                    now -= random.nextInt(1_000_000);
                    lanes.wakeAll(_ -> true, now);
                    tick();
                }
                if (random.nextInt(3) == 0) {
                    commit();
                }
            }
            drain();
        }

        /** Stops crashes and lost replies, and runs until all rows have finished. */
        private void drain() {
            dropsReplies = false;
            for (int step = 0; step < 20_000; step++) {
                while (read < retryTopic.size()) {
                    consumeReply();
                }
                commit();
                while (redelivered < committed) {
                    execute();
                }
                if (stores.isEmpty() && read == retryTopic.size()) {
                    break;
                }
                now += step % 100 == 99 ? 3_600_000 : 50;
                tick();
            }
            assertThat(stores.isEmpty()).as("stores are empty").isTrue();
            assertThat(model.isEmpty()).isTrue();
            assertThat(table.values()).allMatch(row -> row.isDone || row.isDead);
            Set<Dispatch> once = new HashSet<>();
            assertThat(redeliveryTopic).allMatch(dispatch -> once.add(dispatch) || allowedTwice.contains(dispatch));
        }

        /** Delivers a new row to the executor directly from the source topic. */
        private void deliverNewRow(Place place) {
            Row row = new Row(place);
            table.put(place, row);
            if (random.nextInt(3) == 0 || isBlocked(row)) {
                attempt(row);
            } else {
                row.isDone = true;
            }
        }

        private boolean isBlocked(Row row) {
            return table.headMap(row.place).values().stream().anyMatch(before -> before.isWaiting);
        }

        private void attempt(Row row) {
            if (isBlocked(row)) {
                row.isWaiting = true;
                row.revision++;
                reply(row, Kind.BLOCKED, 0);
                return;
            }
            int dice = random.nextInt(10);
            if (dice < 4) {
                row.isWaiting = true;
                row.revision++;
                reply(row, Kind.FAILED, random.nextInt(200));
            } else if (dice < 5) {
                row.isWaiting = false;
                row.isDead = true;
                row.revision++;
                reply(row, Kind.DEAD, 0);
            } else {
                row.isWaiting = false;
                row.isDone = true;
                reply(row, Kind.DONE, 0);
            }
        }

        private void reply(Row row, Kind kind, long wait) {
            row.lastReply = kind;
            row.notBefore = now + wait;
            LaneEvent event = new LaneEvent(kind, row.place, row.revision, now + wait, 0, 0, RECORD);
            if (dropsReplies) {
                return;
            }
            retryTopic.add(event);
            if (random.nextInt(8) == 0) {
                retryTopic.add(event);
            }
        }

        /** Runs the next dispatched row, fenced by its revision. */
        private void execute() {
            if (redelivered == committed) {
                return;
            }
            Dispatch dispatch = redeliveryTopic.get(redelivered++);
            Row row = table.get(dispatch.place());
            if (row == null) {
                throw new AssertionError("dispatched an unknown row: " + dispatch);
            }
            if (row.isDone) {
                reply(row, Kind.DONE, 0);
            } else if (row.revision > dispatch.revision() || row.isDead) {
                // Another worker already handled this revision, so repeat its outcome.
                retryTopic.add(new LaneEvent(row.lastReply, row.place, row.revision, row.notBefore, 0, 0, RECORD));
            } else if (random.nextInt(12) == 0) {
                allowedTwice.add(dispatch);
                retryTopic.add(
                        new LaneEvent(Kind.EARLY, row.place, row.revision, now + random.nextInt(50), 0, 0, RECORD));
            } else {
                attempt(row);
            }
        }

        private void replay() {
            table.values().stream().filter(row -> row.isDead).findFirst().ifPresent(row -> {
                row.isDead = false;
                row.isWaiting = true;
                row.revision++;
                reply(row, Kind.REPLAYED, 0);
            });
        }

        /** The router reads a record of the retry topic. */
        private void consumeReply() {
            if (read == retryTopic.size()) {
                return;
            }
            LaneEvent event = retryTopic.get(read++);
            dispatched = new ArrayList<>();
            InMemoryLaneStores.apply(lanes, LANE, event, now, this::dispatch, new WorkBudget(1_000, 1_000, () -> 0));
            assertThat(dispatched).as("after %s", event).isEqualTo(model.apply(event, now));
        }

        private void tick() {
            dispatched = new ArrayList<>();
            Lane lane = stores.get(LANE);
            if (lane != null && stores.pollDueTimer(now) != null) {
                lanes.onTimer(LANE, lane.wakeAt(), now, this::dispatch, new WorkBudget(1_000, 1_000, () -> 0));
            }
            assertThat(dispatched).as("at %d", now).isEqualTo(model.dispatchDueRows(now));
        }

        private Optional<LaneEvent> dispatch(LaneKey key, LaneRow row) {
            dispatched.add(row.place());
            if (row.state() == RowState.DISPATCHED) {
                allowedTwice.add(new Dispatch(row.place(), row.status().revision()));
            }
            redeliveryTopic.add(new Dispatch(row.place(), row.status().revision()));
            return Optional.empty();
        }

        private LaneScheduler open() {
            return stores.lanes(WINDOW);
        }

        /** Commits the input offset, the stores and the dispatches atomically. Executors see only committed dispatches. */
        private void commit() {
            Runnable restoreStores = stores.snapshot();
            Runnable restoreModel = model.snapshot();
            int savedOffset = read;
            int savedDispatchCount = redeliveryTopic.size();
            committed = savedDispatchCount;
            rollback = () -> {
                restoreStores.run();
                lanes = open();
                restoreModel.run();
                read = savedOffset;
                redeliveryTopic = new ArrayList<>(redeliveryTopic.subList(0, savedDispatchCount));
                // A snapshot is used up when it is restored.
                commit();
            };
        }
    }
}

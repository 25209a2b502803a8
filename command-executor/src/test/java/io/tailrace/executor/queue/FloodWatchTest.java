package io.tailrace.executor.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a model of one machine in simulated time. Busy workers slow its router to about their own speed. */
class FloodWatchTest {

    private static final Flow LARGE = new Flow("ship", "large");
    private static final Flow SMALL = new Flow("ship", "small");
    private static final long EPOCH = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();

    /** In milliseconds. */
    private static final int STEP = 50;

    private static final int ROUTER_COMMIT_INTERVAL = 200;
    private static final int IMPORT = 100_000;

    private final Machine machine = new Machine();

    private record Commit(Flow flow, Headers headers) {}

    private static final class Machine {
        // Rows per step.
        int workers = 100;
        int starvedRouter = 90;
        int freeRouter = 700;

        double loadWhileRunning = 1;
        double loadWhileHeld = 1;
        long skew;
        int heapRows = Integer.MAX_VALUE;
        boolean fromLane;
        UnaryOperator<Headers> change = headers -> headers;

        long now;
        long heldMillis;
        long idleMillis;
        long smallArrived = -1;
        int queued;
        int finished;
        Set<Flow> held = Set.of();

        private final Deque<Commit> upstream = new ArrayDeque<>();
        private final Deque<Commit> uncommitted = new ArrayDeque<>();
        private final Deque<Commit> topic = new ArrayDeque<>();
        private final DueRecord[] templates = IntStream.range(0, 3)
                .mapToObj(number -> SimulatedWorkers.record(SimulatedWorkers.partition(number), 0, LARGE, false))
                .toArray(DueRecord[]::new);
        private final FloodWatch watch =
                new FloodWatch("group", () -> isHeld() ? loadWhileHeld : loadWhileRunning, this::hold);
        private long holdEnd;
        private int read;

        private void hold(Set<Flow> flows, Duration time) {
            held = flows;
            holdEnd = now + time.toMillis();
        }

        boolean isHeld() {
            return now < holdEnd && held.contains(LARGE);
        }

        int unfinished() {
            return upstream.size() + uncommitted.size() + topic.size() + queued;
        }

        void commit(Flow flow, int rows) {
            Commit commit = new Commit(
                    flow,
                    change.apply(Headers.builder()
                            .put(HeaderName.CE_TYPE, flow.name())
                            .putIfPresent(HeaderName.CE_TENANTID, flow.tenant())
                            .put(
                                    HeaderName.CE_TIME,
                                    Instant.ofEpochMilli(EPOCH + skew + now).toString())
                            .put(HeaderName.NOT_BEFORE, EPOCH + skew + now + 1)
                            .build()));
            IntStream.range(0, rows).forEach(_ -> upstream.add(commit));
        }

        /** Commits an import and one row of another tenant, and runs until all have finished. */
        void runImport(int rows) {
            commit(LARGE, rows);
            commit(SMALL, 1);
            while (unfinished() > 0) {
                step();
                assertThat(now).as("the import ends").isLessThan(3_600_000);
            }
        }

        void step() {
            int ran = isHeld() ? 0 : Math.min(workers, queued);
            heldMillis += isHeld() ? STEP : 0;
            idleMillis += isHeld() && unfinished() == queued ? STEP : 0;
            queued -= ran;
            finished += ran;
            for (int left = ran > 0 ? starvedRouter : freeRouter; left > 0 && !upstream.isEmpty(); left--) {
                uncommitted.add(upstream.remove());
            }
            now += STEP;
            if (now % ROUTER_COMMIT_INTERVAL == 0) {
                topic.addAll(uncommitted);
                uncommitted.clear();
            }
            while (!topic.isEmpty() && queued < heapRows) {
                read(topic.remove());
            }
            watch.review(queued >= heapRows, now);
            assertThat(isHeld() && queued >= heapRows)
                    .as("held although only running rows makes room")
                    .isFalse();
        }

        private void read(Commit commit) {
            DueRecord like = templates[read++ % templates.length];
            watch.onRow(
                    new DueRecord(like.partition(), read, like.key(), null, commit.headers(), fromLane, like.row()),
                    now);
            queued++;
            smallArrived = commit.flow().equals(SMALL) ? now : smallArrived;
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, -3_600_000, 3_600_000})
    void rowBehindImportWaitsAFifthOfItsTimeWhateverTheClocksSay(long skew) {
        Machine unheld = new Machine();
        unheld.loadWhileRunning = 0;
        unheld.runImport(IMPORT);
        machine.skew = skew;
        machine.runImport(IMPORT);

        assertThat(unheld.smallArrived).isGreaterThan(unheld.now * 9 / 10);
        assertThat(machine.smallArrived).isLessThan(machine.now / 5);
        assertThat(machine.held).doesNotContain(SMALL);
        assertThat(machine.idleMillis).isLessThanOrEqualTo(500);
    }

    @Test
    void burstThatPassesWithinTwoSecondsIsNotHeld() {
        machine.runImport(4_000);

        assertThat(machine.heldMillis).isZero();
    }

    @Test
    void importInManyTransactionsIsHeldToo() {
        for (int transaction = 0; transaction < 100; transaction++) {
            machine.commit(LARGE, IMPORT / 100);
            machine.step();
        }
        long committed = machine.now;
        machine.runImport(0);

        assertThat(machine.smallArrived - committed).isLessThan(machine.now / 5);
    }

    @Test
    void punctualRowsEndTheHoldAtOnce() {
        machine.commit(LARGE, IMPORT);
        while (machine.smallArrived < 0 && machine.unfinished() > 0) {
            machine.commit(SMALL, machine.isHeld() ? 3 : 0);
            machine.step();
        }

        assertThat(machine.heldMillis).isPositive();
        assertThat(machine.isHeld()).isFalse();
    }

    /** Its backlog would gather before the router, where it becomes late. */
    @ParameterizedTest
    @ValueSource(ints = {50, 100, 200, 300})
    void applicationThatKeepsABacklogLeavesNoProcessorIdle(int workers) {
        machine.workers = workers;
        machine.starvedRouter = workers / 2;
        machine.freeRouter = workers * 3 / 2;
        long idleAtFirst = 0;
        while (machine.now < 70_000) {
            machine.commit(LARGE, machine.unfinished() <= 9_500 ? 500 : 0);
            machine.step();
            idleAtFirst = machine.now == 10_000 ? machine.idleMillis : idleAtFirst;
        }

        assertThat(machine.idleMillis - idleAtFirst).isZero();
    }

    @Test
    void nothingIsHeldWhileProcessorsAreFree() {
        machine.loadWhileRunning = 0.85;
        machine.runImport(20_000);

        assertThat(machine.heldMillis).isZero();
    }

    @Test
    void holdThatLeavesProcessorsIdleIsNotProlonged() {
        machine.loadWhileHeld = 0.3;
        machine.commit(LARGE, IMPORT);
        while (!machine.isHeld() && machine.now < 10_000) {
            machine.step();
        }
        machine.loadWhileRunning = 0.3;
        machine.runImport(0);

        assertThat(machine.heldMillis).isEqualTo(500);
    }

    @Test
    void retriesReplaysAndScheduledCommandsAreNeverLate() {
        machine.fromLane = true;
        machine.runImport(20_000);
        machine.fromLane = false;
        machine.change = headers -> headers.with(HeaderName.REPLAY_ID, "replay");
        machine.runImport(20_000);
        machine.change = headers -> headers.with(HeaderName.NOT_BEFORE, Long.toString(EPOCH + machine.now + 2));
        machine.runImport(20_000);
        machine.change = headers -> headers.with(HeaderName.CE_TIME, "no time");
        machine.runImport(20_000);

        assertThat(machine.heldMillis).isZero();
    }

    @Test
    void clockThatWasSetBackIsLearned() {
        for (machine.skew = 0; machine.now < 660_000; machine.skew = -30_000) {
            machine.heldMillis = machine.now == 610_000 ? 0 : machine.heldMillis;
            machine.commit(LARGE, machine.now < 600_000 ? 1 : 50);
            machine.step();
        }

        assertThat(machine.heldMillis).isZero();
    }

    @Test
    void routerThatIsSlowForAnotherReasonHoldsLittleAndOnlyForAMinute() {
        machine.starvedRouter = 10;
        machine.freeRouter = 10;
        machine.runImport(40_000);

        assertThat(machine.heldMillis).isBetween(500L, 60_000L / 4);
    }

    @Test
    void fullHeapEndsTheHoldUntilTheNextFlood() {
        machine.heapRows = 20_000;
        machine.runImport(IMPORT);
        long first = machine.heldMillis;
        while (machine.now < 120_000) {
            machine.step();
        }
        machine.runImport(IMPORT);

        assertThat(first).isBetween(500L, 2_000L);
        assertThat(machine.heldMillis - first).isBetween(500L, 2_000L);
    }

    @Property(tries = 25)
    void everyImportEndsAndIdlesOnlyBriefly(
            @ForAll @IntRange(min = 1, max = 30_000) int rows,
            @ForAll @IntRange(min = 1, max = 30_000) int heapRows,
            @ForAll @IntRange(min = 10, max = 500) int workers,
            @ForAll @IntRange(min = 10, max = 500) int starvedRouter) {
        Machine random = new Machine();
        random.heapRows = Math.max(heapRows, workers);
        random.workers = workers;
        random.starvedRouter = starvedRouter;
        random.runImport(rows);

        assertThat(random.finished).isEqualTo(rows + 1);
        assertThat(random.idleMillis).isLessThanOrEqualTo(500);
    }
}

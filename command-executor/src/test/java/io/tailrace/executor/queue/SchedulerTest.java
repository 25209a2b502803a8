package io.tailrace.executor.queue;

import static io.tailrace.executor.queue.SimulatedWorkers.HANGS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.executor.queue.SimulatedWorkers.Row;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All times are simulated, in milliseconds. */
class SchedulerTest {

    private static final Flow INNOCENT = new Flow("ship", "small");
    private static final Flow NOISY = new Flow("report", null);

    /** Until a run counts as slow. */
    private static final long SHORT_WAIT = 110;

    private final SimulatedWorkers workers = new SimulatedWorkers(WorkerCounts.of(8, false));

    @AfterEach
    void close() {
        workers.close();
    }

    @Test
    void flowAloneGetsConfiguredWorkersAndNoMore() {
        workers.add(NOISY, 100, 1, 500);
        workers.run(3000);

        assertThat(workers.mostRunning).isEqualTo(8);
    }

    @Test
    void nameThatHangsForAllTenantsLeavesSpareWorkers() {
        IntStream.range(0, 50).forEach(tenant -> workers.add(new Flow("report", "t" + tenant), 5, 1, HANGS));
        workers.add(new Flow("export", null), 50, 1, HANGS);
        workers.run(1);

        assertThat(workers.longestWaitOf(INNOCENT)).isLessThan(SHORT_WAIT);
        assertThat(workers.mostRunning).isLessThanOrEqualTo(12);
    }

    @Test
    void quickFlowGetsAllSpareWorkersButOneWhileAnotherNameHangs() {
        workers.add(NOISY, 100, 1, HANGS);
        workers.run(200);
        List<Row> quick = workers.add(INNOCENT, 1000, 1, 50);
        workers.run(1000);

        assertThat(started(quick)).isBetween(55L, 60L);
        assertThat(workers.longestWaitOf(new Flow("bill", null))).isZero();
    }

    @Test
    void quickBacklogLeavesSpareWorkerForOtherTenantsOfNameThatHangs() {
        workers.add(new Flow("ship", "large"), 100, 1, HANGS);
        workers.run(200);
        workers.add(NOISY, 5000, 1, 10);
        workers.run(200);

        assertThat(workers.longestWaitOf(INNOCENT)).isLessThan(SHORT_WAIT);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 50, 2000, HANGS})
    void backlogOfOneTenantDoesNotHoldUpAnother(int millis) {
        workers.add(new Flow("ship", "large"), 60_000, 1, millis);
        workers.run(1);

        assertThat(workers.longestWaitOf(INNOCENT)).isLessThan(SHORT_WAIT);
    }

    @Test
    void slowKeysDoNotHoldUpTheirOwnFlow() {
        workers.add(INNOCENT, 30, 9, 1000);
        // A key with few rows is known to be slow only after its first.
        workers.run(10_000);

        assertThat(workers.longestWaitOf(INNOCENT)).isLessThan(SHORT_WAIT);
    }

    @Test
    void newSlowKeysWithManyRowsLeaveSpareWorkerWhileAnotherNameHangs() {
        workers.add(NOISY, 100, 1, HANGS);
        workers.run(1);
        workers.add(INNOCENT, 30, 50, 1000);

        assertThat(workers.longestWaitOf(INNOCENT)).isLessThan(SHORT_WAIT);
    }

    @Test
    void quickKeyWithManyRowsDoesNotWaitForSlowKeys() {
        workers.add(INNOCENT, 80, 9, 1000);
        workers.run(25_500);
        List<Row> quick = workers.add(INNOCENT, 1, 50, 1);
        workers.run(100);

        assertThat(quick).allMatch(Row::hasStarted);
    }

    @Test
    void suspendedScopeGetsOneTurnAtATimeAndLeavesRowsFromLanesAlone() {
        Scope fresh = new Scope(NOISY, false);
        workers.scheduler.setSuspended(fresh, true);
        var waiting = workers.add(NOISY, 3, 1, 1);
        workers.fromLane = true;
        var woken = workers.add(NOISY, 3, 1, 1);
        workers.scheduler.allowOne(fresh);
        workers.run(10);

        assertThat(waiting).map(SimulatedWorkers.Row::hasStarted).containsExactly(true, false, false);
        assertThat(woken).allMatch(SimulatedWorkers.Row::hasStarted);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ship", "hook"})
    void heldFlowStartsOnlyRetriesUntilItsHoldEndsByItself(String name) {
        Flow large = new Flow(name, "large");
        workers.scheduler.hold(Set.of(large), Duration.ofMillis(500).toNanos());
        List<Row> held = new ArrayList<>(workers.add(large, 20, 1, 1));
        held.addAll(workers.add(large, 1, 20, 1));
        List<Row> others = new ArrayList<>(workers.add(new Flow(name, "small"), 20, 1, 1));
        workers.fromLane = true;
        others.addAll(workers.add(large, 3, 1, 1));
        workers.run(500);

        assertThat(others).allMatch(Row::hasStarted);
        assertThat(held).noneMatch(Row::hasStarted);
        workers.run(50);
        assertThat(held).allMatch(Row::hasStarted);
    }

    @Test
    void runningWorkerGetsNoFurtherKeyOfHeldFlow() {
        workers.add(NOISY, 20, 1, 1);
        ReadyKeys.Turn turn = Objects.requireNonNull(workers.scheduler.next(0));
        workers.scheduler.hold(Set.of(NOISY), 1);
        List<KeyQueue> lent = new ArrayList<>();
        workers.scheduler.lend(NOISY, _ -> false, lent::add);

        assertThat(lent).isEmpty();
        assertThat(workers.scheduler.startSuccessor(turn, _ -> true, 0)).isNull();
        workers.scheduler.hold(Set.of(), 0);
        assertThat(workers.scheduler.startSuccessor(turn, _ -> true, 0)).isNotNull();
        assertThat(workers.scheduler.running()).isOne();
    }

    @Test
    void lendsTheKeysOfATenantAmongManyAndPassesOverUnlikeOnes() {
        Flow own = new Flow("ship", "own");
        workers.add(own, 7, 1, 1);
        for (int tenant = 0; tenant < 200; tenant++) {
            workers.add(new Flow("ship", "tenant-" + tenant), 2, 1, 1);
        }
        workers.add(new Flow("bill", "own"), 2, 1, 1);
        assertThat(Objects.requireNonNull(workers.scheduler.next(0)).queue().flow())
                .isEqualTo(own);
        List<KeyQueue> asked = new ArrayList<>();
        List<KeyQueue> lent = new ArrayList<>();

        workers.scheduler.lend(own, key -> asked.add(key) && asked.size() <= 2, lent::add);

        assertThat(lent)
                .isEqualTo(asked.subList(2, 8))
                .allMatch(key -> "own".equals(key.flow().tenant()));
        List<KeyQueue> left = new ArrayList<>();
        workers.scheduler.lend(own, _ -> false, left::add);
        assertThat(left).isEqualTo(asked.subList(0, 2));
    }

    @Test
    void keyWithFurtherRowsDoesNotLoseItsWorkerToAnotherFlow() {
        workers.add(new Flow("ship", "small"), 1, 2, 1);
        ReadyKeys.Turn turn = Objects.requireNonNull(workers.scheduler.next(0));
        workers.add(NOISY, 20, 1, 1);

        assertThat(workers.scheduler.startSuccessor(turn, _ -> true, 0)).isNull();
    }

    @Test
    void endOfHoldLeavesSuspensionInPlace() {
        workers.scheduler.setSuspended(new Scope(NOISY, false), true);
        List<Row> limited = workers.add(NOISY, 3, 1, 1);
        workers.scheduler.hold(Set.of(NOISY), 1);
        workers.run(10);

        assertThat(limited).noneMatch(Row::hasStarted);
    }

    /** It may have been cancelled, and then blocks its key until a claim finds that out. */
    @Test
    void rowFromLaneGetsItsFirstTurnDespiteSuspension() {
        workers.scheduler.setSuspended(new Scope(NOISY, true), true);
        workers.fromLane = true;
        List<Row> woken = workers.add(NOISY, 3, 1, 1);
        workers.run(10);

        assertThat(woken).allMatch(Row::hasStarted);
    }

    @Test
    void retryDoesNotWaitForBacklogOfItsFlow() {
        workers.add(INNOCENT, 5000, 1, 50);
        workers.fromLane = true;

        assertThat(workers.longestWaitOf(INNOCENT)).isLessThan(SHORT_WAIT);
    }

    @Test
    void namesShareTimeAndNotTurns() {
        List<Row> slow = workers.add(NOISY, 1000, 1, 50);
        List<Row> quick = workers.add(INNOCENT, 20_000, 1, 2);
        workers.run(5000);

        assertThat(List.of(started(slow) * 50, started(quick) * 2))
                .allSatisfy(used -> assertThat(used).isBetween(19_000L, 21_000L));
    }

    @Test
    void streamOfNewTenantsDoesNotStarveBacklog() {
        List<Row> backlog = workers.add(new Flow("ship", "large"), 1000, 1, 10);
        for (int tenant = 0; tenant < 2000; tenant++) {
            workers.add(new Flow("ship", "t" + tenant), 1, 1, 10);
            workers.run(1);
        }

        assertThat(started(backlog))
                .as("more than those that came before the stream")
                .isGreaterThan(8);
    }

    @Test
    void eachExternalNameHasItsOwnWorkers() {
        List<Row> hanging = workers.add(new Flow("hook.a", null), 100, 1, HANGS);
        List<Row> other = workers.add(new Flow("hook.b", null), 100, 1, HANGS);
        List<Row> transactional = workers.add(NOISY, 100, 1, HANGS);
        workers.run(1000);

        assertThat(List.of(started(hanging), started(other), started(transactional)))
                .containsOnly(8L);
    }

    @Test
    void nameWithTheMostExternalWorkersLeavesSomeToOthers() {
        WorkerCounts counts = WorkerCounts.of(8, false).withExternal(256);

        assertThat(counts.connections()).isEqualTo(WorkerCounts.of(8, false).connections());
        assertThat(WorkerCounts.ofOneWebhook(256).connections()).isEqualTo(4);
        assertThat(counts.forExternal(255, 255, false)).isEqualTo(WorkerCounts.Room.ANY);
        assertThat(counts.forExternal(384, 384, true)).isEqualTo(WorkerCounts.Room.NONE);
        assertThat(counts.forExternal(384, 0, true)).isEqualTo(WorkerCounts.Room.ANY);
    }

    @Test
    void namesOfOneWebhookShareItsWorkers() {
        try (SimulatedWorkers shared = new SimulatedWorkers(WorkerCounts.ofOneWebhook(8))) {
            IntStream.range(0, 20).forEach(name -> shared.add(new Flow("hook." + name, null), 10, 1, HANGS));
            shared.run(1000);
            assertThat(shared.mostRunning).isBetween(8, 12);
        }
    }

    @Test
    void handlersOnApplicationPoolStayWithinConfiguredWorkers() {
        try (SimulatedWorkers managed = new SimulatedWorkers(WorkerCounts.of(8, true))) {
            managed.add(NOISY, 100, 1, HANGS);
            managed.run(1);
            assertThat(managed.longestWaitOf(INNOCENT)).isLessThan(SHORT_WAIT);

            IntStream.range(0, 20).forEach(name -> managed.add(new Flow("n" + name, null), 1, 1, HANGS));
            managed.run(1000);
            assertThat(managed.mostRunning).isEqualTo(8);
        }
    }

    @Test
    void suspendedScopeWaitsWhileOthersRun() {
        List<Row> noisy = workers.add(NOISY, 1, 1, 1);
        List<Scope> scopes = List.of(new Scope(NOISY, false), new Scope(new Flow("ship", null), false));
        scopes.forEach(scope -> workers.scheduler.setSuspended(scope, true));
        List<Row> withoutTenant = workers.add(new Flow("ship", null), 1, 1, 1);

        assertThat(workers.longestWaitOf(INNOCENT)).isZero();
        assertThat(started(noisy) + started(withoutTenant)).isZero();

        scopes.forEach(scope -> workers.scheduler.setSuspended(scope, false));
        workers.run(1);
        assertThat(started(noisy) + started(withoutTenant)).isEqualTo(2);
    }

    @Test
    void slowSuspectsOfManyPartitionsCostOtherFlowsThreeSeconds() {
        List<Row> quick = new ArrayList<>();
        for (int partition = 0; partition < 12; partition++) {
            takeOverAfterCrash(partition);
            workers.add(NOISY, 1, 1, HANGS);
            quick.addAll(workers.add(INNOCENT, 1, 1, 1));
        }
        workers.run(4000);

        assertThat(quick).allMatch(row -> row.wasSuspect && row.waited() >= 3000 && row.waited() < 3100);
    }

    @Test
    void suspectThatIsRetriedRunsAloneExceptForExternalHandlers() {
        takeOverAfterCrash(0);
        workers.fromLane = true;
        workers.add(NOISY, 1, 1, 5000);
        Row other = workers.add(INNOCENT, 1, 1, 1).get(0);
        Row external = workers.add(new Flow("hook", null), 1, 1, 1).get(0);
        workers.run(6000);

        assertThat(other.waited()).isEqualTo(5000);
        assertThat(external.waited()).isZero();
    }

    /** Otherwise a row behind a backlog would crash each owner without ever using an attempt. */
    @Test
    void flowThatIsReadLateHasItsOwnSuspects() {
        takeOverAfterCrash(0);
        workers.partition.recordEnd(() -> 101);
        List<Row> backlog = workers.add(NOISY, 100, 1, 1);
        workers.run(100);
        workers.scheduler.endIsolation(workers.partition, Set.of(NOISY));
        Row old = workers.add(INNOCENT, 1, 1, 1).get(0);
        Row writtenAfterCrash = workers.add(new Flow("export", null), 1, 1, 1).get(0);
        workers.run(10);

        assertThat(backlog)
                .allMatch(Row::hasStarted)
                .filteredOn(row -> row.wasSuspect)
                .hasSize(8);
        assertThat(old.wasSuspect).isTrue();
        assertThat(writtenAfterCrash.wasSuspect).isFalse();
    }

    private void takeOverAfterCrash(int partition) {
        workers.partition = SimulatedWorkers.partition(partition);
        workers.scheduler.beginIsolation(workers.partition);
    }

    private static long started(List<Row> rows) {
        return rows.stream().filter(Row::hasStarted).count();
    }
}

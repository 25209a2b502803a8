package io.tailrace.system.simulation;

import io.tailrace.system.simulation.GuaranteeViolation.Guarantee;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Ends a simulated scenario: clears all faults, replays dead letters, advances time and checks that every row finishes. */
final class ScenarioFinisher {

    /** Longer than all retry delays of a row together, and much shorter than the simulated clock skew. */
    private static final Duration COMPLETION_TIMEOUT = Duration.ofHours(4);

    private static final Duration FIRST_STEP = Duration.ofSeconds(30);

    private static final Duration UPKEEP_INTERVAL = Duration.ofMinutes(15);

    /** Longer than any retry delay, and shorter than the hour after which the router asks about a waiting row by itself. */
    private static final Duration MAX_STANDSTILL = Duration.ofMinutes(30);

    /** The steps after which table and router may disagree without either knowing. Only they may need upkeep's repair. */
    private static final List<Class<? extends SimulationStep>> SILENT_CHANGES =
            List.of(SimulationStep.Failover.class, SimulationStep.SetClock.class, Intervention.SetStatus.class);

    private static final List<Class<? extends SimulationStep>> HOLDS =
            List.of(SimulationStep.Limit.class, Intervention.Pause.class, Intervention.PauseEvents.class);

    /** Each round makes at least one row due. */
    private static final int MAX_ROUNDS = 100;

    private static final Duration DRAIN_TIMEOUT = Duration.ofDays(2);

    private static final String PENDING = """
            SELECT id, status, run_at <> 'infinity', extract(epoch FROM run_at) FROM tailrace.internal_command
            WHERE status IN ('PENDING', 'DEAD') ORDER BY id; COMMIT""";

    private record Pending(
            ModelRow row, boolean isDead, @Nullable Instant due) {
        @Override
        public String toString() {
            return row + (isDead ? " dead" : " due " + due);
        }
    }

    private final SimulatedPipeline world;
    private final boolean needsUpkeep;
    private final boolean holdsRows;
    private List<Pending> lastRead = List.of();
    private int commitsAtLastRead = -1;

    ScenarioFinisher(SimulatedPipeline world, SimulationScenario scenario) {
        this.world = world;
        this.needsUpkeep = SILENT_CHANGES.stream().anyMatch(kind -> scenario.count(kind) > 0);
        this.holdsRows = HOLDS.stream().anyMatch(kind -> scenario.count(kind) > 0);
    }

    void finish() throws SQLException {
        world.operator().unlock();
        world.limit().lift();
        world.publication().recover(world.engine());
        world.broker().clearTopicFaults();
        world.router().contracts().restoreRegistry();
        world.routing().restoreRemoved();
        world.setRouterClockSkew(Duration.ZERO);
        world.application().resumeAll();
        world.runUntilIdle();
        int rounds = 0;
        for (Instant next = world.now(); next != null; next = nextDue()) {
            if (++rounds > MAX_ROUNDS) {
                throw new GuaranteeViolation(Guarantee.DONE_IN_TIME, "never due: " + pending());
            }
            if (next.isAfter(world.now())) {
                world.advanceTime(Duration.between(world.now(), next));
            }
            finishDueRows();
        }
        List<String> outdated = world.dedupModel().outdated();
        if (!outdated.isEmpty()) {
            throw new GuaranteeViolation(Guarantee.DONE_IN_TIME, outdated.toString());
        }
        world.checker().checkOrder(world.application().rows());
        checkStoresDrain();
        world.checker().checkNoDeadLetters();
    }

    private void finishDueRows() throws SQLException {
        Instant start = world.now();
        Instant nextUpkeep = world.now().plus(UPKEEP_INTERVAL);
        Duration step = FIRST_STEP;
        Instant movedAt = start;
        for (List<Pending> due = due(); !due.isEmpty(); due = due()) {
            int before = progress();
            if (!needsUpkeep && world.now().isAfter(movedAt.plus(MAX_STANDSTILL))) {
                throw new GuaranteeViolation(
                        Guarantee.KEYS_MOVE, "nothing has run for %s: %s".formatted(MAX_STANDSTILL, due));
            }
            if (world.now().isAfter(start.plus(timeoutFor(due)))) {
                throw new GuaranteeViolation(
                        Guarantee.DONE_IN_TIME,
                        "still not done, %s after the last fault: %s".formatted(timeoutFor(due), due));
            }
            for (Pending each : due) {
                if (each.row().isEvent()) {
                    world.replay(each.row());
                } else if (each.isDead()) {
                    world.checker().checkHasDeadLetter(each.row());
                    world.application().requeue(each.row().name);
                }
            }
            world.advanceTime(step);
            if (step.compareTo(Duration.ofMinutes(5)) < 0) {
                step = step.multipliedBy(2);
            }
            if (holdsRows) {
                world.limit().wake();
                world.application().dispatchResumed();
            }
            world.runUntilIdle();
            if (progress() != before) {
                movedAt = world.now();
                step = FIRST_STEP;
            }
            if (needsUpkeep && world.now().isAfter(nextUpkeep)) {
                world.runUpkeep();
                world.runUntilIdle();
                nextUpkeep = world.now().plus(UPKEEP_INTERVAL);
            }
        }
    }

    /** Changes whenever a handler runs or an event is delivered. */
    private int progress() {
        return world.application().rows().stream()
                .mapToInt(row -> row.runs + row.effects)
                .sum();
    }

    /** Upkeep cannot find an event whose first stamp was lost. The router dispatches it again within a day. */
    private Duration timeoutFor(List<Pending> due) {
        boolean onlyEvents = due.stream().allMatch(each -> each.row().isEvent());
        return onlyEvents && world.checker().hasFailedOver() ? COMPLETION_TIMEOUT.plusDays(1) : COMPLETION_TIMEOUT;
    }

    /** Rows that should be done by now. */
    private List<Pending> due() throws SQLException {
        List<Pending> due = new ArrayList<>();
        world.application().rows().stream()
                .filter(row -> row.isEvent() && row.effects == 0 && !row.cancelled)
                .forEach(event -> due.add(new Pending(event, false, null)));
        for (Pending each : pending()) {
            if (each.isDead() || (each.due() != null && !each.due().isAfter(world.now()))) {
                due.add(each);
            }
        }
        return due;
    }

    /** Returns the next due time, or null if no command is pending. A command scheduled for infinity is made due now. */
    private @Nullable Instant nextDue() throws SQLException {
        Instant next = null;
        for (Pending each : pending()) {
            Instant due = each.due();
            if (due == null) {
                world.application().runNow(each.row().name);
                return world.now();
            }
            next = next == null || due.isBefore(next) ? due : next;
        }
        return next;
    }

    private List<Pending> pending() throws SQLException {
        if (commitsAtLastRead != world.commits()) {
            commitsAtLastRead = world.commits();
            lastRead = queryPending();
        }
        return lastRead;
    }

    private List<Pending> queryPending() throws SQLException {
        boolean hasCommands = world.application().rows().stream()
                .anyMatch(row -> !row.isEvent() && row.effects == 0 && !row.cancelled);
        if (!hasCommands) {
            return List.of();
        }
        List<Pending> pending = new ArrayList<>();
        try (PreparedStatement statement =
                world.database().connectionAt(world.now()).prepareStatement(PENDING)) {
            statement.execute();
            ResultSet rows = statement.getResultSet();
            while (rows.next()) {
                Instant due =
                        rows.getBoolean(3) ? Instant.ofEpochMilli((long) Math.ceil(rows.getDouble(4) * 1000)) : null;
                pending.add(new Pending(
                        world.row(rows.getObject(1, UUID.class)),
                        rows.getString(2).equals("DEAD"),
                        due));
            }
        }
        return pending;
    }

    /** Checks that the router's stores drain. All rows are done, so any remaining entry is a leak. */
    private void checkStoresDrain() throws SQLException {
        Instant limit = world.now().plus(DRAIN_TIMEOUT);
        while (!world.router().describeWaitingRows().isEmpty()) {
            if (world.now().isAfter(limit)) {
                throw new GuaranteeViolation(
                        Guarantee.NOTHING_LEFT,
                        "all rows are done, but the router's stores still contain "
                                + world.router().describeWaitingRows());
            }
            world.advanceTime(Duration.ofHours(1));
            if (needsUpkeep) {
                world.runUpkeep();
            }
            world.runUntilIdle();
        }
    }
}

package io.tailrace.system.simulation;

import io.tailrace.system.simulation.Violation.Promise;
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
final class Healing {

    /** Longer than all retry delays of a row together, and much shorter than the simulated clock skew. */
    private static final Duration LONGEST = Duration.ofHours(4);

    private static final Duration UPKEEP = Duration.ofMinutes(15);

    /** Each round makes at least one row due. */
    private static final int MOST_ROUNDS = 100;

    private static final Duration GRACE = Duration.ofDays(2);

    private static final String PENDING = """
            SELECT id, status, run_at <> 'infinity', extract(epoch FROM run_at) FROM tailrace.internal_command
            WHERE status IN ('PENDING', 'DEAD') ORDER BY id; COMMIT""";

    private record Pending(
            Row row, boolean isDead, @Nullable Instant due) {
        @Override
        public String toString() {
            return row + (isDead ? " dead" : " due " + due);
        }
    }

    private final World world;
    private List<Pending> lastRead = List.of();
    private int readAt = -1;

    Healing(World world) {
        this.world = world;
    }

    void heal() throws SQLException {
        world.publication().recover(world.engine());
        world.broker().heal();
        world.routing().heal();
        world.setClock(Duration.ZERO);
        world.application().resumeAll();
        world.settle();
        int rounds = 0;
        for (Instant next = world.now(); next != null; next = nextDue()) {
            if (++rounds > MOST_ROUNDS) {
                throw new Violation(Promise.DONE_IN_TIME, "never due: " + pending());
            }
            if (next.isAfter(world.now())) {
                world.pass(Duration.between(world.now(), next));
            }
            finishWhatIsDue();
        }
        List<String> outdated = world.things().outdated();
        if (!outdated.isEmpty()) {
            throw new Violation(Promise.DONE_IN_TIME, outdated.toString());
        }
        world.check().order(world.application().rows());
        empty();
        world.check().noLetters();
    }

    private void finishWhatIsDue() throws SQLException {
        Instant start = world.now();
        Instant upkeep = world.now().plus(UPKEEP);
        Duration step = Duration.ofSeconds(10);
        for (List<Pending> due = due(); !due.isEmpty(); due = due()) {
            if (world.now().isAfter(start.plus(limit(due)))) {
                throw new Violation(
                        Promise.DONE_IN_TIME, "still not done, %s after the last fault: %s".formatted(limit(due), due));
            }
            for (Pending each : due) {
                if (each.row().isEvent()) {
                    world.replay(each.row());
                } else if (each.isDead()) {
                    world.check().hasLetter(each.row());
                    world.application().requeue(each.row().name);
                }
            }
            world.pass(step);
            if (step.compareTo(Duration.ofMinutes(5)) < 0) {
                step = step.multipliedBy(2);
            }
            world.settle();
            if (world.now().isAfter(upkeep)) {
                world.upkeep();
                world.settle();
                upkeep = world.now().plus(UPKEEP);
            }
        }
    }

    /** Upkeep cannot find an event whose first stamp was lost. The router dispatches it again within a day. */
    private Duration limit(List<Pending> due) {
        boolean onlyEvents = due.stream().allMatch(each -> each.row().isEvent());
        return onlyEvents && world.check().hasForgotten() ? LONGEST.plusDays(1) : LONGEST;
    }

    /** Rows that should be done by now. */
    private List<Pending> due() throws SQLException {
        List<Pending> due = new ArrayList<>();
        world.application().rows().stream()
                .filter(row -> row.isEvent() && row.effects == 0)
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
        if (readAt != world.commits()) {
            readAt = world.commits();
            lastRead = read();
        }
        return lastRead;
    }

    private List<Pending> read() throws SQLException {
        boolean hasCommands = world.application().rows().stream()
                .anyMatch(row -> !row.isEvent() && row.effects == 0 && !row.cancelled);
        if (!hasCommands) {
            return List.of();
        }
        List<Pending> pending = new ArrayList<>();
        try (PreparedStatement statement = world.database().at(world.now()).prepareStatement(PENDING)) {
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
    private void empty() throws SQLException {
        Instant limit = world.now().plus(GRACE);
        while (!world.router().waiting().isEmpty()) {
            if (world.now().isAfter(limit)) {
                throw new Violation(
                        Promise.NOTHING_LEFT,
                        "all rows are done, but the router's stores still contain "
                                + world.router().waiting());
            }
            world.pass(Duration.ofHours(1));
            world.settle();
        }
    }
}

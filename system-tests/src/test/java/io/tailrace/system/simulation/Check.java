package io.tailrace.system.simulation;

import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.Sent;
import io.tailrace.system.simulation.Violation.Promise;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Records deliveries and dead letters during a simulation and throws {@link Violation} when a guarantee is broken. */
final class Check {

    private final boolean mayDouble;

    /** Delivered or completed rows, in the order in which they finished. */
    private final List<Row> done = new ArrayList<>();

    private final Map<String, Sent> letters = new TreeMap<>();

    private boolean hasForgotten;

    Check(boolean mayDouble) {
        this.mayDouble = mayDouble;
    }

    void done(Row row) {
        row.effects++;
        done.add(row);
        if (row.effects > 1) {
            throw new Violation(Promise.DONE_ONCE, row + " was processed twice");
        }
    }

    void delivered(Row event) {
        if (event.effects == 0 || !mayDouble) {
            done(event);
        }
    }

    List<Row> done() {
        return done;
    }

    /** Discards the command completions that a failover has lost. Delivered events stay delivered. */
    void goBack(List<Row> known) {
        hasForgotten = true;
        done.removeIf(row -> !row.isEvent() && !known.contains(row));
    }

    /** Checks that a row has used no more attempts than it had failures. */
    void attempts(Row row, int stamped) {
        if (stamped > row.failures) {
            throw new Violation(
                    Promise.NO_ATTEMPT_WITHOUT_FAILURE,
                    "%s has failed %d times and used %d attempts".formatted(row, row.failures, stamped));
        }
    }

    /** Checks that a lane overflow does not reject a row that never failed. */
    void buried(Row row, Reason reason) {
        boolean isInnocent = row.failures == 0 && !hasForgotten && !row.key.startsWith("h");
        if (isInnocent && reason == Reason.LANE_OVERFLOW) {
            throw new Violation(
                    Promise.NO_ATTEMPT_WITHOUT_FAILURE, "%s never failed and is dead: %s".formatted(row, reason));
        }
    }

    void letter(Sent letter) {
        Bytes key = letter.key();
        String id = letter.topic() + " " + (key == null ? "" : key.utf8());
        if (letter.value() == null) {
            letters.remove(id);
        } else {
            letters.put(id, letter);
        }
    }

    /** Checks that the rows of each key finished in commit order, except for legitimately reordered rows. */
    void order(Collection<Row> committed) {
        Map<Row, Integer> places = new HashMap<>();
        committed.forEach(row -> places.put(row, places.size()));
        Map<String, List<Row>> byKey = done.stream()
                .filter(row -> !row.moved && places.containsKey(row))
                .collect(Collectors.groupingBy(
                        row -> row.isEvent() ? "events of " + row.key + " in " + row.topic : "commands of " + row.key));
        byKey.forEach((key, rows) -> {
            for (int i = 1; i < rows.size(); i++) {
                if (places.getOrDefault(rows.get(i - 1), 0) > places.getOrDefault(rows.get(i), 0) && !mayDouble) {
                    throw new Violation(Promise.IN_ORDER, "%s: %s".formatted(key, rows));
                }
            }
        });
    }

    /** Whether a failover has happened. A dead letter may then outlive the row's dead status. */
    boolean hasForgotten() {
        return hasForgotten;
    }

    /** Checks that a dead command has a dead letter, which is how operators learn of it. */
    void hasLetter(Row command) {
        if (!letters.containsKey(SimulatedRouter.topics().deadLetters(Topics.COMMANDS) + " " + command.id)) {
            throw new Violation(Promise.DEAD_LETTER, command + " is dead and has no dead letter");
        }
    }

    /** Removes and returns the event's dead letter, or null if it has none. */
    @Nullable
    Sent takeLetter(Row event) {
        return letters.remove(SimulatedRouter.topics().deadLetters(event.channel()) + " " + event.id);
    }

    /**
     * Checks that no dead letter remains once all rows are done. After a failover, one may remain until it is replayed
     * or expires.
     */
    void noLetters() {
        if (!letters.isEmpty() && !hasForgotten) {
            throw new Violation(Promise.NOTHING_LEFT, "dead letters of rows that are done: " + letters.keySet());
        }
    }
}

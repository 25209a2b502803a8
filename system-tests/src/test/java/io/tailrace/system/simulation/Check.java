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

/** What must be so at every moment, and what must be so in the end. */
final class Check {

    private final boolean mayDouble;

    /** Rows whose effect has committed, or that were delivered, in that order. */
    private final List<Row> done = new ArrayList<>();

    private final Map<String, Sent> letters = new TreeMap<>();

    private boolean hasForgotten;

    /** @param mayDouble whether events may be delivered twice */
    Check(boolean mayDouble) {
        this.mayDouble = mayDouble;
    }

    void done(Row row) {
        row.effects++;
        done.add(row);
        if (row.effects > 1) {
            throw new Violation(Promise.DONE_ONCE, row + " is done twice");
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

    /** The database has forgotten what was done since. Events that were delivered stay delivered. */
    void goBack(List<Row> known) {
        hasForgotten = true;
        done.removeIf(row -> !row.isEvent() && !known.contains(row));
    }

    /** A row was stamped: what is no failure of its own has used none of its attempts. */
    void attempts(Row row, int stamped) {
        if (stamped > row.failures) {
            throw new Violation(
                    Promise.NO_ATTEMPT_WITHOUT_FAILURE,
                    "%s has failed %d times and used %d attempts".formatted(row, row.failures, stamped));
        }
    }

    /** The router has given a row up. */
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

    /** Rows of a key that nobody has moved are done in the order in which they committed. */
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

    /** Whether the database has lost commits: what had been said of a death that it has forgotten stays until somebody looks at it. */
    boolean hasForgotten() {
        return hasForgotten;
    }

    /** Operators learn of a dead command by its dead letter. */
    void hasLetter(Row command) {
        if (!letters.containsKey(SimulatedRouter.topics().deadLetters(Topics.COMMANDS) + " " + command.id)) {
            throw new Violation(Promise.DEAD_LETTER, command + " is dead and has no dead letter");
        }
    }

    /** The letter of an event, which goes with this. */
    @Nullable
    Sent takeLetter(Row event) {
        return letters.remove(SimulatedRouter.topics().deadLetters(event.channel()) + " " + event.id);
    }

    /**
     * Nobody is left to replay them: every row is done. Of a row whose death the database has forgotten the letter stays until somebody replays
     * it or its time is over.
     */
    void noLetters() {
        if (!letters.isEmpty() && !hasForgotten) {
            throw new Violation(Promise.NOTHING_LEFT, "dead letters of rows that are done: " + letters.keySet());
        }
    }
}

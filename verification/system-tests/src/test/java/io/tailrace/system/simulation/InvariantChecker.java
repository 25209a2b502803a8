package io.tailrace.system.simulation;

import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import io.tailrace.system.simulation.GuaranteeViolation.Guarantee;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Records deliveries and dead letters during a simulation and throws {@link GuaranteeViolation} when a guarantee is broken. */
final class InvariantChecker {

    /** Delivered or completed rows, in the order in which they finished. */
    private final List<ModelRow> done = new ArrayList<>();

    private final Map<String, TopicRecord> deadLetters = new TreeMap<>();

    private final Set<String> excused = new HashSet<>();

    private boolean hasFailedOver;

    void done(ModelRow row) {
        if (row.mustNotRun) {
            throw new GuaranteeViolation(Guarantee.DONE_ONCE, row + " was processed after its erasure or cancellation");
        }
        row.effects++;
        done.add(row);
        if (row.effects > 1) {
            throw new GuaranteeViolation(Guarantee.DONE_ONCE, row + " was processed twice");
        }
    }

    List<ModelRow> done() {
        return done;
    }

    /** Discards the command completions that a failover has lost. Delivered events stay delivered. */
    void rollBackTo(List<ModelRow> surviving) {
        hasFailedOver = true;
        done.removeIf(row -> !row.isEvent() && !surviving.contains(row));
    }

    /** Checks that a row has used no more attempts than it had failures. */
    void checkAttempts(ModelRow row, int stamped) {
        if (stamped > row.failures) {
            throw new GuaranteeViolation(
                    Guarantee.NO_ATTEMPT_WITHOUT_FAILURE,
                    "%s has failed %d times and used %d attempts".formatted(row, row.failures, stamped));
        }
    }

    /** Checks a command that is about to be retried or to become a dead letter. */
    void checkNotCancelled(ModelRow row, String fate) {
        if (row.isCancelRequested) {
            throw new GuaranteeViolation(
                    Guarantee.NO_RETRY_AFTER_CANCEL, "%s %s although it was cancelled".formatted(row, fate));
        }
    }

    void recordDeadLetter(TopicRecord letter) {
        Bytes key = letter.key();
        String id = letter.topic() + " " + (key == null ? "" : key.utf8());
        if (letter.value() == null) {
            deadLetters.remove(id);
        } else if (!hasFailedOver
                && letter.headers().reason().filter(Reason.ROW_GONE::equals).isPresent()) {
            throw new GuaranteeViolation(Guarantee.DEAD_LETTER, id + " is reported as lost without a failover");
        } else {
            deadLetters.put(id, letter);
        }
    }

    /** Checks that the rows of each key finished in the order in which they fell due, except for legitimately reordered rows. */
    void checkOrder(Collection<ModelRow> committed) {
        Map<ModelRow, Integer> places = new HashMap<>();
        committed.stream()
                .sorted(Comparator.comparing(row -> row.dueAt))
                .forEach(row -> places.put(row, places.size()));
        Map<String, List<ModelRow>> byKey = done.stream()
                .filter(row -> !row.reordered && places.containsKey(row))
                .collect(Collectors.groupingBy(
                        row -> row.isEvent() ? "events of " + row.key + " in " + row.topic : "commands of " + row.key));
        byKey.forEach((key, rows) -> {
            for (int i = 1; i < rows.size(); i++) {
                if (places.getOrDefault(rows.get(i - 1), 0) > places.getOrDefault(rows.get(i), 0)) {
                    throw new GuaranteeViolation(Guarantee.IN_ORDER, "%s: %s".formatted(key, rows));
                }
            }
        });
    }

    /** Whether a failover has happened. A dead letter may then outlive the row's dead status. */
    boolean hasFailedOver() {
        return hasFailedOver;
    }

    /** Checks that a dead command has a dead letter, which is how operators learn of it. */
    void checkHasDeadLetter(ModelRow command) {
        if (!hasDeadLetter(command)) {
            throw new GuaranteeViolation(Guarantee.DEAD_LETTER, command + " is dead and has no dead letter");
        }
    }

    boolean hasDeadLetter(ModelRow command) {
        return deadLetters.containsKey(letterId(command));
    }

    /** Lets the dead letter of a row that was changed by hand remain, because it is for an operator to remove. */
    void excuseDeadLetter(ModelRow row) {
        excused.add(letterId(row));
    }

    private static String letterId(ModelRow row) {
        return SimulatedRouter.topics().deadLetters(row.isEvent() ? row.channel() : Topics.COMMANDS) + " " + row.id;
    }

    /** Removes and returns the event's dead letter, or null if it has none. */
    @Nullable
    TopicRecord removeDeadLetter(ModelRow event) {
        return deadLetters.remove(letterId(event));
    }

    /**
     * Checks that no dead letter remains once all rows are done. After a failover, one may remain until it is replayed
     * or expires.
     */
    void checkNoDeadLetters() {
        if (!excused.containsAll(deadLetters.keySet()) && !hasFailedOver) {
            throw new GuaranteeViolation(
                    Guarantee.NOTHING_LEFT, "dead letters of rows that are done: " + deadLetters.keySet());
        }
    }
}

package io.tailrace.operations.replay.job;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.trace.StoredDelivery;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A row that failed again after its replay, as it is now.
 *
 * @param error the root cause of its last failure; may be empty
 * @param source the name of its database, if it was read from a table
 */
public record ReturnedRow(String id, State state, String error, Optional<String> source) {

    public enum State {
        DEAD("dead letter"),
        AWAITS_LETTER("dead, without a dead letter yet"),
        RETRYING("waits for its next attempt"),
        COMPLETED("completed since"),
        /** Several rows have the id, so it is not known which of them came back. */
        AMBIGUOUS("shares its id with another row"),
        /** Cancelled or deleted, or an event that was replayed or discarded. */
        GONE("no longer a dead letter");

        private final String text;

        State(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }

    /** @param letters the new dead letters of the rows */
    static List<ReturnedRow> read(TailraceConfig config, ReplayJob job, List<DeadLetter> letters) {
        Set<String> sources = job.selection().filter().sources();
        Map<String, List<ReturnedRow>> stored = config.eachSource().stream()
                .filter(each -> !job.channel().equals(Topics.EVENTS)
                        && (sources.isEmpty() || sources.contains(each.ceSource())))
                .flatMap(each -> inTable(each, job))
                .collect(Collectors.groupingBy(ReturnedRow::id));
        Map<String, List<DeadLetter>> dead = letters.stream().collect(Collectors.groupingBy(DeadLetter::rowId));
        return job.progress().cameBackIds().stream()
                .map(id -> of(id, stored.getOrDefault(id, List.of()), dead.getOrDefault(id, List.of())))
                .toList();
    }

    /** The table comes first, because a requeued command keeps its letter until the router removes it. */
    private static ReturnedRow of(String id, List<ReturnedRow> stored, List<DeadLetter> letters) {
        if (stored.size() > 1 || letters.size() > 1) {
            return new ReturnedRow(id, State.AMBIGUOUS, "", Optional.empty());
        }
        if (stored.isEmpty()) {
            return letters.isEmpty()
                    ? new ReturnedRow(id, State.GONE, "", Optional.empty())
                    : new ReturnedRow(
                            id, State.DEAD, letters.getFirst().rootCause().text(), Optional.empty());
        }
        ReturnedRow row = stored.getFirst();
        return row.state == State.AWAITS_LETTER && !letters.isEmpty()
                ? new ReturnedRow(id, State.DEAD, row.error, row.source)
                : row;
    }

    private static Stream<ReturnedRow> inTable(TailraceConfig config, ReplayJob job) {
        return StoredDelivery.read(config, job.channel(), job.progress().cameBackIds()).stream()
                .map(row -> new ReturnedRow(
                        row.id(),
                        stateOf(row.delivery().progress().state()),
                        row.delivery().rootCause(),
                        Optional.of(config.source().name())));
    }

    private static State stateOf(RowState stored) {
        return switch (stored) {
            case DEAD, STOPPED -> State.AWAITS_LETTER;
            case COMPLETED -> State.COMPLETED;
            default -> stored.isPending() ? State.RETRYING : State.GONE;
        };
    }
}

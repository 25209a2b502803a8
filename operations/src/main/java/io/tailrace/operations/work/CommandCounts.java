package io.tailrace.operations.work;

import io.tailrace.operations.RowState;
import io.tailrace.operations.work.CommandInfo.Status;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The number of commands in each state.
 *
 * @param byState may omit a state that no command has
 * @param unparked the limited commands that wait in an executor, or on their way to one
 */
public record CommandCounts(Map<RowState, Long> byState, long unparked) {

    public static final CommandCounts NONE = new CommandCounts(Map.of(), 0);

    /** @param isHeld whether the rows have a {@code hold} */
    static CommandCounts of(RowState state, boolean isHeld, long count) {
        return new CommandCounts(Map.of(state, count), state == RowState.LIMITED && !isHeld ? count : 0);
    }

    CommandCounts plus(CommandCounts other) {
        Map<RowState, Long> sums = new EnumMap<>(RowState.class);
        sums.putAll(byState);
        other.byState.forEach((state, count) -> sums.merge(state, count, Long::sum));
        return new CommandCounts(sums, unparked + other.unparked);
    }

    /** Returns the larger of the two counts for each state. */
    CommandCounts atLeast(CommandCounts other) {
        Map<RowState, Long> larger = new EnumMap<>(RowState.class);
        larger.putAll(byState);
        other.byState.forEach((state, count) -> larger.merge(state, count, Math::max));
        return new CommandCounts(larger, Math.max(unparked, other.unparked));
    }

    /** Returns only the completed and the cancelled commands. */
    CommandCounts ended() {
        Map<RowState, Long> ended = new HashMap<>(byState);
        ended.keySet().retainAll(Set.of(RowState.COMPLETED, RowState.CANCELLED));
        return new CommandCounts(ended, 0);
    }

    public long count(RowState state) {
        return byState.getOrDefault(state, 0L);
    }

    /** Returns the sum of the states that have this status. */
    public long count(Status status) {
        return switch (status) {
            case PENDING -> RowState.PENDING.stream().mapToLong(this::count).sum();
            case COMPLETED -> count(RowState.COMPLETED);
            case DEAD -> count(RowState.DEAD) + count(RowState.STOPPED);
            case CANCELLED -> count(RowState.CANCELLED);
        };
    }

    /** Returns the commands that an executor could take now, even if a limit will make it wait. */
    public long ready() {
        return count(RowState.DUE) + unparked;
    }
}

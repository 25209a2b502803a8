package io.tailrace.operations.command;

/**
 * The number of commands in each state.
 *
 * @param pending the sum of {@code due}, {@code scheduled} and {@code blocked}
 * @param due ready to run now
 * @param scheduled waiting for {@code run_at} or a retry delay
 * @param blocked waiting for an earlier row of their key or for a paused name to be resumed, or parked by a limit
 */
public record CommandCounts(
        long pending, long due, long scheduled, long blocked, long completed, long dead, long cancelled) {}

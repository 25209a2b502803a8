package io.tailrace.operations.deadletter;

/**
 * An ordering key that is stopped until its dead letter is replayed, skipped or discarded.
 *
 * @param blockedRows the number of newer rows blocked behind the dead row
 * @param isHead whether the dead row is the first of its key; only then can it be skipped
 */
public record StoppedKey(long blockedRows, boolean isHead) {}

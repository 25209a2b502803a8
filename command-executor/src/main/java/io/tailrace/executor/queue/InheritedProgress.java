package io.tailrace.executor.queue;

import io.tailrace.kafka.offsets.FlowProgress;
import io.tailrace.kafka.offsets.OffsetMetadata;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What the previous owner of a partition had done beyond its committed offset, according to the offset metadata. Guarded
 * by its {@link OffsetTracker}.
 */
final class InheritedProgress {

    /** Each key's first unfinished offset. The key is unknown until that record is read. */
    private final TreeSet<Long> listed;

    private final long end;
    private final FlowProgress flows;

    InheritedProgress(OffsetMetadata committed) {
        this.listed = new TreeSet<>(committed.unfinished());
        this.end = Math.max(committed.offset(), committed.readUpTo());
        this.flows = committed.beyond();
    }

    /** The previous owner's {@link OffsetMetadata#readUpTo}. This owner sees every record from here on. */
    long end() {
        return end;
    }

    /** Whether the previous owner has finished a row beyond {@link #end}. */
    boolean isFinished(long offset, Flow flow) {
        return offset >= end && flows.isFinished(offset, flow.name(), flow.tenant());
    }

    /** Whether an owner that has read up to this offset knows more about the flows than the previous one. */
    boolean isOvertakenAt(long readUpTo) {
        return readUpTo > end && readUpTo >= flows.end();
    }

    /** Returns whether the offset is the first unfinished one of its key. The caller tracks that key from now on. */
    boolean take(long offset) {
        return listed.remove(offset);
    }

    /**
     * Returns the first listed offset if the consumer has passed it, and then drops the whole list. A listed record that
     * compaction has removed, or that this executor does not accept, cannot name its key. Any later row may belong to
     * that key, so all of them must count as unread.
     */
    OptionalLong dropIfMissedBelow(long position) {
        long first = firstOffset();
        if (first >= position) {
            return OptionalLong.empty();
        }
        listed.clear();
        return OptionalLong.of(first);
    }

    boolean hasListed() {
        return !listed.isEmpty();
    }

    /** The listed offsets that have not been read yet. */
    Stream<Long> listed() {
        return listed.stream();
    }

    /** {@link Long#MAX_VALUE} if all listed records have been read. */
    long firstOffset() {
        return listed.isEmpty() ? Long.MAX_VALUE : listed.first();
    }
}

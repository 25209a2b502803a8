package io.tailrace.kafka.offsets;

import java.util.OptionalLong;

/**
 * The records that a consumer group has not finished in one partition.
 *
 * @param firstOffset the offset of the first of them; if there is none, the offset from which one can appear
 * @param oldestMs the timestamp of the first of them; empty if there is none
 * @param sampledUpTo the records from the first up to this offset were read
 * @param end the partition's last stable offset
 */
public record PartitionBacklog(
        OffsetMetadata progress, long firstOffset, OptionalLong oldestMs, long sampledUpTo, long end) {

    /**
     * Returns about how many records are unfinished. Zero is exact. Otherwise markers after the first record count too,
     * and the rows that an executor has read count once for each key.
     */
    public long records() {
        long unread = Math.max(0, end - Math.max(progress.readUpTo(), firstOffset));
        return oldestMs.isEmpty() ? 0 : unread + progress.unfinished().size();
    }

    /** Returns the factor that extrapolates a count from the sample to the whole backlog. */
    public double sampleFactor() {
        return sampledUpTo >= end ? 1 : (double) (end - firstOffset) / (sampledUpTo - firstOffset);
    }
}

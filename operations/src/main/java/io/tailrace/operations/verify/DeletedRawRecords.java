package io.tailrace.operations.verify;

import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.operations.verify.Fact.Kind;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the newest event that is delivered, waiting or dead although its raw record was deleted. A recovery that reaches
 * back to it would publish it a second time. Not thread-safe.
 */
final class DeletedRawRecords {

    /** A lost event has an audit record too, and a recovery is its remedy. */
    private static final Set<Kind> HELD =
            EnumSet.of(Kind.COPY, Kind.RESENT_COPY, Kind.STORED, Kind.DEAD_LETTER, Kind.UNREAD);

    private final String ceSource;
    private final PartitionHistory partitions;
    private final Map<Integer, Long> starts = new HashMap<>();
    private long highestStart;
    private long newestCommit = Long.MIN_VALUE;

    DeletedRawRecords(String ceSource, PartitionHistory partitions) {
        this.ceSource = ceSource;
        this.partitions = partitions;
    }

    /** Takes the first retained offsets of the raw events topic. Call it before {@link #add}. */
    void setLogStarts(Map<TopicPartition, Long> logStarts) {
        logStarts.forEach((partition, start) -> {
            starts.put(partition.partition(), start);
            highestStart = Math.max(highestStart, start);
        });
    }

    /** Takes a record about an event of the source. Its place tells, because a raw record may also be too new to be read. */
    void add(Kind kind, Headers headers) {
        if (highestStart == 0 || !HELD.contains(kind)) {
            return;
        }
        headers.place(HeaderName.SEQ).filter(seq -> seq.offset() < highestStart).ifPresent(seq -> {
            String key = headers.text(HeaderName.CE_PARTITIONKEY)
                    .or(() -> headers.text(HeaderName.CE_ID))
                    .orElse("");
            int partition = partitions.rawPartition(ceSource, Bytes.utf8(key).array(), seq);
            if (seq.offset() < starts.getOrDefault(partition, 0L)) {
                newestCommit = Math.max(newestCommit, CommitTime.of(headers).orElse(Long.MIN_VALUE));
            }
        });
    }

    /** In epoch milliseconds; {@link Long#MIN_VALUE} if there is no such event. */
    long newestCommit() {
        return newestCommit;
    }
}

package io.tailrace.operations.progress;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.PartitionBacklog;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Estimates the rows in one partition's backlog from its first records. Offsets alone would give too many, because
 * transaction markers, actions and the events that a subscription does not take have offsets too. They would also give
 * too few, because of the rows that an executor has read, it lists only the first of each key. Not thread-safe.
 */
final class BacklogSample {

    static final int MAX_RECORDS = 1_000;

    private final PartitionBacklog backlog;
    private final Predicate<ConsumerRecord<byte[], byte[]>> takes;
    private final Set<String> unfinishedKeys = new HashSet<>();
    private final FrontScan front;
    private long sampledUpTo;
    private int records;
    private int rows;
    private int rowsBehindListed;

    /** @param youngAfterMs a later row is not part of the front */
    BacklogSample(PartitionBacklog backlog, Predicate<ConsumerRecord<byte[], byte[]>> takes, long youngAfterMs) {
        this.front = new FrontScan(backlog, youngAfterMs);
        this.backlog = backlog;
        this.takes = takes;
        this.sampledUpTo = backlog.firstOffset();
    }

    void add(ConsumerRecord<byte[], byte[]> record) {
        records++;
        sampledUpTo = record.offset() + 1;
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        boolean isRow = isRow(record, headers);
        front.add(record, Optional.of(headers).filter(_ -> isRow));
        if (!isRow) {
            return;
        }
        rows++;
        Optional<String> key = headers.text(HeaderName.CE_PARTITIONKEY);
        boolean isListed = Collections.binarySearch(backlog.progress().unfinished(), record.offset()) >= 0;
        if (isListed) {
            key.ifPresent(unfinishedKeys::add);
        } else if (record.offset() < backlog.progress().readUpTo()
                && key.filter(unfinishedKeys::contains).isPresent()) {
            rowsBehindListed++;
        }
    }

    /** Says that only markers follow the last record. */
    void reachedEnd() {
        sampledUpTo = Math.max(sampledUpTo, backlog.end());
        front.reached(backlog.end());
    }

    /** Takes a record from beyond the sample, which does not change the estimate. */
    void addToFront(ConsumerRecord<byte[], byte[]> record) {
        front.add(
                record,
                Optional.of(KafkaHeaders.fromKafka(record.headers())).filter(headers -> isRow(record, headers)));
    }

    FrontScan front() {
        return front;
    }

    boolean isFull() {
        return records >= MAX_RECORDS;
    }

    private double rowsPerOffset() {
        return records == 0 ? 1 : (double) rows / (sampledUpTo - backlog.firstOffset());
    }

    /** Assumes that the listed keys go on beyond the sample as they do within it, but no row lacks an offset. */
    double unfinishedRows() {
        long readUpTo = backlog.progress().readUpTo();
        int listed = backlog.progress().unfinished().size();
        double factor = (double) offsetsAfterListed(readUpTo)
                / Math.max(1, offsetsAfterListed(Math.min(sampledUpTo, readUpTo)));
        double estimate = listed + rowsBehindListed * factor + (backlog.records() - listed) * rowsPerOffset();
        return Math.min(estimate, (double) Math.max(listed, backlog.end() - backlog.firstOffset()));
    }

    private long offsetsAfterListed(long end) {
        return backlog.progress().unfinished().stream()
                .mapToLong(offset -> Math.max(0, end - offset))
                .sum();
    }

    private boolean isRow(ConsumerRecord<byte[], byte[]> record, Headers headers) {
        return headers.kind().filter(RecordKind.CONTROL::equals).isEmpty() && takes.test(record);
    }
}

package io.tailrace.operations.progress;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.kafka.offsets.PartitionBacklog;
import io.tailrace.operations.OperatorDatabase;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Finds the {@link BacklogFront} of one partition. A long job holds its partition's offset back while later rows finish, so
 * the unfinished rows can lie far apart. The reader therefore {@linkplain #skip skips} from one to the next. Not thread-safe.
 */
final class FrontScan {

    private static final int MAX_ROWS = 200;

    /** The first unfinished row of a key. */
    private static final class Head {
        final BacklogFront.Row row;
        final long offset;
        final long scannedBefore;
        int behind;
        long behindSinceMs;

        Head(BacklogFront.Row row, long offset, long scannedBefore) {
            this.row = row;
            this.offset = offset;
            this.scannedBefore = scannedBefore;
        }
    }

    private final PartitionBacklog backlog;
    private final long youngAfterMs;
    private final List<Head> heads = new ArrayList<>();
    private final Map<String, Head> byKey = new HashMap<>();
    private OptionalLong restSinceMs = OptionalLong.empty();
    private long position;
    private long lastTimestampMs;

    /** How many of the offsets that the group has read were looked at. */
    private long scanned;

    /** @param youngAfterMs a later row ends the front */
    FrontScan(PartitionBacklog backlog, long youngAfterMs) {
        this.backlog = backlog;
        this.youngAfterMs = youngAfterMs;
        this.position = backlog.firstOffset();
        this.lastTimestampMs = backlog.oldestMs().orElse(0);
    }

    /** @param row the record's headers; empty unless it is a row that the group handles */
    void add(ConsumerRecord<?, ?> record, Optional<Headers> row) {
        advanceTo(record.offset() + 1);
        lastTimestampMs = record.timestamp();
        if (row.isEmpty()) {
            return;
        }
        Optional<String> key = row.get().text(HeaderName.CE_PARTITIONKEY);
        boolean isFirst = heads.isEmpty() && restSinceMs.isEmpty();
        if (isFirst || Collections.binarySearch(backlog.progress().unfinished(), record.offset()) >= 0) {
            addHead(record, row.get(), key);
        } else if (record.offset() >= backlog.progress().readUpTo()) {
            addToRest(record);
        } else {
            key.map(byKey::get).ifPresent(head -> {
                head.behindSinceMs = head.behind++ == 0 ? record.timestamp() : head.behindSinceMs;
            });
        }
    }

    private void addHead(ConsumerRecord<?, ?> record, Headers headers, Optional<String> key) {
        Optional<UUID> id = headers.text(HeaderName.CE_ID).flatMap(OperatorDatabase::parseUuid);
        if (id.isEmpty() || heads.size() == MAX_ROWS || record.timestamp() > youngAfterMs) {
            addToRest(record);
            return;
        }
        var row = new BacklogFront.Row(
                id.get(),
                headers.text(HeaderName.CE_TYPE).orElse(""),
                headers.text(HeaderName.CE_SOURCE).orElse(""),
                key,
                record.timestamp());
        Head head = new Head(row, record.offset(), scanned);
        heads.add(head);
        key.ifPresent(text -> byKey.put(text, head));
    }

    private void addToRest(ConsumerRecord<?, ?> record) {
        restSinceMs = OptionalLong.of(Math.min(record.timestamp(), restSinceMs.orElse(Long.MAX_VALUE)));
    }

    /** Says that only markers lie between the last record and this offset. */
    void reached(long offset) {
        advanceTo(Math.max(position, offset));
    }

    private void advanceTo(long offset) {
        scanned += Math.max(0, Math.min(offset, backlog.progress().readUpTo()) - position);
        position = offset;
    }

    /** Skips finished rows, and returns the offset from which to read on; empty if the front is complete, or has no row. */
    OptionalLong skip() {
        OptionalLong next = heads.isEmpty() ? OptionalLong.empty() : next();
        position = next.orElse(position);
        return next;
    }

    private OptionalLong next() {
        long next = backlog.progress().unfinished().stream()
                .filter(offset -> offset >= position)
                .findFirst()
                .orElse(Math.max(position, backlog.progress().readUpTo()));
        return restSinceMs.isPresent() || next >= backlog.end() ? OptionalLong.empty() : OptionalLong.of(next);
    }

    /** Assumes that each key goes on between the records that were read as it does among them. */
    List<BacklogFront.Row> rows() {
        return heads.stream()
                .map(head -> {
                    double factor = (double) (backlog.progress().readUpTo() - head.offset - 1)
                            / Math.max(1, scanned - head.scannedBefore);
                    return head.row.followedBy(Math.round(head.behind * factor), head.behindSinceMs);
                })
                .toList();
    }

    /** See {@link BacklogFront#restSinceMs}. Rows that were not reached count as old as the last record that was. */
    OptionalLong restSinceMs() {
        return next().isPresent() ? OptionalLong.of(lastTimestampMs) : restSinceMs;
    }
}

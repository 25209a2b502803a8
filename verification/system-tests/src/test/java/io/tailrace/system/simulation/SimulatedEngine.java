package io.tailrace.system.simulation;

import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.publish.ResumeCursor;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Simulates the engine reading an in-memory WAL. The real {@link ResumeCursor} decides which rows to skip after a
 * crash.
 */
final class SimulatedEngine {

    private static final long LSN_STEP = 8;

    private record Entry(long xid, long lsn, long commitBefore, long commit, TopicRecord record) {}

    private final List<Entry> wal = new ArrayList<>();
    private WalPosition committed = WalPosition.initial("system", 1, "slot", LSN_STEP);
    private ResumeCursor cursor = new ResumeCursor(committed);
    private long lastCommit = LSN_STEP;
    private int next;
    private int published;
    private int epoch = 1;
    private final NavigableSet<Long> dueTimes = new TreeSet<>();
    private final Predicate<TopicRecord> skips;
    private final Set<TopicRecord> skipped = Collections.newSetFromMap(new IdentityHashMap<>());

    /** @param skips whether the publication skips a row that commits now */
    SimulatedEngine(Predicate<TopicRecord> skips) {
        this.skips = skips;
    }

    /** Simulates a recovery from the tables: skipped rows after the position are published. */
    void recover() {
        skipped.clear();
    }

    /** Appends a committed transaction. Its rows share an LSN, as those of one statement do. */
    void commit(List<TopicRecord> records) {
        long xid = lastCommit;
        long lsn = lastCommit + LSN_STEP;
        long commit = lsn + LSN_STEP;
        records.forEach(record -> wal.add(new Entry(xid, lsn, lastCommit, commit, record)));
        records.stream().filter(skips).forEach(skipped::add);
        lastCommit = commit;
    }

    int walSize() {
        return wal.size();
    }

    boolean isCaughtUp() {
        return published == wal.size();
    }

    /**
     * Drops the WAL entries from this index on, as a failover does. Published entries are kept, because the standby has
     * them.
     */
    void truncateWal(int from) {
        wal.subList(Math.max(from, published), wal.size()).clear();
        resume();
    }

    /** Returns the number of published WAL entries, which a failover cannot lose. */
    int published() {
        return published;
    }

    /** Publishes the next rows, in one Kafka transaction. */
    List<TopicRecord> publish(int rows) {
        List<TopicRecord> batch = readRows(rows);
        committed = cursor.position();
        published = Math.max(published, next);
        for (TopicRecord record : batch) {
            long dueAt = record.headers().longValue(HeaderName.NOT_BEFORE).orElse(0);
            if (dueAt > CommitTime.of(record.headers()).orElse(Long.MAX_VALUE)) {
                dueTimes.addAll(List.of(0L, dueAt));
            }
        }
        return batch;
    }

    /** Returns the marks of a heartbeat, if the engine has read that far and a scheduled command needs them. */
    List<TopicRecord> marks(Instant now, int partitions) {
        Set<Long> due = dueTimes.headSet(now.toEpochMilli(), true);
        if (!isCaughtUp() || due.isEmpty()) {
            return List.of();
        }
        due.clear();
        return IntStream.range(0, partitions)
                .mapToObj(partition -> SimulatedRawRecords.mark(partition, partitions, epoch, now))
                .toList();
    }

    /** Reads rows and crashes before their Kafka transaction commits. */
    void crash(int rows) {
        readRows(rows);
        resume();
    }

    /** The next engine continues at the committed position, with a higher epoch. */
    void stopAndRaiseEpoch() {
        resume();
        epoch++;
    }

    private List<TopicRecord> readRows(int rows) {
        List<TopicRecord> batch = new ArrayList<>();
        while (batch.size() < rows && next < wal.size()) {
            Entry entry = wal.get(next++);
            if (!skipped.contains(entry.record())
                    && cursor.advanceToRow(entry.commitBefore(), entry.xid(), entry.lsn())) {
                TopicRecord row = entry.record();
                Headers headers = row.headers().with(HeaderName.SEQ, Integer.toString(epoch));
                batch.add(new TopicRecord(row.topic(), row.key(), row.value(), headers));
            }
        }
        return batch;
    }

    /** The server sends whole transactions again, from the first that committed after the position. */
    private void resume() {
        cursor = new ResumeCursor(committed);
        next = 0;
        while (next < wal.size() && wal.get(next).commit() <= committed.commitLsn()) {
            next++;
        }
    }
}

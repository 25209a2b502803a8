package io.tailrace.system.simulation;

import io.tailrace.engine.publish.ResumeCursor;
import io.tailrace.engine.source.Position;
import io.tailrace.router.topology.SimulatedRouter.Sent;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Simulates the engine reading an in-memory WAL. The real {@link ResumeCursor} decides which rows to skip after a
 * crash.
 */
final class Engine {

    private static final long LSN_STEP = 8;

    private record Entry(long xid, long lsn, long commitBefore, long commit, Sent record) {}

    private final List<Entry> log = new ArrayList<>();
    private Position committed = Position.seed("system", 1, "slot", LSN_STEP);
    private ResumeCursor cursor = new ResumeCursor(committed);
    private long lastCommit = LSN_STEP;
    private int next;
    private int published;
    private final Predicate<Sent> skips;
    private final Set<Sent> skipped = Collections.newSetFromMap(new IdentityHashMap<>());

    /** @param skips whether the publication skips a row that commits now */
    Engine(Predicate<Sent> skips) {
        this.skips = skips;
    }

    /** Simulates a recovery from the tables: skipped rows after the position are published. */
    void recover() {
        skipped.clear();
    }

    /** Appends a committed transaction. Its rows share an LSN, as those of one statement do. */
    void commit(List<Sent> records) {
        long xid = lastCommit;
        long lsn = lastCommit + LSN_STEP;
        long commit = lsn + LSN_STEP;
        records.forEach(record -> log.add(new Entry(xid, lsn, lastCommit, commit, record)));
        records.stream().filter(skips).forEach(skipped::add);
        lastCommit = commit;
    }

    int written() {
        return log.size();
    }

    boolean isThrough() {
        return published == log.size();
    }

    /**
     * Drops the WAL entries from this index on, as a failover does. Published entries are kept, because the standby has
     * them.
     */
    void lose(int from) {
        log.subList(Math.max(from, published), log.size()).clear();
        resume();
    }

    /** Returns the number of published WAL entries, which a failover cannot lose. */
    int published() {
        return published;
    }

    /** Publishes the next rows, in one Kafka transaction. */
    List<Sent> publish(int rows) {
        List<Sent> batch = take(rows);
        committed = cursor.position();
        published = Math.max(published, next);
        return batch;
    }

    /** Reads rows and crashes before their Kafka transaction commits. */
    void crash(int rows) {
        take(rows);
        resume();
    }

    private List<Sent> take(int rows) {
        List<Sent> batch = new ArrayList<>();
        while (batch.size() < rows && next < log.size()) {
            Entry entry = log.get(next++);
            if (!skipped.contains(entry.record()) && cursor.takeRow(entry.commitBefore(), entry.xid(), entry.lsn())) {
                batch.add(entry.record());
            }
        }
        return batch;
    }

    /** The server sends whole transactions again, from the first that committed after the position. */
    private void resume() {
        cursor = new ResumeCursor(committed);
        next = 0;
        while (next < log.size() && log.get(next).commit() <= committed.commitLsn()) {
            next++;
        }
    }
}

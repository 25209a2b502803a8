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

/** The log of the database, and the engine's way through it: what it skips after a crash is for its own {@link ResumeCursor} to say. */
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

    /** Stands for a recovery from the tables: skipped rows after the position are published. */
    void recover() {
        skipped.clear();
    }

    /** A transaction has committed. Its rows share an LSN, as those of one statement do. */
    void commit(List<Sent> records) {
        long xid = lastCommit;
        long lsn = lastCommit + LSN_STEP;
        long commit = lsn + LSN_STEP;
        records.forEach(record -> log.add(new Entry(xid, lsn, lastCommit, commit, record)));
        records.stream().filter(skips).forEach(skipped::add);
        lastCommit = commit;
    }

    /** Entries of the log. */
    int written() {
        return log.size();
    }

    boolean isThrough() {
        return published == log.size();
    }

    /** The database has lost everything behind this entry. Nothing of that was published: a standby has at least what the engine reads. */
    void lose(int from) {
        log.subList(Math.max(from, published), log.size()).clear();
        resume();
    }

    /** What a standby has at least. */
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

    /** Takes rows and crashes before their transaction commits. */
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

package io.tailrace.engine.publish;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.engine.capture.Captured;
import io.tailrace.engine.capture.Captured.What;
import io.tailrace.engine.capture.ChangeMapper;
import io.tailrace.engine.capture.RawRecord;
import io.tailrace.engine.capture.SizeLimit;
import io.tailrace.engine.log.Change;
import io.tailrace.engine.log.LogPoint;
import io.tailrace.engine.log.LogStream;
import io.tailrace.engine.publish.BatchWatcher.Step;
import io.tailrace.engine.source.Position;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes batches of WAL changes to the raw topics, in one Kafka transaction with the new position. Rows that Kafka
 * already has are skipped. A position may be confirmed to the slot only after the commit, so a crash loses no rows.
 *
 * <p>During a backlog one transaction spans several batches. A transaction touches every partition, so it costs the
 * broker as much as a thousand rows.
 *
 * <p>One thread delivers batches; {@link #stop} may be called from another.
 */
public final class BatchPublisher implements LogStream.ChangeSink {

    private static final Logger LOG = LoggerFactory.getLogger(BatchPublisher.class);

    /** A batch with fewer changes is committed immediately. */
    private static final int FLOWING = 64;

    /** Rows older than this indicate a backlog. Clock skew is corrected, except in the first moments after a start. */
    private static final long BACKLOG_MICROS = 1_000_000;

    /** Limits how long read-committed consumers wait for a transaction during a backlog. */
    private static final long LONGEST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final ChangeMapper mapper;
    private final ResumeCursor cursor;
    private final RawProducer producer;
    private final OverdueCommands commands;
    private final Progress progress;
    private final Consumer<Batch> report;
    private final BatchWatcher watcher;
    private final LongSupplier nanoTime;

    // Held during a batch, so that a stop can wait for the batch instead of aborting its transaction.
    private final ReentrantLock batch = new ReentrantLock();
    private Open open;
    private volatile boolean stopped;
    private volatile Position committed;

    /**
     * Statistics of a batch that Kafka has committed.
     *
     * @param skipped rows that were already in Kafka
     * @param omitted rows that were sent without their payload
     * @param commits one location for each database transaction
     */
    public record Batch(int rows, int skipped, int omitted, Duration took, List<LogPoint> commits) {}

    public BatchPublisher(
            ChangeMapper mapper,
            ResumeCursor cursor,
            RawProducer producer,
            Progress progress,
            Consumer<Batch> report,
            BatchWatcher watcher,
            LongSupplier nanoTime) {
        this.mapper = Objects.requireNonNull(mapper);
        this.cursor = Objects.requireNonNull(cursor);
        this.producer = Objects.requireNonNull(producer);
        this.commands = new OverdueCommands(producer::send);
        this.progress = progress;
        this.report = report;
        this.committed = cursor.position();
        this.watcher = Objects.requireNonNull(watcher);
        this.nanoTime = Objects.requireNonNull(nanoTime);
        this.open = new Open(cursor.isSearching());
    }

    /** The last position that Kafka has committed. */
    public Position committed() {
        return committed;
    }

    @Override
    public boolean take(List<Change> changes) throws InterruptedException {
        batch.lockInterruptibly();
        try {
            // After a stop, the next run reads the remaining changes again.
            if (stopped) {
                return false;
            }
            if (open.began == 0) {
                open.began = nanoTime.getAsLong();
            }
            add(changes);
            if (changes.size() >= FLOWING && mayGrow()) {
                return false;
            }
            commit();
            return true;
        } catch (RuntimeException e) {
            // Wrapped so that it is never one of Connect's retriable exceptions, on which Debezium drops the batch
            // permanently.
            stopped = true;
            throw new IllegalStateException("failed to publish a batch: " + e, e);
        } catch (Error e) {
            // The cursor may be ahead of the records that were sent.
            stopped = true;
            throw e;
        } finally {
            batch.unlock();
        }
    }

    /**
     * Waits for the current batch and rejects later ones.
     *
     * @return false if a batch is still in progress after the timeout
     */
    public boolean stop(Duration patience) throws InterruptedException {
        stopped = true;
        if (!batch.tryLock(patience.toMillis(), TimeUnit.MILLISECONDS)) {
            return false;
        }
        batch.unlock();
        return true;
    }

    /** Whether more rows are expected, and the transaction is young enough to wait for them. */
    private boolean mayGrow() {
        if (open.commits.isEmpty() || nanoTime.getAsLong() - open.began >= LONGEST_NANOS) {
            return false;
        }
        LogPoint last = open.commits.get(open.commits.size() - 1);
        return commands.isBackdated() || progress.databaseNowMicros() - last.commitMicros() > BACKLOG_MICROS;
    }

    private void add(List<Change> changes) {
        for (Change change : changes) {
            Captured captured = mapper.map(change);
            LogPoint at = captured.at();
            if (captured.what() == What.COMMIT || at.txId() == Position.NO_TRANSACTION) {
                cursor.takeCommit(at.commitLsn());
            } else if (isNew(captured)) {
                captured.record().ifPresent(record -> send(captured, record));
                open.take(captured);
            } else {
                open.skipped++;
            }
            if (captured.what() == What.HEARTBEAT) {
                open.heartbeatMicros = at.commitMicros();
                captured.oldestOpenXid().ifPresent(xid -> cursor.takeOldestOpen(at, xid));
            }
        }
    }

    private boolean isNew(Captured captured) {
        LogPoint at = captured.at();
        return captured.what() == What.HEARTBEAT
                ? cursor.takeHeartbeat(at.commitLsn(), at.txId(), at.lsn())
                : cursor.takeRow(at.commitLsn(), at.txId(), at.lsn());
    }

    private void send(Captured captured, RawRecord record) {
        if (open.rows == 0) {
            watcher.reached(Step.BEFORE_SEND, 1);
        }
        commands.add(captured, record);
    }

    private void write(int rows, Position after) {
        producer.send(after);
        watcher.reached(Step.BEFORE_COMMIT, rows);
        producer.commit();
        watcher.reached(Step.AFTER_COMMIT, rows);
        // Only after the commit: Debezium may confirm this position to the slot immediately.
        committed = after;
        watcher.reached(Step.BEFORE_FLUSH, rows);
    }

    private void commit() {
        commands.flush();
        Open done = open;
        if (!done.commits.isEmpty()) {
            cursor.committedAt(done.commits.get(done.commits.size() - 1).commitMicros() / 1_000);
        }
        Position after = cursor.position();
        if (done.rows > 0 || !after.equals(committed)) {
            write(done.rows, after);
        }
        open = new Open(cursor.isSearching());
        if (done.searching && !cursor.isSearching()) {
            LOG.info("Resumed: slot={} position={} skipped={}", after.slot(), after.text(), done.skipped);
        }
        done.cut.forEach(this::tellOfCut);
        Duration took = Duration.ofNanos(nanoTime.getAsLong() - done.began);
        Batch result = new Batch(done.rows, done.skipped, done.cut.size(), took, done.commits);
        progress.committed(result, after.commitLsn(), done.heartbeatMicros);
        report.accept(result);
    }

    /** Statistics of the changes processed since the last Kafka commit. */
    private static final class Open {

        final boolean searching;
        final List<LogPoint> commits = new ArrayList<>();
        final List<RawRecord> cut = new ArrayList<>();
        int rows;
        int skipped;
        long heartbeatMicros;
        long began;

        Open(boolean searching) {

            this.searching = searching;
        }

        void take(Captured captured) {
            captured.record().ifPresent(record -> {
                rows++;
                if (SizeLimit.isCut(record)) {
                    cut.add(record);
                }
            });
            LogPoint at = captured.at();
            if (commits.isEmpty() || commits.get(commits.size() - 1).txId() != at.txId()) {
                commits.add(at);
            }
        }
    }

    /** Logs every oversized row, because each needs an operator. */
    private void tellOfCut(RawRecord record) {

        LOG.warn(
                "Row is too large for Kafka and was sent without its payload: rowId={} topic={} {}. It becomes a dead "
                        + "letter; raise topics.max-message-bytes, then replay it from the table",
                record.headers().text(HeaderName.CE_ID).orElse(""),
                record.topic(),
                record.headers().text(HeaderName.ERROR_MESSAGE).orElse(""));
    }
}

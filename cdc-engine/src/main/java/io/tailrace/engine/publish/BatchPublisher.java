package io.tailrace.engine.publish;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.engine.debezium.WalChange;
import io.tailrace.engine.debezium.WalLocation;
import io.tailrace.engine.debezium.WalStream;
import io.tailrace.engine.mapping.CapturedRecord;
import io.tailrace.engine.mapping.ChangeMapper;
import io.tailrace.engine.mapping.MappedChange;
import io.tailrace.engine.mapping.MappedChange.ChangeType;
import io.tailrace.engine.mapping.RecordSizeLimit;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.RecoveryAdvice;
import io.tailrace.engine.publish.BatchListener.PublishStep;
import io.tailrace.kafka.client.CommitPace;
import io.tailrace.kafka.client.ProcessorLoad;
import io.tailrace.kafka.client.Throttling.Traffic;
import io.tailrace.kafka.client.WriteBudget;
import io.tailrace.postgres.format.Lsn;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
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
 * <p>A {@link CommitPace} sets the pause after each commit.
 *
 * <p>During a backlog one transaction spans several batches. A transaction touches every partition, so it costs the
 * broker as much as a thousand rows. A batch that exceeds the producer's {@link WriteBudget} spans several transactions.
 *
 * <p>One thread delivers batches; {@link #stop} may be called from another.
 */
public final class BatchPublisher implements WalStream.ChangeSink {

    private static final Logger LOG = LoggerFactory.getLogger(BatchPublisher.class);

    /** A batch with fewer changes is committed immediately. */
    private static final int MIN_BACKLOG_BATCH_SIZE = 64;

    /** Rows older than this indicate a backlog. Clock skew is corrected, except in the first moments after a start. */
    private static final long BACKLOG_AGE_MICROS = 1_000_000;

    /** Limits how long read-committed consumers wait for a transaction during a backlog. */
    private static final long MAX_TRANSACTION_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** While a transaction stays open, this wait keeps batches large enough to be recognized as a backlog. */
    private static final long BACKLOG_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** Long enough for the router, whose commits take longer, to follow each one. */
    private static final double PAUSE_PER_COMMIT = 2;

    private final CommitPace pace = new CommitPace(PAUSE_PER_COMMIT, ProcessorLoad::recent);
    private final ChangeMapper mapper;
    private final ResumeCursor cursor;
    private final RawProducer producer;
    private final OverdueCommandSorter commandSorter;
    private final DueTimes dueTimes;
    private final CaptureProgress progress;
    private final Consumer<BatchStats> onCommit;
    private final BatchListener listener;
    private final LongSupplier nanoTime;

    // Held during a batch, so that a stop can wait for the batch instead of aborting its transaction.
    private final ReentrantLock batchLock = new ReentrantLock();
    private final Set<String> skippedShapes = new HashSet<>();
    private PendingBatch pending;
    private long lastCommitNanos;
    private volatile boolean stopped;
    private volatile WalPosition committed;

    /**
     * Statistics of a batch that Kafka has committed.
     *
     * @param controls those of the rows that are control messages
     * @param skipped rows that were already in Kafka
     * @param omitted rows that were sent without their payload
     * @param commits one location for each database transaction
     */
    public record BatchStats(
            int rows, int controls, int skipped, int omitted, Duration duration, List<WalLocation> commits) {}

    public BatchPublisher(
            ChangeMapper mapper,
            ResumeCursor cursor,
            RawProducer producer,
            CaptureProgress progress,
            Consumer<BatchStats> onCommit,
            BatchListener listener,
            LongSupplier nanoTime) {
        this.lastCommitNanos = nanoTime.getAsLong();
        this.mapper = Objects.requireNonNull(mapper);
        this.cursor = Objects.requireNonNull(cursor);
        this.producer = Objects.requireNonNull(producer);
        this.commandSorter = new OverdueCommandSorter(producer::send);
        this.dueTimes = progress.dueTimes();
        this.progress = progress;
        this.onCommit = onCommit;
        this.committed = cursor.position();
        this.listener = Objects.requireNonNull(listener);
        this.nanoTime = Objects.requireNonNull(nanoTime);
        this.pending = new PendingBatch(cursor.isResuming());
        producer.use(new WriteBudget(nanoTime, progress.throttling()::areWritesSlow));
    }

    /** The last position that Kafka has committed. */
    public WalPosition committed() {
        return committed;
    }

    @Override
    public boolean accept(List<WalChange> changes) throws InterruptedException {
        batchLock.lockInterruptibly();
        try {
            // After a stop, the next run reads the remaining changes again.
            if (stopped) {
                return false;
            }
            if (pending.startNanos == 0) {
                pending.startNanos = nanoTime.getAsLong();
            }
            for (WalChange change : changes) {
                if (shouldCommitBefore(change)) {
                    commit();
                    if (stopped) {
                        return false;
                    }
                    pending.startNanos = nanoTime.getAsLong();
                    pending.followsFullTransaction = true;
                }
                add(change);
            }
            if (changes.size() >= MIN_BACKLOG_BATCH_SIZE && shouldKeepTransactionOpen()) {
                return false;
            }
            commit();
            return true;
        } catch (RuntimeException e) {
            // Wrapped so that it is never one of Connect's retriable exceptions, on which Debezium drops the batch
            // permanently.
            stopped = true;
            throw new IllegalStateException("failed to publish a batch of rows to Kafka: " + e, e);
        } catch (Error e) {
            // The cursor may be ahead of the records that were sent.
            stopped = true;
            throw e;
        } finally {
            batchLock.unlock();
        }
    }

    @Override
    public long pauseNanos() {
        return pending.commits.isEmpty()
                ? Math.max(0, lastCommitNanos + pace.pauseNanos() - nanoTime.getAsLong())
                : BACKLOG_PAUSE_NANOS;
    }

    /**
     * Waits for the current batch and rejects later ones.
     *
     * @return false if a batch is still in progress after the timeout
     */
    public boolean stop(Duration timeout) throws InterruptedException {
        stopped = true;
        if (!batchLock.tryLock(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
            return false;
        }
        batchLock.unlock();
        return true;
    }

    /**
     * Whether the Kafka transaction is full. A commit ends the sorting of commands, so it waits for the end of their
     * database transaction, unless that is too large for Kafka's present speed.
     */
    private boolean shouldCommitBefore(WalChange change) {
        if (pending.rows == 0 || commandSorter.bufferedBytes() < producer.remainingBytes()) {
            return false;
        }
        long sortedBytes = commandSorter.sortedBytesOf(change.location().txId());
        return sortedBytes == 0
                || sortedBytes >= OverdueCommandSorter.MAX_BUFFER_BYTES
                || (sortedBytes >= WriteBudget.MIN_BYTES
                        && progress.throttling().areWritesSlow());
    }

    /** Whether more rows are expected, and the transaction is young enough to wait for them. */
    private boolean shouldKeepTransactionOpen() {
        if (pending.commits.isEmpty() || nanoTime.getAsLong() - pending.startNanos >= MAX_TRANSACTION_NANOS) {
            return false;
        }
        WalLocation last = pending.commits.getLast();
        return pending.followsFullTransaction
                || commandSorter.isBackdated()
                || progress.databaseNowMicros() - last.commitMicros() > BACKLOG_AGE_MICROS;
    }

    @SuppressWarnings("ReferenceEquality") // A position that has not moved is the same instance.
    private void add(WalChange change) {
        String problem = change.columns() == null ? null : change.columns().problem();
        if (problem != null) {
            stopOrSkip(change.location(), problem);
            return;
        }
        WalPosition before = cursor.position();
        MappedChange mapped = mapper.map(change);
        WalLocation location = mapped.location();
        if (mapped.type() == ChangeType.COMMIT || location.txId() == WalPosition.NO_TRANSACTION) {
            cursor.advanceToCommit(location.commitLsn());
        } else if (advanceCursor(mapped)) {
            mapped.record().ifPresent(record -> send(mapped, record));
            pending.take(mapped);
        } else {
            pending.skipped++;
        }
        if (cursor.position() != before) {
            pending.lastCommitMicros = location.commitMicros();
        }
        if (mapped.type() == ChangeType.HEARTBEAT) {
            pending.heartbeatMicros = location.commitMicros();
            mapped.oldestOpenXid().ifPresent(xid -> cursor.recordOldestOpenXid(location, xid));
        }
    }

    /**
     * Handles a row that cannot be read whole. The rows before it are committed with a refusal, which stops every later
     * run. The row is skipped only once an operator has accepted that refusal.
     */
    private void stopOrSkip(WalLocation row, String problem) {
        WalPosition before = cursor.position();
        if (!cursor.advanceToRow(row.commitLsn(), row.txId(), row.lsn())) {
            pending.skipped++;
            return;
        }
        if (Lsn.compare(row.lsn(), before.history().unreadableUpTo()) > 0) {
            cursor.stopAt(before.withUnreadableUpTo(row.lsn())
                    .withResourceIds(
                            before.resourceIds().withRefusal(RecoveryAdvice.forUnreadableRow(problem, row.lsn()))));
            commit();
            throw new StartRefused("capture has stopped, because " + problem);
        }
        pending.take(new MappedChange(row, ChangeType.OTHER, Optional.empty()));
        pending.lastCommitMicros = row.commitMicros();
        if (skippedShapes.add(problem)) {
            LOG.warn(
                    "Rows of an accepted gap are skipped, because {}. To publish them from the table, run: tailrace engine"
                            + " recover --from-table. slot={} lsn={}",
                    problem,
                    before.slot(),
                    Lsn.format(row.lsn()));
        }
    }

    private boolean advanceCursor(MappedChange mapped) {
        WalLocation location = mapped.location();
        return mapped.type() == ChangeType.HEARTBEAT
                ? cursor.advanceToHeartbeat(location.commitLsn(), location.txId(), location.lsn())
                : cursor.advanceToRow(location.commitLsn(), location.txId(), location.lsn());
    }

    private void send(MappedChange mapped, CapturedRecord record) {
        if (pending.rows == 0) {
            listener.onStep(PublishStep.BEFORE_SEND, 1);
        }
        commandSorter.add(mapped, record);
        Headers headers = record.headers();
        long committedMillis = mapped.location().commitMicros() / 1_000;
        long dueAt = headers.longValue(HeaderName.NOT_BEFORE).orElse(0);
        if (dueAt > committedMillis + 1 && headers.has(HeaderName.CE_PARTITIONKEY) && !headers.has(HeaderName.PLACE)) {
            dueTimes.add(dueAt, Math.max(committedMillis, progress.databaseNowMicros() / 1_000));
        }
    }

    private void commitWithPosition(int rows, WalPosition position) {
        producer.send(position);
        listener.onStep(PublishStep.BEFORE_COMMIT, rows);
        long startNanos = nanoTime.getAsLong();
        try {
            producer.commit();
        } finally {
            progress.throttling().onCommit(nanoTime.getAsLong() - startNanos);
            progress.throttling().report(Traffic.WRITES, producer.throttleMillis());
        }
        lastCommitNanos = nanoTime.getAsLong();
        pace.onCommit(lastCommitNanos - startNanos);
        listener.onStep(PublishStep.AFTER_COMMIT, rows);
        // Only after the commit: Debezium may confirm this position to the slot immediately.
        committed = position;
        dueTimes.onCommit(position);
        listener.onStep(PublishStep.BEFORE_FLUSH, rows);
    }

    private void commit() {
        commandSorter.flush();
        PendingBatch finished = pending;
        OptionalLong marked = OptionalLong.empty();
        if (!finished.commits.isEmpty()) {
            WalLocation last = finished.commits.getLast();
            cursor.recordCommitTime(last.commitMicros() / 1_000);
            marked = sendMarks(last);
        }
        if (finished.lastCommitMicros != 0) {
            cursor.recordLastCommit(finished.lastCommitMicros);
        }
        WalPosition position = cursor.position();
        if (finished.rows > 0 || marked.isPresent() || !position.equals(committed)) {
            commitWithPosition(finished.rows, position);
        }
        marked.ifPresent(dueTimes::onMarked);
        pending = new PendingBatch(cursor.isResuming());
        if (finished.resuming && !cursor.isResuming()) {
            LOG.info(
                    "Publishing has resumed after skipping the rows that were"
                            + " already in Kafka: slot={} position={} skipped={}",
                    position.slot(),
                    position.toJson(),
                    finished.skipped);
        }
        finished.oversized.forEach(this::logOversized);
        Duration duration = Duration.ofNanos(nanoTime.getAsLong() - finished.startNanos);
        BatchStats result = new BatchStats(
                finished.rows,
                finished.controls,
                finished.skipped,
                finished.oversized.size(),
                duration,
                finished.commits);
        progress.onCommit(result, position.commitLsn(), finished.heartbeatMicros);
        onCommit.accept(result);
    }

    /** Sends marks if a scheduled command has fallen due, and returns their time. */
    private OptionalLong sendMarks(WalLocation readUpTo) {
        long millis = readUpTo.commitMicros() / 1_000;
        if (!dueTimes.needsMark(millis)) {
            return OptionalLong.empty();
        }
        mapper.marks(readUpTo, producer.partitions()).forEach(producer::send);
        return OptionalLong.of(millis);
    }

    /** Statistics of the changes processed since the last Kafka commit. */
    private static final class PendingBatch {

        final boolean resuming;
        final List<WalLocation> commits = new ArrayList<>();
        final List<CapturedRecord> oversized = new ArrayList<>();
        int rows;
        int controls;
        int skipped;
        long heartbeatMicros;
        long lastCommitMicros;
        long startNanos;

        /** Shows a backlog even if the rows are recent. */
        boolean followsFullTransaction;

        PendingBatch(boolean resuming) {

            this.resuming = resuming;
        }

        void take(MappedChange mapped) {
            mapped.record().ifPresent(record -> {
                rows++;
                controls += mapped.type() == ChangeType.CONTROL ? 1 : 0;
                if (RecordSizeLimit.isPayloadOmitted(record)) {
                    oversized.add(record);
                }
            });
            WalLocation location = mapped.location();
            if (commits.isEmpty() || commits.getLast().txId() != location.txId()) {
                commits.add(location);
            }
        }
    }

    /** Logs every oversized row, because each needs an operator. */
    private void logOversized(CapturedRecord record) {

        LOG.warn(
                "Row is too large for Kafka and was sent without its payload: rowId={} topic={} {}. It becomes a dead "
                        + "letter; raise topics.max-message-bytes, then replay it from the table",
                record.headers().text(HeaderName.CE_ID).orElse(""),
                record.topic(),
                record.headers().text(HeaderName.ERROR_MESSAGE).orElse(""));
    }
}

package io.tailrace.router.state;

import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.router.lane.ByteStore;
import io.tailrace.router.lane.WorkBudget;
import java.util.OptionalLong;
import java.util.function.BiConsumer;

/**
 * Determines the instant up to which a task dispatches the commands of one source that have an ordering key.
 *
 * <p>That is the commit time of the source's last record in this partition: the engine writes in commit order, so no
 * unread command can be due earlier. When the source is idle, a {@link io.tailrace.contract.header.Mark} is that record.
 *
 * <p>Until its first mark, the source may have an engine that sends none, so the router's clock counts too. A task that
 * finds an overdue command then ignores that clock while it catches up. A processor cannot see the end of its input, so
 * catching up ends when the backlog pauses, or at a deadline.
 *
 * <p>Instants are epoch milliseconds. For use by one stream thread at a time.
 */
public final class SourceClock {

    private static final long NONE = 0;

    /** Longer than a fetch and one of the engine's Kafka transactions. */
    private static final long IDLE_TIMEOUT_MILLIS = 2_000;

    /** Bounds the delay that a lasting lag or a wrong database clock adds. */
    private static final long MAX_CATCH_UP_MILLIS = 60_000;

    /** @param readUpTo stored only while commands up to it are left, because their records will not be read again */
    private record Stored(boolean sendsMarks, long readUpTo) {}

    private final String source;
    private final HistorySection section;
    final DueScan scan;

    private Stored stored;
    private boolean sendsMarks;
    private long readUpTo;
    private long catchUpEndsAt = NONE;
    private long catchUpDeadline;

    SourceClock(String source, ByteStore due, HistorySection section) {
        this.source = source;
        this.section = section;
        this.scan = DueScan.ofCommands(due, command -> source.equals(command.orderedBy()));
        ByteReader in = section.get(key());
        this.stored = in == null ? new Stored(false, NONE) : new Stored(in.readByte() == 1, in.readLong());
        this.sendsMarks = stored.sendsMarks();
        this.readUpTo = stored.readUpTo();
    }

    private ByteWriter key() {
        return section.key().writeByte(1).writeString(source);
    }

    /** The instant at which a command that is due queues behind all others that are. */
    public long readUpTo() {
        return readUpTo;
    }

    /** Whether commands that are due may still be in the index. */
    public boolean hasQueue() {
        return scan.nextAt() <= readUpTo;
    }

    public boolean sendsMarks() {
        return sendsMarks;
    }

    public void setSendsMarks(boolean value) {
        sendsMarks = value;
        catchUpEndsAt = NONE;
    }

    /** Records that a record of {@code raw.commands} was read. */
    public void onCommandRead(long committed) {
        // A database's clock can be set back. The commands that are already due must not wait for it.
        readUpTo = hasQueue() ? Math.max(readUpTo, committed) : committed;
    }

    /** Starts to catch up with a backlog in which a scheduled command is overdue, for at most its age. */
    public void catchUp(long from, long now) {
        if (!sendsMarks && !isCatchingUp()) {
            catchUpDeadline = now + Math.min(MAX_CATCH_UP_MILLIS, now - from);
            catchUpEndsAt = Math.min(catchUpDeadline, now + IDLE_TIMEOUT_MILLIS);
        }
    }

    /** Starts to catch up if stored entries fell due while the task was closed. */
    void onTaskOpened(long earliest, long now) {
        scan.startAt(earliest);
        if (earliest <= now) {
            catchUp(Math.min(earliest, now - IDLE_TIMEOUT_MILLIS), now);
        }
    }

    /** Records that any raw record was read. An old one shows that the backlog continues. */
    public void onBacklogRead(long committed, long now) {
        if (now - committed > IDLE_TIMEOUT_MILLIS) {
            onInputDelayed(now);
        }
    }

    /** Records that the task could not read for a while, so that the pause does not pass for the backlog's end. */
    void onInputDelayed(long now) {
        if (isCatchingUp()) {
            catchUpEndsAt = Math.min(catchUpDeadline, now + IDLE_TIMEOUT_MILLIS);
        }
    }

    boolean isCatchingUp() {
        return catchUpEndsAt != NONE;
    }

    void fire(long now, WorkBudget budget, BiConsumer<Bytes, DueEntry> action) {
        boolean wasSetBack = catchUpEndsAt - now > IDLE_TIMEOUT_MILLIS;
        if (now >= catchUpEndsAt || wasSetBack) {
            catchUpEndsAt = NONE;
        }
        scan.run(sendsMarks || isCatchingUp() ? readUpTo : Math.max(now, readUpTo), now, budget, action);
        if (scan.nextAt() > now) {
            catchUpEndsAt = NONE;
        }
    }

    void store() {
        long queuedUpTo = hasQueue() ? readUpTo : NONE;
        if (sendsMarks != stored.sendsMarks() || queuedUpTo != stored.readUpTo()) {
            stored = new Stored(sendsMarks, queuedUpTo);
            section.put(key(), section.value().writeByte(sendsMarks ? 1 : 0).writeLong(queuedUpTo));
        }
    }

    /** When {@link #fire} is to be called next, by the router's clock. */
    long nextAt() {
        if (hasQueue()) {
            return 0;
        }
        if (scan.isWaiting() && sendsMarks) {
            return DueIndex.NOTHING_DUE;
        }
        return scan.isWaiting() && isCatchingUp() ? catchUpEndsAt : scan.nextAt();
    }

    /** The due time of the first command that waits for a mark, if the router's clock has passed it. */
    OptionalLong waitsSince() {
        return sendsMarks && scan.isWaiting() && !hasQueue() ? OptionalLong.of(scan.nextAt()) : OptionalLong.empty();
    }
}

package io.tailrace.executor.limit;

import io.tailrace.executor.limit.LimitRules.BucketId;
import io.tailrace.executor.limit.PermitTable.Ask;
import java.time.Duration;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * This executor's share of one stock of permits. Times are nanoseconds. Not thread-safe.
 *
 * <p>The database never counts less for this executor than it can use. An ask reports all permits that workers have
 * taken or may take until the answer, and starts are reported again until an answer acknowledges them.
 *
 * <p>The fields form five groups, with these invariants:
 *
 * <ul>
 *   <li><b>Permits.</b> {@code taken} is the number of {@link Permit}s that hold this bucket. The limiter takes one only
 *       while {@link #isFree}. Only {@link #onAnswer} raises {@code allowed}, which is never negative. It can fall below
 *       {@code taken}, and then nothing is free until enough permits have come back or been granted. {@code
 *       unacknowledgedStarts} is the number of calls of {@link #spend} that no answered ask has reported.
 *   <li><b>The line.</b> {@code expected}, {@code blocked}, {@code reserved} and {@code waitingSince} describe the
 *       waiters that have lined up since {@link #clearWaiters}, including those that have left since. Between two calls
 *       of {@link Waiter#lineUp}, {@code blocked + reserved <= expected}. {@code waitingSince} is present exactly if
 *       {@code blocked + reserved > 0}, and belongs to the first of those waiters.
 *   <li><b>The shortage.</b> The bucket is short while a waiter is blocked, and until {@code shortUntil}, which is
 *       {@link #REPORT_NANOS} after {@link #block} or {@link #age} last saw one. {@code shortSince} counts only while
 *       the bucket is short. It is the beginning of the shortage, unless {@link #continueShortage} has set it.
 *   <li><b>Recent use.</b> {@code use >= taken}. With {@code previousUse}, it determines only how many spares are
 *       wanted, and never allows a run.
 *   <li><b>The database.</b> {@code stored} is null from each {@link #ask} until its answer, so a lost answer makes the
 *       bucket due again. It is null too at first, and after {@link #onTermEnded} and {@link #giveUpSpares}. An ask
 *       lowers {@code allowed} to no more than it reports as held, before the database can give the rest to others.
 * </ul>
 */
final class Bucket {

    /** Changes for which nobody waits are reported this often. A shortage also lasts this long after its last waiter. */
    private static final long REPORT_NANOS = Duration.ofMillis(100).toNanos();

    /** A briefer shortage may only mean that another executor has not returned its spares yet. */
    private static final long SHORTAGE_NANOS = Duration.ofMillis(250).toNanos();

    private static final long MAX_POLL_NANOS = Duration.ofMillis(250).toNanos();
    private static final long USE_NANOS = Duration.ofSeconds(1).toNanos();

    final BucketId id;

    private int allowed;
    private int taken;
    private int unacknowledgedStarts;

    /** The waiters that will take a permit, those that wait for this very bucket, and those that have one set aside. */
    private int expected;

    private int blocked;
    private int reserved;
    private OptionalLong waitingSince = OptionalLong.empty();

    private long shortSince;
    private long shortUntil;

    /** In this second and the last: the starts of a rate, or else the most permits that were taken at once. */
    private int use;

    private int previousUse;
    private long useSince;

    /** What the database has; null if that is unknown. */
    private @Nullable Ask stored;

    private boolean isExhausted;
    private boolean wasAsked;
    private long askedAt;
    private long changedAt;

    Bucket(BucketId id, long now) {
        this.id = id;
        this.shortSince = now;
        this.shortUntil = now;
        this.useSince = now;
        this.askedAt = now;
        this.changedAt = now;
    }

    boolean isFree() {
        return taken + reserved < allowed;
    }

    void take() {
        taken++;
        use = Math.max(use, taken);
    }

    /** For a row that was refused without joining the line, and will ask again. */
    void wantSpare() {
        use = Math.max(use, 1);
    }

    /** A rate's permit does not come back. */
    void spend() {
        taken--;
        allowed = Math.max(0, allowed - 1);
        unacknowledgedStarts++;
        use++;
    }

    /** Returns whether another executor waits for this permit. */
    boolean giveBack() {
        taken--;
        return taken >= allowed;
    }

    void clearWaiters() {
        expected = 0;
        blocked = 0;
        reserved = 0;
        waitingSince = OptionalLong.empty();
    }

    void expect() {
        expected++;
    }

    void block(long since, long now) {
        if (!isShort(now)) {
            shortSince = now;
        }
        shortUntil = now + REPORT_NANOS;
        blocked++;
        noteWaiter(since);
    }

    void reserve(long since) {
        reserved++;
        noteWaiter(since);
    }

    /** Waiters come oldest first. */
    private void noteWaiter(long since) {
        waitingSince = OptionalLong.of(waitingSince.orElse(since));
    }

    boolean blocksWaiter() {
        return blocked > 0;
    }

    /** Whether the last answer showed that the database has no more permits to give. */
    boolean isExhausted() {
        return isExhausted;
    }

    private boolean isShort(long now) {
        return blocked > 0 || now - shortUntil < 0;
    }

    boolean isOutOfStock(long now) {
        return isExhausted && hasLastingShortage(now);
    }

    /** For a waiter that had waited in vain before. If the next answer brings nothing, the shortage has lasted. */
    void continueShortage(long now) {
        shortSince = now - SHORTAGE_NANOS;
    }

    private boolean hasLastingShortage(long now) {
        return isShort(now) && now - shortSince >= SHORTAGE_NANOS;
    }

    /** Lets time pass. Call it before {@link #clearWaiters}. */
    void age(long now) {
        if (blocked > 0) {
            shortUntil = now + REPORT_NANOS;
        }
        if (now - useSince >= USE_NANOS) {
            previousUse = use;
            use = taken;
            useSince = now;
        }
    }

    /** Includes spares, so that a limit that does not bind makes no row wait for the database. */
    private int want() {
        int capacity = id.bound().capacity();
        int doubled = 2 * Math.max(use, previousUse);
        // A crash spends the spares of a rate, so they are at most a tenth of it.
        return Math.min(
                capacity,
                expected + (id.bound().isRate() ? taken + Math.min(doubled, (capacity - 1) / 10 + 1) : doubled));
    }

    private Ask state(long now) {
        int want = want();
        return new Ask(
                id.text(),
                id.bound().capacity(),
                id.bound().period(),
                Math.max(taken, Math.min(allowed, want)),
                isShort(now) ? want : taken + reserved,
                want,
                unacknowledgedStarts,
                waitingSince,
                hasLastingShortage(now));
    }

    boolean isDueToAsk(boolean isContested, long now) {
        Ask state = state(now);
        if (!state.equals(stored)) {
            changedAt = now;
            boolean isAwaited = isShort(now) || isContested || (expected > 0 && !isFree());
            return stored == null
                    || isAwaited
                    || state.held() < stored.held() - state.starts()
                    || now - askedAt >= REPORT_NANOS;
        }
        // Asks less often the longer nothing has changed, because thousands of tenants may wait.
        return (allowed < state.need() || isContested)
                && now - askedAt >= Math.min(MAX_POLL_NANOS, (now - changedAt) / 25);
    }

    boolean wasAsked() {
        return wasAsked;
    }

    long askedAt() {
        return askedAt;
    }

    Ask ask(long now) {
        allowed = Math.min(allowed, want());
        stored = null;
        wasAsked = true;
        askedAt = now;
        return state(now);
    }

    void onAnswer(Ask ask, int granted) {
        unacknowledgedStarts -= ask.starts();
        // Runs that started since the ask have used a part of the grant.
        allowed = Math.max(0, granted - unacknowledgedStarts);
        isExhausted = granted < ask.need() || granted == ask.capacity();
        stored = new Ask(
                ask.bucket(),
                ask.capacity(),
                ask.period(),
                Math.max(ask.held(), granted),
                ask.need(),
                ask.want(),
                0,
                ask.waitingSince(),
                ask.isShort());
    }

    /** The database may have taken this executor for dead, and given its permits to others. */
    void onTermEnded() {
        allowed = 0;
        stored = null;
        isExhausted = false;
    }

    /** Whether neither this executor nor the database has anything left to remember. */
    boolean isUnused() {
        return stored != null && stored.held() == 0 && stored.want() == 0 && want() == 0;
    }

    /** Wants nothing more, except for handlers that are still running. */
    void giveUpSpares() {
        clearWaiters();
        use = taken;
        previousUse = 0;
        stored = null;
    }
}

package io.tailrace.executor.limit;

import java.time.Duration;

/**
 * Adapts the syncs to a slow database, so that limited names slow down and do not stop. Times are nanoseconds. Not
 * thread-safe.
 *
 * <p>Permits are valid for a term, which begins when their sync is sent. It must last until the next answer, and so for
 * two calls. The other executors wait as long before they take the permits back, so it is kept as short as possible.
 */
final class SyncInterval {

    static final Duration MIN_TERM = Duration.ofSeconds(1);

    /** Bounds the time for which one sync keeps the other executors waiting. */
    static final int MAX_ASKS = 200;

    private static final int MIN_ASKS = 10;

    /** No longer than others wait after a failover, which may have lost the commit that stored the term. */
    private static final long MAX_TERM_SECONDS = 30;

    /** A slow call lengthens the term for this long. Calls that write nothing may be fast in between. */
    private static final long MEMORY_NANOS = Duration.ofSeconds(30).toNanos();

    private Duration term = MIN_TERM;
    private long neededAt;
    private int maxAsks = MAX_ASKS;

    Duration term() {
        return term;
    }

    int maxAsks() {
        return maxAsks;
    }

    void onAnswer(long sentAt, long now) {
        maxAsks = Math.min(MAX_ASKS, 2 * maxAsks);
        fitTerm(sentAt, now);
    }

    void onFailure(long sentAt, long now) {
        maxAsks = Math.max(MIN_ASKS, maxAsks / 2);
        fitTerm(sentAt, now);
    }

    private void fitTerm(long sentAt, long now) {
        Duration needed = Duration.ofSeconds(
                Math.min(MAX_TERM_SECONDS, Duration.ofNanos(3 * (now - sentAt)).toSeconds() + 1));
        if (needed.compareTo(term) >= 0 || now - neededAt > MEMORY_NANOS) {
            term = needed;
            neededAt = now;
        }
    }
}

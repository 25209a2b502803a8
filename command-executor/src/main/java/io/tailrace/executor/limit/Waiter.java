package io.tailrace.executor.limit;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The next row of a scope, which waits for a permit of each of its buckets. Times are nanoseconds. Not thread-safe.
 *
 * <p>Two busy buckets may never be free at the same moment. So the oldest waiter of a bucket reserves a permit in the
 * buckets that come earlier in its order. That permit is idle meanwhile, and so a reservation lasts only as long as the
 * row had waited before it. Then the bucket that it waits for moves to the front. Each try is longer than the last, and
 * in the end the row keeps the scarcer permit while it waits for the other.
 */
final class Waiter {

    private final List<Bucket> buckets;
    private final long since;
    private Bucket blocker;
    private long blockedSince;

    /** Taken for the row, which has yet to get a worker. */
    @Nullable
    Permit offer;

    /** The row may have been parked or revoked if it has not asked again by then. */
    long expiresAt;

    Waiter(List<Bucket> buckets, long now) {
        this.buckets = new ArrayList<>(buckets);
        this.since = now;
        this.blocker = buckets.getFirst();
        this.blockedSince = now;
    }

    /** The bucket for which it waits. */
    Bucket blocker() {
        return blocker;
    }

    /** Registers with its buckets, after all older waiters. Returns false instead if each has a free permit. */
    boolean lineUp(long now) {
        int first = 0;
        while (buckets.get(first).isFree()) {
            if (++first == buckets.size()) {
                return false;
            }
        }
        if (buckets.get(first) != blocker) {
            blocker = buckets.get(first);
            blockedSince = now;
        }
        if (now - blockedSince >= blockedSince - since) {
            buckets.add(0, buckets.remove(first));
        } else if (!blocker.blocksWaiter()) {
            buckets.subList(0, first).forEach(earlier -> earlier.reserve(since));
        }
        blocker.block(since, now);
        buckets.forEach(Bucket::expect);
        return true;
    }
}

package io.tailrace.executor.limit;

import io.tailrace.executor.limit.LimitRules.BucketId;
import io.tailrace.executor.queue.Flow;
import java.util.ArrayList;
import java.util.List;

/**
 * Allows a handler to run, with one permit of each bucket that limits its row. For a name without limits it is empty,
 * and takes no lock. One worker uses it, and must release it.
 */
public final class Permit implements Admission {

    private final Limiter limiter;

    /** The buckets of the row that runs next. */
    List<BucketId> next = List.of();

    final List<Bucket> held = new ArrayList<>(0);

    /** The limiter's term in which the first permit was taken. */
    long term;

    Permit(Limiter limiter) {
        this.limiter = limiter;
    }

    /** Whether this is the right permit for a row. A record may name another flow than its row has. */
    public boolean covers(Flow flow) {
        return next.equals(limiter.rules.bucketsOf(flow));
    }

    /**
     * Makes this the permit for the next row of a shared transaction, if the limits allow that now. Its handlers run one
     * after the other, so they count once towards {@code max-running}.
     */
    public boolean extendTo(Flow flow) {
        next = limiter.rules.bucketsOf(flow);
        return next.isEmpty() || limiter.extend(this);
    }

    /** Whether the run may begin now. A permit runs out when the database has not answered within the term. */
    public boolean isValid() {
        return next.isEmpty() || limiter.isValid(this);
    }

    /**
     * Counts the run towards the rates. Call it at the handler's entry: reading the first payload after a start takes
     * long, and would bring that run closer to the next period's. A second call does nothing.
     */
    public void start() {
        if (!next.isEmpty()) {
            limiter.start(this);
        }
    }

    /** Gives back the permits of {@code max-running}, and the unused ones of rates. A second call does nothing. */
    public void release() {
        if (!held.isEmpty()) {
            limiter.release(this);
        }
    }
}

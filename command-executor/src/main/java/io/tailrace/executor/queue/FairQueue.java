package io.tailrace.executor.queue;

import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.TreeSet;

/**
 * Orders members by the worker time that they have used, least first. This is start-time fair queueing.
 *
 * <p>Counting turns would not do: a member whose runs take a thousand times longer would end up with all workers. A run's
 * duration is known only afterwards, so its start is charged as the member's previous run, and its end corrects that.
 * Not thread-safe.
 */
final class FairQueue<T extends FairQueue.Member> implements Iterable<T> {

    private static final long FIRST_ESTIMATE_NANOS = Duration.ofMillis(1).toNanos();

    /** One run that hangs must not put its member behind all others for minutes. */
    private static final long MAX_CHARGE_NANOS = Duration.ofSeconds(1).toNanos();

    /** Subtracts, because the sum of all workers' time may overflow. */
    private static final Comparator<Member> LEAST_USED = (one, other) ->
            one.used == other.used ? Long.compare(one.ticket, other.ticket) : Long.signum(one.used - other.used);

    private final TreeSet<T> waiting = new TreeSet<>(LEAST_USED);

    /** No member counts as having used less, so none saves up time while it is idle or may not run. */
    private long virtualTime;

    private long tickets;

    /** What the queue knows about a member. */
    static class Member {
        private long used;
        private long estimate = FIRST_ESTIMATE_NANOS;
        private long ticket;
        private int running;
        private boolean waiting;
        private boolean isNewcomer = true;

        final int running() {
            return running;
        }
    }

    /** Adds a member that has something to run, or removes one that has not. Idempotent. */
    void setWaiting(T member, boolean isWaiting) {
        Member state = member;
        if (isWaiting && !state.waiting) {
            state.used = state.ticket == 0 ? virtualTime : atLeastVirtualTime(state.used);
            state.ticket = ++tickets;
            waiting.add(member);
        } else if (!isWaiting && state.waiting) {
            waiting.remove(member);
        }
        state.waiting = isWaiting;
    }

    /** Starts a run, and returns its charge for {@link #finish}. The member is no longer waiting. */
    long start(T member) {
        Member state = member;
        setWaiting(member, false);
        virtualTime = atLeastVirtualTime(state.used);
        state.used = virtualTime + state.estimate;
        state.running++;
        return state.estimate;
    }

    /** Ends a run. The member is no longer waiting. */
    void finish(T member, long charge, long nanos) {
        Member state = member;
        setWaiting(member, false);
        state.estimate = Math.min(nanos, MAX_CHARGE_NANOS);
        state.used += state.estimate - charge;
        state.running--;
        if (state.isNewcomer) {
            state.isNewcomer = false;
            // Otherwise a stream of newcomers, which all start at the virtual time, would pass the others for ever.
            virtualTime += state.estimate / (waiting.size() + 1);
        }
    }

    private long atLeastVirtualTime(long used) {
        return used - virtualTime > 0 ? used : virtualTime;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    @Override
    public Iterator<T> iterator() {
        return waiting.iterator();
    }
}

package io.tailrace.router.flow;

import io.tailrace.router.lane.LaneEvent;

/** Instants in milliseconds since the epoch, up to infinity. */
final class Instants {

    private Instants() {}

    /** Later by a wait; never earlier, however long the wait, and infinity after one that has no end. */
    static long plus(long instant, long millis) {
        long sum = instant + millis;
        return sum < instant || millis >= LaneEvent.FOR_EVER_MILLIS ? Long.MAX_VALUE : sum;
    }
}

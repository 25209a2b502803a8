package io.tailrace.router.lane;

import io.tailrace.kafka.store.LaneKey;

/**
 * Schedules when each lane (a blocked key's queue of waiting rows) is next checked for due rows. A lane has at most one
 * timer, so callers remove the old one first.
 */
public interface LaneTimers {

    /** Schedules a timer at a time in epoch milliseconds. */
    void add(LaneKey key, long at);

    /** Cancels the timer that was scheduled at this time. */
    void remove(LaneKey key, long at);
}

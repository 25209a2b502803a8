package io.tailrace.executor;

import java.time.Clock;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * When the application started its executor. A part that starts while Kafka is down may later be replaced by one with other
 * topic settings, and that part owes the events since the first start. For Tailrace's own modules. Thread-safe.
 */
public final class FirstStart {

    private @Nullable Instant time;

    /** Returns the time of the first call. */
    synchronized Instant orNow(Clock clock) {
        if (time == null) {
            time = clock.instant();
        }
        return time;
    }
}

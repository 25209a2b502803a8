package io.tailrace.kafka.read;

import io.tailrace.contract.Deadline;
import java.time.Duration;

/** Says how long a {@link TopicScanner} may take. Not thread-safe. */
public final class ScanLimit {

    private final Duration timeout;
    private final boolean restarts;
    private Deadline deadline;

    private ScanLimit(Duration timeout, boolean restarts) {
        this.timeout = timeout;
        this.restarts = restarts;
        this.deadline = Deadline.after(timeout);
    }

    /** Limits the time from now on, for all scans that share this object. */
    public static ScanLimit total(Duration timeout) {
        return new ScanLimit(timeout, false);
    }

    /** Limits each wait for progress, so a range of any length can be read. The reader's own time does not count. */
    public static ScanLimit idle(Duration timeout) {
        return new ScanLimit(timeout, true);
    }

    void onProgress() {
        if (restarts) {
            deadline = Deadline.after(timeout);
        }
    }

    boolean isExpired() {
        return deadline.isExpired();
    }
}

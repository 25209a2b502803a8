package io.tailrace.executor.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.metrics.ExecutorMetrics;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class UnavailabilityTrackerTest {

    private static final Duration WAIT = Duration.ofMinutes(10);

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final AtomicLong now = new AtomicLong();
    private final UnavailabilityTracker tracker =
            new UnavailabilityTracker(new ExecutorMetrics(meters, "shop", "commands", 1), now::get);
    private final UUID first = new UUID(0, 1);
    private final UUID second = new UUID(0, 2);

    @Test
    void reportsAgeOfOldestUnavailableRowUntilCleared() {
        tracker.record(first, "mail", WAIT, "no answer");
        advanceClock(WAIT);
        tracker.record(first, "mail", WAIT, "no answer");
        tracker.record(second, "mail", WAIT, "no answer");
        advanceClock(WAIT);
        assertThat(age()).isEqualTo(20 * 60);

        tracker.clear(first);
        assertThat(age()).isEqualTo(10 * 60);
        tracker.clear(second);
        assertThat(age()).isZero();
    }

    @Test
    void expiresRowThatIsNotRetriedHere() {
        tracker.record(first, "mail", WAIT, "no answer");
        advanceClock(WAIT.plus(UnavailabilityTracker.EXPIRY));
        assertThat(age()).isEqualTo(15 * 60);
        advanceClock(Duration.ofMillis(1));
        assertThat(age()).isZero();
        tracker.record(first, "mail", WAIT, "no answer");
        assertThat(age()).isZero();
    }

    private void advanceClock(Duration time) {
        now.addAndGet(time.toNanos());
    }

    private double age() {
        return meters.get("tailrace.executor.unavailable.age").gauge().value();
    }
}

package io.tailrace.contract;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class DeadlineTest {

    private final AtomicLong nanoTime = new AtomicLong(-5);

    @Test
    void countsDownToZeroAndStaysThere() {
        Deadline deadline = new Deadline(Duration.ofNanos(10), nanoTime::get);

        nanoTime.addAndGet(9);
        assertThat(deadline.isExpired()).isFalse();
        assertThat(deadline.remaining()).isEqualTo(Duration.ofNanos(1));

        nanoTime.incrementAndGet();
        assertThat(deadline.isExpired()).isTrue();

        nanoTime.incrementAndGet();
        assertThat(deadline.isExpired()).isTrue();
        assertThat(deadline.remaining()).isZero();
    }

    @Test
    void holdsWhenTheClockWrapsAround() {
        nanoTime.set(Long.MAX_VALUE - 1);
        Deadline deadline = new Deadline(Duration.ofNanos(10), nanoTime::get);
        assertThat(deadline.isExpired()).isFalse();

        nanoTime.addAndGet(4);
        assertThat(deadline.remainingNanos()).isEqualTo(6);
    }

    @Test
    void zeroAndNegativeTimeoutsHaveExpired() {
        assertThat(Deadline.after(Duration.ZERO).isExpired()).isTrue();
        assertThat(Deadline.after(Duration.ofSeconds(Long.MIN_VALUE)).isExpired())
                .isTrue();
    }

    @Test
    void aTimeoutBeyondTheRangeOfNanosecondsDoesNotExpire() {
        assertThat(Deadline.after(ChronoUnit.FOREVER.getDuration()).isExpired()).isFalse();
    }
}

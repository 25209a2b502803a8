package io.tailrace.router.streams;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Supplier;
import org.apache.kafka.common.utils.Time;
import org.junit.jupiter.api.Test;

class MonotonicTimeTest {

    @Test
    void advancesWhenWallClockIsSetBack() {
        long[] clock = {10_000_000, 0};
        Time systemTime = new Time() {
            @Override
            public long milliseconds() {
                return clock[0];
            }

            @Override
            public long nanoseconds() {
                return clock[1];
            }

            @Override
            public void sleep(long millis) {}

            @Override
            public void waitObject(Object object, Supplier<Boolean> condition, long deadlineMillis) {
                clock[0] = deadlineMillis;
            }
        };
        MonotonicTime time = new MonotonicTime(systemTime);
        clock[0] -= 7_200_000;
        clock[1] += 5_000_000_000L;
        assertThat(time.milliseconds()).isEqualTo(10_005_000);

        long before = clock[0];
        waitUntil(time, time.milliseconds() + 300);
        assertThat(clock[0] - before).as("wait measured by the wall clock").isEqualTo(300);
    }

    private static void waitUntil(Time time, long deadlineMillis) {
        try {
            time.waitObject(new Object(), () -> false, deadlineMillis);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}

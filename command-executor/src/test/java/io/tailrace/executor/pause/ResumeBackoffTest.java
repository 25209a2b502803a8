package io.tailrace.executor.pause;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the backoff for resuming a name that other executors keep pausing. */
class ResumeBackoffTest {

    @Test
    void delayDoublesUpToTenMinutes() {
        List<Long> seconds = new ArrayList<>();
        long now = 0;
        ResumeBackoff backoff = ResumeBackoff.first(now);
        for (int times = 0; times < 12; times++) {
            seconds.add(backoff.delay().toSeconds());
            now += backoff.delay().toNanos() - 1;
            assertThat(backoff.hasElapsed(now)).isFalse();
            // The name is paused again and checked a second later.
            now += Duration.ofSeconds(1).toNanos();
            assertThat(backoff.hasElapsed(now)).isTrue();
            backoff = backoff.next(now);
        }
        assertThat(seconds).containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 64L, 128L, 256L, 512L, 600L, 600L);
    }

    @Test
    void delayResetsAfterNameStaysResumed() {
        ResumeBackoff backoff =
                ResumeBackoff.first(0).next(Duration.ofSeconds(1).toNanos());
        assertThat(backoff.delay()).isEqualTo(Duration.ofSeconds(2));
        assertThat(backoff.next(Duration.ofSeconds(64).toNanos()).delay()).isEqualTo(Duration.ofSeconds(1));
    }
}

package io.tailrace.kafka.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class RowWatchTest {

    @Test
    void onlyOneRowThatOutlastsTheLimitIsAProblem() {
        RowWatch watch = new RowWatch("router", Duration.ofSeconds(1));
        for (int i = 0; i < 3; i++) {
            watch.begin(() -> "quick");
            watch.sample();
            assertThat(watch.problem()).isEmpty();
            watch.end();
        }

        watch.begin(() -> "slow");
        watch.sample();
        watch.sample();
        assertThat(watch.problem().orElseThrow()).startsWith(RowWatch.STUCK).endsWith("slow");

        watch.end();
        assertThat(watch.problem()).isEmpty();
    }
}

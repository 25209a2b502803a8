package io.tailrace.executor.pause;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.PauseKind;
import io.tailrace.executor.pause.PauseTable.PauseEntry;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests which time counts as the wait for a handler. */
class SetAsideTimerTest {

    private static final String NAME = "shop.order";

    private final SetAsideTimer timer = new SetAsideTimer();
    private PauseEntry pause = new PauseEntry(PauseKind.MISSING, null, false);
    private long now;

    @Test
    void nameIsSetAsideAfterTwoMinutes() {
        assertThat(lookEachSecond(120, true)).isFalse();
        assertThat(lookEachSecond(1, true)).isTrue();
    }

    @Test
    void outagesDoNotCount() {
        assertThat(lookEachSecond(60, true)).isFalse();
        assertThat(lookEachSecond(600, false)).isFalse();
        now += Duration.ofDays(1).toNanos();
        assertThat(lookEachSecond(50, true)).isFalse();
        assertThat(lookEachSecond(10, true)).isTrue();
    }

    @Test
    void executorWithAHandlerProlongsTheWaitUntilItStops() {
        SetAsideTimer other = new SetAsideTimer();
        for (int second = 0; second < 3_600; second++) {
            if (other.isTimeToProlong(NAME, now)) {
                pause = new PauseEntry(PauseKind.MISSING, new UUID(1, second), false);
            }
            assertThat(lookEachSecond(1, true)).isFalse();
        }
        assertThat(lookEachSecond(120, true)).isTrue();
    }

    @Test
    void resumedNameWaitsAnew() {
        assertThat(lookEachSecond(100, true)).isFalse();
        timer.retain(Set.of());
        assertThat(lookEachSecond(100, true)).isFalse();
    }

    private boolean lookEachSecond(int seconds, boolean isRunning) {
        boolean hasWaited = false;
        for (int i = 0; i < seconds; i++) {
            now += Duration.ofSeconds(1).toNanos();
            hasWaited = timer.hasWaited(NAME, pause, isRunning, now);
        }
        return hasWaited;
    }
}

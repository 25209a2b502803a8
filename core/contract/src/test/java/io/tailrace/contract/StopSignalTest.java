package io.tailrace.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class StopSignalTest {

    private static final Duration NEVER = Duration.ofDays(1);

    private final StopSignal signal = new StopSignal();

    @Test
    void workGoesOnAfterASleepWithoutAStop() throws InterruptedException {
        assertThat(signal.sleep(Duration.ZERO)).isTrue();
        assertThat(signal.sleep(Duration.ofNanos(1))).isTrue();
        assertThat(signal.isStoppedWithin(Duration.ofMillis(1))).isFalse();
        assertThat(signal.isStopped()).isFalse();
    }

    @Test
    void aStopEndsEveryPresentWait() throws Exception {
        Future<Boolean> goesOn = waitingIn(() -> signal.sleep(NEVER));
        Future<Boolean> stopped = waitingIn(() -> signal.isStoppedWithin(NEVER));
        Future<Boolean> awaited = waitingIn(() -> {
            signal.awaitStop();
            return signal.isStopped();
        });

        signal.stop();

        assertThat(goesOn.get()).isFalse();
        assertThat(stopped.get()).isTrue();
        assertThat(awaited.get()).isTrue();
    }

    @Test
    void aStopEndsEveryLaterWait() {
        signal.stop();

        assertThat(signal.sleep(NEVER)).isFalse();
        assertThat(signal.sleep(NEVER)).isFalse();
    }

    @Test
    void anInterruptEndsEvenASleepOfZeroAndRemainsButIsNoStop() {
        Thread.currentThread().interrupt();
        boolean goesOn = signal.sleep(Duration.ZERO);

        assertThat(Thread.interrupted()).isTrue();
        assertThat(goesOn).isFalse();
        assertThat(signal.isStopped()).isFalse();
    }

    @Test
    void theWaitForAStopThrowsOnAnInterrupt() {
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> signal.isStoppedWithin(NEVER)).isInstanceOf(InterruptedException.class);
    }

    @Test
    void aWakeUpEndsNoSleep() throws Exception {
        signal.wake();
        Future<Boolean> goesOn = waitingIn(() -> signal.sleep(NEVER));

        signal.stop();

        assertThat(goesOn.get()).isFalse();
    }

    private static Future<Boolean> waitingIn(Callable<Boolean> wait) {
        FutureTask<Boolean> task = new FutureTask<>(wait);
        Thread thread = Daemons.start("waiting", task);
        await().forever().until(() -> thread.getState() == Thread.State.TIMED_WAITING || task.isDone());
        return task;
    }
}

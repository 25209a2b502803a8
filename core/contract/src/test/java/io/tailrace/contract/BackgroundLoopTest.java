package io.tailrace.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Every pause is either zero or longer than the test, so no result depends on speed. */
@Timeout(120)
class BackgroundLoopTest {

    private static final Duration NEVER = Duration.ofDays(1);

    private final BlockingQueue<Thread> begun = new LinkedBlockingQueue<>();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private BackgroundLoop loop = BackgroundLoop.every("unused", NEVER, () -> {}, this::recordFailure);
    private int steps;

    @AfterEach
    void closeLoop() {
        loop.close();
    }

    @Test
    void repeatsOnANamedDaemonThreadUntilTheStepStopsIt() throws InterruptedException {
        every(Duration.ZERO, step -> stopAt(3, step)).start();

        assertThat(eventsAtEnd()).containsExactly("step 1", "step 2", "step 3");
        Thread thread = begun.take();
        assertThat(thread.getName()).isEqualTo("the-loop");
        assertThat(thread.isDaemon()).isTrue();
    }

    @Test
    void outlastsFailuresAndReportsTheFirstOfEachSeries() {
        every(Duration.ZERO, step -> {
                    switch (step) {
                        case 1, 2 -> throw new IllegalStateException("exception " + step);
                        case 4, 5 -> throw new LinkageError("error " + step);
                        default -> stopAt(6, step);
                    }
                })
                .start();

        assertThat(eventsAtEnd())
                .containsExactly("step 1", "exception 1", "step 2", "step 3", "step 4", "error 4", "step 5", "step 6");
    }

    @Test
    void reportsAFailureOfAnotherClassAndAnErrorAfterTheStop() {
        every(Duration.ZERO, step -> {
                    stopAt(3, step);
                    switch (step) {
                        case 1 -> throw new IllegalStateException("outage");
                        case 2 -> throw new IllegalArgumentException("bug");
                        default -> throw new LinkageError("error");
                    }
                })
                .start();

        assertThat(eventsAtEnd()).containsExactly("step 1", "outage", "step 2", "bug", "step 3", "error");
    }

    @Test
    void aPacedLoopPausesAsItsStepSays() throws InterruptedException {
        loop = BackgroundLoop.paced("the-loop", NEVER, () -> begin() < 3 ? Duration.ZERO : NEVER, this::recordFailure);
        loop.start();

        assertThat(eventsAtFirstPause()).containsExactly("step 1", "step 2", "step 3");
    }

    @Test
    void pausesAfterAFailure() throws InterruptedException {
        every(NEVER, _ -> {
                    throw new IllegalStateException("failed");
                })
                .start();

        assertThat(eventsAtFirstPause()).containsExactly("step 1", "failed");
    }

    @Test
    void aStopEndsTheInitialDelayAndTheCleanupStillRuns() {
        every(Duration.ZERO, _ -> {}).whenEnded(() -> events.add("ended")).startAfter(NEVER);
        loop.stop();

        assertThat(eventsAtEnd()).containsExactly("ended");
    }

    @Test
    void runsNoStepIfClosedBeforeItsStart() {
        every(Duration.ZERO, _ -> {}).close();
        loop.start();

        assertThat(eventsAtEnd()).isEmpty();
    }

    @Test
    void aStopLetsTheStepFinishUndisturbed() throws InterruptedException {
        Semaphore mayFinish = new Semaphore(0);
        every(Duration.ZERO, _ -> {
                    mayFinish.acquireUninterruptibly();
                    events.add("interrupted: " + Thread.currentThread().isInterrupted());
                })
                .start();
        begun.take();

        loop.stop();
        assertThat(loop.join(Duration.ZERO)).isFalse();
        mayFinish.release();

        assertThat(eventsAtEnd()).containsExactly("step 1", "interrupted: false");
    }

    @Test
    void closeInterruptsTheStepAndDoesNotReportItsFailure() throws InterruptedException {
        every(Duration.ZERO, _ -> {
                    try {
                        new Semaphore(0).acquire();
                    } catch (InterruptedException e) {
                        throw new IllegalStateException("interrupted", e);
                    }
                })
                .start();
        begun.take();

        loop.close();

        assertThat(eventsAtEnd()).containsExactly("step 1");
    }

    @Test
    void aWakeUpEndsThePause() throws InterruptedException {
        every(NEVER, step -> stopAt(2, step)).start();
        awaitPause();

        loop.wake();

        assertThat(eventsAtEnd()).containsExactly("step 1", "step 2");
    }

    @Test
    void oneStepServesTheWakeUpsDuringTheLast() throws InterruptedException {
        every(NEVER, step -> {
                    if (step == 1) {
                        loop.wake();
                        loop.wake();
                        // A wait within the step must not use them up.
                        loop.stopSignal().sleep(Duration.ZERO);
                    }
                })
                .start();

        assertThat(eventsAtFirstPause()).containsExactly("step 1", "step 2");
    }

    @Test
    void anInterruptWithoutAStopEndsNeitherTheLoopNorItsPause() throws InterruptedException {
        every(NEVER, _ -> Thread.currentThread().interrupt()).start();

        assertThat(eventsAtFirstPause()).containsExactly("step 1");
    }

    private BackgroundLoop every(Duration interval, IntConsumer step) {
        loop = BackgroundLoop.every("the-loop", interval, () -> step.accept(begin()), this::recordFailure);
        return loop;
    }

    private int begin() {
        events.add("step " + ++steps);
        begun.add(Thread.currentThread());
        return steps;
    }

    private void stopAt(int last, int step) {
        if (step == last) {
            loop.stop();
        }
    }

    private void recordFailure(Throwable failure) {
        events.add(String.valueOf(failure.getMessage()));
    }

    private void awaitPause() throws InterruptedException {
        Thread thread = begun.take();
        await().forever().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
    }

    private List<String> eventsAtFirstPause() throws InterruptedException {
        awaitPause();
        loop.stop();
        return eventsAtEnd();
    }

    private List<String> eventsAtEnd() {
        assertThat(loop.join(NEVER)).isTrue();
        return events;
    }
}

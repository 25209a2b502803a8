package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.Health.State;
import io.tailrace.contract.StartRefused;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the handling of stream thread failures, without real stream threads. */
class StreamThreadFailureHandlerTest {

    private final List<String> calls = Collections.synchronizedList(new ArrayList<>());
    private final List<State> states = new ArrayList<>();
    private final AtomicLong now = new AtomicLong();
    private @Nullable RuntimeException startupError;

    private final StreamThreadFailureHandler handler = new StreamThreadFailureHandler(
            () -> {
                calls.add("asked");
                if (startupError != null) {
                    throw startupError;
                }
            },
            thread -> calls.add("left " + thread),
            (state, _) -> states.add(state),
            now::get);

    /** The failed thread's open transaction blocks readers until the thread ends. */
    @Test
    void backoffRunsInReplacementThread() {
        assertThat(handler.handle(new TimeoutException("late")))
                .isEqualTo(StreamThreadExceptionResponse.REPLACE_THREAD);
        assertThat(calls).isEmpty();
        assertThat(states).containsExactly(State.WAITING);

        handler.beforeJoining();
        assertThat(calls)
                .containsExactly("asked", "left " + Thread.currentThread().getName());
        handler.beforeJoining();
        assertThat(calls).as("no further thread has failed").hasSize(2);
    }

    /** A successful join must not reset the backoff, because the first row may fail again. */
    @Test
    void backoffGrowsWithConsecutiveFailures() {
        failAndMeasureBackoff();
        failAndMeasureBackoff();
        assertThat(failAndMeasureBackoff()).isGreaterThanOrEqualTo(400);
        now.addAndGet(TimeUnit.HOURS.toMillis(1));
        failAndMeasureBackoff();
        assertThat(handler.backoffMillis(0)).as("after an hour of work").isEqualTo(100);
    }

    private long failAndMeasureBackoff() {
        handler.handle(new KafkaException("the same row"));
        long start = System.nanoTime();
        handler.beforeJoining();
        handler.onRunning();
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
    }

    @Test
    void failedStartupCheckStopsRouter() {
        handler.handle(new TimeoutException("late"));
        startupError = new StartRefused("offsets are gone");
        assertThatThrownBy(handler::beforeJoining).isSameAs(startupError);
        assertThat(handler.handle(new KafkaException(startupError)))
                .isEqualTo(StreamThreadExceptionResponse.SHUTDOWN_CLIENT);
        assertThat(states).endsWith(State.FAILED);
    }

    @Test
    void linkageErrorStopsRouter() {
        assertThat(handler.handle(new KafkaException(new NoClassDefFoundError("org/rocksdb/RocksDB"))))
                .isEqualTo(StreamThreadExceptionResponse.SHUTDOWN_CLIENT);
        assertThat(states).containsExactly(State.FAILED);
    }
}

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
class DeadThreadsTest {

    private final List<String> done = Collections.synchronizedList(new ArrayList<>());
    private final List<State> states = new ArrayList<>();
    private final AtomicLong now = new AtomicLong();
    private @Nullable RuntimeException wouldNotStart;

    private final Outages outages = new Outages(
            () -> {
                done.add("asked");
                if (wouldNotStart != null) {
                    throw wouldNotStart;
                }
            },
            thread -> done.add("left " + thread),
            (state, why) -> states.add(state),
            now::get);

    /** The failed thread's open transaction blocks readers until the thread ends. */
    @Test
    void backoffRunsInReplacementThread() {
        assertThat(outages.handle(new TimeoutException("late")))
                .isEqualTo(StreamThreadExceptionResponse.REPLACE_THREAD);
        assertThat(done).isEmpty();
        assertThat(states).containsExactly(State.WAITING);

        outages.beforeJoining();
        assertThat(done)
                .containsExactly("asked", "left " + Thread.currentThread().getName());
        outages.beforeJoining();
        assertThat(done).as("no further thread has failed").hasSize(2);
    }

    /** A successful join must not reset the backoff, because the first row may fail again. */
    @Test
    void backoffGrowsWithConsecutiveFailures() {
        waited();
        waited();
        assertThat(waited()).isGreaterThanOrEqualTo(400);
        now.addAndGet(TimeUnit.HOURS.toMillis(1));
        assertThat(waited()).as("after an hour of work").isLessThan(400);
    }

    private long waited() {
        outages.handle(new KafkaException("the same row"));
        long begin = System.nanoTime();
        outages.beforeJoining();
        outages.over();
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
    }

    @Test
    void failedStartupCheckStopsRouter() {
        outages.handle(new TimeoutException("late"));
        wouldNotStart = new StartRefused("offsets are gone");
        assertThatThrownBy(outages::beforeJoining).isSameAs(wouldNotStart);
        assertThat(outages.handle(new KafkaException(wouldNotStart)))
                .isEqualTo(StreamThreadExceptionResponse.SHUTDOWN_CLIENT);
        assertThat(states).endsWith(State.FAILED);
    }

    @Test
    void linkageErrorStopsRouter() {
        assertThat(outages.handle(new KafkaException(new NoClassDefFoundError("org/rocksdb/RocksDB"))))
                .isEqualTo(StreamThreadExceptionResponse.SHUTDOWN_CLIENT);
        assertThat(states).containsExactly(State.FAILED);
    }
}

package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.streams.processor.api.MockProcessorContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each test has its own thread, because a thread keeps its pacer, and a later test driver would wait for its polls. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CommitPacerTest {

    private static final int FULL = 10;

    private long millis;
    private CommitPacer pacer = pacer(20);
    private final MockProcessorContext<byte[], byte[]> task = new MockProcessorContext<>();
    private final List<Long> timeouts = new ArrayList<>();

    @Test
    void idleThreadRequestsNoCommit() {
        poll(0);
        millis += 1_000;
        poll(0);
        assertThat(task.committed()).isFalse();
        assertThat(timeouts).containsExactly(10L, 10L);
    }

    @Test
    void rowAfterAPauseIsCommittedWithoutAnotherPoll() {
        commit();
        millis += 20;
        poll(0);
        poll(1);
        assertThat(poll(1)).isZero();
        assertThat(task.committed()).isTrue();
    }

    @Test
    void pollEndsWhenTheIntervalHasPassed() {
        commit();
        poll(0);
        poll(1);
        millis += 17;
        poll(0);
        assertThat(task.committed()).isFalse();
        assertThat(timeouts).endsWith(3L);
        millis += 3;
        poll(0);
        assertThat(task.committed()).isTrue();
    }

    @Test
    void backlogIsCommittedAtItsEnd() {
        for (int i = 0; i < 5; i++) {
            millis += 100;
            assertThat(poll(FULL)).isEqualTo(FULL);
        }
        poll(FULL - 1);
        assertThat(task.committed()).isFalse();
        poll(0);
        assertThat(task.committed()).isTrue();
    }

    @Test
    void burstOfDueWorkIsCommittedAtItsEnd() {
        poll(0);
        for (int i = 0; i < 5; i++) {
            millis += 60;
            CommitPacer.onWork(task);
            CommitPacer.turns().onBehind(task);
            assertThat(poll(1)).isOne();
        }
        assertThat(task.committed()).isFalse();
        poll(0);
        assertThat(task.committed()).isTrue();
    }

    @Test
    void tasksThatAreBehindShareTheTimeBetweenTwoPolls() {
        List<Long> rounds = new ArrayList<>();
        for (int tasks : new int[] {1, 12, 12, 30, 30, 0, 1}) {
            poll(0);
            long round = 0;
            for (int i = 0; i < tasks; i++) {
                round += CommitPacer.turns().tickMillis();
                CommitPacer.turns().onBehind(new MockProcessorContext<byte[], byte[]>());
            }
            rounds.add(round);
        }
        assertThat(rounds).containsExactly(15L, 119L, 60L, 107L, 60L, 0L, 15L);
    }

    @Test
    void rowsThatArrivedDuringACommitJoinTheNext() {
        commit();
        poll(1);
        millis += 50;
        assertThat(poll(2)).isEqualTo(2);
        assertThat(task.committed()).isFalse();
        poll(0);
        assertThat(task.committed()).isTrue();
    }

    @Test
    void firstPollAfterACommitDoesNotWait() {
        commit();
        poll(0);
        poll(0);
        assertThat(timeouts).endsWith(0L, 10L);
    }

    @Test
    void waitForAFetchIsNoLongerThanTheInterval() {
        poll(FULL);
        poll(FULL);
        assertThat(timeouts).endsWith(5L);
        pacer = pacer(2);
        poll(FULL);
        poll(FULL);
        assertThat(timeouts).endsWith(2L);
    }

    @Test
    void workThatKafkaStreamsHasCommittedNeedsNoRequest() {
        poll(1);
        CommitPacer.onCommit();
        millis += 50;
        poll(0);
        poll(0);
        assertThat(task.committed()).isFalse();
    }

    @Test
    void threadPollsBetweenRequestsThatKafkaStreamsIgnores() {
        poll(1);
        for (int i = 0; i < 10; i++) {
            millis += 50;
            poll(0);
            CommitPacer.onWork(task);
        }
        assertThat(timeouts).hasSize(1 + 5);
    }

    @Test
    void closedTaskGetsNoRequest() {
        poll(1);
        CommitPacer.onClose(task);
        poll(0);
        assertThat(task.committed()).isFalse();
    }

    @Test
    void longIntervalIsLeftToKafkaStreams() {
        pacer = pacer(200);
        poll(1);
        millis += 1_000;
        poll(0);
        assertThat(task.committed()).isFalse();
    }

    @Test
    void pauseGrowsWithTheDurationOfRequestedCommits() {
        pacer = new CommitPacer(Optional.empty(), FULL, () -> millis * 1_000_000);
        for (int i = 0; i < 100; i++) {
            millis += 1_000;
            poll(0);
            poll(1);
            poll(0);
            millis += 7;
            CommitPacer.onCommit();
        }
        poll(0);
        poll(1);
        poll(0);
        assertThat(timeouts).endsWith(7L);
    }

    @Test
    void requestEndsWithItsCommitOrTheNextPoll() {
        poll(1);
        poll(0);
        assertThat(CommitPacer.isCommitRequested()).isTrue();
        poll(0);
        assertThat(CommitPacer.isCommitRequested()).isFalse();

        millis += 20;
        poll(1);
        poll(0);
        assertThat(CommitPacer.isCommitRequested()).isTrue();
        CommitPacer.onCommit();
        assertThat(CommitPacer.isCommitRequested()).isFalse();
    }

    @Test
    void pollEndsAtATimerAndBacksOffIfThatNeverFires() {
        poll(0);
        CommitPacer.onTimerSet(task, Duration.ofMillis(3));
        for (int step : new int[] {0, 30, 4, 50}) {
            millis += step;
            poll(0);
        }
        assertThat(timeouts).endsWith(3L, 1L, 4L, 10L);
    }

    private CommitPacer pacer(long intervalMillis) {
        return new CommitPacer(Optional.of(Duration.ofMillis(intervalMillis)), FULL, () -> millis * 1_000_000);
    }

    private void commit() {
        poll(1);
        CommitPacer.onCommit();
    }

    /** Offers records to the thread, which processes those that it gets. Returns their number. */
    private int poll(int available) {
        List<ConsumerRecord<String, String>> records =
                Collections.nCopies(available, new ConsumerRecord<>("raw", 0, 0, "key", "value"));
        int count = pacer.poll(Duration.ofMillis(10), timeout -> {
                    timeouts.add(timeout.toMillis());
                    return new ConsumerRecords<String, String>(
                            available == 0 ? Map.of() : Map.of(new TopicPartition("raw", 0), records), Map.of());
                })
                .count();
        if (count > 0) {
            CommitPacer.onWork(task);
        }
        return count;
    }
}

package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommitPaceTest {

    private double load;
    private final CommitPace pace = new CommitPace(2, () -> load);

    @ParameterizedTest(name = "commits of {0} ms at load {1} pause for {2} ms")
    @CsvSource({"0, 0, 2", "3, 0, 6", "3, 1, 6", "30, 0.8, 10", "30, 1, 60", "500, 0.9, 55", "500, 1, 100"})
    void pauseFollowsTheCommitsAndIsLongOnlyOnBusyProcessors(long commitMillis, double busy, long pauseMillis) {
        load = busy;
        commit(200, commitMillis);
        assertThat(pauseMillis()).isEqualTo(pauseMillis);
    }

    @Test
    void oneStalledCommitHardlyLengthensThePause() {
        load = 1;
        commit(200, 4);
        commit(1, 10_000);
        assertThat(pauseMillis()).isEqualTo(10);
    }

    @Test
    void longPauseEndsWithTheShortage() {
        load = 1;
        commit(200, 50);
        load = 0.5;
        commit(1, 50);
        assertThat(pauseMillis()).isEqualTo(10);
    }

    @Test
    void loadOfThisMachineIsAShare() {
        assertThat(ProcessorLoad.recent()).isBetween(0.0, 1.0);
    }

    private void commit(int times, long millis) {
        for (int i = 0; i < times; i++) {
            pace.onCommit(millis * 1_000_000);
        }
    }

    private long pauseMillis() {
        return Math.round(pace.pauseNanos() / 1e6);
    }
}

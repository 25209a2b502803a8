package io.tailrace.executor.pause;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Tests that a recurring failure is reported only when it starts and ends. */
class FailureStreakTest {

    private final FailureStreak streak = new FailureStreak();

    @Test
    void reportsFirstFailureAndRecovery() {
        assertThat(streak.recordSuccess()).as("no failure yet").isFalse();
        assertThat(streak.recordFailure(sqlError("42501"))).isTrue();
        assertThat(streak.recordFailure(sqlError("57014")))
                .as("already failing")
                .isFalse();
        assertThat(streak.recordSuccess()).isTrue();
        assertThat(streak.recordSuccess()).isFalse();
        assertThat(streak.recordFailure(sqlError("57014"))).isTrue();
    }

    @Test
    void ignoresOutagesAndConflicts() {
        assertThat(streak.recordFailure(sqlError("08006"))).isFalse();
        assertThat(streak.recordFailure(new SQLException("closed", null, sqlError("57P01"))))
                .isFalse();
        assertThat(streak.recordFailure(sqlError("40P01"))).isFalse();
        assertThat(streak.recordSuccess()).isFalse();
    }

    private static SQLException sqlError(String state) {
        return new SQLException("no", state);
    }
}

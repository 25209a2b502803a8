package io.tailrace.executor.hold;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Tests that a recurring failure is reported only when it starts and ends. */
class FailingTest {

    private final Failing failing = new Failing();

    @Test
    void reportsFirstFailureAndRecovery() {
        assertThat(failing.ends()).as("no failure yet").isFalse();
        assertThat(failing.begins(refused("42501"))).isTrue();
        assertThat(failing.begins(refused("57014"))).as("already failing").isFalse();
        assertThat(failing.ends()).isTrue();
        assertThat(failing.ends()).isFalse();
        assertThat(failing.begins(refused("57014"))).isTrue();
    }

    @Test
    void ignoresOutagesAndConflicts() {
        assertThat(failing.begins(refused("08006"))).isFalse();
        assertThat(failing.begins(new SQLException("closed", null, refused("57P01"))))
                .isFalse();
        assertThat(failing.begins(refused("40P01"))).isFalse();
        assertThat(failing.ends()).isFalse();
    }

    private static SQLException refused(String state) {
        return new SQLException("no", state);
    }
}

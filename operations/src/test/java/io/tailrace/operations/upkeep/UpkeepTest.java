package io.tailrace.operations.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.operations.OperationFailedException;
import java.sql.SQLException;
import java.time.Duration;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

class UpkeepTest {

    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    @Test
    void retriesEarlyOnlyAfterTransientFailures() {
        assertThat(Upkeep.retryDelay(DAY, new SQLException("gone", "08006"))).isEqualTo(MINUTE);
        assertThat(Upkeep.retryDelay(DAY, new SQLException("locked", "55P03"))).isEqualTo(MINUTE);
        assertThat(Upkeep.retryDelay(DAY, new SQLException("slow", "57014"))).isEqualTo(MINUTE);
        assertThat(Upkeep.retryDelay(DAY, new OperationFailedException("reading", new TimeoutException("slow"))))
                .isEqualTo(MINUTE);
        assertThat(Upkeep.retryDelay(Duration.ofSeconds(5), new SQLException("gone", "08006")))
                .isEqualTo(Duration.ofSeconds(5));
        assertThat(Upkeep.retryDelay(DAY, new SQLException("permission denied", "42501")))
                .isEqualTo(DAY);
        assertThat(Upkeep.retryDelay(DAY, new IllegalStateException("a bug"))).isEqualTo(DAY);
    }

    @Test
    void pausesOfVerificationFitTheIntervalAndEndBeforeItsRowsArePurged() {
        Duration week = Duration.ofDays(7);

        assertThat(VerifyJob.pauseBudget(Duration.ofMinutes(5), week)).hasMinutes(4);
        assertThat(VerifyJob.pauseBudget(Duration.ofMinutes(30), Duration.ZERO)).hasMinutes(4);
        assertThat(VerifyJob.pauseBudget(Duration.ofSeconds(10), week)).hasSeconds(8);
        assertThat(VerifyJob.pauseBudget(Duration.ofMinutes(5), Duration.ofHours(1)))
                .hasSeconds(45);
    }
}

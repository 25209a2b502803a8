package io.tailrace.executor.handler;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** Only applications call {@link Result#match}, so no other test reaches it. */
class ResultTest {

    @Test
    void matchAppliesTheFunctionOfTheResultsType() {
        assertThat(describe(Result.success())).isEqualTo("success");
        assertThat(describe(Result.failure("declined"))).isEqualTo("declined");
        assertThat(describe(Result.unavailable("bank", Duration.ZERO))).isEqualTo("bank");
        assertThat(describe(Result.snooze(Instant.EPOCH))).isEqualTo("1970-01-01T00:00:00Z");
    }

    private static String describe(Result result) {
        return result.match(
                _ -> "success",
                Result.Failure::reason,
                Result.Unavailable::dependency,
                snooze -> snooze.until().toString());
    }
}

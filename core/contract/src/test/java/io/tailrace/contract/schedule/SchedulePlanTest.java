package io.tailrace.contract.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the rules for missed and overlapping runs. Times are seconds since the epoch. */
class SchedulePlanTest {

    private static final Schedule EVERY_100 = Schedule.every("a", "a", Duration.ofSeconds(100));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # missed | overlap | counted from | cursor | pending | now | due | next | skipped
            ONCE | WAIT  | 100 |     | 0   | 199 | []              | 200 | false
            ONCE | WAIT  | 100 |     | 0   | 200 | [200]           | 300 | false
            ONCE | WAIT  | 0   | 100 | 0   | 399 | [300]           | 400 | true
            ONCE | WAIT  | 0   | 100 | 1   | 399 | []              | 100 | false
            ONCE | SKIP  | 0   | 100 | 1   | 100 | []              | 200 | true
            ONCE | ALLOW | 0   | 100 | 99  | 100 | [100]           | 200 | false
            ONCE | ALLOW | 0   | 100 | 100 | 100 | []              | 100 | false
            SKIP | WAIT  | 0   | 100 | 0   | 160 | [100]           | 200 | false
            SKIP | WAIT  | 0   | 100 | 0   | 161 | []              | 200 | true
            ALL  | WAIT  | 0   | 100 | 0   | 300 | [100]           | 200 | false
            ALL  | ALLOW | 0   | 100 | 0   | 300 | [100, 200, 300] | 400 | false
            ALL  | ALLOW | 0   | 100 | 98  | 300 | [100, 200]      | 300 | false
            # An earlier timing still owes the instant 77.
            ALL  | ALLOW | 250 | 77  | 0   | 300 | [77, 300]       | 400 | false
            ONCE | WAIT  | 250 | 77  | 0   | 260 | [77]            | 300 | false
            # The clock was set back.
            ONCE | WAIT  | 500 | 77  | 0   | 260 | [77]            | 600 | false
            """)
    void followsTheRules(
            Schedule.Missed missed,
            Schedule.Overlap overlap,
            long countedFrom,
            @Nullable Long cursor,
            int pending,
            long now,
            String due,
            long next,
            boolean skipped) {
        SchedulePlan plan = SchedulePlan.of(
                EVERY_100.missed(missed).overlap(overlap),
                Instant.ofEpochSecond(countedFrom),
                Optional.ofNullable(cursor).map(Instant::ofEpochSecond),
                pending,
                Instant.ofEpochSecond(now));

        assertThat(plan.due().stream().map(Instant::getEpochSecond).toList()).hasToString(due);
        assertThat(plan.next()).contains(Instant.ofEpochSecond(next));
        assertThat(plan.skipped()).isEqualTo(skipped);
    }

    @Test
    void occurrenceIsReadOnlyFromWellFormedHeaders() {
        Occurrence manual = new Occurrence("a", Instant.EPOCH, true);
        assertThat(Occurrence.from(manual.headers())).contains(manual);
        assertThat(Occurrence.from(Map.of())).isEmpty();
        assertThat(Occurrence.from(Map.of("tailrace.schedule", "a", "tailrace.occurrence", "today")))
                .isEmpty();
    }
}

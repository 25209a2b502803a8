package io.tailrace.proof.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.ProofResult;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class SchedulesCheckerTest {

    @Test
    void acceptsOneRunForEachDueTime() {
        assertThat(check(run(20, 20, 32), run(30, 33, 34), run(40, 40, 41)).isProved())
                .isTrue();
    }

    @Test
    void needsAnOccurrenceThatWaited() {
        assertThat(check(run(20, 20, 21), run(30, 30, 31), run(40, 40, 41)).findings())
                .singleElement()
                .asString()
                .contains("overlap is untested");
    }

    @Test
    void findsEachKindOfViolation() {
        ProofResult verdict = check(run(10, 10, 11), run(20, 18, 19), run(20, 20, 35), run(30, 30, 31));

        assertThat(verdict.isClean()).isFalse();
        assertThat(verdict.findings())
                .contains(
                        "occurrence, unexpected: report at 1970-01-01T00:00:10Z",
                        "occurrence, early: report at 1970-01-01T00:00:20Z",
                        "occurrence, duplicated: report at 1970-01-01T00:00:20Z",
                        "occurrence, overlapping: report at 1970-01-01T00:00:30Z",
                        "occurrence, missing: report at 1970-01-01T00:00:40Z");
    }

    private static ProofResult check(SchedulesChecker.Run... runs) {
        var schedule =
                new SchedulesChecker.Expected("report", 10, true, Instant.ofEpochSecond(10), Instant.ofEpochSecond(40));
        ProofResult verdict = new ProofResult(1);
        new SchedulesChecker(List.of(schedule), List.of(runs)).addChecks(verdict);
        return verdict;
    }

    private static SchedulesChecker.Run run(long due, long inserted, long ran) {
        return new SchedulesChecker.Run(
                "report", Instant.ofEpochSecond(due), Instant.ofEpochSecond(inserted), Instant.ofEpochSecond(ran));
    }
}

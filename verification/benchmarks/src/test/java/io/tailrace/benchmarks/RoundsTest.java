package io.tailrace.benchmarks;

import static io.tailrace.benchmarks.Subject.BACKLOG;
import static io.tailrace.benchmarks.Subject.BACKLOG_PEER;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.benchmarks.harness.Figure;
import io.tailrace.benchmarks.harness.Turn;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

class RoundsTest {

    private final List<Subject> order = new ArrayList<>();

    @Test
    void asManyRoundsRunBackwardsAsForwards() throws Exception {
        assertThat(rounds(0).measure(Duration.ofSeconds(3)).rounds()).hasSize(2);
        assertThat(order).containsExactly(BACKLOG_PEER, BACKLOG, BACKLOG, BACKLOG_PEER);
    }

    @Test
    void warmUpEndsWithTheFirstRoundWithoutCompilation() throws Exception {
        Rounds.Series series = rounds(6).warmUp(Duration.ofHours(1));

        assertThat(series.rounds()).hasSize(4);
        assertThat(series.compilerCores()).isZero();
    }

    @Test
    void warmUpEndsAtItsCapAndTellsThatItHasNotSettled() throws Exception {
        Rounds.Series series = rounds(1000).warmUp(Duration.ofSeconds(10));

        assertThat(series.seconds()).isEqualTo(10);
        assertThat(series.compilerCores()).isEqualTo(0.5);
    }

    /** Each turn takes a second. The compilers use half a core in the first turns. */
    private Rounds rounds(int compilingTurns) {
        Callable<Turn> turn = () -> new Turn(Map.of(Figure.SECONDS, 1.0));
        return new Rounds(
                List.of(Map.entry(BACKLOG_PEER, turn), Map.entry(BACKLOG, turn)),
                () -> Instant.ofEpochSecond(order.size()),
                () -> Duration.ofMillis(500L * Math.min(order.size(), compilingTurns)),
                (subject, _) -> order.add(subject));
    }
}

package io.tailrace.executor.metric;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.record.Kind;
import io.tailrace.executor.metric.ExecutorMetrics.Outcome;
import io.tailrace.executor.metric.ExecutorMetrics.StepBack;
import io.tailrace.testkit.MetricsReference;
import io.tailrace.testkit.ReleasedSurface;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the executor's metrics and checks their names against the reference documentation. */
class MetricNamesTest {

    private static final String NAMES = "tailrace_executor_[a-z_]+";

    /** An event pattern can match any number of names. */
    @Test
    void limitsCardinalityOfNameTag() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        ExecutorMetrics metrics = new ExecutorMetrics(registry, "shop", "billing", 1);
        for (int i = 0; i < 2 * Names.MOST; i++) {
            metrics.settled("sales.e" + i, Outcome.COMPLETED);
            metrics.ran("sales.e" + i, Duration.ZERO);
            metrics.attempted("sales.e" + i, 1);
        }

        for (String meter : Set.of("processed", "duration", "attempts")) {
            assertThat(registry.find(ExecutorMetrics.PREFIX + meter).meters()).hasSize(Names.MOST + 1);
        }
        assertThat(registry.get("tailrace.executor.attempts")
                        .tag("name", Names.OTHERS)
                        .counter()
                        .count())
                .isEqualTo(Names.MOST);
    }

    @Test
    void reportsAgeOfOldestUnsettledRecord() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        ExecutorMetrics metrics = new ExecutorMetrics(registry, "shop", 1);
        var age = registry.get("tailrace.executor.oldest.overdue.age").gauge();
        assertThat(age.value()).isZero();
        metrics.oldestOpen(
                OptionalLong.of(System.nanoTime() - Duration.ofHours(1).toNanos()));
        assertThat(age.value()).isBetween(3600.0, 3660.0);
        metrics.oldestOpen(OptionalLong.empty());
        assertThat(age.value()).isZero();
    }

    @Test
    void theReferenceListsEveryMetric() throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        ExecutorMetrics metrics = new ExecutorMetrics(registry, "shop", 1);
        metrics.running(() -> 0);
        metrics.outlasting(() -> 0);
        metrics.handlerSets(() -> 1);
        metrics.held("paused", () -> 0);
        metrics.unavailable("name", () -> 0);
        metrics.ran("name", Duration.ZERO);
        metrics.settled("name", Outcome.COMPLETED);
        metrics.attempted("name", 1);
        metrics.steppedBack(StepBack.BUSY);
        metrics.answered(Kind.DONE);
        metrics.answerFailed();
        metrics.answerOutdated();
        metrics.scrubs(() -> 0);
        metrics.scrubbed(0);
        metrics.scrubRefused();
        new FastPathMetrics(registry, "shop", "billing").dispatched(Outcome.COMPLETED);

        MetricsReference.assertListed("Executor", registry);
        ReleasedSurface.of("metrics", NAMES).holds(MetricsReference.withLabels(registry));
    }
}

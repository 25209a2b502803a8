package io.tailrace.executor.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.executor.endpoint.Endpoints;
import io.tailrace.executor.metrics.ExecutorMetrics.BackoffReason;
import io.tailrace.executor.metrics.ExecutorMetrics.Outcome;
import io.tailrace.testkit.MetricsReference;
import java.net.URI;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the executor's metrics and checks their names against the reference documentation. */
class MetricNamesTest {

    /** An event pattern can match any number of names. */
    @Test
    void limitsCardinalityOfNameTag() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        ExecutorMetrics metrics = new ExecutorMetrics(registry, "shop", "billing", 1);
        for (int i = 0; i < 2 * HandlerMetrics.MAX_NAMES; i++) {
            metrics.recordOutcome("sales.e" + i, Outcome.COMPLETED);
            metrics.recordDuration("sales.e" + i, Duration.ZERO);
            metrics.recordAttempts("sales.e" + i, 1);
        }

        for (String meter : Set.of("processed", "duration", "attempts")) {
            assertThat(registry.find(ExecutorMetrics.PREFIX + meter).meters()).hasSize(HandlerMetrics.MAX_NAMES + 1);
        }
        assertThat(registry.get("tailrace.executor.attempts")
                        .tag("name", HandlerMetrics.OTHERS)
                        .counter()
                        .count())
                .isEqualTo(HandlerMetrics.MAX_NAMES);
    }

    @Test
    void refusedScrubsAreCountedFromZero() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        new ExecutorMetrics(registry, "shop", "commands", 1).registerScrubLag(() -> 0);
        var refused = registry.get("tailrace.executor.scrub.refused.rows").counter();
        assertThat(refused.count()).isZero();
    }

    @Test
    void reportsAgeOfOldestUnsettledRecord() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        ExecutorMetrics metrics = new ExecutorMetrics(registry, "shop", "commands", 1);
        var age = registry.get("tailrace.executor.oldest.overdue.age").gauge();
        assertThat(age.value()).isZero();
        metrics.oldestUnfinishedNanos(
                OptionalLong.of(System.nanoTime() - Duration.ofHours(1).toNanos()));
        assertThat(age.value()).isBetween(3600.0, 3660.0);
        metrics.oldestUnfinishedNanos(OptionalLong.empty());
        assertThat(age.value()).isZero();
    }

    @Test
    void theReferenceListsTheMetricsOfAnEndpoint() throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        EndpointMetrics.register(
                registry, "shop", new Endpoints().of(URI.create("HTTPS://Shop.invalid/secret?token=1")));

        MetricsReference.assertListed("Endpoints", registry);
        assertThat(registry.getMeters())
                .extracting(meter -> meter.getId().getTag("endpoint"))
                .containsOnly("https://shop.invalid:443");
    }

    @Test
    void theReferenceListsEveryMetric() throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        ExecutorMetrics metrics = new ExecutorMetrics(registry, "shop", "commands", 1);
        metrics.registerBusyWorkers(() -> 0, () -> 0);
        metrics.registerConsuming(() -> true);
        metrics.registerStuckHandlers(() -> 2);
        metrics.intakeRestarted();
        metrics.registerHandlerSets(() -> 1);
        metrics.registerHasHandlers(true);
        metrics.registerPausedNames("paused", () -> 0);
        metrics.registerUnavailableAge("name", () -> 0);
        metrics.recordDuration("name", Duration.ZERO);
        metrics.recordOutcome("name", Outcome.COMPLETED);
        metrics.recordAttempts("name", 1);
        metrics.recordBackoff(BackoffReason.BUSY);
        metrics.recordReply(RecordKind.DONE);
        metrics.recordFailedReply();
        metrics.recordLimitWait("partner");
        metrics.recordOutdatedReply();
        metrics.registerScrubLag(() -> 0);
        metrics.recordScrubbed(0);
        metrics.recordScrubRejected();
        new HandlerMetrics(registry, "shop", "billing").recordFastPath(Outcome.COMPLETED);

        MetricsReference.assertListed("Executor", registry);
    }
}

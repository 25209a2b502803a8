package io.tailrace.router.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.router.OutboxRouter;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.MetricsReference;
import io.tailrace.testkit.MutableClock;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the router's metrics against the reference page, and tests the dead letter and backlog gauges. */
class MetricNamesTest {

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final MutableClock clock = MutableClock.at(Instant.parse("2026-01-01T00:00:00Z"));

    @Test
    void referenceListsEveryMetric() throws Exception {
        var router = new RouterMetrics(registry, clock);
        var deadLetters = new DeadLetterMetrics(registry, clock, "events");
        var pending = new BacklogMetrics(registry, clock, Map.of("shop/shop", "shop"));
        assertThat(new Object[] {router, deadLetters, pending}).doesNotContainNull();
        router.topicsDown(Map.of("shop.events.dlq", "missing"));
        router.topicsLost(List.of(new TopicLosses.Loss("shop.commands", "shop", 1)));
        router.subscriptionsWaiting(Set.of("billing"));
        router.recordDispatch("commands");
        router.intakeStopped(true);
        router.registerConsuming(() -> true);
        router.registerHangingTransaction(() -> true);
        assertThat(registry.get("tailrace.router.hanging.transaction").gauge().value())
                .isOne();

        MetricsReference.assertListed("Router", registry);
        assertThat(MetricsReference.meters(registry))
                .allSatisfy(
                        id -> assertThat(id.getDescription()).as(id.getName()).isNotBlank());
    }

    @Test
    void routerThatNeverStartedReportsZeros(@TempDir Path state) {
        var routes = new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of());
        var retry = new RetryPolicy(Duration.ofSeconds(1), Duration.ofSeconds(1), 2);
        var config = RouterTestConfigs.of("shop", "nowhere:9092", 1, routes, retry, state)
                .subscribing(List.of(new SubscriptionConfig("billing", List.of("sales.*"))));

        new OutboxRouter(config, registry, clock).close();

        assertThat(registry.get("tailrace.router.dead.letters")
                        .tag("x", "billing")
                        .counters())
                .hasSize(Reason.values().length);
        assertThat(registry.get("tailrace.router.consuming").gauge().value()).isZero();
    }

    @Test
    void reportsDeadLettersByReasonAndOldestAge() {
        DeadLetterMetrics deadLetters = new DeadLetterMetrics(registry, clock, "events");
        assertThat(gauge("tailrace.dead.letters", "reason", "no-route")).isNaN();
        deadLetters.markCaughtUp();
        assertThat(gauge("tailrace.dead.letters", "reason", "no-route")).isZero();
        assertThat(gauge("tailrace.oldest.dead.letter.age", "x", "events")).isZero();

        deadLetters.onDeadLetter(Bytes.utf8("a"), Reason.NO_ROUTE, clock.millis());
        clock.advance(Duration.ofSeconds(10));
        deadLetters.onDeadLetter(Bytes.utf8("b"), Reason.NO_ROUTE, clock.millis());
        clock.advance(Duration.ofSeconds(10));
        assertThat(gauge("tailrace.dead.letters", "reason", "no-route")).isEqualTo(2);
        assertThat(gauge("tailrace.oldest.dead.letter.age", "x", "events")).isEqualTo(20);

        // The same row fails again for another reason.
        deadLetters.onDeadLetter(Bytes.utf8("a"), Reason.TOO_LARGE, clock.millis());
        assertThat(gauge("tailrace.dead.letters", "reason", "no-route")).isEqualTo(1);
        assertThat(gauge("tailrace.dead.letters", "reason", "too-large")).isEqualTo(1);
        assertThat(gauge("tailrace.oldest.dead.letter.age", "x", "events")).isEqualTo(10);

        deadLetters.onTombstone(Bytes.utf8("a"));
        deadLetters.onTombstone(Bytes.utf8("a"));
        deadLetters.onTombstone(Bytes.utf8("b"));
        assertThat(gauge("tailrace.dead.letters", "reason", "too-large")).isZero();
        assertThat(gauge("tailrace.oldest.dead.letter.age", "x", "events")).isZero();
    }

    @Test
    void backlogKeepsAgeingWhileMeasurementsFail() {
        BacklogMetrics pending =
                new BacklogMetrics(registry, clock, Map.of("shop/shop", "shop", "shop/books", "books"));
        assertThat(gauge("tailrace.pending.rows", "source", "shop")).isNaN();
        pending.update(Map.of("shop/shop", new BacklogMetrics.Backlog(3, clock.millis())));
        clock.advance(Duration.ofSeconds(5));
        assertThat(gauge("tailrace.pending.rows", "source", "shop")).isEqualTo(3);
        assertThat(gauge("tailrace.oldest.pending.age", "source", "shop")).isEqualTo(5);
        assertThat(gauge("tailrace.oldest.pending.age", "source", "books")).isZero();

        pending.onMeasurementFailed();
        clock.advance(Duration.ofSeconds(60));
        assertThat(gauge("tailrace.oldest.pending.age", "source", "shop")).isEqualTo(65);
        assertThat(gauge("tailrace.oldest.pending.age", "source", "books")).isNaN();

        pending.update(Map.of());
        assertThat(gauge("tailrace.oldest.pending.age", "source", "shop")).isZero();
        assertThat(gauge("tailrace.pending.rows", "source", "shop")).isZero();
    }

    private double gauge(String name, String tag, String value) {
        return registry.get(name).tag(tag, value).gauge().value();
    }
}

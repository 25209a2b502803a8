package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.RecordKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests that routing, retries and dead letters update the router's metrics. */
class RouterMetricValuesTest {

    private static final RoutesConfig.Rule SALES = new RoutesConfig.Rule("sales.*", "shop.events.sales");

    @Test
    void eventMetricsTrackRoutingBlockingAndAttempts() {
        try (RouterTestDriver driver = RouterTestDriver.continuing(NONE, SALES)) {
            assertThat(gauge(driver, "oldest.blocked.age")).isZero();
            driver.clock.advance(Duration.ofMillis(70));
            driver.sendEvent("a", "sales.order-placed", "j");
            assertThat(counter(driver, "routed", "events")).isEqualTo(1);
            assertThat(millis(driver, "commit.to.routed")).isEqualTo(70);

            driver.sendEvent("poison", "stock.counted", "k");
            driver.sendEvent("behind", "sales.order-placed", "k");
            assertThat(counter(driver, "retried", "events")).isEqualTo(1);
            assertThat(gauge(driver, "blocked.keys")).isEqualTo(1);
            assertThat(gauge(driver, "waiting.rows")).isEqualTo(2);
            assertThat(gauge(driver, "waiting.bytes")).isGreaterThan(100);
            driver.clock.advance(Duration.ofSeconds(5));
            assertThat(gauge(driver, "oldest.blocked.age")).isEqualTo(5);

            driver.advance(Duration.ofSeconds(12));
            assertThat(counter(driver, "routed", "events")).isEqualTo(2);
            for (String name : List.of("blocked.keys", "waiting.rows", "waiting.bytes", "oldest.blocked.age")) {
                assertThat(gauge(driver, name)).as(name).isZero();
            }
            assertThat(driver.registry.get("tailrace.router.blocked").timer().count())
                    .isEqualTo(1);
            var attempts = driver.registry.get("tailrace.router.attempts").summary();
            assertThat(attempts.count()).as("two delivered, one dead letter").isEqualTo(3);
            assertThat(attempts.max()).isEqualTo(2);
        }
    }

    @Test
    void aSnoozeBlocksItsKeyOnlyWhileAnotherRowWaits() {
        try (RouterTestDriver driver = new RouterTestDriver(NONE, SALES)) {
            Map<HeaderName, String> snoozed = Map.of(HeaderName.WAIT, "60000", HeaderName.ATTEMPT, "0");
            for (int revision = 1; revision <= 3; revision++) {
                driver.reply(RecordKind.FAILED, "export", "k", revision, "1:7", snoozed);
                driver.advance(Duration.ofSeconds(60));
                assertThat(gauge(driver, "oldest.blocked.age")).isZero();
            }

            driver.reply(RecordKind.FAILED, "export", "k", 4, "1:7", snoozed);
            driver.reply(RecordKind.BEHIND, "notify", "k", 1, "1:8", Map.of());
            driver.advance(Duration.ofSeconds(60));
            driver.reply(RecordKind.FAILED, "export", "k", 5, "1:7", snoozed);
            assertThat(gauge(driver, "oldest.blocked.age")).isEqualTo(60);
        }
    }

    @Test
    void aLongSnoozeBlocksNothingAfterTheRouterHasCheckedIt() {
        try (RouterTestDriver driver = new RouterTestDriver(NONE, SALES)) {
            Map<HeaderName, String> threeHours = Map.of(HeaderName.WAIT, "10800000", HeaderName.ATTEMPT, "0");
            driver.reply(RecordKind.FAILED, "export", "k", 1, "1:7", threeHours);
            driver.advance(Duration.ofHours(1));
            driver.reply(RecordKind.EARLY, "export", "k", 1, "1:7", Map.of(HeaderName.WAIT, "7200000"));
            driver.advance(Duration.ofHours(2));
            assertThat(gauge(driver, "oldest.blocked.age")).isZero();

            driver.advance(Duration.ofSeconds(30));
            assertThat(gauge(driver, "oldest.blocked.age")).isEqualTo(30);
        }
    }

    @Test
    void anOutageBlocksItsKey() {
        try (RouterTestDriver driver = new RouterTestDriver(NONE, SALES)) {
            Map<HeaderName, String> down =
                    Map.of(HeaderName.WAIT, "60000", HeaderName.ATTEMPT, "0", HeaderName.ERROR_CLASS, "Unavailable");
            driver.reply(RecordKind.FAILED, "export", "k", 1, "1:7", down);
            driver.advance(Duration.ofSeconds(30));
            assertThat(gauge(driver, "oldest.blocked.age")).isEqualTo(30);
        }
    }

    @Test
    void commandMetricsTrackRetriesAndLateness() {
        try (RouterTestDriver driver = new RouterTestDriver(NONE, SALES)) {
            Map<HeaderName, String> failed = Map.of(HeaderName.WAIT, "1000", HeaderName.ATTEMPT, "1");
            driver.reply(RecordKind.FAILED, "c", "k", 1, "1:7", failed);
            assertThat(counter(driver, "retried", "commands")).isEqualTo(1);
            driver.reply(RecordKind.FAILED, "c", "k", 1, "1:7", failed);
            assertThat(counter(driver, "retried", "commands"))
                    .as("after a duplicate reply")
                    .isEqualTo(1);
            driver.advance(Duration.ofSeconds(2));
            assertThat(counter(driver, "dispatched", "commands")).isEqualTo(1);

            driver.sendCommand("d", "ship-order", "j", driver.clock.instant().plusSeconds(1));
            driver.advanceAndMark(Duration.ofMillis(1_200));
            assertThat(counter(driver, "routed", "commands")).isEqualTo(1);
            assertThat(millis(driver, "lateness")).isEqualTo(200);
        }
    }

    @Test
    void commandIsNotLateBeforeItsCommit() {
        try (RouterTestDriver driver = new RouterTestDriver(NONE, SALES)) {
            driver.sendCommand("c", "ship-order", "k", driver.clock.instant().minus(Duration.ofHours(1)));
            assertThat(counter(driver, "routed", "commands")).isOne();
            assertThat(millis(driver, "lateness")).isZero();
        }
    }

    @Test
    void stoppedKeysAreCountedUntilAnOperatorActs() {
        Map<HeaderName, String> halts = Map.of(HeaderName.REASON, "rejected", HeaderName.HALTS, "true");
        PreloadedStores stores;
        try (RouterTestDriver driver = new RouterTestDriver(NONE, SALES)) {
            driver.reply(RecordKind.FAILED, "a", "retrying", 1, "1:6", Map.of(HeaderName.WAIT, "1000"));
            driver.reply(RecordKind.DEAD, "b", "replayed", 1, "1:7", halts);
            driver.reply(RecordKind.DEAD, "c", "skipped", 1, "1:8", halts);
            driver.reply(RecordKind.BEHIND, "d", "skipped", 1, "1:9", Map.of(HeaderName.BEHIND, "c"));
            assertThat(gauge(driver, "stopped.keys")).isEqualTo(2);
            driver.advance(Duration.ofDays(1));
            assertThat(gauge(driver, "blocked.keys")).isEqualTo(3);
            assertThat(gauge(driver, "stopped.keys")).isEqualTo(2);
            stores = driver.copyStores();
        }
        try (RouterTestDriver driver =
                new RouterTestDriver(stores, new RouterTestDriver.InstanceSettings(List.of(), 1 << 20))) {
            assertThat(gauge(driver, "stopped.keys")).as("after a restart").isEqualTo(2);
            driver.sendControl("requeue", "b", "replayed", 2, "1:7", null);
            assertThat(gauge(driver, "stopped.keys")).isOne();
            driver.sendControl("skip", "c", "skipped", 2, "1:8", null);
            assertThat(gauge(driver, "stopped.keys")).isZero();
        }
    }

    private static double counter(RouterTestDriver driver, String name, String channel) {
        return driver.registry
                .get("tailrace.router." + name)
                .tag("x", channel)
                .counter()
                .count();
    }

    private static double gauge(RouterTestDriver driver, String name) {
        return driver.registry.get("tailrace.router." + name).gauge().value();
    }

    private static double millis(RouterTestDriver driver, String name) {
        return driver.registry.get("tailrace.router." + name).timer().totalTime(TimeUnit.MILLISECONDS);
    }
}

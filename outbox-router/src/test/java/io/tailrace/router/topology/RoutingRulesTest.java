package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static io.tailrace.contract.config.RoutesConfig.Default.NONE;
import static io.tailrace.contract.header.HeaderName.CE_PARTITIONKEY;
import static io.tailrace.contract.header.HeaderName.CE_TENANTID;
import static io.tailrace.contract.header.HeaderName.DESTINATION;
import static io.tailrace.contract.header.HeaderName.REASON;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.PartitionKey;
import io.tailrace.router.routing.DestinationStatus;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests routing rules in the topology: legacy topics, partition keys, per-rule retries and reloads. */
class RoutingRulesTest {

    private static final Rule WITH_LEGACY_TOPIC =
            new Rule("sales.*", "new.{context}").withLegacyTopic("old.{name}.{version}");

    @Test
    void writesToNewAndLegacyTopicAndAuditsOnce() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT, WITH_LEGACY_TOPIC)) {
            driver.sendEvent("a", "sales.order.v2", "k");

            List<RouterTestDriver.OutputRecord> canonical = driver.read("new.sales");
            assertThat(canonical).hasSize(1);
            assertThat(driver.read("old.sales.order.2")).isEqualTo(canonical);
            assertThat(driver.read("shop.audit-feed"))
                    .singleElement()
                    .satisfies(copy -> assertThat(copy.text(DESTINATION)).isEqualTo("new.sales,old.sales.order.2"));
        }
    }

    @Test
    void writesToNeitherTopicWhileOneIsDown() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT, WITH_LEGACY_TOPIC)) {
            driver.destinations.put(
                    "old.sales.order.1", DestinationStatus.down(DestinationStatus.State.MISSING, "gone"));
            driver.sendEvent("a", "sales.order", "k");
            driver.sendEvent("b", "sales.order", "k");
            assertThat(driver.readIds("new.sales")).isEmpty();

            driver.destinations.clear();
            driver.advance(Duration.ofSeconds(12));
            assertThat(driver.readIds("new.sales")).containsExactly("a", "b");
            assertThat(driver.readIds("old.sales.order.1")).containsExactly("a", "b");
            assertThat(driver.readIds("shop.events.dlq")).isEmpty();
        }
    }

    @Test
    void writesToNeitherTopicIfTooLargeForOne() {
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT, WITH_LEGACY_TOPIC)) {
            driver.destinations.put("old.sales.order.1", DestinationStatus.writable(10, 1));
            driver.sendEvent("a", "sales.order", "k");
            assertThat(driver.readIds("new.sales")).isEmpty();
            assertThat(driver.read("shop.events.dlq"))
                    .singleElement()
                    .satisfies(deadLetter -> assertThat(deadLetter.text(REASON)).isEqualTo("too-large"));
        }
    }

    @Test
    void customPartitionKeyAppliesOnlyToDestination() {
        Rule byTenant = new Rule("sales.*", "to").with(PartitionKey.parse("tenant-id"));
        Rule byHeader = new Rule("stock.*", "to").with(PartitionKey.parse("header:region"));
        Rule byRow = new Rule("bulk.*", "to").with(PartitionKey.parse("row-id"));
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT, byTenant, byHeader, byRow)) {
            driver.pipe("shop.raw.events", headers("a", "sales.order"), "k", "p");
            driver.pipe("shop.raw.events", headers("b", "stock.counted"), "k", "p");
            driver.pipe("shop.raw.events", headers("c", "bulk.loaded"), "k", "p");
            driver.sendEvent("d", "sales.order", "k");

            List<RouterTestDriver.OutputRecord> out = driver.read("to");
            assertThat(out).extracting(RouterTestDriver.OutputRecord::key).containsExactly("acme", "eu", "c", "k");
            assertThat(out).extracting(each -> each.text(CE_PARTITIONKEY)).containsOnly("k");
            assertThat(driver.read("shop.audit-feed"))
                    .as("the audit feed keeps the ordering key")
                    .extracting(RouterTestDriver.OutputRecord::key)
                    .containsOnly("k");
        }
    }

    @Test
    void ruleOverridesRetryDelay() {
        RetryPolicy quick = new RetryPolicy(Duration.ofSeconds(1), Duration.ofSeconds(1), 5);
        try (RouterTestDriver driver = new RouterTestDriver(CONTEXT, new Rule("sales.*", "sales").with(quick))) {
            driver.destinations.put("sales", DestinationStatus.down(DestinationStatus.State.MISSING, "gone"));
            driver.destinations.put(
                    "shop.events.stock", DestinationStatus.down(DestinationStatus.State.MISSING, "gone"));
            driver.sendEvent("a", "sales.order", "k");
            driver.sendEvent("b", "stock.counted", "j");
            driver.destinations.clear();
            driver.advance(Duration.ofMillis(1_200));
            assertThat(driver.readIds("sales")).containsExactly("a");
            assertThat(driver.readIds("shop.events.stock")).isEmpty();
            driver.advance(Duration.ofSeconds(11));
            assertThat(driver.readIds("shop.events.stock")).containsExactly("b");
        }
    }

    @Test
    void waitingRowsUseReloadedRoutes() {
        try (RouterTestDriver driver = new RouterTestDriver(NONE, new Rule("sales.*", "yesterday"))) {
            driver.destinations.put("yesterday", DestinationStatus.down(DestinationStatus.State.MISSING, "gone"));
            driver.sendEvent("a", "sales.order", "k");
            driver.sendEvent("b", "sales.order", "k");
            driver.sendEvent("unkeyed", "sales.order", null);
            driver.sendEvent("lost", "stock.counted", "j");

            driver.reloadRoutes(new RoutesConfig(NONE, List.of(new Rule("*", "today"))));
            driver.sendEvent("c", "sales.order", "k");
            driver.sendEvent("other", "sales.order", "i");
            assertThat(driver.readIds("today"))
                    .as("waiting rows are not overtaken")
                    .containsExactly("other");
            driver.advance(Duration.ofSeconds(12));

            assertThat(driver.readIds("today"))
                    .containsSubsequence("a", "b", "c")
                    .contains("unkeyed", "lost")
                    .hasSize(5);
            assertThat(driver.readIds("yesterday")).isEmpty();
            assertThat(driver.readIds("shop.events.dlq")).isEmpty();
        }
    }

    @Test
    void unroutableEventIsNotRetriedIfRuleAllowsOneAttempt() {
        RetryPolicy once = new RetryPolicy(Duration.ofSeconds(1), Duration.ofSeconds(2), 1);
        Rule oneAttempt = new Rule("shop.*", "{name}").with(once);
        Rule nineAttempts = new Rule("shop.raw.*", "{name}").with(new RetryPolicy(once.base(), once.cap(), 9));
        try (RouterTestDriver driver = new RouterTestDriver(NONE, oneAttempt, nineAttempts)) {
            driver.sendEvent("once", "shop.commands", "i");
            driver.sendEvent("twice", "shop.raw.events", "k");
            driver.sendEvent("twice-by-default", "stock.counted", "j");
            assertThat(driver.readIds("shop.events.dlq")).containsExactly("once");
            driver.advance(Duration.ofMillis(1_200));
            assertThat(driver.readIds("shop.events.dlq"))
                    .as("after the rule's retry delay")
                    .containsExactly("twice");
            driver.advance(Duration.ofSeconds(12));
            assertThat(driver.readIds("shop.events.dlq")).containsExactly("twice-by-default");
        }
    }

    private static Headers headers(String id, String name) {
        return RouterTestDriver.rawHeaders(id, name, "k", RecordKind.EVENT).toBuilder()
                .put(CE_TENANTID, "acme")
                .add("region", Bytes.utf8("eu"))
                .build();
    }
}

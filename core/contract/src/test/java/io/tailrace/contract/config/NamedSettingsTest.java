package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigFixture.minimal;
import static io.tailrace.contract.config.ConfigFixture.minimalWith;
import static io.tailrace.contract.config.ConfigFixture.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.retry.RetryPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests patterns in the keys that take names, and the warnings about settings that can never apply. */
class NamedSettingsTest {

    private static final Map<String, String> HALT = Map.of("on-dead-letter", "halt-key");

    @Test
    void mostSpecificEntryWinsAndInheritsFromWiderPatterns() {
        ExecutorConfig executor = read(minimalWith(
                        "executor.retry-by-name",
                        Map.of(
                                "*", Map.of("cap", "1h", "on-dead-letter", "continue"),
                                "ledger.*", Map.of("on-dead-letter", "halt-key", "max-attempts", "9"),
                                "ledger.note-*", Map.of("on-dead-letter", "continue"),
                                "ledger.post", Map.of("base", "1s"))))
                .executor();

        assertThat(List.of("ledger.post", "ledger.post.v2", "ledger.a.b"))
                .allMatch(name -> executor.onDeadLetterOf(name).stopsKey(true));
        assertThat(List.of("ledger.note-a", "ledgers.post", "ledger"))
                .noneMatch(name -> executor.onDeadLetterOf(name).stopsKey(true));
        assertThat(executor.policyOf("ledger.post.v2"))
                .isEqualTo(new RetryPolicy(Duration.ofSeconds(1), Duration.ofHours(1), 9));
        assertThat(executor.policyOf("ledger.note-a").maxAttempts()).isEqualTo(9);
        assertThat(executor.policyOf("mail"))
                .isEqualTo(new RetryPolicy(Duration.ofSeconds(10), Duration.ofHours(1), 5));
    }

    @Test
    void patternNeverMakesNarrowerEntryInvalid() {
        ExecutorConfig executor = read(minimalWith(
                        "executor.retry-by-name", Map.of("a.*", Map.of("cap", "20s"), "a.b", Map.of("base", "1m"))))
                .executor();

        assertThat(executor.policyOf("a.b").cap()).isEqualTo(Duration.ofMinutes(1));
    }

    @Test
    void switchedOffTakesPatternsAndKeepsNamesExact() {
        ExecutorConfig executor = read(minimalWith(
                        "executor.switched-off", Map.of("billing.*", "audit", "billing.refund", "bug", "mail", "")))
                .executor();

        assertThat(executor.switchedOffReason("billing.charge.v2")).contains("audit");
        assertThat(executor.switchedOffReason("billing.refund")).contains("bug");
        assertThat(executor.switchedOffReason("mail.v2")).isEmpty();
    }

    @Test
    void effectiveSettingsCauseNoWarning() {
        assertThat(IneffectiveSettings.find(read(minimal()), Set.of())).isEmpty();
        assertThat(warnings(
                        "executor.retry-by-name",
                        Map.of("ledger.*", HALT, "ledger.post.v2", HALT, "of.another-executor", HALT, "*.v2", HALT),
                        "router.retry.max-attempts",
                        "1",
                        "router.routes.default",
                        "none",
                        "router.routes.rules",
                        List.of(Map.of("pattern", "sales.order.v2", "topic", "orders")),
                        "subscriptions.billing.events",
                        List.of("sales.*", "sales.order"),
                        "subscriptions.billing.switched-off",
                        Map.of("sales.order.v3", "", "*", "", "sal*", ""),
                        "redact.events",
                        Map.of("sales.*", List.of("card"))))
                .isEmpty();
    }

    @Test
    void namesKeysThatMatchNothing() {
        assertThat(warnings(
                        "executor.retry-by-name",
                        Map.of("ledger", HALT, "ledger.pots", HALT, "legder.*", HALT, "ledger/post", HALT),
                        "executor.switched-off",
                        Map.of("ledger.%", ""),
                        "subscriptions.billing.events",
                        List.of("sales.*"),
                        "subscriptions.billing.switched-off",
                        Map.of("stock.moved", "", "sales", ""),
                        "redact.events",
                        Map.of("sales", List.of("card"))))
                .satisfiesExactly(
                        line -> assertThat(line).contains("retry-by-name.ledger has no effect", "mean ledger.*?"),
                        line -> assertThat(line).contains("ledger.pots has no effect", "mean ledger.post?"),
                        line -> assertThat(line).contains("ledger/post has no effect", "no valid name"),
                        line -> assertThat(line).contains("legder.* has no effect", "mean ledger.*?"),
                        line -> assertThat(line).contains("executor.switched-off.ledger.% has no effect"),
                        line -> assertThat(line).contains("billing.switched-off.sales has", "two segments"),
                        line -> assertThat(line).contains("stock.moved has no effect", "takes only [sales.*]"),
                        line -> assertThat(line).contains("redact.events.sales has no effect", "write sales.*"));
    }

    @Test
    void namesKeysThatAnotherKeySwitchesOff() {
        assertThat(warnings(
                        "source.sslmode", "disable",
                        "source.sslpassword", "secret",
                        "router.retry.max-attempts", "20",
                        "router.routes.default", "none",
                        "router.routes.rules", List.of(Map.of("pattern", "sales.*", "legacy-topic", "old")),
                        "subscriptions.billing.events", List.of("sales.order"),
                        "http.enabled", "false",
                        "http.port", "9000"))
                .map(line -> line.substring(0, line.indexOf(' ')))
                .containsExactly(
                        "source.sslpassword",
                        "router.retry.max-attempts",
                        "router.routes.rules[0]",
                        "subscriptions.billing.events:",
                        "http.port");
    }

    @Test
    void namesPartitionKeyThatCostsASubscriptionItsOrder() {
        assertThat(warnings(
                        "router.routes.rules",
                        List.of(
                                Map.of("pattern", "sales.*", "partition-key", "row-id"),
                                Map.of("pattern", "stock.*", "partition-key", "tenant-id"),
                                Map.of("pattern", "clicks.*", "partition-key", "row-id")),
                        "subscriptions.billing.events",
                        List.of("sales.order", "stock.*")))
                .singleElement()
                .asString()
                .contains("rules[0].partition-key is row-id", "billing", "out of order");
    }

    @Test
    void namesPausesThatStopNothing() {
        TailraceConfig config = read(minimalWith("subscriptions.billing.events", List.of("sales.*")));

        assertThat(IneffectiveSettings.ofPause(config, "commands", "ledger.%")).isPresent();
        assertThat(IneffectiveSettings.ofPause(config, "commands", "ledger.*")).isEmpty();
        assertThat(IneffectiveSettings.ofPause(config, "billing", "stock.*")).isPresent();
        assertThat(IneffectiveSettings.ofPause(config, "billing", "*")).isEmpty();
        assertThat(IneffectiveSettings.ofPause(config, "commands", "mail.bulk@north"))
                .isEmpty();
        assertThat(IneffectiveSettings.ofPause(config, "billing", "*@ann@example.org"))
                .isEmpty();
        assertThat(IneffectiveSettings.ofPause(config, "billing", "stock.*@north"))
                .isPresent();
        assertThat(IneffectiveSettings.ofPause(config, "commands", "mail.bulk@n*"))
                .isPresent();
        assertThat(IneffectiveSettings.ofPause(config, "commands", "mail.bulk@"))
                .isPresent();
    }

    private static List<String> warnings(Object... pathsAndValues) {
        return IneffectiveSettings.find(read(minimalWith(pathsAndValues)), Set.of("ledger.post"));
    }
}

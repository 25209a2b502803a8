package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigFixture.minimal;
import static io.tailrace.contract.config.ConfigFixture.minimalWith;
import static io.tailrace.contract.config.ConfigFixture.problems;
import static io.tailrace.contract.config.ConfigFixture.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.retry.RetryPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests patterns in the keys that take names, and what becomes of settings that can never apply. */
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
                        Map.of("ledger", HALT, "ledger.pots", HALT, "legder.*", HALT),
                        "subscriptions.billing.events",
                        List.of("sales.*"),
                        "subscriptions.billing.switched-off",
                        Map.of("stock.moved", "")))
                .satisfiesExactly(
                        line -> assertThat(line).contains("retry-by-name.ledger has no effect", "mean ledger.*?"),
                        line -> assertThat(line).contains("ledger.pots has no effect", "mean ledger.post?"),
                        line -> assertThat(line).contains("legder.* has no effect", "mean ledger.*?"),
                        line -> assertThat(line).contains("stock.moved has no effect", "takes only [sales.*]"));
    }

    @Test
    void refusesNamesThatNoRowCanHave() {
        assertThat(problems(minimalWith(
                        "executor.retry-by-name", Map.of("ledger/post", HALT),
                        "executor.switched-off", Map.of("ledger.%", ""),
                        "subscriptions.billing.events", List.of("sales.*"),
                        "subscriptions.billing.switched-off", Map.of("sales", ""),
                        "limits.bank", Map.of("commands", List.of("bank.*", "pay, refund"), "rate", "5/s"),
                        "limits.mail", Map.of("subscription", "billing", "events", List.of("sales"), "rate", "5/s"),
                        "limits.declared.events", List.of("stock"))))
                .allMatch(line -> line.contains("matches no valid name"))
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line).contains("executor.retry-by-name.ledger/post"),
                        line -> assertThat(line).contains("executor.switched-off.ledger.%"),
                        line -> assertThat(line).contains("subscriptions.billing.switched-off.sales", "two segments"),
                        line -> assertThat(line).contains("limits.bank.commands", "'pay, refund'"),
                        line -> assertThat(line).contains("limits.mail.events", "'sales'"),
                        line -> assertThat(line).contains("limits.declared.events", "'stock'"));
    }

    @Test
    void refusesSecretsOfEventsThatCannotExist() {
        List<String> card = List.of("card");

        assertThat(problems(minimalWith(
                        "redact.events", Map.of("sales", card, "stock.v2", card, "audit.*", card, "*", card),
                        "redact.commands", Map.of("charge", card, "audit.*", card))))
                .satisfiesExactly(
                        line -> assertThat(line).contains("redact.events.audit.*", "reserved"),
                        line -> assertThat(line).contains("redact.events.sales", "two segments"),
                        line -> assertThat(line).contains("redact.events.stock.v2", "two segments"));
    }

    @Test
    void refusesToKeepFewerCopiesThanAnIgnoredKafkaPropertyAsksFor() {
        Map<String, String> more = Map.of("replication.factor", "5", "topic.min.insync.replicas", "3");

        assertThat(problems(minimalWith("kafka.properties", more)))
                .satisfiesExactly(
                        line -> assertThat(line).contains("properties.replication.factor", "set topics.replication"),
                        line -> assertThat(line).contains("insync.replicas", "set topics.min-insync-replicas"));
        assertThat(problems(minimalWith("kafka.properties", Map.of("min.insync.replicas", "3"))))
                .hasSize(1);
        assertThat(problems(minimalWith(
                        "kafka.properties", more, "topics", Map.of("replication", "1", "min-insync-replicas", "1"))))
                .isEmpty();
        assertThat(problems(minimalWith(
                        "kafka.properties", Map.of("replication.factor", "-1", "topic.min.insync.replicas", "2"))))
                .isEmpty();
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
    void acceptsAnyPartitionKeyBesideASubscription() {
        assertThat(warnings(
                        "router.routes.rules",
                        List.of(
                                Map.of("pattern", "sales.*", "partition-key", "row-id"),
                                Map.of("pattern", "stock.*", "partition-key", "tenant-id"),
                                Map.of("pattern", "clicks.*", "partition-key", "row-id")),
                        "subscriptions.billing.events",
                        List.of("sales.order", "stock.*")))
                .isEmpty();
    }

    @Test
    void namesPausesThatStopNothing() {
        TailraceConfig config = read(minimalWith("subscriptions.billing.events", List.of("sales.*")));

        assertThat(IneffectiveSettings.ofPause(config, "commands", "ledger.*")).isEmpty();
        assertThat(IneffectiveSettings.ofPause(config, "billing", "stock.*")).isPresent();
        assertThat(IneffectiveSettings.ofPause(config, "billing", "*")).isEmpty();
        assertThat(IneffectiveSettings.ofPause(config, "commands", "mail.bulk@north"))
                .isEmpty();
        assertThat(IneffectiveSettings.ofPause(config, "billing", "*@ann@example.org"))
                .isEmpty();
        assertThat(IneffectiveSettings.ofPause(config, "billing", "stock.*@north"))
                .isPresent();
    }

    private static List<String> warnings(Object... pathsAndValues) {
        return IneffectiveSettings.find(read(minimalWith(pathsAndValues)), Set.of("ledger.post"));
    }
}

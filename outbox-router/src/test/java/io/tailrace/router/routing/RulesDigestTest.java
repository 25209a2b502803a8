package io.tailrace.router.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RulesDigestTest {

    private static final Map<String, Object> ORDERS = Map.of("pattern", "order.*", "topic", "orders");
    private static final Map<String, Object> INVOICES =
            Map.of("pattern", "invoice.*", "topic", "invoices", "retry", Map.of("base", "1m", "cap", "5m"));

    /** During an upgrade, routers of two releases compare their digests. */
    @Test
    void digestOfTheSameRulesNeverChanges() {
        Map<String, Object> routes = Map.of("on-dead-letter", "continue", "rules", List.of(ORDERS, INVOICES));
        assertThat(digest(List.of(), List.of("iban"), Map.of("router", Map.of("routes", routes))))
                .isEqualTo("6ed2ff-bc2932-e3b0c4");
    }

    @Test
    void ignoresOrderSpellingAndOtherSettings() {
        Map<String, Object> sameInvoices = Map.of(
                "pattern",
                "invoice.*",
                "topic",
                "invoices",
                "audit",
                true,
                "retry",
                Map.of("base", "60s", "cap", "300s"));
        Map<String, Object> otherSource =
                Map.of("source", Map.of("database", "books", "user", "other", "password", "x"));

        assertThat(digest(List.of(sameInvoices, ORDERS), List.of("name", "iban"), otherSource))
                .isEqualTo(digest(List.of(ORDERS, INVOICES), List.of("iban", "name"), Map.of()));
    }

    @Test
    void eachSettingOfARuleChangesOnlyTheFirstGroup() {
        List<Map<String, Object>> changes = List.of(
                Map.of(),
                Map.of("pattern", "order.placed"),
                Map.of("topic", "other"),
                Map.of("legacy-topic", "old"),
                Map.of("partition-key", "tenant-id"),
                Map.of("retry", Map.of("max-attempts", 9)),
                Map.of("on-dead-letter", "halt-key"),
                Map.of("on-dead-letter", "continue"),
                Map.of("audit", false));

        List<String> digests = changes.stream()
                .map(change -> digest(List.of(with(ORDERS, change)), List.of("iban"), Map.of()))
                .toList();

        assertThat(digests)
                .doesNotHaveDuplicates()
                .allMatch(each -> each.endsWith(digests.get(0).substring(6)));
    }

    @Test
    void secretChangesOnlyTheSecondGroup() {
        String[] one = digest(List.of(ORDERS), List.of("iban"), Map.of()).split("-", -1);
        String[] other =
                digest(List.of(ORDERS), List.of("iban", "name"), Map.of()).split("-", -1);

        assertThat(other[1]).isNotEqualTo(one[1]);
        assertThat(other).startsWith(one[0]).endsWith(one[2]);
    }

    private static String digest(List<Map<String, Object>> rules, List<String> secrets, Map<String, Object> more) {
        TailraceConfig config = ConfigReader.readOrThrow(with(
                Map.of(
                        "namespace", "shop",
                        "source", Map.of("database", "shop", "user", "tailrace"),
                        "kafka", Map.of("bootstrap-servers", "localhost:9092"),
                        "router", Map.of("routes", Map.of("rules", rules)),
                        "redact", Map.of("events", Map.of("invoice.*", secrets))),
                more));
        return RulesDigest.of(config.router().routes(), config);
    }

    private static Map<String, Object> with(Map<String, Object> values, Map<String, Object> changes) {
        Map<String, Object> changed = new HashMap<>(values);
        changed.putAll(changes);
        return changed;
    }
}

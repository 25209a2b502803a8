package io.tailrace.kafka.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ConfigReader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RouterRulesTest {

    private static final Map<String, Object> ORDERS = Map.of("pattern", "order.*", "topic", "orders");
    private static final Map<String, Object> INVOICES =
            Map.of("pattern", "invoice.*", "topic", "invoices", "retry", Map.of("base", "1m", "cap", "5m"));

    /** During an upgrade, routers of two releases read each other's text and compare their digests. */
    @Test
    void textOfTheSameRulesNeverChanges() {
        assertThat(rules(List.of(ORDERS, INVOICES), Map.of()).text()).isEqualTo("""
                shop
                CONTEXT true AUTO 10000_300000_5 e3b0c44298fc1c14
                invoice.* invoices  ordering-key 60000_300000_5 AUTO true
                order.* orders  ordering-key  AUTO true""");
    }

    @Test
    void digestIgnoresOrderSpellingSourcesAndSecrets() {
        Map<String, Object> sameInvoices = with(INVOICES, Map.of("audit", true, "retry", Map.of("base", "60s")));
        Map<String, Object> others = Map.of(
                "source", Map.of("database", "books", "user", "other", "password", "x"),
                "redact", Map.of("events", Map.of("invoice.*", List.of("iban"))));

        assertThat(rules(List.of(sameInvoices, ORDERS), others).digest())
                .isEqualTo(rules(List.of(ORDERS, INVOICES), Map.of()).digest());
    }

    @Test
    void eachSettingChangesTheDigestAndIsReadBack() {
        Stream<RouterRules> ofRule = Stream.<Map<String, Object>>of(
                        Map.of(),
                        Map.of("pattern", "order.placed"),
                        Map.of("topic", "other.{name}"),
                        Map.of("legacy-topic", "old"),
                        Map.of("partition-key", "header:a b%"),
                        Map.of("retry", Map.of("max-attempts", 9)),
                        Map.of("on-dead-letter", "halt-key"),
                        Map.of("on-dead-letter", "continue"),
                        Map.of("audit", false))
                .map(change -> rules(List.of(with(ORDERS, change)), Map.of()));
        Stream<RouterRules> ofRouter = Stream.of(
                        Map.of(),
                        Map.of("retry", Map.of("max-attempts", 9)),
                        Map.of("routes", Map.of("default", "none")),
                        Map.of("routes", Map.of("audit", false)),
                        Map.of("routes", Map.of("on-dead-letter", "continue")))
                .map(router -> rules(List.of(), Map.of("router", router)));
        List<RouterRules> all = Stream.concat(ofRule, ofRouter).toList();

        assertThat(all).extracting(RouterRules::digest).doesNotHaveDuplicates();
        all.forEach(each -> assertThat(RouterRules.parse(each.text())).contains(each));
    }

    @Test
    void rulesAreNewOnlyIfNeitherHalfWasReplaced() {
        RouterRules first = rules(List.of(), Map.of());
        RouterRules current = withContracts(rules(List.of(ORDERS), Map.of()), "second");
        RouterRules next = rules(List.of(INVOICES), Map.of());
        Set<String> known = Set.of(first.digest(), current.digest());

        assertThat(List.of(
                        withContracts(next, "second"), withContracts(next, "third"), withContracts(current, "third")))
                .allMatch(each -> each.isNewAfter(current, known));
        assertThat(List.of(first, current, next, withContracts(first, "third")))
                .noneMatch(each -> each.isNewAfter(current, known));
    }

    private static RouterRules withContracts(RouterRules rules, String contracts) {
        return new RouterRules(rules.routes(), rules.retry(), contracts, rules.sources());
    }

    private static RouterRules rules(List<Map<String, Object>> rules, Map<String, Object> more) {
        return RouterRules.of(ConfigReader.readOrThrow(with(
                Map.of(
                        "namespace", "shop",
                        "source", Map.of("database", "shop", "user", "tailrace"),
                        "kafka", Map.of("bootstrap-servers", "localhost:9092"),
                        "router", Map.of("routes", Map.of("rules", rules))),
                more)));
    }

    private static Map<String, Object> with(Map<String, Object> values, Map<String, Object> changes) {
        Map<String, Object> changed = new HashMap<>(values);
        changed.putAll(changes);
        return changed;
    }
}

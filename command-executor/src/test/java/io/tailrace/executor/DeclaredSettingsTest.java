package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DeclaredSettingsTest {
    private static final Handlers HANDLERS = handling("billing", "sales.placed")
            .declare(List.of("subscriptions", "billing", "workers"), "2")
            .declare(List.of("subscriptions", "billing", "retry", "max-attempts"), "9")
            .declare(List.of("limits", "partner", "commands"), List.of("partner.tell"))
            .declare(List.of("limits", "partner", "rate"), "5/s")
            .declare(List.of("limits", "partner", "max-running"), "3")
            .declare(List.of("executor", "retry-by-name", "partner.tell", "max-attempts"), "7")
            .declare(List.of("executor", "retry-by-name", "partner.tell", "base"), "2s")
            .build();

    @Test
    void configurationWinsKeyByKeyEvenWithADefaultValue() {
        TailraceConfig config = DeclaredSettings.apply(
                read(Map.of(
                        "subscriptions", Map.of("billing", Map.of("workers", 4)),
                        "limits",
                                Map.of(
                                        "partner",
                                        Map.of("rate", "1/s"),
                                        "slow",
                                        Map.of("subscription", "billing", "rate", "2/s")),
                        "executor",
                                Map.of(
                                        "retry-by-name",
                                        Map.of("partner.tell", Map.of("base", "3s"), "*", Map.of("cap", "90s"))))),
                HANDLERS);

        SubscriptionConfig billing = config.subscriptions().get(0);
        assertThat(billing.events()).containsExactly("sales.placed");
        assertThat(billing.workers()).isEqualTo(4);
        assertThat(billing.retry().maxAttempts()).isEqualTo(9);
        assertThat(config.limits()).map(LimitConfig::describe).containsExactly("max-running 3, rate 1/s", "rate 2/s");
        assertThat(config.executor().policyOf("partner.tell"))
                .isEqualTo(new RetryPolicy(Duration.ofSeconds(3), Duration.ofSeconds(90), 7));
        assertThat(config.incomplete()).isEmpty();
        assertThat(DeclaredSettings.apply(config, HANDLERS)).isEqualTo(config);
    }

    @Test
    void entryBuiltInCodeWinsAsAWhole() {
        SubscriptionConfig billing = new SubscriptionConfig("billing", List.of("sales.*"));
        TailraceConfig config = DeclaredSettings.apply(read(Map.of()).subscribing(List.of(billing)), HANDLERS);

        assertThat(config.subscriptions()).containsExactly(billing);
        assertThat(config.limits()).map(LimitConfig::describe).containsExactly("max-running 3, rate 5/s");
    }

    @Test
    void reportsAllInvalidDeclarationsByKey() {
        Handlers handlers = handling("billing", "sales.placed")
                .declare(List.of("subscriptions", "billing", "workers"), "0")
                .declare(List.of("limits", "partner", "rate"), "often")
                .declare(List.of("topics", "partitions"), "1")
                .build();

        assertThatThrownBy(() -> DeclaredSettings.apply(read(Map.of()), handlers))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll(
                        "subscriptions.billing.workers: must be 1 to 1000",
                        "limits.partner: rate must be",
                        "topics.partitions: cannot be declared");
    }

    @Test
    void refusesRouteIntoTopicOfDeclaredSubscription() {
        var rule = Map.of("pattern", "a.b", "topic", "shop.billing.dlq");
        TailraceConfig config = read(Map.of("router", Map.of("routes", Map.of("rules", List.of(rule)))));

        assertThatThrownBy(() -> DeclaredSettings.apply(config, HANDLERS))
                .hasMessageContaining("is written by Tailrace");
    }

    @Test
    void refusesWhatLooksLikeAMistypedName() {
        Map<String, ?> listed = Map.of("subscriptions", Map.of("billing", Map.of("events", List.of("sales.*"))));
        assertThatThrownBy(() -> check(listed, handling("biling", "sales.placed")))
                .hasMessageContaining("add subscriptions.biling.events");
        assertThatThrownBy(() -> check(Map.of(), handling("billing", "*")))
                .hasMessageContaining("add subscriptions.billing.events");
        Map<String, ?> overrides = Map.of(
                "subscriptions", Map.of("biling", Map.of("workers", 1)),
                "limits", Map.of("partnr", Map.of("rate", "1/s")));
        assertThatThrownBy(() -> check(overrides, HANDLERS.toBuilder()))
                .hasMessageContainingAll("subscriptions.biling.events: is missing", "limits.partnr: must say");

        check(Map.of(), handling("billing", "sales.placed"));
        check(Map.of("subscriptions", Map.of("billing", Map.of())), handling("billing", "*"));
    }

    @Test
    void subscriptionHasEitherAWebhookOrHandlers() {
        Map<String, ?> crm = Map.of("events", List.of("sales.*"), "webhook", Map.of("url", "https://hooks.invalid"));
        Map<String, ?> sections = Map.of("subscriptions", Map.of("crm", crm));
        check(sections, Handlers.builder());

        assertThatThrownBy(() -> check(sections, handling("crm", "sales.placed")))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll("subscriptions.crm.webhook", "sales.placed", "a subscription of its own");
    }

    private static void check(Map<String, ?> sections, Handlers.Builder handlers) {
        ExecutorChecks.of(read(sections), handlers.build(), Clock.systemUTC()).forEach(Runnable::run);
    }

    private static Handlers.Builder handling(String subscription, String pattern) {
        return Handlers.builder().add(EventHandler.of(subscription, pattern, String.class, (_, _) -> Result.success()));
    }

    private static TailraceConfig read(Map<String, ?> sections) {
        Map<String, Object> tree = new HashMap<>(sections);
        tree.put("namespace", "shop");
        tree.put("source", Map.of("database", "shop", "user", "shop"));
        tree.put("kafka", Map.of("bootstrap-servers", "localhost:9092"));
        return ConfigReader.readOrThrow(tree);
    }
}

package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigFixture.minimalWith;
import static io.tailrace.contract.config.ConfigFixture.problems;
import static io.tailrace.contract.config.ConfigFixture.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SubscriptionConfigTest {

    @Test
    void statedTreatmentOfMissingHandlersAppliesAtOnceUnlessItHasTimeout() {
        TailraceConfig config = read(minimalWith(
                "executor.on-missing-handler", "dead",
                "subscriptions.billing.events", List.of("*"),
                "subscriptions.billing.on-missing-handler", "dead",
                "subscriptions.billing.missing-handler-timeout", "1h"));
        assertThat(config.executor().missingHandlerTimeout()).isZero();
        assertThat(config.subscriptions().get(0).missing().timeout()).hasHours(1);
        assertThatThrownBy(() -> read(
                        minimalWith("executor.on-missing-handler", "wait", "executor.missing-handler-timeout", "1h")))
                .hasMessageContaining("has no effect with on-missing-handler: wait");
    }

    @Test
    void readsDefaultsAndOverrides() {
        TailraceConfig config = read(minimalWith(
                "subscriptions.billing.events",
                List.of("sales.order.*", "sales.refund"),
                "subscriptions.shipping.events",
                List.of("*"),
                "subscriptions.shipping.from",
                "latest",
                "subscriptions.shipping.workers",
                9,
                "subscriptions.shipping.retry.base",
                "1s",
                "subscriptions.shipping.retry.cap",
                "2s",
                "subscriptions.shipping.retry.max-attempts",
                7,
                "subscriptions.shipping.on-dead-letter",
                "halt-key",
                "subscriptions.shipping.on-missing-handler",
                "wait",
                "subscriptions.shipping.switched-off",
                Map.of("sales.refund", "the bank moves")));
        assertThat(config.subscriptions())
                .containsExactly(
                        new SubscriptionConfig("billing", List.of("sales.order.*", "sales.refund")),
                        new SubscriptionConfig(
                                "shipping",
                                List.of("*"),
                                From.LATEST,
                                9,
                                new RetryPolicy(Duration.ofSeconds(1), Duration.ofSeconds(2), 7),
                                OnDeadLetter.HALT_KEY,
                                new MissingConfig(
                                        MissingHandler.WAIT, Map.of("sales.refund", "the bank moves"), Duration.ZERO),
                                Optional.empty()));
        assertThat(config.subscriptionNames()).containsExactly("billing", "shipping");
    }

    @Test
    void onlyASubscriptionThatStatesNeitherPolicyNorTimeoutSetsEventsAside() {
        assertThat(setsAside("switched-off", Map.of("sales.refund", "the bank moves")))
                .isTrue();
        assertThat(setsAside("on-missing-handler", "auto")).isTrue();
        assertThat(setsAside("on-missing-handler", "dead")).isFalse();
        assertThat(setsAside("missing-handler-timeout", "7d")).isFalse();
    }

    private static boolean setsAside(String key, Object value) {
        return read(minimalWith("subscriptions.billing.events", List.of("*"), "subscriptions.billing." + key, value))
                .subscriptions()
                .getFirst()
                .missing()
                .setsAside();
    }

    @Test
    void reportsInvalidSubscriptions() {
        assertThat(read(minimalWith("subscriptions.billing.workers", 1)).incomplete())
                .singleElement()
                .asString()
                .startsWith("subscriptions.billing.events: is missing");
        assertThat(problems(minimalWith("subscriptions.billing.events", List.of())))
                .containsExactly("subscriptions.billing.events: must be a non-empty list of strings");
        assertThat(problems(minimalWith("subscriptions.audit.events", List.of("a.b"))))
                .singleElement()
                .asString()
                .contains("subscriptions.audit", "invalid subscription name 'audit'");
        assertThat(problems(minimalWith("subscriptions.billing.events", List.of("sales.order.v1.*"))))
                .singleElement()
                .asString()
                .contains("the version must be the last segment");
        assertThat(problems(minimalWith("subscriptions.billing.evnts", List.of("a.b"))))
                .singleElement()
                .asString()
                .startsWith("subscriptions.billing.evnts: is not known");
        assertThat(problems(minimalWith(
                        "subscriptions.billing.events",
                        List.of("a.b"),
                        "router.routes.rules",
                        List.of(ConfigFixture.tree("pattern", "a.b", "topic", "shop.billing.dlq")))))
                .singleElement()
                .asString()
                .contains("is written by Tailrace");
    }
}

package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigFixture.minimalWith;
import static io.tailrace.contract.config.ConfigFixture.problems;
import static io.tailrace.contract.config.ConfigFixture.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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
                                new MissingConfig(MissingHandler.WAIT, Map.of("sales.refund", "the bank moves"))));
        assertThat(config.subscriptionNames()).containsExactly("billing", "shipping");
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

    @Test
    void subscribesToTopicsOfAllOverlappingRoutes() {
        RoutesConfig routes = new RoutesConfig(
                RoutesConfig.Default.CONTEXT,
                List.of(
                        new RoutesConfig.Rule("sales.order", "orders").withLegacyTopic("old.{context}"),
                        new RoutesConfig.Rule("sales.order.v2", "orders-{version}"),
                        new RoutesConfig.Rule("sales.*", "{name}.x"),
                        new RoutesConfig.Rule("stock.*", "stock")));
        SubscribedTopics name = topics(routes, "sales.order");
        assertThat(List.of("orders", "old.sales", "orders-2", "sales.order.x", "shop.events.sales"))
                .allMatch(name::contains);
        assertThat(List.of("stock", "orders-3", "ordersx", "sales.refund.x", "shop.events.stock", "xshop.events.sales"))
                .noneMatch(name::contains);
        SubscribedTopics prefix = topics(routes, "sales.*");
        assertThat(List.of("orders", "sales.refund.x", "shop.events.sales")).allMatch(prefix::contains);
        assertThat(prefix.contains("stock")).isFalse();
        SubscribedTopics all = topics(routes, "*");
        assertThat(List.of("stock", "orders", "shop.events.anything")).allMatch(all::contains);
        assertThat(List.of("shop.events.retry", "shop.events.dlq", "shop.raw.events", "shop.billing.redelivery"))
                .noneMatch(all::contains);
        SubscribedTopics none = topics(new RoutesConfig(RoutesConfig.Default.NONE, List.of()), "sales.*");
        assertThat(none.contains("shop.events.sales")).isFalse();
    }

    @Test
    void topicIsCopiedOnlyIfAllItsEventsAreMirrored() {
        RoutesConfig.Rule migrating = new RoutesConfig.Rule("sales.order", "orders").withLegacyTopic("old.{context}");
        SubscribedTopics topics = topics(new RoutesConfig(RoutesConfig.Default.NONE, List.of(migrating)), "sales.*");
        assertThat(topics.isCopied("orders", List.of("old.sales"))).isTrue();
        assertThat(topics.isCopied("old.sales", List.of("orders"))).isTrue();
        assertThat(topics.isCopied("orders", List.of("old.stock"))).isFalse();
        RoutesConfig.Rule unmirrored = new RoutesConfig.Rule("sales.refund", "orders");
        SubscribedTopics mixed =
                topics(new RoutesConfig(RoutesConfig.Default.NONE, List.of(migrating, unmirrored)), "sales.*");
        assertThat(mixed.isCopied("orders", List.of("old.sales")))
                .as("refunds have no second topic")
                .isFalse();
    }

    @Test
    void topicsThatOnlyOtherEventsReachAreNotRoutedTo() {
        List<RoutesConfig.Rule> rules = List.of(
                new RoutesConfig.Rule("*", "everything"),
                new RoutesConfig.Rule("sales.*", "{name}"),
                new RoutesConfig.Rule("sales.refund", "refunds"));
        SubscribedTopics topics = topics(new RoutesConfig(RoutesConfig.Default.CONTEXT, rules), "sales.*");

        assertThat(List.of("sales.order", "refunds")).allMatch(topics::isRoutedTo);
        assertThat(List.of("everything", "shop.events.sales", "hr.salaries")).noneMatch(topics::isRoutedTo);
    }

    private static SubscribedTopics topics(RoutesConfig routes, String events) {
        return SubscribedTopics.of(List.of(events), routes, new Topics(new Namespace("shop")), List.of("billing"));
    }
}

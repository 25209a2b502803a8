package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigFixture.minimalWith;
import static io.tailrace.contract.config.ConfigFixture.problems;
import static io.tailrace.contract.config.ConfigFixture.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.WebhookConfig.ServerErrors;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WebhookConfigTest {

    private static final String SECRET = "whsec_" + "t0ps3cre".repeat(4);
    private static final WebhookConfig DEFAULTS = new WebhookConfig(
            "executor.webhooks.billing.notify",
            Secret.of("https://hooks.example"),
            Duration.ofSeconds(10),
            Duration.ofSeconds(5),
            Duration.ofSeconds(10),
            false,
            Map.of(),
            Optional.empty(),
            false,
            ServerErrors.FAIL);

    @Test
    void readsDefaults() {
        ExecutorConfig defaults = read(minimalWith()).executor();
        assertThat(defaults.externalLease()).isEqualTo(Duration.ofMinutes(5));
        assertThat(defaults.webhooks()).isEmpty();
        assertThat(read(minimalWith(
                                "executor.webhooks", Map.of("billing.notify", Map.of("url", "https://hooks.example"))))
                        .executor()
                        .webhooks())
                .containsOnly(Map.entry("billing.notify", DEFAULTS));
    }

    @Test
    void readsOverrides() {
        ExecutorConfig executor = read(minimalWith(
                        "executor.external-lease",
                        "30s",
                        "executor.webhooks",
                        Map.of(
                                "billing.notify",
                                Map.of(
                                        "url", "http://hooks.example:8080/in?x=1",
                                        "timeout", "20s",
                                        "connect-timeout", "1s",
                                        "retry-after", "1m",
                                        "allow-private", true,
                                        "headers", Map.of("Authorization", "Bearer x")))))
                .executor();
        assertThat(executor.externalLease()).isEqualTo(Duration.ofSeconds(30));
        assertThat(executor.webhooks())
                .containsOnly(Map.entry(
                        "billing.notify",
                        new WebhookConfig(
                                "executor.webhooks.billing.notify",
                                Secret.of("http://hooks.example:8080/in?x=1"),
                                Duration.ofSeconds(20),
                                Duration.ofSeconds(1),
                                Duration.ofMinutes(1),
                                true,
                                Map.of("Authorization", Secret.of("Bearer x")),
                                Optional.empty(),
                                true,
                                ServerErrors.FAIL)));
    }

    @Test
    void theOriginFollowsAllowPrivateUnlessItIsStated() {
        assertThat(command(Map.of())).isEqualTo(DEFAULTS);
        assertThat(command(Map.of("allow-private", true)).sendOrigin()).isTrue();
        assertThat(command(Map.of("allow-private", true, "send-origin", "auto")).sendOrigin())
                .isTrue();
        assertThat(command(Map.of("allow-private", true, "send-origin", false)).sendOrigin())
                .isFalse();
        assertThat(command(Map.of("send-origin", true)).sendOrigin()).isTrue();
    }

    @Test
    void aSubscriptionHasTheSameKeysAndKeepsThemBesideDeclaredSettings() {
        Map<String, Object> keys = Map.of(
                "timeout",
                "20s",
                "allow-private",
                true,
                "server-errors",
                "wait",
                "secret",
                SECRET,
                "headers",
                Map.of("Authorization", "Bearer t0ps3cret"));
        TailraceConfig read = read(minimalWith(
                "subscriptions.crm", Map.of("events", List.of("sales.*"), "webhook", hook(keys)),
                "subscriptions.java", Map.of("events", List.of("sales.*"))));
        TailraceConfig config = RecordedSettingsTest.valid(
                ConfigReader.complete(read, Map.of(List.of("subscriptions", "java", "workers"), "2")));

        assertThat(config.subscriptionWebhooks())
                .containsOnly(Map.entry(
                        "crm",
                        new WebhookConfig(
                                "subscriptions.crm.webhook",
                                Secret.of("https://hooks.example"),
                                Duration.ofSeconds(20),
                                Duration.ofSeconds(5),
                                Duration.ofSeconds(10),
                                true,
                                Map.of("Authorization", Secret.of("Bearer t0ps3cret")),
                                Optional.of(Secret.of(SECRET)),
                                true,
                                ServerErrors.WAIT)));
        assertThat(Settings.list(config) + " " + config)
                .contains("subscriptions.crm.webhook.secret=***")
                .doesNotContain("t0ps3cre", "hooks.example");
        assertThat(config.subscribing(List.of()).subscriptionWebhooks()).isEmpty();
    }

    @Test
    void aPatternHasAllKeysOfAName() {
        TailraceConfig config = read(minimalWith(
                "executor.webhooks",
                Map.of("shop.*", hook(Map.of("secret", SECRET, "server-errors", "wait")), "*", hook(Map.of()))));

        Map<String, WebhookConfig> webhooks = config.executor().webhooks();
        assertThat(webhooks).containsOnlyKeys("*", "shop.*");
        assertThat(webhooks).extractingByKey("shop.*").satisfies(shop -> {
            assertThat(shop.secret()).contains(Secret.of(SECRET));
            assertThat(shop.serverErrors()).isEqualTo(ServerErrors.WAIT);
        });
        assertThat(Settings.list(config).toString())
                .contains("executor.webhooks.shop.*.secret=***")
                .doesNotContain("t0ps3cre", "hooks.example");
    }

    @Test
    void refusesAPatternThatMatchesNothingOrTiesWithAnother() {
        Map<String, Object> hook = hook(Map.of());
        assertThat(problems(minimalWith("executor.webhooks", Map.of("shop:*", hook))))
                .singleElement()
                .asString()
                .contains("executor.webhooks.shop:*", "must begin with a letter");
        assertThat(problems(minimalWith("executor.webhooks", Map.of("shop.*", hook, "*.mail", hook))))
                .singleElement()
                .asString()
                .contains("executor.webhooks.shop.*", "*.mail", "neither pattern is more specific");
        assertThat(read(minimalWith("executor.webhooks", Map.of("shop.*", hook, "mail.*", hook, "*.export", hook)))
                        .executor()
                        .webhooks())
                .hasSize(3);
    }

    @Test
    void settingsOfNamesUnderAPatternAreEffectiveUnlessMisspelt() {
        Map<String, Object> retry = Map.of("max-attempts", 2);
        TailraceConfig config = read(minimalWith(
                "executor.webhooks",
                Map.of("billing.*", hook(Map.of())),
                "executor.retry-by-name",
                Map.of("billing.a", retry, "billing.mail-*", retry, "*.export", retry, "biling.notify", retry)));

        assertThat(IneffectiveSettings.find(config, Set.of("billing.b")))
                .singleElement()
                .asString()
                .contains("biling.notify has no effect", "did you mean billing.notify?");
    }

    @Test
    void aSubscriptionsWebhookNeedsEventsAndAUrl() {
        assertThat(problems(minimalWith("subscriptions.crm.webhook.timeout", "1s")))
                .anyMatch(problem -> problem.contains("subscriptions.crm.events"))
                .anyMatch(problem -> problem.contains("subscriptions.crm.webhook.url"))
                .hasSize(2);
    }

    @Test
    void reportsAnUnusableSecretWithoutQuotingIt() {
        for (String secret : List.of(
                "t0ps3cre".repeat(4),
                "whsec_t0ps3cre",
                "whsec_" + "t0ps3cre".repeat(11),
                SECRET + "!",
                SECRET + " t0ps3cre",
                (SECRET + " ").repeat(4),
                " ",
                "${EMPTY}",
                "${file:/empty}")) {
            assertThat(problems(
                            minimalWith("executor.webhooks.a", hook(Map.of("secret", secret))),
                            Map.of(),
                            ConfigFixture.environment(Map.of("EMPTY", ""), Map.of("/empty", ""))))
                    .as(secret)
                    .singleElement()
                    .asString()
                    .contains("executor.webhooks.a.secret")
                    .doesNotContain("t0ps3cre");
        }
    }

    @Test
    void aHeaderCannotReplaceTheSignature() {
        Map<String, String> headers = Map.of("Webhook-Id", "1");
        assertThat(command(Map.of("headers", headers)).headers()).hasSize(1);
        assertThat(problems(minimalWith("executor.webhooks.a", hook(Map.of("secret", SECRET, "headers", headers)))))
                .singleElement()
                .asString()
                .contains("executor.webhooks.a.headers.Webhook-Id");
    }

    private static WebhookConfig command(Map<String, Object> keys) {
        return read(minimalWith("executor.webhooks", Map.of("billing.notify", hook(keys))))
                .executor()
                .webhooks()
                .values()
                .iterator()
                .next();
    }

    private static Map<String, Object> hook(Map<String, Object> keys) {
        Map<String, Object> hook = new HashMap<>(keys);
        hook.put("url", "https://hooks.example");
        return hook;
    }

    @Test
    void reportsUnderscoreInHost() {
        assertThat(problems(minimalWith(
                        "executor.webhooks",
                        Map.of(
                                "billing.notify",
                                Map.of("url", "http://t0ps3cret_app:8080/in", "allow-private", true)))))
                .singleElement()
                .satisfies(problem ->
                        assertThat(problem.toString()).contains("'_'").doesNotContain("t0ps3cret"));
    }

    @Test
    void reportsInvalidWebhookWithoutQuotingUrl() {
        for (String url : new String[] {
            "ftp://t0ps3cret", "hooks/t0ps3cret", "https://u:t0ps3cret@hooks.example", "https://t0ps3cret example"
        }) {
            assertThat(problems(minimalWith("executor.webhooks", Map.of("billing.notify", Map.of("url", url)))))
                    .singleElement()
                    .satisfies(problem -> assertThat(problem.toString())
                            .contains("executor.webhooks.billing.notify", "url")
                            .doesNotContain("t0ps3cret"));
        }
        assertThat(problems(minimalWith("executor.webhooks", Map.of("..", Map.of("url", "https://hooks.example")))))
                .singleElement()
                .asString()
                .contains("executor.webhooks...");
        assertThat(problems(minimalWith("executor.webhooks", Map.of("billing.notify", Map.of("uri", "https://x")))))
                .hasSize(2);
    }
}

package io.tailrace.contract.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LimitsReaderTest {

    @Test
    void readsLimitsAndKeepsThemInCopies() {
        TailraceConfig config = ConfigFixture.read(ConfigFixture.minimalWith(
                "subscriptions.mailer.events", List.of("order.*"),
                "limits.mail", Map.of("subscription", "mailer", "rate", "10/30s", "per", "tenant"),
                "limits.partner", Map.of("commands", List.of("partner.*", "call"), "max-running", 20, "rate", "5/s")));

        assertThat(config.limits())
                .map(limit -> limit.channel() + limit.names() + limit.describe())
                .containsExactly(
                        "mailer[*]rate 10/30s per tenant", "commands[partner.*, call]max-running 20, rate 5/s");
        assertThat(List.of("partner.a", "call", "call.v2", "call.verify", "partner"))
                .filteredOn(config.limits().get(1)::matches)
                .containsExactly("partner.a", "call", "call.v2");
        assertThat(config.of(config.source())
                        .with(config.executor())
                        .subscribing(config.subscriptions())
                        .scheduling(List.of()))
                .isEqualTo(config);
        assertThat(IneffectiveSettings.find(config, Set.of("partners.a", "call")))
                .singleElement()
                .asString()
                .contains("limits.partner", "did you mean partners.*");
    }

    @ParameterizedTest
    @CsvSource({
        "a, rate, 5, such as 5/s",
        "a, rate, 0.5/s, whole number",
        "a, rate, 5/month, such as 5/s",
        "a, rate, 0/s, pause it",
        "a, rate, 5/2d, 100ms to 1d",
        "a, rate, 5/ms, 100ms to 1d",
        "a, max-running, 0, must be 1 to",
        "a, per, tenant, limits nothing",
        "a, per, key, must be one of [tenant]",
        "a, subscription, mailer, a limit for each",
        "a/b, rate, 5/s, invalid limit name"
    })
    void refusesWithCause(String name, String key, String value, String problem) {
        assertThat(problems(name, Map.of("commands", List.of("*"), key, value))).contains(problem);
    }

    @ParameterizedTest
    @CsvSource({
        "5/sec, 5/s",
        "5 per second, 5/s",
        "100/min, 100/m",
        "9 / 15 minutes, 9/15m",
        "2/day, 2/d",
        "1/200ms, 1/200ms"
    })
    void readsRatesAsPartnersStateThem(String written, String rate) {
        TailraceConfig config = ConfigFixture.read(
                ConfigFixture.minimalWith("limits.a", Map.of("commands", List.of("*"), "rate", written)));

        assertThat(config.limits()).map(LimitConfig::describe).containsExactly("rate " + rate);
    }

    @Test
    void singleNameNeedsBrackets() {
        assertThat(problems("a", Map.of("commands", "partner.*", "rate", "5/s")))
                .contains("add brackets");
    }

    @Test
    void needsKnownChannel() {
        assertThat(incomplete(Map.of("rate", "5/s"))).contains("set commands or subscription");
        assertThat(incomplete(Map.of("rate", "5/s", "subscription", "mailer"))).contains("configured subscriptions");
    }

    private static String incomplete(Map<String, Object> keys) {
        return ConfigFixture.read(ConfigFixture.minimalWith("limits.a", keys))
                .incomplete()
                .toString();
    }

    private static String problems(String name, Map<String, Object> keys) {
        return String.join("\n", ConfigFixture.problems(ConfigFixture.minimalWith("limits." + name, keys)));
    }
}

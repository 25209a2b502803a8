package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigFixture.EMPTY_ENVIRONMENT;
import static io.tailrace.contract.config.ConfigFixture.minimal;
import static io.tailrace.contract.config.ConfigFixture.minimalWith;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RecordedSettingsTest {

    @Test
    void aCopyKeepsTheOrigins() {
        TailraceConfig config = valid(read(minimalWith("executor.workers", "7")));

        assertThat(lines(config.with(config.router()).of(config.source())))
                .contains("executor.workers=7 (file: shop.yml)");
    }

    @Test
    void aKeyHasChangedOnlyIfItsValueHas() {
        TailraceConfig config = valid(read(minimalWith("executor.workers", "7", "engine.stop-timeout", "5000ms")));

        assertThat(Settings.changedKeys(config, valid(read(minimal())))).containsExactly("executor.workers");
    }

    @Test
    void aCopyForOneSourceListsOnlyTheKeysOfThatSource() {
        Map<String, Object> tree = ConfigFixture.withSources(
                Map.of("database", "a", "user", "app"), Map.of("database", "b", "user", "app", "port", "5"));
        TailraceConfig second = valid(ConfigReader.complete(
                        valid(read(tree)), Map.of(List.of("subscriptions", "mail", "events"), List.of("sales.*"))))
                .eachSource()
                .get(1);

        assertThat(lines(second))
                .contains("sources[1].port=5 (file: shop.yml)")
                .noneMatch(line -> line.startsWith("sources[0]"));
    }

    @Test
    void originsSurviveHandlersFittingAndAnotherCompletion() {
        Map<List<String>, Object> declared = Map.of(
                List.of("subscriptions", "mail", "events"), List.of("sales.*"),
                List.of("subscriptions", "mail", "from"), "latest",
                List.of("executor", "retry-by-name", "a.b", "base"), "2s");
        TailraceConfig complete = valid(ConfigReader.complete(
                valid(read(minimalWith("subscriptions.mail.from", "earliest", "executor.workers", "2"))), declared));
        TailraceConfig fitted =
                Settings.fitted(complete, "a pool", Map.of("subscriptions.mail.workers", 1, "executor.workers", 2));
        TailraceConfig again = valid(ConfigReader.complete(fitted, declared));

        assertThat(lines(again))
                .contains(
                        "subscriptions.mail.events=sales.* (handler)",
                        "subscriptions.mail.from=earliest (file: shop.yml)",
                        "subscriptions.mail.workers=1 (fitted: a pool)",
                        "executor.workers=2 (file: shop.yml)",
                        "executor.retry-by-name.a.b.base=2s (handler)",
                        "executor.retry-by-name.a.b.cap=10m (default)");
    }

    @Test
    void aFileOrSecretIsMaskedInAnyKeyAndInWhatFollowsFromIt() {
        TailraceConfig config = ConfigFixture.read(
                minimalWith("source.database", "${file:/name}", "source.user", Secret.of("s3cret")),
                ConfigFixture.environment(Map.of(), Map.of("/name", "s3cret")));

        assertThat(lines(config)).contains("source.database=*** (code)").noneMatch(line -> line.contains("s3cret"));
    }

    @Test
    void keysThatLookSecretAreDeclaredSo() {
        assertThat(ConfigKeys.ALL)
                .filteredOn(key -> key.path().matches(".*(password|secret|token|\\.url|\\.payload|\\.\\*)"))
                .filteredOn(key -> !key.path().matches("redact\\..*|.*\\.switched-off\\.\\*"))
                .allMatch(ConfigKey::isSecret);
    }

    private static ConfigReader.Outcome read(Map<String, Object> tree) {
        return ConfigReader.read(tree, Map.of(), EMPTY_ENVIRONMENT, _ -> new Origin(Origin.Kind.FILE, "shop.yml"));
    }

    static TailraceConfig valid(ConfigReader.Outcome outcome) {
        return outcome.match(config -> config, problems -> {
            throw new AssertionError(problems);
        });
    }

    private static List<String> lines(TailraceConfig config) {
        return Settings.list(config).stream().map(Setting::toString).toList();
    }
}

package io.tailrace.spring;

import static io.tailrace.spring.AutoConfigurationTest.OFFLINE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ConfigKeys;
import io.tailrace.contract.config.ConfigReference;
import io.tailrace.contract.config.Origin;
import io.tailrace.contract.config.Setting;
import io.tailrace.contract.config.Settings;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.DeclaredSettings;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.executor.method.Retry;
import io.tailrace.runtime.config.ConfigCustomizer;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.config.YamlTree;
import io.tailrace.spring.settings.SettingsTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.json.JsonWriter;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Writes down every default that the reference prints, wherever something else could decide the key. Nothing connects. */
class PrintedDefaultsTest {
    private static final Pattern PRINTED = Pattern.compile("(?m)^\\| `([^`]+)` \\| [^|]+ \\| `([^`]+)`");

    /** Has an entry of each kind, which {@link #writeDefaults} finds by the name {@code a} or {@code hook}. */
    private static final String ENTRIES = """
            namespace: shop
            kafka: {bootstrap-servers: "kafka.invalid:1"}
            router: {retry: {base: 1s}, routes: {on-dead-letter: halt-key, audit: false, rules: [{pattern: a.*}]}}
            executor: {retry-by-name: {a: {}, "*": {cap: 1h}}, webhooks: {a: {url: "https://a.invalid"}}}
            subscriptions: {a: {}, hook: {events: [a.*], webhook: {url: "https://a.invalid"}}}
            inbound: {a: {topics: [leads]}}
            schedules: {a: {command: a, every: 1h}}
            limits: {a: {commands: [a], rate: 5/s}}
            """;

    @TempDir
    Path directory;

    static class Declaring {
        @OnCommand(name = "b", retry = @Retry(maxAttempts = 2))
        void other() {}

        @OnEvent(
                subscription = "a",
                events = "a.*",
                from = "latest",
                workers = 2,
                retry = @Retry(base = "2s", cap = "1 minute", maxAttempts = 9, onDeadLetter = "halt-key"))
        void event() {}
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "source: {database: shop, user: app}",
                "sources: [{database: shop, user: app}]",
                "source: {database: shop, user: app}\ntopics: {replication: 1}"
            })
    void inAFileOneByOne(String more) {
        for (String missing : List.of("", "on-missing-handler: wait, ")) {
            String yaml = ENTRIES.replace("executor: {", "executor: {" + missing)
                            .replace("subscriptions: {a: {", "subscriptions: {a: {" + missing + "events: [a.*]")
                    + more;
            TailraceConfig plain = ConfigFile.read("file", yaml);
            printed().forEach((key, value) -> {
                TailraceConfig written = ConfigFile.read("file", yaml, root -> writeDefaults(root, Map.of(key, value)));
                assertThat(behaviour(written)).as("%s: %s", key, value).isEqualTo(behaviour(plain));
            });
        }
    }

    @Test
    void configShowPrintsTheSameDefaultsAsTheReference() {
        TailraceConfig config = ConfigFile.read("file", ENTRIES + "source: {database: shop, user: app}");
        Map<String, String> printed = printed();

        assertThat(Settings.list(config))
                .filteredOn(each -> each.origin().kind() == Origin.Kind.DEFAULT)
                .hasSizeGreaterThan(80)
                .allSatisfy(each -> assertThat(each.writable())
                        .as(each.key())
                        .isEqualTo(printed.getOrDefault(
                                each.key().replaceFirst("\\.(a|hook)\\.", ".*.").replace("[0]", "[]"), "")));
        // A key that prints nothing to copy must be required, free text or simply optional.
        assertThat(ConfigKeys.ALL)
                .filteredOn(key -> !printed.containsKey(key.path()))
                .filteredOn(
                        key -> key.defaultValue() != null && !key.defaultValue().isEmpty())
                .map(key -> key.path())
                .containsExactly("source.host", "router.instance-id");
    }

    @Test
    void inSpringBesideHandlersASmallPoolAndAVerifiedConnection() throws IOException {
        Map<String, Object> tree =
                new LinkedHashMap<>(YamlTree.parse("file", ENTRIES).root());
        List<Object> plain = inSpring(application(tree));
        assertThat(plain.toString())
                .contains("verify-full", "executor.workers=2 (fitted", "executor.stop-timeout=23000ms");

        List<String> properties = new ArrayList<>();
        printed().forEach((key, value) -> {
            if (!key.matches("sources.*|router.routes.rules.*") && SettingsTree.get(tree, pathOf(key)) == null) {
                properties.add("tailrace." + named(key) + "=" + value);
            }
        });
        assertThat(inSpring(application(tree).withPropertyValues(properties.toArray(String[]::new))))
                .isEqualTo(plain);
        writeDefaults(tree, printed());
        assertThat(inSpring(application(tree))).isEqualTo(plain);
    }

    @Test
    void autoKeepsTheDataSourcesModeAndAStatedOneIsMeant() throws IOException {
        for (var mode : Map.of("auto", "verify-full", "require", "verify-ca").entrySet()) {
            application(Map.of("source", Map.of("sslmode", mode.getKey())))
                    .run(context -> assertThat(context.getBean(TailraceConfig.class)
                                    .source()
                                    .sslMode())
                            .isEqualTo(mode.getValue()));
        }
    }

    @Test
    void autoYieldsToAVariableAndTakesAwayTheFilesValue() throws IOException {
        application(Map.of(
                        "executor", Map.of("workers", "auto", "stop-timeout", "${TAILRACE_TEST_UNSET:-auto}"),
                        "topics", Map.of("partitions", "5", "history", "false")))
                .withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .addFirst(new SystemEnvironmentPropertySource(
                                "systemEnvironment", Map.of("TAILRACE_EXECUTOR_WORKERS", "2"))))
                .withPropertyValues(
                        "tailrace.topics.partitions=auto",
                        "tailrace.retention.done=1h30m",
                        "tailrace.wait-for-runners=2 minutes")
                .withBean(ConfigCustomizer.class, () -> root -> root.put("outbox", Map.of("mode", "message")))
                .run(context -> assertThat(Settings.list(context.getBean(TailraceConfig.class)))
                        .map(Setting::toString)
                        .contains(
                                "executor.workers=2 (spring: environment variable TAILRACE_EXECUTOR_WORKERS)",
                                "executor.stop-timeout=23000ms (spring: spring.lifecycle.timeout-per-shutdown-phase)",
                                "topics.partitions=3 (default)",
                                "topics.history=false (file: %s, line 1)".formatted(directory.resolve("tailrace.yml")),
                                "retention.done=1h30m (spring: test)",
                                "source.host=db.invalid (spring: the DataSource)",
                                "source.password=*** (spring: the DataSource)",
                                "outbox.mode=message (code: io.tailrace.spring.PrintedDefaultsTest)"));
    }

    private ApplicationContextRunner application(Map<String, Object> tree) throws IOException {
        Path file = Files.writeString(
                directory.resolve("tailrace.yml"),
                JsonWriter.standard().writeToString(tree).replace("\\/", "/"));
        return OFFLINE.withPropertyValues(
                "tailrace.config=" + file,
                "tailrace.namespace=shop",
                "spring.kafka.bootstrap-servers=kafka.invalid:1",
                "spring.datasource.url=jdbc:postgresql://db.invalid:6000/shop?sslmode=verify-full&sslrootcert=ca.pem",
                "spring.datasource.password=s3cret");
    }

    /** Returns the behaviour with the declarations of the handlers, and with a pool of five connections. */
    private static List<Object> inSpring(ApplicationContextRunner application) {
        List<Object> result = new ArrayList<>();
        application.withBean(Declaring.class).run(context -> {
            Handlers handlers = context.getBean(Handlers.class).toBuilder()
                    .declare(List.of("executor", "retry-by-name", "a", "base"), "3s")
                    .declare(List.of("executor", "retry-by-name", "a", "max-attempts"), "7")
                    .declare(List.of("executor", "retry-by-name", "a", "on-dead-letter"), "halt-key")
                    .build();
            TailraceConfig config = DeclaredSettings.apply(context.getBean(TailraceConfig.class), handlers);
            TailraceConfig fitted = PoolShare.of(5, config, handlers, context.getBean(ConfigLoader.class)::isSet)
                    .applyTo(config);
            result.addAll(behaviour(fitted));
            result.add(fitted.source().jdbcUrl());
            Settings.list(fitted).stream()
                    .filter(each -> each.key().matches("executor.(workers|stop-timeout)"))
                    .forEach(each -> result.add(each.toString()));
        });
        return result;
    }

    private static List<Object> behaviour(TailraceConfig config) {
        return List.of(
                config,
                config.incomplete(),
                Stream.of("partitions", "replication", "min-insync-replicas")
                        .map(config.stated()::omitsTopics)
                        .toList());
    }

    private static Map<String, String> printed() {
        Map<String, String> defaults = new LinkedHashMap<>();
        PRINTED.matcher(ConfigReference.markdown()).results().forEach(row -> defaults.put(row.group(1), row.group(2)));
        return defaults;
    }

    private static void writeDefaults(Map<String, Object> root, Map<String, String> defaults) {
        defaults.forEach((key, value) -> {
            boolean isOtherForm = key.startsWith(root.containsKey("sources") ? "source." : "sources");
            if (!isOtherForm && SettingsTree.get(root, pathOf(key)) == null) {
                SettingsTree.put(root, pathOf(key), value);
            }
        });
    }

    private static String named(String key) {
        return key.replace("*.webhook.", "hook.webhook.").replace("*", "a");
    }

    private static List<Object> pathOf(String key) {
        return Stream.of(named(key).replace("[]", ".0").split("\\.", -1))
                .<Object>map(step -> step.equals("0") ? (Object) 0 : step)
                .toList();
    }
}

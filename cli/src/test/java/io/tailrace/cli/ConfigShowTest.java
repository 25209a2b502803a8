package io.tailrace.cli;

import static io.tailrace.cli.CliRunner.tailrace;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.executor.method.AnnotatedHandlers;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.Retry;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigShowTest {

    private static final String MINIMAL = """
            namespace: shop
            source: {database: shop, user: app}
            kafka: {bootstrap-servers: "kafka:9092"}
            """;

    @TempDir
    Path directory;

    @Test
    void fillsInDefaultsPlaceholdersAndInheritedValues() throws IOException {
        String shown = show("table", MINIMAL + """
                topics: {replication: 1}
                executor:
                  workers: ${TAILRACE_TEST_UNSET:-7}
                  retry-by-name: {"billing.*": {max-attempts: 9}, billing.charge: {base: 3s}}
                subscriptions: {mails: {events: [sales.*, billing.*]}}
                """);

        assertThat(shown.lines())
                .contains(
                        "namespace: shop",
                        "http.port: 9464  # default",
                        "topics.partitions: auto  # default: 3, unless the namespace exists with another count",
                        "executor.workers: 7  # placeholder",
                        "engine.poll-interval: auto  # default: adapts to the load",
                        "subscriptions.mails.events: sales.*, billing.*");
        assertThat(shown.replaceAll("\\s+", " "))
                .containsPattern("billing.charge.max-attempts: auto # default: [^:]*; here 9 ")
                .containsPattern("topics.min-insync-replicas: auto # default: [^:]*; here 1 ");
    }

    @Test
    void jsonHasTheValueThatAppliesAndTheLineThatStatesIt() throws IOException {
        assertThat(show("json", MINIMAL).replaceAll("\\s*\n\\s*|(?<=\") (?=:)|(?<=\":) |(?<=\" :) ", ""))
                .contains("\"topics.partitions\",\"value\":\"3\",\"from\":\"default\",\"note\":\"auto: 3, unless")
                .contains("tailrace.yml, line 3");
    }

    @Test
    void addsWhatTheHandlerJarsDeclare() throws IOException {
        Path services = Files.createDirectories(directory.resolve("META-INF/services"));
        Files.writeString(services.resolve(AnnotatedHandlers.class.getName()), Billing.class.getName());
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (var jars = new URLClassLoader(new URL[] {directory.toUri().toURL()}, before)) {
            Thread.currentThread().setContextClassLoader(jars);
            assertThat(show("table", MINIMAL).lines()).contains("executor.retry-by-name.charge.base: 90s  # handler");
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    public static final class Billing implements AnnotatedHandlers {
        @OnCommand(name = "charge", retry = @Retry(base = "1m30s"))
        public void charge() {}
    }

    @ParameterizedTest
    @ValueSource(strings = {"table", "json"})
    void masksSecrets(String form) throws IOException {
        String shown = show(form, """
                namespace: shop
                sources:
                  - {database: a, user: "${file:%s}", password: s3cret, sslpassword: s3cret}
                  - {database: b, user: app, password: "${TAILRACE_TEST_UNSET:-s3cret}"}
                kafka:
                  bootstrap-servers: kafka:9092
                  properties: {security.protocol: SASL_SSL, sasl: {jaas.config: s3cret}}
                executor:
                  webhooks: {notify: {url: "https://example.com/s3cret", headers: {X-Key: s3cret}}}
                schedules: {report: {command: report, every: 1h, source: a, payload: '{"pin": "s3cret"}'}}
                console: {users: {operator: s3cret-s3cret-s3cret}}
                """.formatted(Files.writeString(directory.resolve("user"), "s3cret")));

        assertThat(shown)
                .contains(
                        "sources[1].password",
                        "kafka.properties.sasl.jaas.config",
                        "console.users.operator",
                        "SASL_SSL")
                .doesNotContain("s3cret", "source.host");
    }

    private String show(String form, String yaml) throws IOException {
        Path file = Files.writeString(directory.resolve("tailrace.yml"), yaml);
        var result = tailrace("config", "show", "-o", form, "-c", file.toString());
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out() + result.err();
    }
}

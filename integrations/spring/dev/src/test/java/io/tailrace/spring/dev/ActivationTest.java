package io.tailrace.spring.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;

class ActivationTest {
    private final GenericApplicationContext context = new GenericApplicationContext();

    @ParameterizedTest
    @CsvSource({
        "spring.datasource.url=${UNSET}, spring.datasource.url",
        "spring.datasource.hikari.jdbcUrl=x, spring.datasource.hikari.jdbc-url",
        "spring.flyway.url=x, spring.flyway.url",
        "spring.kafka.bootstrap-servers[0]=x, spring.kafka.bootstrap-servers",
        "tailrace.kafka.bootstrap-servers=x, tailrace.kafka.bootstrap-servers",
        "tailrace.config=classpath:production.yml, tailrace.source.host"
    })
    void yieldsToAConfiguredServer(String property, String named) {
        assertThat(LocalRun.ownServer(context)).isEmpty();
        TestPropertyValues.of(property).applyTo(context);
        assertThat(LocalRun.ownServer(context)).contains(named);
    }

    @Test
    void yieldsToTheApplicationsBeans() {
        for (Class<?> type : List.of(SimpleDriverDataSource.class, JdbcConnectionDetails.class)) {
            GenericApplicationContext own = new GenericApplicationContext();
            own.registerBean("mine", type);
            assertThat(LocalRun.ownServer(own)).contains("the bean mine");
        }
    }

    @Test
    void onlyLooseClassesBelowABuildFileAreAProject(@TempDir Path root) throws IOException {
        URL loose = root.resolve("target/classes/Main.class").toUri().toURL();
        assertThat(Project.around(loose)).isEmpty();

        Files.createFile(root.resolve("pom.xml"));
        assertThat(Project.around(loose)).contains(root);
        assertThat(Project.around(
                        URI.create("jar:" + root.toUri() + "a.jar!/Main.class").toURL()))
                .isEmpty();
        assertThat(Project.around(
                        root.resolve("BOOT-INF/classes/Main.class").toUri().toURL()))
                .isEmpty();
    }

    @Test
    void onlyATestKeepsToolsFromAFurtherDatabase() {
        String reports = "jdbc:postgresql://127.0.0.1:1/reports";
        assertThat(LocalRun.toolsMayMigrate(context, reports)).isTrue();
        TestPropertyValues.of(LocalRun.PIPELINE_TEST + "=true").applyTo(context);
        assertThat(LocalRun.toolsMayMigrate(context, reports)).isFalse();
    }

    @Test
    void recognizesATest() {
        assertThat(Project.isTestOrBuildStep()).isTrue();
    }

    @Test
    void childGetsSettingsButNoSecrets() {
        TestPropertyValues.of(
                        "tailrace.source.password=hidden",
                        "tailrace.console.users.admin=hidden",
                        "tailrace.executor.webhooks.ship.url=http://127.0.0.1/hidden",
                        "tailrace.subscriptions.crm.events=sales.*",
                        "tailrace.subscriptions.crm.webhook.url=http://127.0.0.1/hidden",
                        "tailrace.redact.events[sales.*]=card",
                        "tailrace.subscriptions.billing.events=sales.*")
                .applyTo(context);
        assertThat(new LocalSettings(context, "dev").forChild())
                .contains("\"sales.*\":[\"card\"]", "billing", "crm")
                .doesNotContain("hidden");
    }

    @Test
    void sendsTheContractFilesToTheChild(@TempDir Path contracts) throws IOException {
        Files.writeString(contracts.resolve("sales.paid.v1.schema.json"), "{}");
        TestPropertyValues.of("tailrace.contracts.directory=" + contracts).applyTo(context);
        assertThat(new LocalSettings(context, "dev").forChild())
                .contains("\"x-contract-files\":{\"sales.paid.v1.schema.json\":\"e30=\"}");
    }

    @Test
    void reportsAllMistakesBeforeAnythingStarts() {
        TestPropertyValues.of("tailrace.namespace=../up", "tailrace.router.thraeds=2")
                .applyTo(context);
        assertThatThrownBy(new LocalSettings(context, "dev")::namespace)
                .hasMessageContainingAll("tailrace.namespace", "did you mean tailrace.router.threads");
    }
}

package io.tailrace.spring;

import static io.tailrace.spring.AutoConfigurationTest.OFFLINE;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.spring.settings.SpringSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.logging.Level;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.ConfigDataApplicationContextInitializer;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;

/** Tests the keys under {@code tailrace} in Spring's own files and variables. Nothing connects. */
class SettingsTest {
    private static final String[] REQUIRED = {
        "tailrace.namespace=shop", "spring.kafka.bootstrap-servers=kafka.invalid:1"
    };

    @TempDir
    Path directory;

    @Test
    void understandsSpringsSpellingsAndKeepsTextAsWritten() throws IOException {
        Path secret = Files.writeString(directory.resolve("secret"), "from a file\n");
        application("""
                shop.workers: 3
                spring.kafka: {security.protocol: SSL, properties: {client.rack: a}}
                spring.lifecycle.timeout-per-shutdown-phase: 1m
                tailrace:
                  console.enabled: true
                  engine: {}
                  source.password: ${NO_PASSWORD:${file:%s}}
                  topics: {maxMessageBytes: 2MB, auto_create: "off", raw-retention: P20D}
                  router: {guarantee: EXACTLY_ONCE, routes.default: NONE}
                  executor:
                    workers: ${shop.workers}
                    retry-by-name:
                      billing.*: {max-attempts: 2}
                      "[billing.charge-card]": {base: 2s}
                    switched-off: {a: no, b: 0123, c: 1.10, d: '\\${HOME}', "*": all}
                    webhooks.crm.sync: {url: "https://crm.invalid", headers: {X-Api_Key: k}}
                """.formatted(secret)).withPropertyValues(REQUIRED).run(context -> {
            var config = context.getBean(TailraceConfig.class);
            assertThat(config.source().password().reveal()).isEqualTo("from a file");
            assertThat(config.kafka().properties()).isEqualTo(Map.of("security.protocol", "SSL"));
            assertThat(config.topics().maxMessageBytes()).isEqualTo(2 << 20);
            assertThat(config.topics().autoCreate()).isFalse();
            assertThat(config.topics().rawRetention()).hasDays(20);
            assertThat(config.router().routes().byDefault()).isEqualTo(RoutesConfig.Default.NONE);
            assertThat(config.console().enabled()).isFalse();
            var executor = config.executor();
            assertThat(executor.workers()).isEqualTo(3);
            assertThat(executor.stopTimeout()).hasSeconds(53);
            assertThat(executor.retryByName()).containsOnlyKeys("billing.*", "billing.charge-card");
            assertThat(executor.switchedOff())
                    .isEqualTo(Map.of("a", "no", "b", "0123", "c", "1.10", "d", "${HOME}", "*", "all"));
            assertThat(executor.webhooks())
                    .hasEntrySatisfying(
                            "crm.sync", hook -> assertThat(hook.headers()).containsOnlyKeys("X-Api_Key"));
        });
    }

    @Test
    void loadsContractsForThePartsAndForTests() throws IOException {
        Files.writeString(
                directory.resolve("sales.paid.v1.schema.json"), "{\"properties\": {\"card\": {\"x-secret\": true}}}");
        application("""
                tailrace.contracts:
                  directory: "%s"
                  registry:
                    url: https://registry.invalid
                    topics: [sales, "*.avro"]
                    subjects: TOPIC
                    ssl.truststore.location: /etc/registry.p12
                """.formatted(directory)).withPropertyValues(REQUIRED).run(context -> {
            var config = context.getBean(TailraceConfig.class);
            var contracts = config.contracts();
            assertThat(config.redact().events()).containsOnlyKeys("sales.paid");
            assertThat(contracts.encodedTopics()).containsExactly("sales", "*.avro");
            assertThat(contracts.registry().orElseThrow().ssl()).containsOnlyKeys("truststore.location");
            var settings = new SpringSettings(context.getEnvironment());
            assertThat(settings.forTest().contracts().contracts().all()).hasSize(1);
            assertThat(settings.forClient().contracts().contracts().all()).isEmpty();
        });
    }

    @Test
    void inboundComesFromPropertiesAndVariables() throws IOException {
        application("""
                tailrace.inbound.crm: {topics: [leads, "${shop.stage:test}.deals"], eventName: "crm.{eventType}"}
                """)
                .withPropertyValues(REQUIRED)
                .run(context -> assertThat(InboundConfig.of(context.getBean(TailraceConfig.class)))
                        .map(each -> each.name() + " " + each.topics() + " " + each.eventName())
                        .containsExactly("crm [leads, test.deals] crm.{eventType}"));
        withVariables(Map.of("TAILRACE_INBOUND_OLD_ERP_TOPICS", "a,b", "TAILRACE_INBOUND_OLD_ERP_TRUST_ROLES", "on"))
                .withPropertyValues(REQUIRED)
                .run(context -> assertThat(InboundConfig.of(context.getBean(TailraceConfig.class)))
                        .map(each -> each.name() + " " + each.topics() + " " + each.trustRoles())
                        .containsExactly("old-erp [a, b] true"));
    }

    @Test
    void aProfileMergesSectionsAndReplacesLists() throws IOException {
        application("""
                tailrace:
                  source.password: ${ONLY_IN_PRODUCTION}
                  executor.workers: 2
                  router.routes.rules: [{pattern: a.*, topic: a}, {pattern: b.*, topic: b}]
                  subscriptions:
                    a: {events: [a.x, a.y], workers: 2}
                    b: {events: [b.x]}
                ---
                spring.config.activate.on-profile: local
                tailrace:
                  source.password: ""
                  executor.workers: ""
                  router.routes.rules: []
                  subscriptions: {a.events: [a.z], b.events: "b.y, b.z"}
                """)
                .withPropertyValues(REQUIRED)
                .withPropertyValues("spring.profiles.active=local")
                .run(context -> {
                    var config = context.getBean(TailraceConfig.class);
                    assertThat(config.executor().workers()).isEqualTo(8);
                    assertThat(config.router().routes().rules()).isEmpty();
                    assertThat(config.subscriptions())
                            .map(each -> each.events() + " " + each.workers())
                            .containsExactly("[a.z] 2", "[b.y, b.z] 4");
                });
    }

    @Test
    void variablesOverridePropertiesUnlessTheyHaveAnotherPurpose() throws IOException {
        Path file = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: ${TAILRACE_NAMESPACE:-shop}-eu
                kafka: {bootstrap-servers: "old.invalid:1", properties: {client: {rack: a}}}
                executor: {stop-timeout: 1s, retry-by-name: {billing.charge-card: {base: 1s}}}
                """);
        Map<String, Object> variables = Map.of(
                "TAILRACE_CONFIG", file.toString(),
                "TAILRACE_NAMESPACE", "shop",
                "TAILRACE_KAFKA_BOOTSTRAP_SERVERS", "new.invalid:1",
                "TAILRACE_KAFKA_PROPERTIES_CLIENT_RACK", "b",
                "TAILRACE_EXECUTOR_RETRYBYNAME_BILLING_CHARGECARD_BASE", "2s",
                "TAILRACE_SUBSCRIPTIONS_ORDER_MAIL_EVENTS_0", "sales.*",
                "TAILRACE_DB_PASSWORD", "${",
                "TAILRACE_CONSOLE_PORT", "tcp://console.invalid:9480");
        withVariables(variables)
                .withPropertyValues(
                        "tailrace.kafka.bootstrap-servers=other.invalid:1",
                        "tailrace.kafka.properties.client.rack=c",
                        "tailrace.executor.retry-by-name.billing.charge-card.base=3s")
                .run(context -> {
                    var config = context.getBean(TailraceConfig.class);
                    assertThat(config.topicNames().rawEvents()).startsWith("shop-eu.");
                    assertThat(config.kafka().bootstrapServers()).isEqualTo("new.invalid:1");
                    assertThat(config.kafka().properties()).isEqualTo(Map.of("client.rack", "b"));
                    assertThat(config.executor().policyOf("billing.charge-card").base())
                            .hasSeconds(2);
                    assertThat(config.executor().stopTimeout()).hasSeconds(1);
                    assertThat(config.subscriptionNames()).containsExactly("order-mail");
                });
    }

    @Test
    void aVariableReachesTheWebhookOfAPattern() {
        withVariables(Map.of(
                        "TAILRACE_EXECUTOR_WEBHOOKS_SHOP_URL", "https://shop.invalid",
                        "TAILRACE_EXECUTOR_WEBHOOKS_MAILOUT_URL", "https://mail.invalid",
                        "TAILRACE_EXECUTOR_WEBHOOKS_CRM_*_URL", "https://crm.invalid"))
                .withPropertyValues(REQUIRED)
                .withPropertyValues(
                        "tailrace.executor.webhooks.shop.*.url=https://old.invalid",
                        "tailrace.executor.webhooks.mail-out.url=https://old.invalid",
                        "tailrace.executor.webhooks[mail-out.*].url=https://old.invalid",
                        "tailrace.executor.webhooks.crm.url=https://old.invalid")
                .run(context -> assertThat(context.getBean(TailraceConfig.class)
                                .executor()
                                .webhooks()
                                .entrySet())
                        .map(hook -> hook.getKey() + " " + hook.getValue().uri().getHost())
                        .containsExactlyInAnyOrder(
                                "shop.* shop.invalid",
                                "mail-out mail.invalid",
                                "mail-out.* old.invalid",
                                "crm.* crm.invalid",
                                "crm old.invalid"));
    }

    @Test
    void aVariableNeverReplacesAValueOfTheFile() throws IOException {
        Path file = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: shop
                sources: [{host: db.invalid, database: shop, user: shop}]
                kafka: {bootstrap-servers: "kafka.invalid:1", properties: {client: {rack: a}}}
                """);
        Map<String, Object> variables = Map.of(
                "TAILRACE_CONFIG", file.toString(),
                "TAILRACE_NAMESPACE", "hunter2",
                "TAILRACE_SOURCE_DATABASE", "hunter2",
                "TAILRACE_SOURCES_0_DATABASE", "hunter2",
                "TAILRACE_KAFKA_PROPERTIES_CLIENT_RACK", "hunter2",
                "TAILRACE_KAFKA_BOOTSTRAP_SERVERS", "kafka.invalid:1",
                "TAILRACE_EXECUTOR_WORKERS", "2");
        List<String> lines = new ArrayList<>();
        Logger log = Logger.getLogger(SpringSettings.class.getName());
        log.setLevel(Level.INFO);
        log.setFilter(line -> lines.add(line.getMessage()));
        try {
            withVariables(variables).run(context -> {
                var config = context.getBean(TailraceConfig.class);
                assertThat(config.namespace().value()).isEqualTo("shop");
                assertThat(config.source().database()).isEqualTo("shop");
                assertThat(config.kafka().properties()).isEqualTo(Map.of("client.rack", "a"));
                assertThat(config.executor().workers()).isEqualTo(2);
            });
        } finally {
            log.setFilter(null);
            log.setLevel(null);
        }
        assertThat(String.join("\n", lines))
                .contains("TAILRACE_NAMESPACE is ignored", "TAILRACE_EXECUTOR_WORKERS sets executor.workers")
                .doesNotContain("hunter2", "BOOTSTRAP");
    }

    @Test
    void aMissingFileIsBlamedOnTheVariableOnlyIfThatNamesIt() {
        String missing = directory.resolve("missing.yml").toString();
        var byVariable = withVariables(Map.of("TAILRACE_CONFIG", missing));
        byVariable.run(context -> assertThat(context)
                .getFailure()
                .hasStackTraceContaining(missing + " does not exist: Spring reads the variable TAILRACE_CONFIG"));

        var byProperty = OFFLINE.withPropertyValues("tailrace.config=" + missing);
        byProperty.run(context -> assertThat(context)
                .getFailure()
                .hasStackTraceContaining(missing + " does not exist: set tailrace.config to a file"));
    }

    private static ApplicationContextRunner withVariables(Map<String, Object> variables) {
        return OFFLINE.withInitializer(context -> context.getEnvironment()
                .getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables)));
    }

    @Test
    void oneMessageHasAllProblemsAndTheirPlacesButNoSecret() throws IOException {
        Path file = Files.writeString(directory.resolve("tailrace.yml"), "router: {threads: 0}");
        application("""
                tailrace:
                  migrat: true
                  subscriptions.mail: {wrokers: 2, events: ["${nowhere}", a.b]}
                  retention.done: 30
                  source.password: hunter2${hunter2}
                  kafka.properties: {ssl.key.password:hunter2}
                  executor: 4
                  router.routes.rules[1].pattern: a.*
                  limits.crm: {commands: a, rate: fast, max-running: 2}
                """).withPropertyValues("tailrace.config=" + file).run(context -> {
            Throwable refusal =
                    NestedExceptionUtils.getMostSpecificCause(Objects.requireNonNull(context.getStartupFailure()));
            assertThat(refusal.getMessage())
                    .contains(
                            "did you mean tailrace.migrate?",
                            "did you mean tailrace.subscriptions.mail.workers?",
                            "tailrace.subscriptions.mail.events: has a placeholder without a value",
                            "tailrace.source.password: has a placeholder without a value",
                            "tailrace.kafka.properties.ssl.key.password: must be written name: value",
                            "tailrace.executor: must be a section",
                            "tailrace.router.routes.rules[0]: ",
                            "tailrace.limits.crm",
                            "tailrace.namespace: is missing",
                            "set it, or spring.kafka.bootstrap-servers",
                            "tailrace.yml, line 1: router.threads")
                    .containsPattern("tailrace.retention.done: needs a unit.*application.yml] - 4:19")
                    .doesNotContain("hunter2");
        });
    }

    @Test
    void theWritingStarterReadsTablesAndMode() {
        var writer = OFFLINE.withClassLoader(new FilteredClassLoader("io.tailrace.executor", "io.tailrace.runtime"));
        writer.withPropertyValues("tailrace.source.tables.schema=jobs", "tailrace.outbox.mode=message")
                .run(context -> {
                    var config = new SpringSettings(context.getEnvironment()).forClient();
                    assertThat(config.source().tables().schema()).isEqualTo("jobs");
                    assertThat(config.outbox().mode()).isEqualTo(OutboxMode.MESSAGE);
                });
        writer.withPropertyValues("tailrace.outbox.mode=wal")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("tailrace.outbox.mode: must be"));
    }

    @Test
    void usesTheMarkedDataSourceWithItsManagerAndAddress() {
        var besideBoots = OFFLINE.withPropertyValues(REQUIRED).withUserConfiguration(SecondDatabase.class);
        var withoutPrimary = besideBoots
                .withBean("one", DataSource.class, HikariDataSource::new)
                .withBean("other", DataSource.class, HikariDataSource::new);
        for (var runner : List.of(besideBoots, withoutPrimary)) {
            runner.run(context -> {
                var database = context.getBean(TailraceDatabase.class);
                assertThat(database.dataSource()).isSameAs(context.getBean("jobs"));
                assertThat(database.transactionManager()).isSameAs(context.getBean("jobsManager"));
                assertThat(context.getBean(SpringTransactions.class).dataSource())
                        .isSameAs(database.dataSource());
                assertThat(context.getBean(TailraceConfig.class).source().host())
                        .isEqualTo("jobs.invalid");
            });
        }
    }

    static class SecondDatabase {
        @Bean(defaultCandidate = false)
        @TailraceDataSource
        DataSource jobs() {
            var pool = new HikariDataSource();
            pool.setJdbcUrl("jdbc:postgresql://jobs.invalid/jobs");
            pool.setUsername("jobs");
            return pool;
        }

        @Bean(defaultCandidate = false)
        DataSourceTransactionManager jobsManager(@TailraceDataSource DataSource jobs) {
            return new DataSourceTransactionManager(jobs);
        }
    }

    private ApplicationContextRunner application(String yaml) throws IOException {
        Path file = Files.writeString(directory.resolve("application.yml"), yaml);
        return OFFLINE.withPropertyValues("spring.config.location=" + file.toUri())
                .withInitializer(new ConfigDataApplicationContextInitializer());
    }
}

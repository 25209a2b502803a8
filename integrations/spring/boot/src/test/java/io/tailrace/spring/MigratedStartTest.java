package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import liquibase.integration.spring.SpringLiquibase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Starts an executor on an empty database. The module {@code migrations} tests the tools themselves. */
@RealParts
@Tag("long")
class MigratedStartTest {
    @Test
    void migratesNothingIfThePoolIsNotTheSources(Stack stack) {
        AutoConfigurationTest.BOOT
                .withConfiguration(AutoConfigurations.of(TailraceMigrationAutoConfiguration.class))
                .withPropertyValues(
                        "tailrace.migrate=true",
                        "tailrace.namespace=" + stack.namespace(),
                        "tailrace.kafka.bootstrap-servers=" + stack.bootstrapServers(),
                        "tailrace.source.host=127.0.0.1",
                        "tailrace.source.port=" + stack.postgres().port(),
                        "tailrace.source.database=postgres",
                        "tailrace.source.user=postgres",
                        "spring.datasource.url=" + stack.jdbcUrl())
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("does not connect to the source database"));
        assertThat(new JdbcTemplate(new DriverManagerDataSource(stack.jdbcUrl()))
                        .queryForList("SELECT relname FROM pg_stat_user_tables"))
                .isEmpty();
    }

    @Test
    void executorGetsItsRightsFromTheRoleOfTheMigrations(Stack stack) throws Exception {
        String role = stack.namespace() + "_app";
        stack.execute("CREATE ROLE " + role + " LOGIN PASSWORD 'secret'");
        SpringLiquibase tool = new SpringLiquibase();
        tool.setDataSource(new DriverManagerDataSource(stack.jdbcUrl()));
        tool.setChangeLog("classpath:empty-changelog.yml");
        tool.setAnalyticsEnabled(false);
        var application = AutoConfigurationTest.BOOT
                .withConfiguration(AutoConfigurations.of(TailraceMigrationAutoConfiguration.class))
                .withBean(SpringLiquibase.class, () -> tool)
                .withBean(
                        CommandHandler.class, () -> CommandHandler.of("ship", String.class, (_, _) -> Result.success()))
                .withPropertyValues(
                        "tailrace.namespace=" + stack.namespace(),
                        "tailrace.kafka.bootstrap-servers=" + stack.bootstrapServers(),
                        "tailrace.topics.partitions=1",
                        "tailrace.topics.replication=1",
                        "tailrace.topics.min-insync-replicas=1",
                        "spring.datasource.url=" + stack.jdbcUrl().replaceFirst("\\?.*", ""),
                        "spring.datasource.username=" + role,
                        "spring.datasource.password=secret");

        application.run(context -> assertThat(context).getFailure().hasStackTraceContaining("tailrace.migrate=true"));
        application
                .withPropertyValues("tailrace.migrate=true")
                .run(context -> await().atMost(Duration.ofMinutes(2))
                        .until(() -> context.getBean(TailraceLifecycle.class).health().values().stream()
                                .anyMatch(Health::isReady)));
    }
}

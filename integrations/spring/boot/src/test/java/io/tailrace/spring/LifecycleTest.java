package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;

@RealParts
class LifecycleTest {
    @TempDir
    Path directory;

    private record Jdbc(String getJdbcUrl, String getUsername, String getPassword) implements JdbcConnectionDetails {}

    @Test
    void runsOnServiceConnectionsAndRestarts(Stack stack) throws Exception {
        var registry = new SimpleMeterRegistry();
        application(stack, "source: {host: db.invalid, database: d, user: u, sslmode: require}")
                .withBean(
                        JdbcConnectionDetails.class,
                        () -> new Jdbc(
                                stack.jdbcUrl(), "postgres", stack.postgres().password()))
                .withBean(MeterRegistry.class, () -> registry)
                .run(context -> {
                    var lifecycle = context.getBean(TailraceLifecycle.class);
                    await().atMost(Duration.ofMinutes(2))
                            .until(() -> lifecycle.health().values().stream().anyMatch(Health::isReady));
                    var health = Objects.requireNonNull(
                            context.getBean(HealthIndicator.class).health());
                    assertThat(health.getStatus()).isEqualTo(Status.UP);
                    assertThat(health.getDetails()).containsOnlyKeys("executor");
                    context.stop();
                    assertThat(registry.getMeters()).isEmpty();
                    context.start();
                    assertThat(registry.getMeters())
                            .anyMatch(meter -> meter.getId().getName().startsWith("tailrace.executor."));
                });
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void logsWhereItsSettingsCameFrom(Stack stack) throws Exception {
        var runner = application(stack, "")
                .withBean(
                        JdbcConnectionDetails.class,
                        () -> new Jdbc(
                                stack.jdbcUrl(), "postgres", stack.postgres().password()))
                .withPropertyValues("spring.datasource.hikari.maximum-pool-size=5", "tailrace.retention.done=2 weeks");
        var log = new ByteArrayOutputStream();
        PrintStream console = System.out;
        System.setOut(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            runner.run(context -> assertThat(context).hasNotFailed());
        } finally {
            System.setOut(console);
        }

        assertThat(log.toString(StandardCharsets.UTF_8))
                .contains(
                        "executor.workers=4 (fitted: the DataSource's pool)",
                        "retention.done=2 weeks (spring: test)",
                        "source.password=*** (spring: the DataSource)")
                .doesNotContain(stack.postgres().password());
    }

    @Test
    void refusesAnotherDatabaseAndASmallPool(Stack stack) throws Exception {
        var runner = application(stack, source(stack));
        runner.withPropertyValues("spring.datasource.url=" + stack.postgres().jdbcUrl())
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("does not connect to the source database"));
        runner.withPropertyValues("spring.datasource.hikari.maximum-pool-size=8", "tailrace.executor.workers=8")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("maximum-pool-size above 8"));
    }

    @Test
    void refusesAPoolWhoseRoleCannotSeeRows(Stack stack) throws Exception {
        var runner = application(stack, source(stack));
        stack.execute("ALTER TABLE tailrace.internal_command ENABLE ROW LEVEL SECURITY");
        runner.withPropertyValues("spring.datasource.hikari.connection-init-sql=SET ROLE pg_read_all_data")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("lacks privileges")
                        .hasStackTraceContaining("row-level security"));
    }

    @Test
    void evictsOnlyReadOnlyConnections(Stack stack) throws SQLException {
        try (var pool = new HikariDataSource()) {
            pool.setJdbcUrl(stack.jdbcUrl());
            pool.setMaximumPoolSize(1);
            var jdbc = new JdbcTemplate(pool);
            var transactions = new SpringTransactions(pool, new DataSourceTransactionManager(pool));
            var backend = jdbc.queryForMap("SELECT pg_backend_pid()");
            transactions.begin(pool).close();
            assertThat(jdbc.queryForMap("SELECT pg_backend_pid()")).isEqualTo(backend);
            jdbc.execute("SET default_transaction_read_only = on");
            transactions.begin(pool).close();
            assertThat(jdbc.queryForMap("SELECT pg_backend_pid()")).isNotEqualTo(backend);
        }
    }

    @Test
    void workersTakeTurnsAndLeaveNoTimeoutBehind(Stack stack) throws SQLException {
        try (var pool = new HikariDataSource()) {
            pool.setJdbcUrl(stack.jdbcUrl());
            pool.setMaximumPoolSize(1);
            var spring = new SpringTransactions(pool, new DataSourceTransactionManager(pool));
            var share = new PoolShare(Map.of("commands", 1, "mail", 1), 1);
            var bounded = new BoundedTransactions(spring, share, Duration.ofMillis(100));
            for (int turn = 0; turn < 2; turn++) {
                // No statement runs, so the short timeout cannot expire.
                try (var transaction = bounded.begin(pool)) {
                    assertThat(transaction.connection().getNetworkTimeout()).isEqualTo(100);
                    assertThatThrownBy(() -> bounded.begin(pool))
                            .isInstanceOf(SQLTransientException.class)
                            .hasMessageContaining("share");
                }
            }
            try (var connection = pool.getConnection()) {
                assertThat(connection.getNetworkTimeout()).isZero();
            }
        }
    }

    private static String source(Stack stack) {
        return "source: {host: 127.0.0.1, port: %s, database: %s, user: postgres}"
                .formatted(stack.postgres().port(), stack.database());
    }

    private ApplicationContextRunner application(Stack stack, String source) throws Exception {
        TailraceTemplateTest.migrate(stack);
        Path file = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                topics: {replication: 1, min-insync-replicas: 1, partitions: 1}
                kafka: {bootstrap-servers: 'kafka.invalid:9092', properties: {security.protocol: SSL}}
                %s""".formatted(stack.namespace(), source));
        KafkaConnectionDetails kafka = () -> List.of(stack.bootstrapServers());
        return AutoConfigurationTest.BOOT
                .withBean(KafkaConnectionDetails.class, () -> kafka)
                .withBean(
                        CommandHandler.class, () -> CommandHandler.of("ship", String.class, (_, _) -> Result.success()))
                .withPropertyValues(
                        "tailrace.config=" + file,
                        "spring.datasource.url=" + stack.jdbcUrl(),
                        "spring.datasource.hikari.minimum-idle=1");
    }
}

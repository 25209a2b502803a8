package io.tailrace.spring.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.tailrace.localservers.EmbeddedPostgres;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.context.TestContextManager;

@Tag("servers")
@Tag("long")
class PipelineAnnotationTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Spring's JUnit extension needs a newer JUnit than this build has, so the test loads the context itself. */
    @TailracePipelineTest(
            classes = Shop.class,
            properties = {
                "tailrace.config=classpath:production.yml",
                "tailrace.parts=engine,router,executor",
                "tailrace.router.routes.rules[0].pattern=sales.*",
                "tailrace.router.routes.rules[0].topic=orders",
                "spring.datasource.url=${UNSET_URL}",
                "spring.kafka.consumer.bootstrap-servers=127.0.0.1:1"
            })
    static class Annotated {}

    @TailracePipelineTest(
            classes = {Shop.class, OwnPool.class},
            properties = "tailrace.migrate=true")
    static class WithOwnPool {}

    static class OwnPool {
        static String url = "";

        @Bean
        HikariDataSource orders() {
            var pool = new HikariDataSource();
            pool.setJdbcUrl(url);
            return pool;
        }
    }

    @Test
    void refusesAPoolOfAnotherDatabaseBeforeItIsMigrated() {
        try (EmbeddedPostgres staging = EmbeddedPostgres.builder().start()) {
            OwnPool.url = staging.jdbcUrl();
            Throwable refusal =
                    catchThrowable(new TestContextManager(WithOwnPool.class).getTestContext()::getApplicationContext);

            var jdbc = new JdbcTemplate(new DriverManagerDataSource(staging.jdbcUrl()));
            assertThat(jdbc.queryForList("TABLE pg_replication_slots")).isEmpty();
            assertThat(jdbc.queryForList("TABLE pg_stat_user_tables")).isEmpty();
            assertThat(refusal).rootCause().hasMessageContainingAll("the bean orders", "${spring.datasource.url}");
        }
    }

    @Test
    void deliversByTheApplicationsSettingsOnServersThatEndWithTheContext() {
        ApplicationContext loaded =
                new TestContextManager(Annotated.class).getTestContext().getApplicationContext();
        String data;
        try (var context = (ConfigurableApplicationContext) loaded) {
            Shop.place(context, 7);

            await().atMost(TIMEOUT)
                    .until(() -> context.getBean(Shop.class).invoiced.contains(7L));
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            assertThat(jdbc.queryForList("TABLE queue.outbox")).hasSize(1);
            // A DataSource of the application's own needs only the URL and the user.
            String url = context.getEnvironment().getRequiredProperty("spring.datasource.url");
            new JdbcTemplate(new DriverManagerDataSource(url, "postgres", "")).execute("SELECT 1");
            var stranger = new DriverManagerDataSource(url.replaceFirst("\\?.*", ""), "postgres", "postgres");
            assertThat(catchThrowable(stranger::getConnection)).hasMessageContaining("password authentication failed");
            String kafka = context.getEnvironment().getRequiredProperty("spring.kafka.consumer.bootstrap-servers");
            Map<String, Object> settings =
                    Map.of("bootstrap.servers", kafka, "group.id", "own", "auto.offset.reset", "earliest");
            try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of("orders"));
                assertThat(consumer.poll(TIMEOUT)).hasSize(1);
            }
            data = String.valueOf(jdbc.queryForMap("SHOW data_directory").get("data_directory"));
            assertThat(Path.of(data)).exists();
        }
        assertThat(Path.of(data)).doesNotExist();
    }
}

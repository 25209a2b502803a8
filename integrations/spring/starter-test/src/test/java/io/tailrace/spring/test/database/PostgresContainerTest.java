package io.tailrace.spring.test.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Command;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.spring.TailraceTemplate;
import io.tailrace.spring.test.TailraceTest;
import io.tailrace.testing.Run;
import io.tailrace.testing.TailraceTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestPropertySource;
import org.testcontainers.postgresql.PostgreSQLContainer;

/** Runs an application's test on its own {@link PostgreSQLContainer}, with the image's default settings. */
@Tag("servers")
@Tag("containers")
class PostgresContainerTest {

    @Test
    void migratesTheContainerAndRunsHandlersInIt() throws Exception {
        try (PostgreSQLContainer postgres = Invoicing.postgres) {
            SpringTests.run(Invoicing.class, "invoicesAnOrder");
        }
    }

    @TailraceTest
    @ContextConfiguration(classes = Shop.class)
    // The application.yml of these tests requires TLS, which the image does not offer.
    @TestPropertySource(properties = "spring.datasource.hikari.data-source-properties.sslmode=disable")
    static class Invoicing {
        @ServiceConnection
        static final PostgreSQLContainer postgres = new PostgreSQLContainer("postgres:18");

        @Autowired
        TailraceTemplate template;

        @Autowired
        TailraceTesting tailrace;

        @Autowired
        JdbcTemplate jdbc;

        @DirtiesContext
        void invoicesAnOrder() throws Exception {
            template.schedule(Command.of("billing.invoice").json("7"));

            assertThat(tailrace.drain().only().outcome()).isEqualTo(Run.Outcome.COMPLETED);
            assertThat(jdbc.queryForList("TABLE north.invoice", Integer.class)).containsExactly(7);
            assertThat(jdbc.queryForObject("SHOW wal_level", String.class)).isEqualTo("replica");
            // The application's migration has written this row.
            var inside = postgres.execInContainer("psql", "-U", postgres.getUsername(), "-c", "TABLE tailrace.outbox");
            assertThat(inside.getStdout()).contains("shop.opened");
        }
    }

    @EnableAutoConfiguration(
            excludeName = "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration")
    static class Shop {
        @Bean
        CommandHandler invoice(JdbcTemplate jdbc) {
            return CommandHandler.of("billing.invoice", Integer.class, (order, _) -> {
                jdbc.update("INSERT INTO north.invoice VALUES (?)", order);
                return Result.success();
            });
        }
    }
}

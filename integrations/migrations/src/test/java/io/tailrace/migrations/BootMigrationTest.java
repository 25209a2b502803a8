package io.tailrace.migrations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Event;
import io.tailrace.spring.TailraceDatabase;
import io.tailrace.spring.TailraceTemplate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Logger;
import javax.sql.DataSource;
import liquibase.integration.spring.SpringLiquibase;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.callback.BaseCallback;
import org.flywaydb.core.api.callback.Callback;
import org.flywaydb.core.api.callback.Context;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.flyway.autoconfigure.FlywayConfigurationCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The order of the migration among the beans of an application that only publishes. */
@RealParts
@Tag("long")
class BootMigrationTest {
    @EnableAutoConfiguration
    static class OwnFlyway {
        @Bean(initMethod = "migrate")
        Flyway flyway(Environment environment) {
            return Flyway.configure()
                    .dataSource(
                            environment.getRequiredProperty("spring.datasource.url"),
                            environment.getRequiredProperty("spring.flyway.user"),
                            Shop.PASSWORD)
                    .callbacks(new FlywayCallback())
                    .placeholders(Map.of(
                            "outbox_schema",
                            "tailrace",
                            "tailrace_namespace",
                            environment.getRequiredProperty("tailrace.namespace")))
                    .load();
        }
    }

    static class OwnDatabase extends Shop.Application {
        @Bean
        TailraceDatabase database(DataSource dataSource, JdbcTransactionManager manager) {
            return new TailraceDatabase(dataSource, manager);
        }
    }

    /** Publishes while the context is refreshed. */
    static class EarlyWriter extends OwnFlyway {
        @Bean
        @Lazy(false)
        InitializingBean writer(TailraceTemplate tailrace, TransactionTemplate transactions) {
            return () -> transactions.executeWithoutResult(_ -> tailrace.publish(Event.of("shop.started")));
        }
    }

    @EnableAutoConfiguration
    static class CallbackWithTemplate {
        @Bean
        JdbcTransactionManager transactionManager(DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }

        @Bean
        Callback callback(TailraceTemplate unused) {
            return new BaseCallback() {
                @Override
                public void handle(org.flywaydb.core.api.callback.Event event, Context context) {}
            };
        }
    }

    @Test
    void callbackMayInjectTheTemplateIfAnOperatorMigrates(Stack stack) throws Exception {
        ClassLoader original = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(new ClassLoader(original) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.equals(ToolSettings.class.getName())) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        });
        try (var context = new Shop(stack)
                .start(
                        CallbackWithTemplate.class,
                        "tailrace.migrate=false",
                        "spring.flyway.enabled=true",
                        "spring.flyway.locations=none")) {
            assertThat(context.getBean(Flyway.class).getConfiguration().getCallbacks())
                    .contains(context.getBean(Callback.class));
        } finally {
            Thread.currentThread().setContextClassLoader(original);
        }
    }

    static class ReplacedCallbacks extends Shop.Application {
        @Bean
        FlywayConfigurationCustomizer customizer() {
            return flyway -> flyway.callbacks(new Callback[0]);
        }
    }

    @Test
    void migratesFirstAlthoughACustomizerReplacesTheCallbacks(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        shop.start(ReplacedCallbacks.class, "spring.flyway.enabled=true").close();
        assertThat(shop.captured()).containsExactly("shop.migrated");
    }

    @Test
    void liquibaseNeverDropsTailracesTables(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        shop.settings.put("outbox_schema", "public");
        String[] dropFirst = {"spring.liquibase.enabled=true", "spring.liquibase.drop-first=true"};
        shop.start(Shop.Application.class, dropFirst).close();

        assertThatThrownBy(() -> shop.start(Shop.Application.class, dropFirst).close())
                .hasStackTraceContaining("would drop Tailrace's tables");
        assertThat(shop.query("SELECT event_name FROM public.outbox")).containsExactly("shop.migrated");
    }

    static class IdleLiquibase extends Shop.Application {
        @Bean
        SpringLiquibase liquibase(Environment environment) {
            var tool = new SpringLiquibase();
            tool.setDataSource(new DriverManagerDataSource(
                    environment.getRequiredProperty("spring.datasource.url"), "absent", ""));
            tool.setShouldRun(false);
            return tool;
        }
    }

    @Test
    void doesNotUseTheLoginOfALiquibaseThatIsSwitchedOff(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        shop.start(IdleLiquibase.class, "spring.datasource.username=" + shop.owner)
                .close();
        assertThat(shop.query("SELECT namespace FROM tailrace.source")).containsExactly(stack.namespace());
    }

    @Test
    void migratesBeforeBootsScripts(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        shop.start(
                        Shop.Application.class,
                        "spring.datasource.username=" + shop.owner,
                        "spring.sql.init.mode=always",
                        "spring.sql.init.schema-locations=classpath:db/script.sql")
                .close();
        assertThat(shop.captured()).containsExactly("shop.scripted");
    }

    @Test
    void templateWaitsForALazyFlyway(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        shop.start(EarlyWriter.class, "tailrace.migrate=false", "spring.datasource.username=" + shop.owner)
                .close();
        assertThat(shop.captured()).containsExactly("shop.migrated", "shop.started");
    }

    @Test
    void leavesAnotherDatabaseOfFlywayAlone(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        String other = stack.anotherDatabase("other");
        stack.execute("ALTER DATABASE %s OWNER TO %s".formatted(other, shop.owner));
        shop.start(
                        Shop.Application.class,
                        "spring.datasource.username=" + shop.owner,
                        "spring.flyway.enabled=true",
                        "spring.flyway.locations=none",
                        "spring.flyway.url=" + shop.url().replace(stack.database(), other))
                .close();
        assertThat(shop.query("SELECT database FROM pg_replication_slots WHERE database IN (current_database(), '%s')"
                        .formatted(other)))
                .containsExactly(stack.database());
    }

    @Test
    void ownDatabaseBeanCausesNoCycle(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        shop.start(
                        OwnDatabase.class,
                        "spring.datasource.username=" + shop.owner,
                        "spring.flyway.enabled=true",
                        "spring.flyway.locations=none")
                .close();
        assertThat(shop.query("SELECT namespace FROM tailrace.source")).containsExactly(stack.namespace());
    }

    @Test
    void logsAMissingSchema(Stack stack) throws Exception {
        Shop shop = new Shop(stack);
        List<String> lines = new ArrayList<>();
        Logger log = Logger.getLogger("io.tailrace.spring.SpringMigration");
        log.setFilter(line -> lines.add(line.getMessage()));
        try {
            shop.start(Shop.Application.class, "tailrace.migrate=false").close();
            assertThat(lines).singleElement().asString().contains("tailrace.migrate=true", "db migrate", "Flyway");
            shop.start(OwnFlyway.class, "tailrace.migrate=false").close();
            assertThat(lines).hasSize(1);
        } finally {
            log.setFilter(null);
        }
    }
}

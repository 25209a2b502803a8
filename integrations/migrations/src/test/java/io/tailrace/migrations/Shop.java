package io.tailrace.migrations;

import io.tailrace.contract.name.Namespace;
import io.tailrace.schema.Ownership;
import io.tailrace.spring.TailraceTemplate;
import io.tailrace.testkit.Stack;
import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import liquibase.Liquibase;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.ClassLoaderResourceAccessor;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** An application with a role for migrations and one for requests. Its first migration publishes an event. */
final class Shop {
    enum Way {
        FLYWAY,
        LIQUIBASE,
        BOOT_FLYWAY,
        BOOT_LIQUIBASE
    }

    /** This module's class path is that of the starter without the executor. */
    @EnableAutoConfiguration
    static class Application {
        /** Waits for the migrations, as JPA's manager does. */
        @Bean
        @DependsOnDatabaseInitialization
        JdbcTransactionManager transactionManager(DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }
    }

    static final String PASSWORD = "secret";

    static {
        System.setProperty("liquibase.analytics.enabled", "false");
        System.setProperty("liquibase.changelogLockPollRate", "1");
    }

    final String owner;
    final String app;
    final Ownership ownership;

    /** The placeholders or parameters of the tool. */
    final Map<String, String> settings = new HashMap<>();

    private final Stack stack;

    Shop(Stack stack) throws SQLException {
        this.stack = stack;
        owner = stack.namespace() + "_owner";
        app = stack.namespace() + "_app";
        ownership = Ownership.of(new Namespace(stack.namespace()), stack.database());
        stack.execute(
                "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s'".formatted(owner, PASSWORD),
                "CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(app, PASSWORD),
                "ALTER DATABASE %s OWNER TO %s".formatted(stack.database(), owner));
        settings.putAll(
                Map.of("outbox_schema", "tailrace", "tailrace_namespace", stack.namespace(), "tailrace_grant_to", app));
    }

    void migrate(Way way) throws Exception {
        switch (way) {
            case FLYWAY -> flyway().load().migrate();
            case LIQUIBASE -> {
                try (Liquibase liquibase = liquibase()) {
                    liquibase.update();
                }
            }
            case BOOT_FLYWAY ->
                start(Application.class, "spring.flyway.enabled=true").close();
            case BOOT_LIQUIBASE ->
                start(Application.class, "spring.liquibase.enabled=true").close();
        }
    }

    FluentConfiguration flyway() {
        return Flyway.configure()
                .dataSource(dataSource(owner))
                .callbacks("io.tailrace.migrations.FlywayCallback")
                .placeholders(settings);
    }

    /** Uses a class loader of its own, because Liquibase keeps the state of a run in static fields. */
    void migrateWithAnotherLiquibase() throws Exception {
        List<URL> path = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            path.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader loader =
                        new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
                Connection connection = dataSource(owner).getConnection()) {
            Thread.currentThread().setContextClassLoader(loader);
            Method create =
                    loader.loadClass(Shop.class.getName()).getDeclaredMethod("liquibase", Connection.class, Map.class);
            create.setAccessible(true);
            create.getReturnType().getMethod("update").invoke(create.invoke(null, connection, settings));
        }
    }

    Liquibase liquibase() throws Exception {
        return liquibase(dataSource(owner).getConnection(), settings);
    }

    private static Liquibase liquibase(Connection connection, Map<String, String> settings) throws Exception {
        Liquibase liquibase = new Liquibase(
                "db/changelog/with-tailrace.yaml", new ClassLoaderResourceAccessor(), new JdbcConnection(connection));
        settings.forEach(liquibase::setChangeLogParameter);
        return liquibase;
    }

    /** Starts lazily, and then asks for the template. */
    ConfigurableApplicationContext start(Class<?> application, String... properties) {
        ConfigurableApplicationContext context = new SpringApplicationBuilder(application)
                .lazyInitialization(true)
                .registerShutdownHook(false)
                .properties(
                        "tailrace.migrate=true",
                        "tailrace.namespace=" + stack.namespace(),
                        "tailrace.source.tables.schema=" + settings.get("outbox_schema"),
                        "spring.main.banner-mode=off",
                        "spring.datasource.url=" + url(),
                        "spring.datasource.username=" + app,
                        "spring.datasource.password=" + PASSWORD,
                        "spring.datasource.hikari.auto-commit=false",
                        "spring.datasource.hikari.minimum-idle=0",
                        "spring.flyway.enabled=false",
                        "spring.flyway.user=" + owner,
                        "spring.flyway.password=" + PASSWORD,
                        "spring.flyway.placeholders.outbox_schema=" + settings.get("outbox_schema"),
                        "spring.liquibase.enabled=false",
                        "spring.liquibase.user=" + owner,
                        "spring.liquibase.password=" + PASSWORD,
                        "spring.liquibase.change-log=db/changelog/orders.yaml",
                        "spring.liquibase.parameters.outbox_schema=" + settings.get("outbox_schema"))
                .properties(properties)
                .run();
        context.getBean(TailraceTemplate.class);
        return context;
    }

    String url() {
        return stack.jdbcUrl().replaceFirst("\\?.*", "");
    }

    DataSource dataSource(String role) {
        return new DriverManagerDataSource(url(), role, PASSWORD);
    }

    JdbcTemplate as(String role) {
        return new JdbcTemplate(dataSource(role));
    }

    List<String> query(String sql) {
        return as(owner).query(sql, (row, _) -> row.getString(1));
    }

    /** Returns the names of the events that an engine would read from the slot. */
    List<String> captured() throws SQLException {
        // A commit may be asynchronous, and only flushed WAL is decoded.
        stack.execute("SET synchronous_commit = on", "CREATE TABLE flushed (); DROP TABLE flushed");
        return query("""
                SELECT (regexp_matches(encode(data, 'escape'), 'shop\\.[a-z]+ed'))[1]
                FROM pg_logical_slot_peek_binary_changes('%s', NULL, NULL, 'proto_version', '1', 'publication_names', '%s')""".formatted(ownership.slot(), ownership.publication()));
    }
}

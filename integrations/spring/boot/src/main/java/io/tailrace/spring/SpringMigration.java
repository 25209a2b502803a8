package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.schema.Logins;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import io.tailrace.spring.settings.SpringSettings;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.StringUtils;

/**
 * Runs the {@link SchemaUpdate} of a Spring application. It looks its beans up late and never needs the transaction
 * manager, because JPA's manager waits for the migrations. Thread-safe.
 */
final class SpringMigration {
    private static final System.Logger LOG = System.getLogger(SpringMigration.class.getName());

    private final ConfigurableApplicationContext context;
    private volatile boolean done;

    SpringMigration(ConfigurableApplicationContext context) {
        this.context = context;
    }

    /** An application's own {@link TailraceDatabase} reveals its data source only together with the manager. */
    static boolean canRunEarly(BeanFactory beans) {
        return beans.containsBean(DatabaseChoice.DEFAULT_BEAN);
    }

    /** Migrates as the application's role, unless a tool has migrated. */
    void runUnlessDone() {
        if (done) {
            return;
        }
        SchemaUpdate update = newUpdate();
        try (Connection connection = DatabaseChoice.dataSource(context).getConnection()) {
            requireSource(connection);
            update.run(connection);
        } catch (SQLException e) {
            throw refusal(e);
        }
    }

    /** Migrates as a tool's role, and grants to the application's. Does nothing if the tool has another database. */
    void runForTool(DataSource tool, Connection connection) {
        if (!canRunEarly(context)) {
            return;
        }
        SchemaUpdate update = newUpdate();
        DataSource application = DatabaseChoice.dataSource(context);
        try {
            if (!application.equals(tool)) {
                try (Connection own = application.getConnection()) {
                    if (!Logins.isSameDatabase(own, connection)) {
                        return;
                    }
                    String role = Logins.role(own);
                    if (!role.equals(Logins.role(connection))) {
                        grant(update, role);
                    }
                }
            }
            requireSource(connection);
            update.run(connection);
            done = true;
        } catch (SQLException e) {
            throw refusal(e);
        }
    }

    /**
     * Refuses to let Liquibase drop installed tables. It would leave their functions and slot, over which nothing installs.
     *
     * @param schema null for the connection's
     */
    void refuseDrop(DataSource tool, @Nullable String schema) {
        if (!canRunEarly(context)) {
            return;
        }
        TableNames tables = tables();
        try (Connection connection = tool.getConnection()) {
            if (connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")
                    && tables.schema().equals(StringUtils.hasText(schema) ? schema : connection.getSchema())
                    && SchemaUpdate.hasFunctions(connection, tables, Scope.ALL)) {
                throw new StartRefused(
                        ("spring.liquibase.drop-first would drop Tailrace's tables in schema %s, but not its functions and its slot:"
                                        + " turn it off, or start on a new database with another tailrace.source.tables.schema")
                                .formatted(tables.schema()));
            }
        } catch (SQLException e) {
            throw refusal(e);
        }
    }

    /** The executor would refuse such a pool too, but only when a slot is left in its database. */
    private void requireSource(Connection migrated) {
        if (!runsExecutor() || !context.containsBean("tailraceConfigLoader")) {
            return;
        }
        SourceConfig source = context.getBean(TailraceConfig.class).sources().getFirst();
        try (Connection configured =
                Sessions.of(source, SessionPurpose.OPERATOR).open()) {
            if (!Logins.isSameDatabase(configured, migrated)) {
                throw new StartRefused(
                        ("nothing was migrated, because the DataSource does not connect to the source database %s on %s:%s:"
                                        + " correct its URL, or remove the source's address from Tailrace's settings")
                                .formatted(source.database(), source.host(), source.port()));
            }
        } catch (SQLException e) {
            // The application's migrations may still have to create the source's role.
            LOG.log(System.Logger.Level.DEBUG, "The source could not be compared with the DataSource", e);
        }
    }

    /** Without the runtime, tailrace.parts keeps its default but nothing runs. */
    private boolean runsExecutor() {
        return context.getBeanProvider(TailraceConfig.class).getIfAvailable() != null
                && context.getBean(TailraceProperties.class).parts().contains(TailraceProperties.Part.EXECUTOR);
    }

    private void grant(SchemaUpdate update, String role) {
        if (runsExecutor()) {
            update.grantExecutorTo(role);
        } else {
            update.grantTo(role);
        }
    }

    /** Only logs, because an application that merely publishes may start before its database or its migration. */
    void reportMissingSchema() {
        TableNames tables = tables();
        try (Connection connection = DatabaseChoice.dataSource(context).getConnection()) {
            if (!SchemaUpdate.hasFunctions(connection, tables, Scope.ALL)) {
                LOG.log(
                        System.Logger.Level.ERROR,
                        "Tailrace's tables in schema %s are missing or older than this release, so writes can fail: %s"
                                .formatted(tables.schema(), StartRefused.MIGRATION_ADVICE));
            }
        } catch (SQLException | RuntimeException e) {
            LOG.log(System.Logger.Level.DEBUG, "Tailrace's schema could not be checked", e);
        }
    }

    private TableNames tables() {
        return context.getBeanProvider(TailraceConfig.class)
                .getIfAvailable(() -> new SpringSettings(context.getEnvironment()).forClient())
                .sources()
                .getFirst()
                .tables();
    }

    private SchemaUpdate newUpdate() {
        TailraceConfig config = context.getBeanProvider(TailraceConfig.class).getIfAvailable();
        // By name, because its class needs the runtime.
        if (context.containsBean("tailraceConfigLoader")) {
            context.getBean(ConfigLoader.class).checkUnlessLoaded();
        }
        SchemaUpdate update = config == null
                ? withoutRuntime()
                : SchemaUpdate.of(config.eachSource().getFirst());
        return context.getBeanProvider(TailraceMigrationAutoConfiguration.WithoutSlot.class)
                                .getIfAvailable()
                        == null
                ? update
                : update.withoutSlot();
    }

    private SchemaUpdate withoutRuntime() {
        Binder binder = Binder.get(context.getEnvironment());
        TableNames tables = tables();
        String namespace = binder.bind("tailrace.namespace", String.class)
                .orElseThrow(
                        () -> new StartRefused(
                                "tailrace.migrate needs tailrace.namespace, which names the slot: set it to the namespace of the engine"));
        SchemaUpdate update = SchemaUpdate.of(namespace).tables(tables);
        binder.bind("tailrace.sources[0].name", String.class).ifBound(update::source);
        binder.bind("tailrace.source.name", String.class).ifBound(update::source);
        return update;
    }

    private static StartRefused refusal(SQLException cause) {
        StartRefused refusal =
                new StartRefused("tailrace.migrate is true, but the migration failed: " + cause.getMessage());
        refusal.initCause(cause);
        return refusal;
    }
}

package io.tailrace.migrations;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import liquibase.Scope;
import liquibase.change.CheckSum;
import liquibase.change.custom.CustomChangeChecksum;
import liquibase.change.custom.CustomTaskChange;
import liquibase.database.Database;
import liquibase.database.jvm.JdbcConnection;
import liquibase.exception.CustomChangeException;
import liquibase.exception.ValidationErrors;
import liquibase.executor.ExecutorService;
import liquibase.resource.ResourceAccessor;

/**
 * The change in {@code io/tailrace/migrations/changelog.xml}, which installs or upgrades Tailrace's schema. Public for
 * Liquibase only, which passes the changelog's parameters to the setters. Not thread-safe.
 */
public final class LiquibaseChange implements CustomTaskChange, CustomChangeChecksum {
    private final Map<String, String> parameters = new HashMap<>();

    @Override
    public void execute(Database database) throws CustomChangeException {
        // Liquibase calls this also when it only prints SQL, and that SQL would record the change as done.
        if (!Scope.getCurrentScope()
                        .getSingleton(ExecutorService.class)
                        .getExecutor("jdbc", database)
                        .updatesDatabase()
                || !(database.getConnection() instanceof JdbcConnection connection)) {
            throw new CustomChangeException(
                    "Tailrace's migration cannot be printed as SQL. Fix: run update, or leave it out with --label-filter='!tailrace'");
        }
        try {
            new ToolSettings(parameters).toUpdate("changelog parameter").run(connection.getUnderlyingConnection());
        } catch (SQLException e) {
            throw new CustomChangeException("Tailrace's schema could not be migrated: " + e.getMessage(), e);
        }
    }

    /** Liquibase runs the change again when this differs. */
    @Override
    public CheckSum generateChecksum() {
        return CheckSum.compute(new ToolSettings(parameters).fingerprint());
    }

    @Override
    public String getConfirmationMessage() {
        return "Tailrace's schema is up to date";
    }

    @Override
    public void setUp() {}

    @Override
    public void setFileOpener(ResourceAccessor resources) {}

    @Override
    public ValidationErrors validate(Database database) {
        return new ValidationErrors();
    }

    public void setNamespace(String value) {
        set("namespace", value);
    }

    public void setSource(String value) {
        set("source", value);
    }

    public void setSchema(String value) {
        set("schema", value);
    }

    public void setOutbox(String value) {
        set("outbox", value);
    }

    public void setInternalCommand(String value) {
        set("internal_command", value);
    }

    public void setOnly(String value) {
        set("only", value);
    }

    public void setGrantInsertTo(String value) {
        set("grant_insert_to", value);
    }

    public void setGrantTo(String value) {
        set("grant_to", value);
    }

    public void setGrantExecutorTo(String value) {
        set("grant_executor_to", value);
    }

    private void set(String name, String value) {
        parameters.put(ToolSettings.PREFIX + name, value);
    }
}

package io.tailrace.migrations;

import java.sql.SQLException;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.callback.Callback;
import org.flywaydb.core.api.callback.Context;
import org.flywaydb.core.api.callback.Event;

/**
 * Installs or upgrades Tailrace's schema at each {@code flyway migrate}, before the application's migrations. It reads
 * the placeholders {@code tailrace_*}. Stateless.
 *
 * <p>In Spring Boot, set {@code tailrace.migrate} instead.
 */
public final class FlywayCallback implements Callback {

    /** At this event, Flyway has created its history table and does not yet hold its lock. */
    @Override
    public boolean supports(Event event, Context context) {
        return event == Event.BEFORE_MIGRATE;
    }

    /** A slot cannot be created in a transaction that has written. */
    @Override
    public boolean canHandleInTransaction(Event event, Context context) {
        return false;
    }

    @Override
    public void handle(Event event, Context context) {
        try {
            new ToolSettings(context.getConfiguration().getPlaceholders())
                    .toUpdate("placeholder")
                    .run(context.getConnection());
        } catch (SQLException e) {
            throw new FlywayException("Tailrace's schema could not be migrated: " + e.getMessage(), e);
        }
    }

    @Override
    public String getCallbackName() {
        return "Tailrace";
    }
}

package io.tailrace.schema;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Finds the logins whose {@code pg_dump} a migration breaks by adding tables, and says what to grant them.
 *
 * @param roles the ids of the logins that could dump the database before the migration, as an array literal
 */
record Backups(String roles) {

    private static final String SETTING = "'tailrace.backup_roles'";

    static Backups read(Connection connection) throws SQLException {
        return new Backups(
                SchemaJdbc.first(connection, SqlTemplate.readResource("backup_roles.sql"), row -> row.getString(1))
                        .orElseThrow());
    }

    /** Returns a line for each of the logins that can no longer dump the database. */
    List<String> advice(Connection connection, SqlTemplate template) throws SQLException {
        return SchemaJdbc.list(
                connection, withQueries(template, "?").fill("${backup_advice}"), row -> row.getString(1), roles);
    }

    /**
     * Adds the placeholders {@code backup_roles} and {@code backup_advice}.
     *
     * @param formerRoles an SQL expression for the result of the first query before the migration
     */
    static SqlTemplate withQueries(SqlTemplate template, String formerRoles) {
        SqlTemplate withRoles = template.with("backup_roles", SqlTemplate.readResource("backup_roles.sql"))
                .with("former_backup_roles", formerRoles);
        return withRoles.with("backup_advice", withRoles.fillResource("backup_advice.sql"));
    }

    /** The statement for the start of a psql script. It remembers the logins in the session. */
    static String readScript() {
        return "DO $sql$ BEGIN PERFORM pg_catalog.set_config(%s, (\n%s)::text, false); END $sql$;\n\n"
                .formatted(SETTING, SqlTemplate.readResource("backup_roles.sql"));
    }

    /** The statement for the end of that script. A pooler may have changed the session, which then gives no advice. */
    static String adviceScript(SqlTemplate template) {
        return withQueries(template, "nullif(pg_catalog.current_setting(%s, true), '')".formatted(SETTING))
                .fill("""
                        DO $sql$
                        DECLARE
                            advice text;
                        BEGIN
                            FOR advice IN
                        ${backup_advice}    LOOP
                                RAISE WARNING '%', advice;
                            END LOOP;
                        END
                        $sql$;
                        """);
    }
}

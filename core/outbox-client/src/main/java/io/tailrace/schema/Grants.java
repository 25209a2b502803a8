package io.tailrace.schema;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The database roles to which a migration grants INSERT, EXECUTE and the insert views. They cannot read rows.
 *
 * <p>The insert views are created only with the grants or the tables alone, because views block changes of column types.
 *
 * @param applications roles that insert rows and may also write the inbox of any subscription
 * @param writers roles that only insert rows; their inbox privileges are revoked
 */
public record Grants(List<String> applications, List<String> writers) {

    public static final Grants NONE = new Grants(List.of(), List.of());

    private static final String UNDEFINED_OBJECT = "42704";

    private static final String ON_VIEWS =
            "GRANT INSERT, SELECT ON ${schema}.outbox_insert, ${schema}.internal_command_insert TO ${role};\n";

    public Grants {
        applications = List.copyOf(applications);
        writers = List.copyOf(writers);
    }

    /**
     * Fails as the grants would, but before a migration has created a slot.
     *
     * @throws SQLException naming each role that does not exist
     */
    public void requireRoles(Connection connection) throws SQLException {
        List<String> missing = new ArrayList<>();
        for (String role : Stream.concat(applications.stream(), writers.stream())
                .distinct()
                .toList()) {
            if (!role.equals("public")
                    && !SchemaJdbc.exists(
                            connection, "SELECT FROM pg_catalog.pg_roles WHERE rolname = ?::name", role)) {
                missing.add("role \"%s\" does not exist".formatted(role));
            }
        }
        if (!missing.isEmpty()) {
            throw new SQLException(
                    String.join("; ", missing) + ". Nothing was changed. Fix: correct the name, or create the role",
                    UNDEFINED_OBJECT);
        }
    }

    /** Returns the grant statements by role, in order. */
    Map<String, String> sql(SqlTemplate template, Scope scope) {
        Map<String, String> byRole = new LinkedHashMap<>();
        applications.forEach(role -> byRole.put(role, sql(template.withRole(role), scope, "grants_inbox.sql")));
        writers.forEach(role -> byRole.put(role, sql(template.withRole(role), scope, "grants_writer.sql")));
        return byRole;
    }

    private static String sql(SqlTemplate template, Scope scope, String inboxFile) {
        return template.fillResource(inboxFile)
                + (scope == Scope.ALL
                        ? template.fillResource("grants_tables.sql")
                                + template.fillResource("insert_views.sql")
                                + template.fill(ON_VIEWS)
                        : "");
    }
}

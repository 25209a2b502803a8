package io.tailrace.schema;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Roles that are to use the tables. All of them get INSERT, EXECUTE and the insert views, and can read no row.
 *
 * @param applications insert rows and handle events: they may also write in the inbox, of any subscription
 * @param writers only insert rows; they lose the inbox if they had it
 */
public record Grants(List<String> applications, List<String> writers) {

    /** Nobody. */
    public static final Grants NONE = new Grants(List.of(), List.of());

    public Grants {
        applications = List.copyOf(applications);
        writers = List.copyOf(writers);
    }

    /** The SQL for each role, in order. */
    Map<String, String> sql(Template template, Scope scope) {
        Map<String, String> byRole = new LinkedHashMap<>();
        applications.forEach(role -> byRole.put(role, sql(template.withRole(role), scope, "grants_inbox.sql")));
        writers.forEach(role -> byRole.put(role, sql(template.withRole(role), scope, "grants_writer.sql")));
        return byRole;
    }

    private static String sql(Template template, Scope scope, String ofTheInbox) {
        return template.fillResource(ofTheInbox)
                + (scope == Scope.ALL
                        ? template.fillResource("grants_tables.sql") + template.fillResource("insert_views.sql")
                        : "");
    }
}

package io.tailrace.operations.erase;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.CopyGuard;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Checks before any change that every database can be erased from. */
final class Prerequisites {

    private static final List<String> FUNCTIONS =
            List.of("take_command", "request_cancel", "emit_control", "emit_event_due", "write_control");

    private static final String IS_TRIGGER_BROKEN =
            "SELECT EXISTS (SELECT FROM %s() WHERE trigger_name = 'tailrace_delete')";

    private static final String FIRES_NO_TRIGGERS = "SELECT current_setting('session_replication_role') = 'replica'";

    private static final String MISSING_GRANTS = """
            SELECT format('GRANT %s ON %s TO %I;', t.privilege, t.name::regclass, current_user)
            FROM unnest(?::text[], ?::text[]) AS t (privilege, name) WHERE NOT has_table_privilege(t.name, t.privilege)
            UNION ALL
            SELECT format('GRANT EXECUTE ON FUNCTION %s TO %I;', f::regproc::oid::regprocedure, current_user)
            FROM unnest(?::text[]) AS f WHERE NOT has_function_privilege(f::regproc::oid, 'EXECUTE')""";

    private Prerequisites() {}

    /** Returns a sentence for each one that is not met. */
    static List<String> missing(TailraceConfig config) {
        List<String> problems = new ArrayList<>();
        CopyGuard.doubt(config).ifPresent(problems::add);
        for (SourceConfig source : config.sources()) {
            problems.addAll(new OperatorDatabase(source)
                    .call("checking schema and rights", connection -> missing(connection, source)));
        }
        return problems;
    }

    private static List<String> missing(Connection connection, SourceConfig source) throws SQLException {
        TableNames tables = source.tables();
        String commands = tables.qualified(tables.internalCommand());
        String inbox = tables.qualified(TableNames.DELIVERY);
        if (Sql.isTrue(connection, IS_TRIGGER_BROKEN.formatted(tables.qualified("trigger_repairs")))) {
            return List.of("The schema in %s cannot free the keys of deleted commands. Run tailrace db migrate first."
                    .formatted(source.database()));
        }
        if (Sql.isTrue(connection, FIRES_NO_TRIGGERS)) {
            return List.of(
                    "This role fires no triggers in %s, so keys would stay blocked. Reset session_replication_role."
                            .formatted(source.database()));
        }
        String marks = tables.qualified(TableNames.ERASED_EVENT);
        List<String> privileges = List.of("DELETE", "UPDATE", "DELETE", "INSERT", "UPDATE", "INSERT", "UPDATE");
        List<String> on = List.of(tables.qualified(tables.outbox()), commands, commands, inbox, inbox, marks, marks);
        List<String> grants = Sql.list(
                connection,
                MISSING_GRANTS,
                row -> row.getString(1),
                privileges.toArray(String[]::new),
                on.toArray(String[]::new),
                FUNCTIONS.stream().map(tables::qualified).toArray(String[]::new));
        return grants.isEmpty()
                ? List.of()
                : List.of("This role lacks rights in %s. Run as the owner: %s"
                        .formatted(source.database(), String.join(" ", grants)));
    }
}

package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Warns if PUBLIC may call {@code pg_logical_emit_message} and unsigned messages are accepted, which lets any role forge
 * events and command changes.
 */
final class EmitPrivilegeCheck {

    /** Looks the function up by name, because its signatures differ between PostgreSQL versions. Parameter: the schema. */
    private static final String PUBLIC_EMIT_FUNCTIONS = """
            SELECT string_agg(f.oid::regprocedure::text, ', ' ORDER BY f.oid), (
                SELECT string_agg(DISTINCT quote_ident(r), ', ') FROM unnest(ARRAY[current_user::text,
                    (SELECT pg_get_userbyid(n.nspowner)::text FROM pg_namespace n WHERE n.nspname = ?)]) AS u (r))
            FROM pg_catalog.pg_proc f
            WHERE f.proname = 'pg_logical_emit_message' AND f.pronamespace = 'pg_catalog'::regnamespace
                AND has_function_privilege('public', f.oid, 'EXECUTE')
            HAVING count(*) > 0""";

    private EmitPrivilegeCheck() {}

    static Optional<String> notice(Connection connection, TableNames tables) throws SQLException {
        if (!UnsignedMessages.areAccepted(connection, tables)) {
            return Optional.empty();
        }
        return SchemaJdbc.first(
                connection,
                PUBLIC_EMIT_FUNCTIONS,
                row ->
                        ("unsigned messages are accepted and PUBLIC may call pg_logical_emit_message, so every role that can connect can write events and change "
                                        + "commands as any user and tenant. If no application calls that function itself, run tailrace db migrate"
                                        + " --unsigned-messages refuse. Otherwise run as a superuser in this database: REVOKE EXECUTE ON"
                                        + " FUNCTION %1$s FROM PUBLIC; GRANT EXECUTE ON FUNCTION %1$s TO %2$s; also grant it to any separate roles "
                                        + "of the engine, executors and operators")
                                .formatted(row.getString(1), row.getString(2)),
                tables.schema());
    }
}

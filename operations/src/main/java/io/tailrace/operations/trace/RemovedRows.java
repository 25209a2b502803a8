package io.tailrace.operations.trace;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;

/**
 * Recognizes erased events and deleted commands, of which Kafka still has copies. An erased command leaves the same trace as
 * any deleted one. A row that is in its table again has only reused the id.
 */
final class RemovedRows {

    private static final String HAS_MARKS =
            "SELECT coalesce(has_table_privilege(to_regclass(?)::oid, 'SELECT'), false)";

    private static final String HAS_TRACES =
            "SELECT coalesce(has_function_privilege(to_regprocedure(?)::oid, 'EXECUTE'), false)";

    private static final String IS_ERASED = """
            SELECT EXISTS (SELECT FROM %s WHERE id = ? AND (? OR NOT needs_key)) AND NOT EXISTS (SELECT FROM %s WHERE id = ?)""";

    private static final String IS_DELETED =
            "SELECT EXISTS (SELECT FROM %s(?)) AND NOT EXISTS (SELECT FROM %s WHERE id = ?)";

    private RemovedRows() {}

    /** False if the role may not read the traces. */
    static boolean contain(Connection connection, TableNames tables, UUID id, RowFacts row) throws SQLException {
        if (row.kind.equals(Topics.COMMANDS)) {
            String traces = tables.qualified("find_deleted");
            return Sql.isTrue(connection, HAS_TRACES, traces + "(uuid)")
                    && Sql.isTrue(
                            connection,
                            IS_DELETED.formatted(traces, tables.qualified(tables.internalCommand())),
                            id,
                            id);
        }
        String marks = tables.qualified(TableNames.ERASED_EVENT);
        boolean hasKey = row.header(HeaderName.CE_PARTITIONKEY).isPresent();
        return Sql.isTrue(connection, HAS_MARKS, marks)
                && Sql.isTrue(
                        connection, IS_ERASED.formatted(marks, tables.qualified(tables.outbox())), id, hasKey, id);
    }
}

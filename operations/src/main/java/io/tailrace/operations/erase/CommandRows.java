package io.tailrace.operations.erase;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.erase.Row.State;
import io.tailrace.postgres.Sql;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;

/** Finds and deletes the target's commands. The table's trigger frees their keys. */
record CommandRows(TableNames tables, ErasureTarget target) implements ChannelTable {

    static final String NAME = "command_name";

    private static final String COLUMNS = "id, command_name, ordering_key, tenant_id, " + Row.COLUMNS
            + ", date_part('epoch', greatest(run_at, created_at)) AS due";

    /** Tests the target again, because another row may have taken the id. */
    private static final String TAKE = """
            SELECT %s AS is_target, w.wanted, t.outcome, %s
            FROM unnest(?::uuid[]) AS w (wanted), %s(w.wanted) t, LATERAL (SELECT (t.command).*) c""";

    private record Found(Row row, double due) {}

    @Override
    public String channel() {
        return Topics.COMMANDS;
    }

    /** Returns the commands in the order in which they fall due. */
    List<Row> find(Connection connection, Predicate<UUID> slice, Progress progress) throws SQLException {
        Sql.RowMapper<Found> found = row -> new Found(read(row), row.getDouble("due"));
        return Statements.scan(connection, table(), NAME, COLUMNS, target, slice, progress, found).stream()
                .sorted(Comparator.comparingDouble(Found::due))
                .map(Found::row)
                .toList();
    }

    @Override
    public Map<UUID, Row> take(Connection connection, List<Row> rows) throws SQLException {
        Map<UUID, Row> asked = new HashMap<>();
        rows.forEach(row -> asked.put(row.id(), row));
        Map<UUID, Row> taken = new HashMap<>();
        String sql = TAKE.formatted(target.condition(NAME), Row.COLUMNS, tables.qualified("take_command"));
        Sql.RowMapper<Boolean> add = result -> {
            Row row = Objects.requireNonNull(asked.get(result.getObject("wanted", UUID.class)));
            if (result.getString("outcome").equals("RUNNING")) {
                taken.put(row.id(), row.with(State.BUSY, row.place()));
            } else if (result.getBoolean("is_target")) {
                taken.put(row.id(), row.with(Row.stateOf(result), Row.placeOf(result)));
            }
            return true;
        };
        Sql.list(connection, sql, add, target.parameters(ids(connection, rows)));

        // A running command must finish, or its successor would overlap it. But it need not be retried.
        List<Row> running =
                taken.values().stream().filter(row -> row.state() == State.BUSY).toList();
        if (!running.isEmpty()) {
            String cancel = "SELECT %s(id) FROM unnest(?::uuid[]) AS id".formatted(tables.qualified("request_cancel"));
            Sql.run(connection, cancel, ids(connection, running));
        }
        return taken;
    }

    @Override
    public void erase(Connection connection, List<Row> rows) throws SQLException {
        Sql.run(connection, "DELETE FROM %s WHERE id = ANY (?)".formatted(table()), ids(connection, rows));
    }

    private String table() {
        return tables.qualified(tables.internalCommand());
    }

    private static Array ids(Connection connection, List<Row> rows) throws SQLException {
        return Sql.array(connection, "uuid", rows, Row::id);
    }

    private static Row read(ResultSet row) throws SQLException {
        return new Row(
                row.getObject("id", UUID.class),
                row.getString("command_name").intern(),
                row.getString("ordering_key"),
                Objects.requireNonNullElse(row.getString("tenant_id"), "").intern(),
                Row.stateOf(row),
                Row.placeOf(row));
    }
}

package io.tailrace.operations.work;

import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The limits that the executors of one source have recorded in the database, at one moment. The operator's
 * configuration need not have them. Immutable.
 */
public final class LimitView {

    private static final String MAY_READ = """
            SELECT coalesce(has_function_privilege(to_regprocedure(?)::oid, 'EXECUTE')
                        AND has_function_privilege(to_regprocedure(?)::oid, 'EXECUTE'), false)""";

    private static final String BINDINGS = """
            SELECT name, array_agg(DISTINCT pattern) AS patterns, bool_or(tenant IS NULL) AS for_all,
                   array_remove(array_agg(DISTINCT tenant), NULL) AS tenants
            FROM %s WHERE subscription = ? GROUP BY name ORDER BY name""";

    /**
     * One limit.
     *
     * @param description such as {@code max-running 20, rate 5/s}
     * @param isBinding whether rows wait for it
     */
    public record Limit(String channel, String name, List<String> patterns, String description, boolean isBinding) {}

    private record Binding(String limit, List<String> patterns, boolean isForAllTenants, Set<String> tenants) {

        boolean covers(String name, String tenant) {
            return (isForAllTenants || tenants.contains(tenant))
                    && NamePattern.best(patterns, name).isPresent();
        }
    }

    private final List<Limit> limits;
    private final List<Binding> commandBindings;

    private LimitView(List<Limit> limits, List<Binding> commandBindings) {
        this.limits = List.copyOf(limits);
        this.commandBindings = commandBindings;
    }

    /** Finds no limits if the role may not call their functions. */
    public static LimitView read(Connection connection, TableNames tables) throws SQLException {
        String all = tables.qualified("list_limits") + "()";
        String binding = tables.qualified("binding_limits") + "()";
        if (!Sql.isTrue(connection, MAY_READ, all, binding)) {
            return new LimitView(List.of(), List.of());
        }
        List<Limit> limits = Sql.list(connection, "SELECT * FROM " + all, LimitView::mapLimit);
        return new LimitView(
                limits,
                limits.stream().anyMatch(Limit::isBinding)
                        ? Sql.list(connection, BINDINGS.formatted(binding), LimitView::mapBinding, Topics.COMMANDS)
                        : List.of());
    }

    /** Sorted by channel and name. */
    public List<Limit> all() {
        return limits;
    }

    public Optional<Limit> find(String channel, String name) {
        return limits.stream()
                .filter(limit -> limit.channel().equals(channel) && limit.name().equals(name))
                .findFirst();
    }

    /**
     * Returns the names of the limits for which a due command would have to wait.
     *
     * @param tenant empty for a command without one
     */
    public List<String> delaying(String commandName, String tenant) {
        return commandBindings.stream()
                .filter(binding -> binding.covers(commandName, tenant))
                .map(Binding::limit)
                .toList();
    }

    private static Limit mapLimit(ResultSet row) throws SQLException {
        return new Limit(
                row.getString("subscription"),
                row.getString("name"),
                texts(row, "patterns"),
                row.getString("description"),
                row.getBoolean("binding"));
    }

    private static Binding mapBinding(ResultSet row) throws SQLException {
        return new Binding(
                row.getString("name"),
                texts(row, "patterns"),
                row.getBoolean("for_all"),
                Set.copyOf(texts(row, "tenants")));
    }

    private static List<String> texts(ResultSet row, String column) throws SQLException {
        return List.of((String[]) row.getArray(column).getArray());
    }
}

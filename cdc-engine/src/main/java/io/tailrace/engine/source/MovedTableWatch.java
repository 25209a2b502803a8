package io.tailrace.engine.source;

import io.tailrace.contract.Health;
import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.moved.MovedTableCheck;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the result of the last {@link MovedTableCheck}. A problem makes the engine unready, but does not stop it, because
 * waiting would bring no missed row back. {@link SlotMonitor}'s thread polls; any thread may read.
 */
public final class MovedTableWatch {

    private static final Logger LOG = LoggerFactory.getLogger(MovedTableWatch.class);

    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    private final TableNames tables;
    private final String slot;

    private volatile Optional<List<String>> problems = Optional.empty();

    MovedTableWatch(TableNames tables, String slot) {
        this.tables = tables;
        this.slot = slot;
    }

    /** The number of tables with a problem; empty before the first check. */
    public OptionalInt count() {
        return problems.map(all -> OptionalInt.of(all.size())).orElse(OptionalInt.empty());
    }

    /** A standby stays available, so that an engine can still be replaced. */
    public Health addResult(Health health) {
        List<String> current = problems.orElse(List.of());
        return health.isReady() && !current.isEmpty()
                ? new Health(Health.State.WAITING, String.join("; ", current))
                : health;
    }

    void poll(Connection connection) throws SQLException {
        List<String> before = problems.orElse(List.of());
        List<String> current = check(connection);
        problems = Optional.of(current);
        current.stream()
                .filter(problem -> !before.contains(problem))
                .forEach(problem -> LOG.error("The {}. Other rows are still captured: slot={}", problem, slot));
        if (current.isEmpty() && !before.isEmpty()) {
            LOG.info("All moved tables are attached or retired: slot={}", slot);
        }
    }

    private List<String> check(Connection connection) throws SQLException {
        try {
            return MovedTableCheck.problems(connection, tables);
        } catch (SQLException e) {
            if (!INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())) {
                throw e;
            }
            return List.of("moved tables cannot be checked. Grant the engine's role SELECT on "
                    + tables.qualified(MovedTableCheck.DEFINITIONS) + " and USAGE on its schema");
        }
    }
}

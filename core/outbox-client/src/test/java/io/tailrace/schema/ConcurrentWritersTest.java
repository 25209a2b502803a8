package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.WriterWay.Target;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TestSize;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Two open transactions that share no tenant's key neither wait for each other, nor fail where a plain table lets them
 * commit. One thread runs their statements in turn, so any wait ends in a lock timeout.
 */
@RealParts
class ConcurrentWritersTest {

    private static final String READ_COMMITTED = "READ COMMITTED";
    private static final List<String> LEVELS = List.of(READ_COMMITTED, "REPEATABLE READ", "SERIALIZABLE");

    private static final String COMMITTED = "committed";

    /** At SERIALIZABLE, the page of an index decides a conflict. So few scenarios fit into one page, in both tables. */
    private static final int SCENARIOS_PER_TRUNCATE = 8;

    /** The tenants of the two transactions, and whether they use the same two keys, in opposite orders. */
    private record Writers(String first, String second, boolean haveEqualKeys) {}

    private static final List<Writers> WRITERS = List.of(
            new Writers("north", "south", true), new Writers("", "south", true), new Writers("north", "north", false));

    private record Step(int writer, WriterWay way, Target target) {}

    private int scenarios;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyPairOfWaysDoesAsWellAsOnAPlainTable(boolean isConverted, Stack stack) throws Exception {
        install(stack, isConverted);
        List<String> worse = new ArrayList<>();
        int pairs = 0;
        try (Connection one = open(stack);
                Connection two = open(stack)) {
            for (String level : LEVELS) {
                List<WriterWay> ways = WriterWay.ALL.stream()
                        .filter(way -> level.equals(READ_COMMITTED) || !way.needsReadCommitted())
                        .toList();
                for (int a = 0; a < ways.size(); a++) {
                    for (int b = a; b < ways.size(); b++) {
                        for (int i = 0; i < TestSize.of(1, WRITERS.size()); i++) {
                            Writers writers = WRITERS.get((pairs + i) % WRITERS.size());
                            compare(List.of(one, two), level, steps(writers, ways.get(a), ways.get(b)), worse);
                        }
                        pairs++;
                    }
                }
            }
            assertThat(worse).isEmpty();
        }
    }

    /** The newest ids share a page. The other test cannot see that conflict, because all its keys share a page too. */
    @Test
    void meetingADuplicateReadsOnlyTheIndexOfKeys(Stack stack) throws Exception {
        install(stack, false);
        String schedule = "SELECT outcome FROM tailrace.schedule_command('a', 'x', '%s', tenant_id => 'north')";
        stack.execute(schedule.formatted("reject"), "ANALYZE tailrace.internal_command");
        try (Connection connection = stack.connect()) {
            SchemaJdbc.run(connection, "BEGIN ISOLATION LEVEL SERIALIZABLE");
            assertThat(rows(connection, schedule.formatted("reject"))).containsExactly("REJECTED");
            assertThat(rows(connection, schedule.formatted("ignore"))).containsExactly("IGNORED");
            assertThat(rows(connection, schedule.formatted("replace"))).containsExactly("REPLACED");

            assertThat(rows(connection, """
                    SELECT relation::regclass || ' ' || locktype FROM pg_locks
                    WHERE pid = pg_backend_pid() AND mode = 'SIReadLock' AND locktype <> 'tuple' AND 'tailrace.internal_command'::regclass
                        IN (relation, (SELECT indrelid FROM pg_index WHERE indexrelid = relation))""")).containsExactly("tailrace.tailrace_command_dedup_key page");
        }
    }

    private static void install(Stack stack, boolean isConverted) throws Exception {
        if (isConverted) {
            try (Connection connection = stack.connect()) {
                UpgradeTest.installReleaseInUse(
                        connection, SchemaTestDatabase.ownership(stack), UpgradeTest.FIFTH_RELEASE, false);
                SchemaJdbc.run(connection, "SELECT tailrace.schedule_command('a', 'x', tenant_id => 'north')");
                SchemaTestDatabase.migrate(stack);
            }
        } else {
            SchemaTestDatabase.migrateQuickly(stack);
        }
        stack.execute(SqlTemplate.of(TableNames.DEFAULT).fillResource("insert_views.sql"), WriterWay.PLAIN_TABLE);
    }

    private static Connection open(Stack stack) throws SQLException {
        Connection connection = stack.connect();
        // Neither table is read as a whole, as if both were large.
        SchemaJdbc.run(
                connection, "SET lock_timeout = '100ms'; SET synchronous_commit = off; SET enable_seqscan = off");
        return connection;
    }

    /** Each transaction uses both ways, the second in the opposite order. */
    private List<Step> steps(Writers writers, WriterWay a, WriterWay b) {
        String key = "key-" + ++scenarios + "-";
        String other = writers.haveEqualKeys() ? key : "other-" + key;
        return List.of(
                new Step(0, a, new Target(UUID.randomUUID(), writers.first(), key + "a")),
                new Step(1, b, new Target(UUID.randomUUID(), writers.second(), other + "b")),
                new Step(0, b, new Target(UUID.randomUUID(), writers.first(), key + "b")),
                new Step(1, a, new Target(UUID.randomUUID(), writers.second(), other + "a")));
    }

    private void compare(List<Connection> writers, String level, List<Step> steps, List<String> worse)
            throws SQLException {
        Connection first = writers.get(0);
        if (scenarios % SCENARIOS_PER_TRUNCATE == 1) {
            SchemaJdbc.run(
                    first, "BEGIN; SET LOCAL lock_timeout = 0; TRUNCATE plain, tailrace.internal_command; COMMIT");
        }
        for (Step step : steps) {
            SchemaJdbc.run(first, step.way().preparation(step.target()));
        }
        String plain = play(writers, level, steps, WriterWay::plain);
        String own = play(writers, level, steps, WriterWay::tailrace);
        String scenario = level + ": "
                + steps.stream()
                        .map(step -> step.way().name() + " " + step.target().tenant())
                        .toList();

        assertThat(plain).as(scenario).isIn(COMMITTED, level.equals("SERIALIZABLE") ? "40001" : COMMITTED);
        if (!own.equals(COMMITTED) && !own.equals(plain)) {
            worse.add(scenario + " ended with " + own + ", on the plain table: " + plain);
        } else if (plain.equals(COMMITTED)) {
            String keys =
                    "SELECT tenant_id, status, substring(dedup_key FROM 'key-%1$d-.') FROM %2$s WHERE dedup_key LIKE '%%key-%1$d-%%' ORDER BY 1, 2, 3";
            assertThat(rows(first, keys.formatted(scenarios, "tailrace.internal_command")))
                    .as(scenario)
                    .isEqualTo(rows(first, keys.formatted(scenarios, "plain")));
        }
    }

    /** Returns the SQLSTATE of the first failure, if there is one. */
    private static String play(
            List<Connection> writers, String level, List<Step> steps, Function<WriterWay, String> statement)
            throws SQLException {
        try {
            for (Connection writer : writers) {
                SchemaJdbc.run(writer, "BEGIN ISOLATION LEVEL " + level + "; SELECT");
            }
            for (Step step : steps) {
                SchemaJdbc.run(writers.get(step.writer()), WriterWay.fill(statement.apply(step.way()), step.target()));
            }
            for (Connection writer : writers) {
                SchemaJdbc.run(writer, "COMMIT");
            }
            return COMMITTED;
        } catch (SQLException e) {
            for (Connection writer : writers) {
                SchemaJdbc.run(writer, "ROLLBACK");
            }
            return e.getSQLState();
        }
    }
}

package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TestSeed;
import java.io.IOException;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Gives the same statements to the tables of release 0.2.0, whose rules are CHECK constraints, and to the lean ones.
 * Each must store the same row, or fail with the same error.
 */
@RealParts
class RowRulesTest {

    private static final long SEED = TestSeed.get();
    private static final int RANDOM_ROWS = 300;
    private static final String ID = "00000000-0000-0000-0000-000000000001";

    /** Operators and functions that would let every row pass, if a trigger used the caller's search_path. */
    private static final String SHADOWS = """
            CREATE SCHEMA shadow;
            GRANT USAGE ON SCHEMA shadow TO PUBLIC;
            CREATE FUNCTION shadow.length(text) RETURNS int RETURN 0;
            CREATE FUNCTION shadow.octet_length(text) RETURNS int RETURN 0;
            CREATE FUNCTION shadow.never(int, int) RETURNS boolean RETURN false;
            CREATE FUNCTION shadow.never(text, text) RETURNS boolean RETURN false;
            CREATE OPERATOR shadow.> (FUNCTION = shadow.never, LEFTARG = int, RIGHTARG = int);
            CREATE OPERATOR shadow.< (FUNCTION = shadow.never, LEFTARG = int, RIGHTARG = int);
            CREATE OPERATOR shadow.<> (FUNCTION = shadow.never, LEFTARG = int, RIGHTARG = int);
            CREATE OPERATOR shadow.= (FUNCTION = shadow.never, LEFTARG = text, RIGHTARG = text);
            CREATE FUNCTION shadow.never(timestamptz, timestamptz) RETURNS boolean RETURN false;
            CREATE OPERATOR shadow.< (FUNCTION = shadow.never, LEFTARG = timestamptz, RIGHTARG = timestamptz);
            CREATE OPERATOR shadow.> (FUNCTION = shadow.never, LEFTARG = timestamptz, RIGHTARG = timestamptz);
            CREATE OPERATOR shadow.<> (FUNCTION = shadow.never, LEFTARG = text, RIGHTARG = text)""";

    /** An application's trigger that runs after Tailrace's. It mends some rows and spoils others. */
    private static final String SWAP = """
            CREATE FUNCTION swap() RETURNS trigger LANGUAGE plpgsql AS $$
                BEGIN SELECT NEW.user_roles, NEW.user_id INTO NEW.user_id, NEW.user_roles; RETURN NEW; END $$;
            CREATE TRIGGER swap BEFORE INSERT ON %s FOR EACH ROW EXECUTE FUNCTION swap();""";

    private static final String REPLICA = "SET LOCAL session_replication_role = replica";
    private static final String WRITER = "SET LOCAL ROLE pg_monitor; SET LOCAL search_path = shadow, pg_catalog";

    /** Any role will do that has no right of its own to the tables. */
    private static final String GRANTS = new Grants(List.of(), List.of("pg_monitor"))
            .sql(SqlTemplate.of(TableNames.DEFAULT), Scope.ALL).values().stream()
                    .collect(Collectors.joining())
                    .replaceAll("(?s)(GRANT|REVOKE) EXECUTE ON FUNCTION.*?;", "");

    private enum Way {
        INSERT,
        WRITER_INSERT,
        WRITER_VIEW,
        WRITER_COPY,
        SKIPPED_INSERT,
        CHANGED_BY_TRIGGER,
        REPLICA_INSERT,
        UPDATE,
        REPLICA_UPDATE
    }

    private record Value(String column, @Nullable String text) {
        String literal() {
            return text == null ? "NULL" : SqlTemplate.literal(text);
        }

        @Override
        public String toString() {
            return column + "=" + (text == null || text.length() < 40 ? text : text.length() + "x" + text.charAt(1));
        }
    }

    private record Attempt(String table, Way way, List<Value> values) {}

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leanTablesAcceptAndRefuseTheSameRows(boolean partitioned, Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            Ownership ownership = SchemaTestDatabase.ownership(stack);
            UpgradeTest.installReleaseInUse(connection, ownership, UpgradeTest.SECOND_RELEASE, partitioned);
            SchemaJdbc.run(connection, GRANTS + SHADOWS);
            List<Attempt> attempts = new ArrayList<>(attempts("outbox"));
            if (!partitioned) {
                attempts.addAll(attempts("internal_command"));
            }
            List<String> released = outcomes(connection, attempts);
            List<String> releasedLarge = partitioned ? List.of() : largeOutcomes(connection);

            SchemaTestDatabase.migrate(stack);
            assertThat(rows(connection, """
                    SELECT conname FROM pg_constraint WHERE contype = 'c' AND conrelid::regclass::text ~ 'outbox|internal_command'""")).containsExactly("internal_command_status_check");

            List<String> lean = outcomes(connection, attempts);
            for (int i = 0; i < attempts.size(); i++) {
                Attempt attempt = attempts.get(i);
                if (attempt.way() == Way.SKIPPED_INSERT
                        && released.get(i).startsWith("23514")
                        && !lean.get(i).startsWith("23514")) {
                    // The one difference: a duplicate is skipped before it is checked.
                    assertThat(lean.get(i))
                            .as("seed %d: %s", SEED, attempt)
                            .contains("a.first")
                            .doesNotContain("a.b");
                } else {
                    assertThat(lean.get(i)).as("seed %d: %s", SEED, attempt).isEqualTo(released.get(i));
                }
            }
            assertThat(released.stream().map(outcome -> outcome.substring(0, 5)).distinct())
                    .contains("saved", "23514", "23502", "42501");
            if (!partitioned) {
                assertThat(largeOutcomes(connection)).isEqualTo(releasedLarge);
            }
        }
    }

    /** Each edge value alone in every way, then random combinations. */
    private static List<Attempt> attempts(String table) {
        List<Value> edges = edges(table);
        List<Attempt> attempts = new ArrayList<>();
        for (Way way : Way.values()) {
            edges.forEach(value -> attempts.add(new Attempt(table, way, List.of(value))));
            for (String payload : List.of("null", "{}")) {
                attempts.add(new Attempt(
                        table, way, List.of(new Value("payload", payload), new Value("payload_binary", "x"))));
            }
        }
        if (table.equals("outbox")) {
            List<Value> reserved =
                    List.of(new Value("event_name", "tailrace.debezium-row"), new Value("payload_binary", "x"));
            for (Way way : Way.values()) {
                attempts.add(new Attempt(table, way, reserved));
            }
        }
        Random random = new Random(SEED);
        for (int i = 0; i < RANDOM_ROWS; i++) {
            Way way = Way.values()[random.nextInt(Way.values().length)];
            Map<String, Value> values = new LinkedHashMap<>();
            random.ints(2 + random.nextInt(4), 0, edges.size())
                    .mapToObj(edges::get)
                    // The lean table reports a wrong status before other faults, because that is still a constraint.
                    .filter(value -> !value.equals(new Value("status", "pending")))
                    .filter(value -> !value.equals(new Value("status", "")))
                    .forEach(value -> values.put(value.column(), value));
            attempts.add(new Attempt(table, way, List.copyOf(values.values())));
        }
        return attempts;
    }

    private static List<Value> edges(String table) {
        List<Value> edges = new ArrayList<>();
        String limits = "ordering_key=512 content_type=255 tenant_id=64 user_id=64 user_roles=512 correlation_id=64"
                + " causation_id=64 traceparent=128";
        for (String limit : limits.split(" ", -1)) {
            String[] pair = limit.split("=", 2);
            int most = Integer.parseInt(pair[1]);
            for (String text :
                    List.of("a".repeat(most), "a".repeat(most + 1), "€".repeat(most), "a" + " ".repeat(most))) {
                edges.add(new Value(pair[0], text));
            }
        }
        edges.add(new Value("payload", '"' + "x".repeat(70_000) + '"'));
        String others = "id=NULL payload=null payload={} payload_binary=x payload_binary= headers={} "
                + (table.equals("outbox")
                        ? "event_name=NULL event_name=tailrace.debezium-row occurred_at=NULL occurred_at=2001-01-01"
                                + " occurred_at=infinity"
                        : "command_name=NULL max_attempts=0 max_attempts=1 max_attempts=-1 run_at=NULL status=NULL status="
                                + " status=DEAD status=pending turn=NULL turn=1 attempts=NULL attempts=-1 halts=NULL halts=t"
                                + " place=0 hold= hold=a last_error= last_error=a reason= reason=a not_before=epoch"
                                + " claim_token=" + ID + " claimed_until=epoch first_failed_at=epoch failed_at=epoch"
                                + " announced_at=epoch completed_at=epoch created_at=NULL created_at=epoch created_at=infinity");
        for (String other : others.split(" ", -1)) {
            String[] pair = other.split("=", 2);
            edges.add(new Value(pair[0], pair[1].equals("NULL") ? null : pair[1]));
        }
        return edges;
    }

    private static List<String> outcomes(Connection connection, List<Attempt> attempts) throws Exception {
        List<String> outcomes = new ArrayList<>();
        for (Attempt attempt : attempts) {
            outcomes.add(outcome(connection, attempt.table(), () -> write(connection, attempt)));
        }
        return outcomes;
    }

    /** Rows at the size limit and above it. They are few, because each takes a moment. */
    private static List<String> largeOutcomes(Connection connection) throws SQLException {
        String large = "convert_to(repeat(repeat('x', 1024), 32768), 'UTF8')";
        String command =
                "INSERT INTO tailrace.internal_command (command_name, payload_binary%s) VALUES ('a', " + large + "%s);";
        List<String> outcomes = new ArrayList<>();
        for (String sql : List.of(
                "INSERT INTO tailrace.outbox (event_name, payload_binary) VALUES ('', " + large + ")",
                "INSERT INTO tailrace.outbox (event_name, payload_binary) VALUES ('a', " + large + ")",
                "CREATE TEMP TABLE stored AS SELECT " + large + " AS large;"
                        + "INSERT INTO tailrace.outbox (event_name, payload_binary) SELECT 'a', large FROM stored",
                command.formatted("", ""),
                command.formatted(", status", ", 'DEAD'")
                        + "SELECT tailrace.requeue_command(id) FROM tailrace.internal_command",
                command.formatted(", place", ", 1")
                        + "SELECT tailrace.reschedule_command(id, 'infinity') FROM tailrace.internal_command")) {
            // Names an empty table, so that the large row is not read back.
            outcomes.add(outcome(connection, "pause", () -> SchemaJdbc.run(connection, sql)));
        }
        assertThat(outcomes.get(0)).startsWith("saved");
        assertThat(outcomes.subList(1, outcomes.size()))
                .allMatch(outcome -> outcome.startsWith("23514 row_size_check"));
        return outcomes;
    }

    private static void write(Connection connection, Attempt attempt) throws SQLException {
        String table = "tailrace." + attempt.table();
        Value name = new Value(attempt.table().equals("outbox") ? "event_name" : "command_name", "a.b");
        Map<String, Value> row = new LinkedHashMap<>(Map.of(name.column(), name));
        attempt.values().forEach(value -> row.put(value.column(), value));
        String columns = String.join(", ", row.keySet());
        String literals = row.values().stream().map(Value::literal).collect(Collectors.joining(", "));
        String insert = "INSERT INTO %s (" + columns + ") VALUES (" + literals + ")";
        String first = "INSERT INTO %s (id, %s) VALUES ('%s', 'a.first');".formatted(table, name.column(), ID);
        String update = "UPDATE " + table + " SET "
                + row.values().stream()
                        .filter(value -> attempt.values().contains(value)
                                || attempt.values().isEmpty())
                        .map(value -> value.column() + " = " + value.literal())
                        .collect(Collectors.joining(", "));
        SchemaJdbc.run(
                connection,
                switch (attempt.way()) {
                    case INSERT -> insert.formatted(table);
                    case WRITER_INSERT -> WRITER + ";" + insert.formatted(table);
                    case WRITER_VIEW -> WRITER + ";" + insert.formatted(table + "_insert");
                    case WRITER_COPY -> WRITER;
                    case SKIPPED_INSERT ->
                        "ALTER TABLE %s ALTER id SET DEFAULT '%s';".formatted(table, ID)
                                + (attempt.table().equals("outbox") ? uniqueEventIds(connection) : "")
                                + first + insert.formatted(table) + " ON CONFLICT DO NOTHING";
                    case CHANGED_BY_TRIGGER -> SWAP.formatted(table) + insert.formatted(table);
                    case REPLICA_INSERT -> REPLICA + ";" + insert.formatted(table);
                    case UPDATE -> first + update;
                    case REPLICA_UPDATE -> first + REPLICA + ";" + update;
                });
        if (attempt.way() == Way.WRITER_COPY) {
            String line = row.values().stream()
                    .map(value -> Objects.requireNonNullElse(value.text(), "\\N"))
                    .collect(Collectors.joining("\t", "", "\n"));
            try {
                connection
                        .unwrap(PGConnection.class)
                        .getCopyAPI()
                        .copyIn("COPY %s (%s) FROM STDIN".formatted(table, columns), new StringReader(line));
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private static String uniqueEventIds(Connection connection) throws SQLException {
        String leaf = "SELECT coalesce(to_regclass('tailrace.outbox_default'), 'tailrace.outbox'::regclass)";
        return "CREATE UNIQUE INDEX ON %s (id);"
                .formatted(rows(connection, leaf).get(0));
    }

    /** Returns the error, or the rows and their recorded insert times without what differs from run to run. */
    private static String outcome(Connection connection, String table, SchemaJdbc.SqlAction write) throws SQLException {
        connection.setAutoCommit(false);
        try {
            write.run();
            SchemaJdbc.run(connection, "RESET ROLE; RESET search_path");
            String stored =
                    "SELECT t::text FROM tailrace.%s t UNION ALL SELECT d::text FROM tailrace.dated_event d ORDER BY 1";
            return "saved "
                    + rows(connection, stored.formatted(table))
                            .toString()
                            .replaceAll("\\w{8}-\\w{4}-7\\w{3}-\\w{4}-\\w{12}", "<new id>")
                            .replaceAll("\"20[2-9]\\d-[^\"]*\"", "<now>");
        } catch (PSQLException e) {
            ServerErrorMessage error = Objects.requireNonNull(e.getServerErrorMessage());
            return "%s %s %s.%s: %s"
                    .formatted(
                            error.getSQLState(),
                            error.getConstraint(),
                            error.getSchema(),
                            error.getTable(),
                            String.valueOf(error.getMessage()).replaceAll("\\w{8}-[\\w-]{27}", "<id>"));
        } finally {
            connection.rollback();
            connection.setAutoCommit(true);
        }
    }
}

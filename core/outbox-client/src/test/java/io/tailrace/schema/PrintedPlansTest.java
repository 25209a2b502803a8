package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;

/** Tests that an application's role cannot read stored rows from what its session logs. See {@code R__plans.sql}. */
@RealParts
class PrintedPlansTest {

    private static final String SECRET = "s3cr3t";

    /** As a plan prints it. */
    private static final String SECRET_BYTES =
            SECRET.chars().mapToObj(Integer::toString).collect(Collectors.joining(" "));

    /** In a printed plan, or in one of auto_explain. */
    private static final Pattern USES_TABLE = Pattern.compile(":relid [1-9]| on tailrace\\.\\w+ ");

    private static final String PENDING = "'0190b7a0-0000-7000-8000-000000000001'";

    private static final String DEAD = "'0190b7a0-0000-7000-8000-000000000002'";

    private static final String LEASED = "'0190b7a0-0000-7000-8000-000000000003'";

    /** The long content type makes the trigger tailrace_check pass the row on. */
    private static final String ROWS = """
            INSERT INTO tailrace.internal_command
                    (id, status, claimed_until, dedup_key, ordering_key, command_name, content_type, payload, headers)
                SELECT id::uuid, status, lease, key, key, 'a', repeat('x', 65), '["%1$s"]', '{"h": "%1$s"}'
                FROM (VALUES (%2$s, 'PENDING', NULL, 'pending'), (%3$s, 'DEAD', NULL, 'dead'),
                    (%4$s, 'PENDING', now() + interval '1 day', 'leased')) v (id, status, lease, key);
            SELECT tailrace.declare_schedule('own', 'a', '@daily', payload => '["%1$s"]'),
                tailrace.adopt_schedule('foreign', 'a', '@daily', NULL, NULL, NULL, '["%1$s"]', NULL, NULL, NULL, 'starting');
            INSERT INTO tailrace.delivery (subscription, event_id, status, last_error) VALUES ('billing', %3$s, 'DEAD', '%1$s');
            """.formatted(SECRET, PENDING, DEAD, LEASED);

    /** @param answer how the text of the result or the error begins */
    private record Call(String function, String arguments, String answer) {
        String sql() {
            return "SELECT tailrace.%s(%s)::text".formatted(function, arguments);
        }
    }

    private static final List<Call> CALLS = List.of(
            new Call("cancel_command", PENDING, "OK"),
            new Call("cancel_command", DEAD, "NOT_PENDING"),
            new Call("request_cancel", PENDING, "OK"),
            new Call("request_cancel", LEASED, "REQUESTED"),
            new Call("reschedule_command", PENDING + ", now()", "OK"),
            new Call("run_command_now", PENDING, "OK"),
            new Call("replace_command", PENDING, "(OK,"),
            new Call("requeue_command", DEAD, "OK"),
            new Call("skip_command", DEAD, "OK"),
            new Call("schedule_command", "'a', 'pending', 'ignore'", "(IGNORED,"),
            new Call("schedule_command", "'a', 'pending', 'replace'", "(REPLACED,"),
            new Call("declare_schedule", "'own', 'a', '@hourly'", "CHANGED"),
            new Call("declare_schedule", "'foreign', 'a', '@hourly'", "schedule foreign is declared by an executor"),
            new Call("remove_schedule", "'own'", "true"),
            new Call("remove_schedule", "'foreign'", "schedule foreign is declared by an executor"),
            new Call("command_state", PENDING, "(WAITING,"),
            new Call("emit", "'a.b', id => " + PENDING, "0190b7a0"),
            new Call("declare_secret", "'event', '*', 'card'", "true"),
            new Call("change_pattern", "'billing', 'a.*', 'OPENED', '{}', NULL, false", "role "),
            new Call("begin_delivery", "'billing', " + DEAD, "WAITING"),
            new Call("complete_delivery", "'billing', " + DEAD, "duplicate key"),
            new Call("purge_inbox", "'billing', '1 day'", "0"));

    /** These take no stored payload, header or error into a variable, so they do not pay for hide_plans. */
    private static final Set<String> UNGUARDED = Set.of(
            "command_state",
            "emit",
            "declare_secret",
            "change_pattern",
            "begin_delivery",
            "complete_delivery",
            "purge_inbox");

    private static final String SETTINGS =
            "SELECT current_setting('debug_print_plan'), current_setting('client_min_messages')";

    private Stack stack;
    private String application;

    @BeforeEach
    void createRoleAndRows(Stack stack) throws SQLException {
        this.stack = stack;
        application = stack.namespace() + "_application";
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute("CREATE ROLE " + application, ROWS);
        try (Connection connection = stack.connect()) {
            // The grants of --grant-to include those of --grant-insert-to.
            Schema.migrate(
                    connection,
                    TableNames.DEFAULT,
                    Scope.ALL,
                    SchemaTestDatabase.ownership(stack),
                    List.of(application));
        }
    }

    @AfterEach
    void dropRole() throws SQLException {
        stack.execute("DROP OWNED BY " + application, "DROP ROLE " + application);
    }

    @Test
    void everyGrantedFunctionIsTried() throws SQLException {
        try (Connection connection = connectAsApplication("")) {
            assertThat(rows(connection, """
                            SELECT proname FROM pg_proc WHERE pronamespace = 'tailrace'::regnamespace AND prosecdef
                                AND prorettype <> 'trigger'::regtype AND has_function_privilege(oid, 'EXECUTE')"""))
                    .as("begin a new function with hide_plans, and add it to CALLS")
                    .containsExactlyInAnyOrderElementsOf(
                            CALLS.stream().map(Call::function).distinct().toList());
        }
    }

    /** SERIALIZABLE takes another path through schedule_command. */
    @ParameterizedTest
    @ValueSource(strings = {"read committed", "serializable"})
    void debugSettingsShowNoRow(String isolation) throws SQLException {
        try (Connection connection = connectAsApplication("")) {
            SchemaJdbc.run(connection, """
                    SET default_transaction_isolation = '%s';
                    SET plan_cache_mode = force_custom_plan;
                    SET plpgsql.print_strict_params = on;
                    SET plpgsql.extra_warnings = 'all';
                    SET log_parameter_max_length_on_error = -1;
                    SELECT set_config(name, 'on', false) FROM pg_settings WHERE starts_with(name, 'debug_print_');
                    SET client_min_messages = debug5""".formatted(isolation));

            assertCallsShowNoRow(connection);
        }
    }

    @Test
    void autoExplainOfTheServerShowsNoRow() throws SQLException {
        try (Connection connection = connectAsApplication("""
                LOAD 'auto_explain';
                SET auto_explain.log_min_duration = 0;
                SET auto_explain.log_nested_statements = on;
                SET auto_explain.log_verbose = on;
                """)) {
            SchemaJdbc.run(connection, "SET client_min_messages = log");

            assertCallsShowNoRow(connection);
        }
    }

    @Test
    void plansAreNotPrintedToTheServersLogEither() throws SQLException {
        stack.execute("""
                CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$
                BEGIN
                    RAISE '% %', current_setting('debug_print_plan'), current_setting('client_min_messages');
                END $$;
                CREATE TRIGGER tell BEFORE UPDATE ON tailrace.internal_command EXECUTE FUNCTION tell()""");
        try (Connection connection = connectAsApplication("")) {
            SchemaJdbc.run(connection, "SET client_min_messages = error; SET debug_print_plan = on");

            assertThat(send(connection, new Call("cancel_command", PENDING, "")).answer())
                    .isEqualTo("off error");
        }
    }

    /** These two repeat their arguments to call themselves. */
    @Test
    void hiddenPlansChangeNoArgument() throws SQLException {
        String calls = """
                SELECT tailrace.schedule_command('b', 'c', 'reject', '2100-01-01', 'd', '1', NULL, 'e', '{}', 2,
                        'f', 'g', 'h', 'i', 'j', 'k', '0190b7a0-0000-7000-8000-000000000004'),
                    tailrace.schedule_command('b', NULL, NULL, '2100-01-01', payload_binary => 'l',
                        id => '0190b7a0-0000-7000-8000-000000000005'),
                    tailrace.declare_schedule('m', 'b', '@daily', NULL, 'Europe/Berlin', 'n', '3', 'o', 'skip', 'allow'),
                    tailrace.declare_schedule('p', 'b', every => '1 hour')""";
        String stored = """
                SELECT (to_jsonb(c) - 'created_at')::text FROM tailrace.internal_command c WHERE command_name = 'b'
                UNION SELECT name || digest FROM tailrace.recurring_command WHERE command_name = 'b' ORDER BY 1""";
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            List<String> answers = rows(connection, calls);
            List<String> expected = rows(connection, stored);
            connection.rollback();

            SchemaJdbc.run(connection, "SET LOCAL client_min_messages = log");
            assertThat(rows(connection, calls)).isEqualTo(answers);
            assertThat(rows(connection, stored)).hasSize(4).isEqualTo(expected);
        }
    }

    private void assertCallsShowNoRow(Connection connection) throws SQLException {
        List<String> settings = rows(connection, SETTINGS);
        connection.setAutoCommit(false);
        assertThat(send(connection, new Call("purge_inbox", "'" + SECRET + "', '1 day'", ""))
                        .messages())
                .as("the session gets its plans, and a value in them is recognized")
                .containsAnyOf(SECRET_BYTES, SECRET);
        connection.rollback();
        SoftAssertions softly = new SoftAssertions();
        for (Call call : CALLS) {
            Reply reply = send(connection, call);
            List<String> afterwards = reply.failed() ? settings : rows(connection, SETTINGS);
            connection.rollback();
            softly.assertThat(reply.answer()).as(call.sql()).startsWith(call.answer());
            softly.assertThat(afterwards).as(call.sql()).isEqualTo(settings);
            softly.assertThat(List.of(SECRET, SECRET_BYTES))
                    .as("what %s discloses", call.sql())
                    .noneMatch(reply.messages()::contains);
            // Also finds a function that lacks hide_plans if these rows happen to stay out of its plans.
            softly.assertThat(USES_TABLE.matcher(reply.messages()).find())
                    .as("%s shows a plan that uses a table", call.sql())
                    .isEqualTo(UNGUARDED.contains(call.function()));
        }
        softly.assertAll();
    }

    private Connection connectAsApplication(String administratorsSettings) throws SQLException {
        Connection connection = stack.connect();
        SchemaJdbc.run(connection, administratorsSettings + "SET SESSION AUTHORIZATION " + application);
        return connection;
    }

    /** @param messages all notices and the error, with their details, on one line */
    private record Reply(String answer, boolean failed, String messages) {}

    private static Reply send(Connection connection, Call call) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            StringBuilder messages = new StringBuilder();
            String answer;
            boolean failed = false;
            try (ResultSet result = statement.executeQuery(call.sql())) {
                result.next();
                answer = result.getString(1);
            } catch (PSQLException e) {
                ServerErrorMessage error = Objects.requireNonNull(e.getServerErrorMessage());
                answer = String.valueOf(error.getMessage());
                failed = true;
                messages.append(error);
            }
            for (var notice = statement.getWarnings(); notice != null; notice = notice.getNextWarning()) {
                messages.append(' ').append(((PSQLWarning) notice).getServerErrorMessage());
            }
            return new Reply(answer, failed, messages.toString().replaceAll("\\s+", " "));
        }
    }
}

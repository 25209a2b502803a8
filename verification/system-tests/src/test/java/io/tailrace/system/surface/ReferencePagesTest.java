package io.tailrace.system.surface;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ConfigReference;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.ReferencePage;
import io.tailrace.testkit.Stack;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Checks that the reference pages match the text generated from the code. Each part's own tests cover its metrics. */
@RealParts
class ReferencePagesTest {

    private static final List<String> PUBLIC_FUNCTIONS = List.of(
            "emit",
            "schedule_command",
            "command_state",
            "cancel_command",
            "request_cancel",
            "reschedule_command",
            "run_command_now",
            "replace_command",
            "requeue_command",
            "skip_command",
            "pause_commands",
            "resume_commands",
            "pause_events",
            "resume_events",
            "declare_schedule",
            "remove_schedule",
            "pause_schedule",
            "resume_schedule",
            "run_schedule_now",
            "drop_schedule",
            "declare_secret",
            "forget_secret",
            "purge_inbox",
            "list_schedules",
            "list_occurrences",
            "list_limits");

    private static final String PARAMETERS = """
            SELECT coalesce(string_agg(format(CASE WHEN parameter_default IS NULL THEN '`%s %s`' ELSE '[`%s %s`]' END,
                                     parameter_name, p.udt_name), ', ' ORDER BY ordinal_position) FILTER (WHERE parameter_mode = 'IN'), 'none')
            FROM information_schema.routines JOIN information_schema.parameters p USING (specific_schema, specific_name)
            WHERE routine_schema = 'tailrace' AND routine_name = ?
            GROUP BY specific_name ORDER BY count(*) FILTER (WHERE parameter_mode = 'IN') DESC
            """;

    private static final String RETURNING_VOID =
            "SELECT proname FROM pg_proc WHERE pronamespace = 'tailrace'::regnamespace AND prorettype = 'void'::regtype";

    /** The page leaves out repeated rows, and types that a range already shows. */
    @Test
    void configuration() throws Exception {
        new ReferencePage("configuration")
                .assertText(ConfigReference.markdown()
                        .replaceFirst("(## sources\\[]\n\n(?:.+\n)+)\n(\\|.*\n)+", "$1")
                        .replaceAll(
                                "\\| `(\\S+)\\.base` .* as in (`\\S+`) .*\n(\\| `\\1\\..* as in \\2 .*\n)+",
                                "| `$1` | | | Overrides the settings of $2. |\n")
                        .replaceAll("(\\| `\\S+`) .* \\| `auto`: as in (`\\S+`) .*", "$1 | | | Overrides $2. |")
                        .replaceAll("\\| (whole number|duration|size); ", "| "));
    }

    @Test
    void commandLine() throws Exception {
        CliPage printed = new CliPage(program());
        // Each assertion may rewrite the page, so the next one reads it anew.
        new ReferencePage("cli").assertTable("Exit codes", List.of("code", "meaning"), printed.exitCodes());
        new ReferencePage("cli").assertTable("Common options", CliPage.OPTION_COLUMNS, printed.commonOptions());
        new ReferencePage("cli").assertAfter("Verbs", printed.verbs());
    }

    @Test
    void headers() throws Exception {
        ReferencePage page = new ReferencePage("headers");
        List<List<String>> rows = Stream.of(HeaderName.values())
                .filter(HeaderName::keptAtDestination)
                .map(header -> List.of("`" + header.key() + "`", page.description(header.key())))
                .toList();
        page.assertTable("At destinations", List.of("header", "value"), rows);
    }

    @Test
    void sqlFunctions(Stack stack) throws Exception {
        ReferencePage page = new ReferencePage("sql");
        List<List<String>> rows = new ArrayList<>();
        try (Connection connection = stack.connect();
                PreparedStatement query = connection.prepareStatement(PARAMETERS)) {
            Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, Ownership.of(new Namespace("manual"), "shop"));
            for (String function : PUBLIC_FUNCTIONS) {
                query.setString(1, function);
                try (ResultSet found = query.executeQuery()) {
                    assertThat(found.next()).as(function).isTrue();
                    rows.add(List.of("`" + function + "`", found.getString(1), page.description(function)));
                }
            }
            assertThat(Sql.list(connection, RETURNING_VOID, row -> row.getString(1)))
                    .as("some drivers cannot read void, so return a result")
                    .doesNotContainAnyElementsOf(PUBLIC_FUNCTIONS);
        }
        page.assertTable("Functions", List.of("function", "parameters", "effect"), rows);
    }

    private static CommandLine program() throws ReflectiveOperationException {
        Method commandLine = Class.forName("io.tailrace.cli.Tailrace").getDeclaredMethod("commandLine");
        commandLine.setAccessible(true);
        return (CommandLine) commandLine.invoke(null);
    }
}

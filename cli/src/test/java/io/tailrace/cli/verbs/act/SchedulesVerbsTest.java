package io.tailrace.cli.verbs.act;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CliRunner;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class SchedulesVerbsTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path directory = Path.of("");

    @Test
    void actionsChangeTheScheduleAndAreLogged(Stack stack) throws Exception {
        prepare(stack);
        stack.createTopic("operations", 1);

        assertThat(run(0, "schedules pause report --by night-shift --why stocktaking"))
                .contains("is paused");
        assertThat(run(0, "schedules show report"))
                .containsPattern("paused by +night-shift")
                .contains("stocktaking");
        run(0, "schedules resume report");
        assertThat(run(0, "schedules resume report")).contains("was not paused");
        String id = JSON.readTree(run(0, "schedules run-now report -o json"))
                .path("id")
                .asText();
        assertThat(run(1, "schedules run-now report")).contains("is pending");
        stack.execute("UPDATE tailrace.recurring_command SET next_at = now()");
        assertThat(run(0, "schedules show report")).contains("waiting", "commands cancel " + id);
        run(0, "schedules remove report");
        assertThat(run(1, "schedules show report")).contains("does not exist");

        assertThat(JSON.readTree(run(0, "log -o json")).findValuesAsText("result"))
                .containsExactly("removed", "pending", "started", "unchanged", "resumed", "paused");
    }

    @Test
    void readingVerbsExplainStatesAndHideSecrets(Stack stack) throws Exception {
        prepare(stack);

        assertThat(run(0, "schedules list")).contains("LAST SUCCESS", "0 2 * * * (Europe/Berlin)");
        assertThat(run(0, "schedules list -o json")).contains("lastSuccess").doesNotContain("north");
        assertThat(run(0, "schedules show report -o json")).doesNotContain("north");
        assertThat(run(0, "schedules show report --payload")).contains("north").doesNotContain("hidden");
        assertThat(run(0, "schedules preview report --after 2027-01-01")).contains("2027-01-01T01:00:00Z");
        assertThat(run(0, "schedules preview undeployed --after 2027-01-01")).contains("2027-01-01T06:00:00Z");

        stack.execute("UPDATE tailrace.recurring_command SET next_at = now() - interval '1 hour'");
        assertThat(run(0, "schedules show report")).contains("Check that an executor runs");
        stack.execute(
                "UPDATE tailrace.recurring_command SET declared_by = 'executor', confirmed_at = now() + interval '1 hour'");
        assertThat(run(1, "schedules remove report")).contains("an executor declares it");
        stack.execute("SELECT tailrace.declare_schedule('never', 'a', cron => '0 0 30 2 *')");
        assertThat(run(1, "schedules preview never")).contains("is invalid");
    }

    private void prepare(Stack stack) throws Exception {
        JSON.writeValue(
                directory.resolve("tailrace.yml").toFile(),
                new ConfigTree(stack.postgres().port(), stack.database(), stack.bootstrapServers())
                        .set("namespace", stack.namespace())
                        .set("redact.commands", Map.of("reports.nightly", List.of("pin")))
                        .set("schedules", Map.of("undeployed", Map.of("command", "a", "every", "6h")))
                        .root());
        assertThat(run(1, "schedules list")).contains("db migrate");
        run(0, "db migrate");
        stack.execute("""
                SELECT tailrace.declare_schedule('report', 'reports.nightly', cron => '0 2 * * *',
                    zone => 'Europe/Berlin', payload => '{"region": "north", "pin": "hidden"}')""");
    }

    /** Returns the output of a verb that succeeds, and the error of one that fails. */
    private String run(int exitCode, String line) {
        String arguments = line.replace(' ', '\n') + "\n--config=" + directory.resolve("tailrace.yml");
        CliRunner.CliResult result = CliRunner.tailrace(arguments.split("\n", -1));
        assertThat(result.exitCode()).as(result.err()).isEqualTo(exitCode);
        return exitCode == 0 ? result.out() : result.err();
    }
}

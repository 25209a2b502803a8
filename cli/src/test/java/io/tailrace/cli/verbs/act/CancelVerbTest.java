package io.tailrace.cli.verbs.act;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CliRunner;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class CancelVerbTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final String NOTE = "will not be retried";

    @TempDir
    private Path directory = Path.of("");

    @Test
    void runningCommandKeepsItsOutcomeAndTheCancellationIsRemembered(Stack stack) throws Exception {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        JSON.writeValue(
                directory.resolve("tailrace.yml").toFile(),
                new ConfigTree(stack.postgres().port(), stack.database(), stack.bootstrapServers())
                        .set("namespace", stack.namespace())
                        .root());
        run(0, "db migrate");
        UUID running = UUID.randomUUID();
        UUID waiting = UUID.randomUUID();
        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name, claim_token, claimed_until)
                VALUES ('%1$s', 'a', '%1$s', now() + interval '1 hour'), ('%2$s', 'a', NULL, NULL)""".formatted(running, waiting));

        assertThat(run(1, "commands cancel --dry-run " + running).err()).contains("Without --dry-run");
        assertThat(run(0, "trace " + running).out()).contains("Running").doesNotContain(NOTE);

        JsonNode outcomes = JSON.readTree(
                run(1, "commands cancel -o json " + waiting + " " + running).out());
        assertThat(outcomes.findValuesAsText("outcome")).containsExactly("ok", "running");
        assertThat(outcomes.findValuesAsText("remembered")).containsExactly("false", "true");
        CliResult again = run(1, "commands cancel " + running);
        assertThat(again.out().strip()).endsWith("running");
        assertThat(again.err()).contains(running + " is running", "cancelled instead of retried");
        assertThat(run(0, "trace " + running).out()).contains(NOTE);
    }

    private CliResult run(int exitCode, String line) {
        CliResult result = CliRunner.tailrace(
                (line.replace(' ', '\n') + "\n--config=" + directory.resolve("tailrace.yml")).split("\n"));
        assertThat(result.exitCode()).as(result.err()).isEqualTo(exitCode);
        return result;
    }
}

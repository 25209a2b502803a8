package io.tailrace.cli.verbs.act;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CliRunner;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class CountVerbTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Of the commands of {@code partner}, only the parked one and the due one wait for it. */
    private static final String ROWS = """
            SELECT tailrace.confirm_limit('commands', 'partner', '{partner.*}', 'rate 5/s', 1),
                   tailrace.confirm_limit('commands', 'exports', '{export}', 'max-running 1 per tenant', 1),
                   tailrace.confirm_limit('commands', 'idle', '{*}', 'rate 1000/s', 1),
                   tailrace.confirm_limit('billing', 'bank', '{*}', 'rate 1/s', 1),
                   tailrace.park_flow('commands', 'limit partner partner.call', 'partner', NULL),
                   tailrace.park_flow('commands', 'limit exports export', 'exports', ''),
                   tailrace.park_flow('billing', 'limit bank sales.paid', 'bank', NULL),
                   tailrace.pause_commands('partner.paused', 'ops', '');
            INSERT INTO tailrace.internal_command (command_name, tenant_id, ordering_key, place, hold, not_before) VALUES
                ('partner.call', NULL, 'k', 1, 'limit partner partner.call', 'infinity'),
                ('partner.behind', NULL, 'k', 2, NULL, NULL),
                ('partner.due', 'a', NULL, NULL, NULL, NULL),
                ('partner.paused', NULL, NULL, NULL, NULL, NULL),
                ('partner.retrying', NULL, NULL, NULL, NULL, '2999-01-01Z'),
                ('export.v2', NULL, NULL, NULL, NULL, NULL),
                ('export', 'a', NULL, NULL, NULL, NULL);
            INSERT INTO tailrace.internal_command (command_name, claim_token, claimed_until)
                VALUES ('partner.leased', gen_random_uuid(), '2999-01-01Z')""";

    @Test
    void countsTheCommandsThatWaitForEachLimit(Stack stack, @TempDir Path directory) throws Exception {
        Path file = directory.resolve("tailrace.yml");
        JSON.writeValue(
                file.toFile(),
                new ConfigTree(stack.postgres().port(), stack.database(), stack.bootstrapServers()).root());
        String config = "--config=" + file;
        run("db", "migrate", config);
        stack.execute(ROWS);

        assertThat(run("commands", "count", config)).isEqualTo("""
                pending    8
                due        1
                running    1
                scheduled  0
                retrying   1
                blocked    1
                limited    3
                paused     1
                completed  0
                dead       0
                stopped    0
                cancelled  0
                limited by exports (max-running 1 per tenant): 1
                limited by partner (rate 5/s): 2
                """);
        assertThat(JSON.readTree(run("commands", "count", "-o", "json", config)).toString())
                .as("the released sums")
                .startsWith("{\"pending\":8,\"due\":4,\"scheduled\":1,\"blocked\":3,");
        String json = run("commands", "count", "--name=partner.call", "-o", "json", config);
        assertThat(JSON.readTree(json).path("limited").toString())
                .isEqualTo("[{\"limit\":\"partner\",\"description\":\"rate 5/s\",\"count\":1}]");
    }

    private static String run(String... arguments) {
        CliRunner.CliResult result = CliRunner.tailrace(arguments);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }
}

package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import org.junit.jupiter.api.Test;

@RealParts
class PausedNamesTest {

    @Test
    void aPauseStopsOnlyTheCommandsOfItsNameAndTenant(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            Schema.migrate(
                    connection,
                    TableNames.DEFAULT,
                    Scope.ALL,
                    Ownership.of(new Namespace(stack.namespace()), stack.database()));
            stack.execute(
                    "INSERT INTO tailrace.internal_command (command_name) VALUES ('a.runs'), ('a.paused')",
                    "INSERT INTO tailrace.internal_command (command_name, tenant_id) VALUES ('b.north', 'north'), ('b.south', 'south')",
                    "SELECT tailrace.pause_commands('*@north')",
                    "SELECT tailrace.pause_events('billing', 'a.runs'), tailrace.pause_commands('a.paused')");

            assertThat(new Rows(TableNames.DEFAULT).findDue(connection, null))
                    .extracting(Rows.Due::name)
                    .containsExactly("a.runs", "b.south");
        }
    }
}

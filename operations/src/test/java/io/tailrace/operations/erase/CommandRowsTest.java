package io.tailrace.operations.erase;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.operations.TableFixture;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

@RealParts
class CommandRowsTest {

    @Test
    void completedCommandLeavesTrace(Stack stack) throws Exception {
        CommandRows rows = new CommandRows(
                TableFixture.on(stack).config.source().tables(), new ErasureTarget(Optional.empty(), Optional.of("k")));
        UUID id = UUID.randomUUID();
        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name, ordering_key, status, completed_at)
                    VALUES ('%s', 'mail', 'k', 'COMPLETED', now())""".formatted(id));
        try (Connection connection = stack.connect()) {
            rows.erase(connection, List.of(new Row(id, "mail", "k", "", Row.State.FINISHED, Row.UNPLACED)));

            assertThat(Sql.list(connection, "SELECT id FROM tailrace.deleted_command", row -> row.getString(1)))
                    .containsExactly(id.toString());
        }
    }
}

package io.tailrace.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import org.junit.jupiter.api.Test;

@RealParts
class ConsoleConnectionsTest {

    @Test
    void reusesAConnectionUntilItFails(Stack stack) throws Exception {
        Connection last;
        try (ConsoleConnections connections = new ConsoleConnections()) {
            OperatorDatabase database =
                    connections.database(TableFixture.on(stack).config.source());
            int first = session(database);
            Connection used = database.read("reading", connection -> connection);
            assertThat(used.getAutoCommit()).isTrue();
            assertThat(session(database)).isEqualTo(first);

            stack.execute("SELECT pg_terminate_backend(" + first + ", 60000)");
            int second = session(database);
            assertThat(second).isNotEqualTo(first);

            assertThatThrownBy(() -> database.one("dividing", "SELECT 1 / 0", _ -> 0))
                    .isInstanceOf(OperationFailedException.class);
            assertThat(session(database)).isNotEqualTo(second);
            last = database.call("reading", connection -> connection);
        }
        assertThat(last.isClosed()).isTrue();
    }

    private static int session(OperatorDatabase database) {
        return database.one("reading", "SELECT pg_backend_pid()", row -> row.getInt(1));
    }
}

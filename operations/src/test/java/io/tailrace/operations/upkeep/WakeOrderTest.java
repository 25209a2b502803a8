package io.tailrace.operations.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.operations.Tables;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the order in which upkeep dispatches lost commands. */
@RealParts
class WakeOrderTest {

    @Test
    void dispatchesLostCommandsInDueOrder(Stack stack) throws Exception {
        Tables tables = Tables.on(stack);
        stack.execute("SELECT pg_create_logical_replication_slot('watch_" + stack.namespace() + "', 'pgoutput')");
        for (int n : List.of(3, 1, 2)) {
            tables.command(n, "PENDING", null, "now() - interval '%d hours'".formatted(10 - n));
            tables.set(n, "ordering_key = 'k', created_at = now() - interval '1 day'");
        }
        // Inserted last, by a transaction that began first.
        tables.command(4, "PENDING", null, "now() - interval '2 days'");
        tables.set(4, "ordering_key = 'k', created_at = now() - interval '1 hour'");

        try (Connection connection = stack.connect()) {
            new OverdueRows(tables.config.source().tables())
                    .wake(connection, Duration.ofMinutes(15), InHand.NONE, time -> true);
        }

        assertThat(ReconcilerTest.wakes(stack, tables)).containsExactly("01 at 0", "02 at 0", "03 at 0", "04 at 0");
    }
}

package io.tailrace.operations.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.work.CommandInfo.Status;
import io.tailrace.testkit.ReadCounts;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

@RealParts
class CommandListTest {

    /** The rows are wide, so that few of them make a large table. The command {@code n} is {@code n} seconds old. */
    private static final String INSERT = """
            INSERT INTO tailrace.internal_command (id, command_name, ordering_key, status, created_at, last_error)
            SELECT %s, 'mail', n, CASE WHEN n %% 10000 = 0 THEN 'DEAD' ELSE 'COMPLETED' END, at, repeat('x', %s)
            FROM generate_series(%s, %s) n, LATERAL (SELECT '2026-01-01Z'::timestamptz - n * interval '1 s' AS at) t
            ORDER BY %s""";

    private static final String ORDERED_ID =
            "(lpad(to_hex((extract(epoch FROM at) * 1000)::bigint), 12, '0') || '70008000000000000000')::uuid";

    private static final String RANDOM_ID = "overlay(md5(n::text) PLACING '4' FROM 13)::uuid";

    private static void insert(Stack stack, String id, int width, int from, int to, String order) throws SQLException {
        stack.execute(
                "ALTER TABLE tailrace.internal_command DISABLE TRIGGER ALL",
                INSERT.formatted(id, width, from, to, order));
    }

    private static List<String> keys(TailraceConfig config, Optional<Status> status) {
        return new CommandList(status, Optional.empty(), Optional.empty(), Optional.empty(), 3)
                .read(config, Clock.systemUTC()).stream()
                        .map(command -> command.orderingKey().orElseThrow())
                        .toList();
    }

    @Test
    void aPageCostsTheSameInALargerTable(Stack stack) throws SQLException {
        TailraceConfig config = TableFixture.on(stack).config;
        ReadCounts.Work list = () -> assertThat(keys(config, Optional.empty())).containsExactly("1", "2", "3");
        insert(stack, RANDOM_ID, 0, 2, 2, "n");
        insert(stack, ORDERED_ID, 0, 1, 1, "n");
        insert(stack, ORDERED_ID, 250, 3, 60_000, "n");
        long reads = ReadCounts.during(stack, "tailrace.internal_command", list);

        insert(stack, ORDERED_ID, 0, 60_001, 180_000, "n");

        assertThat(ReadCounts.during(stack, "tailrace.internal_command", list)).isLessThan(reads + 1_000);
        assertThat(keys(config, Optional.of(Status.DEAD))).containsExactly("10000", "20000", "30000");
    }

    @Test
    void randomIdsAreListedByTheirCreationFromAllPages(Stack stack) throws SQLException {
        TailraceConfig config = TableFixture.on(stack).config;
        insert(stack, ORDERED_ID, 0, 2, 2, "n");
        stack.execute("UPDATE tailrace.internal_command SET created_at = '2021-01-01Z'");
        insert(stack, RANDOM_ID, 0, 1, 1, "n");
        insert(stack, RANDOM_ID, 1_500, 3, 30_000, "n DESC");

        assertThat(keys(config, Optional.empty())).containsExactly("1", "2", "3");
        assertThat(keys(config, Optional.of(Status.DEAD))).containsExactly("10000", "20000", "30000");
    }
}

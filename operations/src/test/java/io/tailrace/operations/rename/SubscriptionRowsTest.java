package io.tailrace.operations.rename;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.TableFixture;
import io.tailrace.testkit.ReadCounts;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@RealParts
class SubscriptionRowsTest {

    @ParameterizedTest
    @ValueSource(ints = {5_000, 50_000})
    @Tag("long")
    void readsEachRowOnceWithoutStatistics(int rows, Stack stack) throws SQLException {
        TableFixture.on(stack);
        stack.execute("""
                INSERT INTO tailrace.delivery (subscription, event_id, status, completed_at)
                SELECT 'old', md5(n::text)::uuid, 'COMPLETED', now() FROM generate_series(1, %s) n""".formatted(rows));

        long reads = ReadCounts.during(stack, "tailrace.delivery", () -> {
            try (Connection connection = stack.connect()) {
                connection.setAutoCommit(false);
                new SubscriptionRows(connection, TableNames.DEFAULT, "old").handOverTo("new", _ -> {});
                connection.commit();
            }
        });

        assertThat(reads).isBetween((long) rows, rows + 100L);
    }
}

package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@RealParts
class FilteredPublicationTest {

    private static final String STAMP = "UPDATE tailrace.internal_command SET status = 'COMPLETED'";

    private final CommandTable table = new CommandTable(TableNames.DEFAULT, Duration.ofMinutes(1));

    @Test
    void checkRepairsTheIdentityOrNamesThePublication(Stack stack) throws Exception {
        ClaimDatabase.migrate(stack, Scope.ALL);
        try (Connection connection = ClaimDatabase.open(stack)) {
            stack.execute("CREATE PUBLICATION other FOR TABLE tailrace.internal_command WHERE (tenant_id = 'a')");
            assertThatThrownBy(() -> stack.execute(STAMP)).hasMessageContaining("replica identity");

            Sql.run(connection, "SET LOCAL ROLE pg_read_all_data");
            assertThat(table.checkRequirements(connection))
                    .anyMatch(problem -> problem.contains("publication other") && problem.endsWith("IDENTITY FULL"));
            connection.rollback();

            assertThat(table.checkRequirements(connection)).isEmpty();
            connection.rollback();
            stack.execute(STAMP);
        }
    }
}

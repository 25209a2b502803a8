package io.tailrace.executor.claim;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Place;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A lost claim is recognized by its SQLSTATE. */
@RealParts
class LostClaimTest {

    @Test
    void commitErrorThatQuotesTheMessageIsNoLostClaim(Stack stack) throws Exception {
        ClaimDatabase.migrate(stack, Scope.ALL);
        UUID id = UUID.randomUUID();
        stack.execute(
                "CREATE TABLE note (body text UNIQUE INITIALLY DEFERRED)",
                "INSERT INTO tailrace.internal_command (id, command_name) VALUES ('" + id + "', 'ship')");
        CommandTable table = new CommandTable(TableNames.DEFAULT, Duration.ofMinutes(1));
        try (Connection connection = ClaimDatabase.open(stack)) {
            Claim claim = table.claim(
                    connection, new ClaimRequest(id, "ns/db", null, new Place(1, 0), 0, OptionalLong.empty(), false));
            Sql.run(connection, "INSERT INTO note SELECT 'tailrace: the claim is lost' FROM generate_series(1, 2)");

            assertThatThrownBy(() -> table.completeAndCommit(connection, claim, false))
                    .hasMessageContaining("note_body_key");
        }
    }
}

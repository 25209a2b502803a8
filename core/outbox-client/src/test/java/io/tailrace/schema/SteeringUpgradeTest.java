package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.CancelResult;
import io.tailrace.client.Command;
import io.tailrace.client.CommandState;
import io.tailrace.client.Commands;
import io.tailrace.client.OnDuplicate;
import io.tailrace.client.TailraceClient;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the way from the schema of release 0.3.0 to version 20. */
@RealParts
class SteeringUpgradeTest {

    private static final int RELEASE = 17;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void newCallsNameTheMigrationAndThenNeedNoNewGrants(boolean allMayClaim, Stack stack) throws Exception {
        String role = stack.namespace() + "_app";
        Commands commands = TailraceClient.create().commands();
        Command queued = Command.of("a").key("k").dedup("d", OnDuplicate.QUEUE).standingAlone();
        stack.execute("CREATE ROLE " + role);
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseInUse(connection, SchemaTestDatabase.ownership(stack), RELEASE, false);
            SchemaJdbc.run(connection, """
                    GRANT USAGE ON SCHEMA tailrace TO %1$s;
                    GRANT SELECT, UPDATE ON tailrace.internal_command TO %1$s;
                    GRANT EXECUTE ON FUNCTION tailrace.cancel_command, tailrace.schedule_command TO %1$s;
                    GRANT EXECUTE ON FUNCTION tailrace.claim_command,
                        tailrace.stamp_dead(uuid, integer, bigint, bigint, integer, text, text, boolean) TO %2$s;
                    SET ROLE %1$s""".formatted(role, allMayClaim ? "PUBLIC" : role));
            assertThatThrownBy(() -> commands.schedule(connection, queued)).hasMessageContaining("db migrate");
            assertThatThrownBy(() -> commands.requestCancel(connection, UUID.randomUUID()))
                    .hasMessageContaining("db migrate");
            assertThatThrownBy(() -> commands.state(connection, UUID.randomUUID()))
                    .hasMessageContaining("db migrate");

            SchemaTestDatabase.migrate(stack);

            UUID id = commands.schedule(connection, queued);
            assertThat(SchemaTestDatabase.rows(
                            connection,
                            "SELECT verdict FROM tailrace.claim_command('" + id
                                    + "', 's', 'k', 1, 0, NULL, false, 60000)"))
                    .containsExactly("RUN");
            assertThat(commands.requestCancel(connection, id)).isEqualTo(CancelResult.OK);

            UUID job = commands.schedule(connection, queued.onDead("a-failed"));
            SchemaJdbc.run(
                    connection,
                    "SELECT tailrace.stamp_dead('%s', 0, pg_current_xact_id()::text::bigint, 1, 1, 'rejected', 'no', false)"
                            .formatted(job));
            assertThat(commands.state(connection, job).map(CommandState::state)).contains(CommandState.State.DEAD);
            assertThat(SchemaTestDatabase.rows(
                            connection, "SELECT causation_id FROM tailrace.internal_command WHERE status = 'PENDING'"))
                    .as("a role without INSERT gets the failure callback")
                    .containsExactly(job.toString());
        } finally {
            stack.execute("DROP OWNED BY " + role, "DROP ROLE " + role);
        }
    }
}

package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when an upgraded installation starts to refuse unsigned messages, and who may use a name in the inbox. */
@RealParts
class MessageAndInboxAccessTest {

    @Test
    void upgradeAcceptsUnsignedMessagesUntilOlderTransactionsHaveEnded(Stack stack) throws Exception {
        try (Connection connection = stack.connect();
                Connection older = stack.connect()) {
            UpgradeTest.installReleaseInUse(connection, SchemaTestDatabase.ownership(stack));
            SchemaJdbc.run(older, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
            SchemaTestDatabase.migrate(stack);
            assertThat(Schema.messageNotice(connection, TableNames.DEFAULT))
                    .hasValueSatisfying(notice -> assertThat(notice).contains("--unsigned-messages refuse"));

            // The older snapshot has no key. Its transaction ends only once the call has named it.
            assertThat(Schema.refuseUnsignedMessages(connection, TableNames.DEFAULT, _ -> {
                        try {
                            SchemaJdbc.run(
                                    older,
                                    "SELECT tailrace.emit('a.b'); CREATE TABLE ended AS SELECT clock_timestamp() AS at; COMMIT");
                        } catch (SQLException e) {
                            throw new AssertionError(e);
                        }
                    }))
                    .isTrue();

            assertThat(rows(connection, "SELECT at < unsigned_until FROM ended, tailrace.message_key"))
                    .containsExactly("t");
            assertThat(Schema.messageNotice(connection, TableNames.DEFAULT)).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"upkeep", "limits", "receiver"})
    void refusalDoesNotWaitForALockThatAPartHoldsBehindAPooler(String part, Stack stack) throws Exception {
        SchemaTestDatabase.migrate(stack);
        try (Connection connection = stack.connect();
                Connection holder = stack.connect()) {
            Schema.acceptUnsignedMessages(connection, TableNames.DEFAULT);
            SchemaJdbc.run(holder, "SET application_name = 'tailrace " + part + "'");
            SchemaJdbc.run(holder, "BEGIN; SELECT pg_try_advisory_xact_lock(1); SET LOCAL lock_timeout = 0");

            assertThat(Schema.refuseUnsignedMessages(connection, TableNames.DEFAULT, waiting -> {
                        throw new AssertionError(waiting);
                    }))
                    .isTrue();
        }
    }

    @Test
    void reservedNameIsOpenOnlyToItsRoles(Stack stack) throws Exception {
        String billing = stack.namespace() + "_billing";
        String other = stack.namespace() + "_other";
        String login = stack.namespace() + "_login";
        String complete = "SET ROLE %s; SELECT tailrace.complete_delivery('billing', gen_random_uuid())";
        stack.execute("CREATE ROLE " + billing, "CREATE ROLE " + other, "CREATE ROLE " + login + " IN ROLE " + billing);
        try (Connection connection = stack.connect()) {
            Schema.migrate(
                    connection,
                    TableNames.DEFAULT,
                    Scope.INBOX,
                    SchemaTestDatabase.ownership(stack),
                    List.of(billing, other));
            stack.execute(
                    "INSERT INTO tailrace.inbox_owner VALUES ('billing', '" + billing + "'), ('billing', 'dropped')");

            SchemaJdbc.run(connection, complete.formatted(login));
            assertThatThrownBy(() -> SchemaJdbc.run(connection, complete.formatted(other)))
                    .hasMessageContaining("permission denied for subscription billing");
        } finally {
            String roles = String.join(", ", billing, other, login);
            stack.execute("DROP OWNED BY " + roles, "DROP ROLE " + roles);
        }
    }
}

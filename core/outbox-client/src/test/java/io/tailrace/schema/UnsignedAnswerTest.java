package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which installations a migration asks whether to accept unsigned messages. */
@RealParts
class UnsignedAnswerTest {

    private static final TableNames TABLES = TableNames.DEFAULT;

    private static final String SCRIPT = Schema.tablesScript(TABLES, Grants.NONE);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void installationFromBeforeTheSignaturesIsAskedOnce(boolean accepts, Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseInUse(
                    connection,
                    SchemaTestDatabase.ownership(stack),
                    accepts ? UpgradeTest.FIRST_RELEASE : UpgradeTest.SECOND_RELEASE,
                    false);
            assertAsked(stack, connection);

            // As a db migrate that fails after its last file, before it has stored the answer.
            SchemaTestDatabase.migrate(stack);
            assertAsked(stack, connection);

            assertThat(
                            accepts
                                    ? Schema.acceptUnsignedMessages(connection, TABLES)
                                    : Schema.refuseUnsignedMessages(connection, TABLES, _ -> {}))
                    .isTrue();
            assertNotAsked(stack, connection);
            assertThat(UnsignedMessages.areAccepted(connection, TABLES)).isEqualTo(accepts);
        }
    }

    @Test
    void laterInstallationAcceptsOnlyByChoiceAndSoIsNotAsked(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseInUse(
                    connection, SchemaTestDatabase.ownership(stack), UpgradeTest.FIFTH_RELEASE, false);
            stack.execute("UPDATE tailrace.message_key SET unsigned_until = 'infinity'");
            assertNotAsked(stack, connection);

            // An adopted copy of an old installation has a new source row.
            stack.execute("UPDATE tailrace.schema_version SET applied_at = '2020-01-01' WHERE version = 1");
            assertAsked(stack, connection);
        }
    }

    private static void assertAsked(Stack stack, Connection connection) throws SQLException {
        String history = "SELECT v::text FROM tailrace.schema_version v ORDER BY 1";
        List<String> before = rows(connection, history);
        String[] commands = {"db migrate --unsigned-messages refuse", "db migrate --unsigned-messages accept"};

        assertThatThrownBy(() -> SchemaUpdate.of(stack.namespace()).run(connection))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll(commands)
                .hasMessageNotContaining("PL/pgSQL");
        assertThatThrownBy(() -> stack.execute(SCRIPT)).hasMessageContainingAll(commands);
        assertThat(rows(connection, history)).isEqualTo(before);
    }

    private static void assertNotAsked(Stack stack, Connection connection) throws SQLException {
        SchemaUpdate.of(stack.namespace()).run(connection);
        stack.execute(SCRIPT);
    }
}

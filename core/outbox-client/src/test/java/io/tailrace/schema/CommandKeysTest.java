package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Command;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the keys of the command table in new and upgraded installations, with and without {@code md5()}. */
@RealParts
class CommandKeysTest {

    /** Makes md5() fail in this database, as it does in FIPS mode. */
    private static final String DISABLE_MD5 = """
            CREATE OR REPLACE FUNCTION pg_catalog.md5(text) RETURNS text LANGUAGE plpgsql IMMUTABLE STRICT
                AS $$ BEGIN RAISE 'could not compute MD5 hash'; END $$""";

    private static final UUID ID = new UUID(0, 1);

    private static final String INSERT_ONCE =
            "INSERT INTO tailrace.internal_command_insert (id, command_name) VALUES ('" + ID
                    + "', 'a') ON CONFLICT (id) DO NOTHING RETURNING id";

    @Test
    void newInstallationNeedsNoMd5AndSkipsKnownIds(Stack stack) throws Exception {
        stack.execute(DISABLE_MD5);
        try (Connection connection = stack.connect()) {
            migrate(stack, connection);

            assertDeduplicates(connection, "ü \\x \\101");
            assertDeduplicates(connection, "ü \\x A");
            assertThat(rows(connection, INSERT_ONCE)).hasSize(1);
            assertThat(rows(connection, INSERT_ONCE)).isEmpty();
            assertKnownIdFails(connection);
        }
    }

    @Test
    void upgradeNeedsNoMd5AndKeepsTheKeys(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseInUse(connection, SchemaTestDatabase.ownership(stack));
            assertDeduplicates(connection, "before");
            stack.execute(
                    "INSERT INTO tailrace.internal_command (id, command_name) VALUES ('" + ID + "', 'a')", DISABLE_MD5);

            migrate(stack, connection);

            assertKnownIdFails(connection);
            assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
            assertThat(rows(connection, "SELECT outcome FROM tailrace.schedule_command('a', 'before')"))
                    .containsExactly("REJECTED");
            assertDeduplicates(connection, "after");
            assertThat(rows(connection, INSERT_ONCE)).isEmpty();
        }
    }

    private static void migrate(Stack stack, Connection connection) throws SQLException {
        Schema.migrate(
                connection, TableNames.DEFAULT, Scope.ALL, SchemaTestDatabase.ownership(stack), List.of("postgres"));
    }

    private static void assertDeduplicates(Connection connection, String key) throws SQLException {
        String schedule = "SELECT outcome FROM tailrace.schedule_command('a', '" + key + "', 'ignore')";
        assertThat(rows(connection, schedule)).containsExactly("SCHEDULED");
        assertThat(rows(connection, schedule)).containsExactly("IGNORED");
    }

    private static void assertKnownIdFails(Connection connection) {
        assertThatThrownBy(() -> rows(connection, "SELECT tailrace.schedule_command('a', 'new', id => '" + ID + "')"))
                .isInstanceOfSatisfying(
                        SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo("23P01"));
        assertThatThrownBy(() -> TailraceClient.builder()
                        .build()
                        .commands()
                        .schedule(connection, Command.of("a").id(ID).standingAlone()))
                .isInstanceOfSatisfying(
                        SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo("23P01"));
    }
}

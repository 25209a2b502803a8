package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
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

    private static final String KEYS =
            "SELECT indexdef FROM pg_indexes WHERE tablename = 'internal_command' ORDER BY indexname";

    @Test
    void newInstallationNeedsNoMd5AndSkipsKnownIds(Stack stack) throws Exception {
        stack.execute(DISABLE_MD5);
        try (Connection connection = stack.connect()) {
            migrate(stack, connection);

            assertThat(Schema.leanTablesNotice(connection, TableNames.DEFAULT)).isEmpty();
            assertDeduplicates(connection, "ü \\x \\101");
            assertDeduplicates(connection, "ü \\x A");
            assertThat(rows(connection, INSERT_ONCE)).hasSize(1);
            assertThat(rows(connection, INSERT_ONCE)).isEmpty();
            assertKnownIdFails(connection);
        }
    }

    @Test
    void upgradedInstallationKeepsItsKeysUntilTheyAreRebuilt(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseInUse(connection, SchemaTestDatabase.ownership(stack));
            List<String> released = rows(connection, KEYS);
            migrate(stack, connection);

            assertThat(rows(connection, KEYS)).isEqualTo(released);
            assertThat(Schema.leanTablesNotice(connection, TableNames.DEFAULT)).isPresent();
            assertDeduplicates(connection, "before");
            stack.execute("INSERT INTO tailrace.internal_command (id, command_name) VALUES ('" + ID + "', 'a')");
            assertKnownIdFails(connection);

            // What an interrupted rebuild leaves behind.
            stack.execute(
                    "CREATE UNIQUE INDEX tailrace_command_id ON tailrace.internal_command (id)",
                    "UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'tailrace.tailrace_command_id'::regclass",
                    DISABLE_MD5);
            assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
            assertThat(Schema.makeTablesLean(connection, TableNames.DEFAULT, line -> {}))
                    .isTrue();

            assertThat(Schema.makeTablesLean(connection, TableNames.DEFAULT, line -> {}))
                    .isFalse();
            assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
            assertThat(rows(connection, "SELECT outcome FROM tailrace.schedule_command('a', 'before')"))
                    .containsExactly("REJECTED");
            assertDeduplicates(connection, "after");
            assertThat(rows(connection, INSERT_ONCE)).isEmpty();
        }
    }

    @Test
    void rebuildAdmitsAMigrationButNoSecondRebuild(Stack stack) throws Exception {
        try (Connection connection = stack.connect();
                Connection other = stack.connect()) {
            Ownership ownership = SchemaTestDatabase.ownership(stack);
            UpgradeTest.installReleaseInUse(connection, ownership);
            migrate(stack, connection);
            Migrator impatient = new Migrator(other, TableNames.DEFAULT, Scope.ALL, ownership, 1, line -> {});

            assertThat(Schema.makeTablesLean(connection, TableNames.DEFAULT, building -> {
                        assertThatCode(() -> impatient.migrate(Grants.NONE)).doesNotThrowAnyException();
                        assertThatThrownBy(() -> Schema.makeTablesLean(other, TableNames.DEFAULT, line -> {}))
                                .hasMessageContaining("another session is already rebuilding");
                    }))
                    .isTrue();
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

package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests migrations that are blocked by other sessions' open transactions. */
@RealParts
class MigrationLockTest {

    @Test
    void blockedStepBacksOffReportsBlockerAndRetries(Stack stack) throws Exception {
        Ownership owner = SchemaTestDatabase.ownership(stack);
        String script = Schema.script(TableNames.DEFAULT, Scope.ALL, owner);
        SchemaTestDatabase.runScript(stack, script.substring(0, script.indexOf("BEGIN;\n\n-- V007")));
        try (Connection holder = stack.connect();
                Connection connection = stack.connect()) {
            SchemaJdbc.run(holder, "SET application_name = 'a long handler'");
            holder.setAutoCommit(false);
            SchemaJdbc.run(holder, "SELECT FROM tailrace.internal_command");

            assertThatThrownBy(() -> migrate(connection, owner, 1, new ArrayList<>(), () -> {}))
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("V007 command_halts: the tables were in use during all 1 attempts")
                    .hasMessageContaining("a long handler) has AccessShareLock on internal_command")
                    .hasMessageContaining("Fix: retry under lower load");
            assertThat(connection.getAutoCommit()).isTrue();

            List<String> progress = new ArrayList<>();
            MigrationReport report = migrate(connection, owner, 3, progress, () -> {
                // This update would block if the migration were still waiting for its lock.
                stack.execute("UPDATE tailrace.internal_command SET command_name = command_name");
                holder.rollback();
            });

            assertThat(progress)
                    .singleElement()
                    .asString()
                    .startsWith("V007 command_halts is waiting for a lock, attempt 1 of 3: pid ");
            assertThat(report.done()).startsWith("applied V007 command_halts").contains("applied V011 command_guard");
        }
        assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
    }

    @Test
    void reportsConcurrentMigrationAndTransactionThatDelaysSlot(Stack stack) throws Exception {
        Ownership owner = SchemaTestDatabase.ownership(stack);
        try (Connection holder = stack.connect();
                Connection connection = stack.connect()) {
            SchemaJdbc.run(
                    holder,
                    "SET application_name = 'forgotten'; SELECT pg_advisory_lock(hashtextextended('tailrace migrate tailrace', 0))");
            assertThatThrownBy(() -> migrate(connection, owner, 1, new ArrayList<>(), () -> {}))
                    .hasMessageContaining("forgotten) runs another migration");
            holder.setAutoCommit(false);
            SchemaJdbc.run(holder, "SELECT pg_advisory_unlock_all(), pg_current_xact_id()");
            assertThatThrownBy(() -> migrate(connection, owner, 1, new ArrayList<>(), () -> {}))
                    .hasMessageContainingAll(
                            "creating the slot", "forgotten) has a transaction open", "pg_terminate_backend");
        }
    }

    private static MigrationReport migrate(
            Connection connection,
            Ownership owner,
            int maxAttempts,
            List<String> progress,
            SchemaJdbc.SqlAction onProgress)
            throws SQLException {
        return new Migrator(connection, TableNames.DEFAULT, Scope.ALL, owner, maxAttempts, line -> {
                    progress.add(line);
                    try {
                        onProgress.run();
                    } catch (SQLException e) {
                        throw new AssertionError(e);
                    }
                })
                .migrate(Grants.NONE);
    }
}

package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import org.junit.jupiter.api.Test;

@RealParts
class UpgradeGrantsTest {

    @Test
    void aRoleThatCouldClaimBeforeVersion12MayCallWhatTheClaimCalls(Stack stack) throws Exception {
        String role = stack.namespace() + "_worker";
        Template template = Template.of(TableNames.DEFAULT).with(Database.ownership(stack));
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            Jdbc.run(connection, "CREATE SCHEMA tailrace; CREATE ROLE " + role);
            for (Migration migration : Migrations.ALL) {
                Jdbc.run(connection, template.fill(migration.text()));
                if (migration.version() == 11) {
                    Jdbc.run(connection, "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA tailrace TO " + role);
                }
            }

            assertThat(Jdbc.exists(
                            connection,
                            "SELECT WHERE has_function_privilege(?::name, 'tailrace.await_callers(uuid)', 'EXECUTE')",
                            role))
                    .isTrue();
            connection.rollback();
        }
    }
}

package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import org.junit.jupiter.api.Test;

@RealParts
class SchemaUpdateTest {

    @Test
    void lostSlotStopsNeitherUpgradeNorRestart(Stack stack) throws Exception {
        Ownership ownership = SchemaTestDatabase.ownership(stack);
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseInUse(connection, ownership, UpgradeTest.FIFTH_RELEASE, false);
            stack.execute("SELECT pg_drop_replication_slot('" + ownership.slot() + "')");
            assertThatThrownBy(() -> SchemaUpdate.of("other").run(connection))
                    .hasMessageContaining("these tables belong to");

            assertThat(SchemaUpdate.of(stack.namespace()).run(connection).done())
                    .contains("applied V023 tenant_index");
            MigrationReport again = SchemaUpdate.of(stack.namespace()).run(connection);

            assertThat(again.done()).isEmpty();
            assertThat(again.notes()).singleElement().asString().contains("engine recover");
            assertThat(ExistingSlot.read(connection, ownership.slot())).isEmpty();
            assertThatThrownBy(() -> SchemaUpdate.of("other").run(connection))
                    .hasMessageContaining("these tables belong to");
        }
    }

    @Test
    void grantsWhatIsMissingAndNoFunctionOfTheApplication(Stack stack) throws Exception {
        String role = stack.namespace() + "_app";
        SchemaUpdate update = SchemaUpdate.of(stack.namespace())
                .tables(new TableNames("public", "Events", "My jobs"))
                .withoutSlot()
                .grantTo(role);
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            assertThatThrownBy(() -> update.run(connection)).hasMessageContaining("CREATE ROLE");
            stack.execute(
                    "CREATE ROLE " + role,
                    "CREATE FUNCTION own() RETURNS int RETURN 1",
                    "REVOKE ALL ON FUNCTION own FROM PUBLIC");
            assertThat(update.run(connection).done()).isNotEmpty().noneMatch(line -> line.contains("slot"));
            assertThat(update.grantInsertTo(role).run(connection).changed()).isTrue();
            assertThat(update.grantExecutorTo(role).run(connection).changed()).isTrue();
            stack.execute("REVOKE ALL ON FUNCTION wake_limited FROM " + role);
            assertThat(update.run(connection).done()).containsExactly("granted an executor's rights to " + role);

            assertThat(connection.getAutoCommit()).isFalse();
            SchemaJdbc.run(connection, "SET ROLE " + role);
            assertThat(
                            SchemaTestDatabase.rows(
                                    connection,
                                    "SELECT proname FROM pg_proc WHERE pronamespace = 'public'::regnamespace AND NOT has_function_privilege(oid, 'EXECUTE')"))
                    .containsExactly("own");
            assertThatThrownBy(() -> update.run(connection)).hasMessageContaining("the role that owns");
        }
    }
}

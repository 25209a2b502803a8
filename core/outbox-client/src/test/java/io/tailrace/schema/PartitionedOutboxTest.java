package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the conversion of the outbox to a partitioned table. */
@RealParts
class PartitionedOutboxTest {

    @Test
    void partitioningKeepsRowsAndGrantsAndPassesSchemaCheck(Stack stack) throws Exception {
        String role = stack.namespace() + "_app";
        stack.execute("CREATE ROLE " + role);
        try (Connection connection = stack.connect()) {
            Ownership ownership = SchemaTestDatabase.ownership(stack);
            Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, ownership, List.of(role));
            SchemaJdbc.run(connection, "INSERT INTO tailrace.outbox (event_name) VALUES ('a.before')");

            assertThat(Schema.partitionOutbox(connection, TableNames.DEFAULT, ownership))
                    .isTrue();
            assertThat(Schema.partitionOutbox(connection, TableNames.DEFAULT, ownership))
                    .isFalse();

            assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
            assertThat(Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, ownership, List.of(role))
                            .done())
                    .isEmpty();
            SchemaJdbc.run(
                    connection,
                    "CREATE TABLE tailrace.far PARTITION OF tailrace.outbox FOR VALUES FROM ('2100-01-01') TO (MAXVALUE)");
            SchemaJdbc.run(
                    connection,
                    "SET ROLE " + role + "; INSERT INTO tailrace.outbox (event_name) VALUES ('a.after'); RESET ROLE");
            assertThat(SchemaTestDatabase.rows(
                            connection, "SELECT event_name, tableoid::regclass FROM tailrace.outbox ORDER BY 1"))
                    .containsExactly("a.after|tailrace.outbox_first", "a.before|tailrace.outbox_first");

            connection.setAutoCommit(false);
            SchemaJdbc.run(connection, "ALTER TABLE tailrace.far SET UNLOGGED");
            assertThat(Schema.differences(connection, TableNames.DEFAULT))
                    .extracting(Difference::actual)
                    .containsExactly("partitioned table with a partition that is not logged");
            connection.rollback();
            SchemaJdbc.run(connection, "ALTER TABLE tailrace.outbox DETACH PARTITION tailrace.outbox_default");
            assertThat(Schema.differences(connection, TableNames.DEFAULT))
                    .extracting(Difference::actual)
                    .containsExactly("partitioned table without a DEFAULT partition");
            connection.rollback();
            SchemaJdbc.run(connection, "DROP OWNED BY " + role + "; DROP ROLE " + role);
            connection.commit();
        }
    }

    /** Moving a row to another partition would publish it again. */
    @Test
    void addingPartitionRequiresNoRowMoves(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        try (Connection connection = stack.connect()) {
            SchemaJdbc.run(
                    connection,
                    // Simulates an upgraded table, whose existing rows were not validated against the constraint.
                    """
                    ALTER TABLE tailrace.outbox ADD CHECK (event_name <> '') NOT VALID;
                    INSERT INTO tailrace.outbox (event_name) VALUES ('a.before')""");
            Schema.partitionOutbox(connection, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack));
            SchemaJdbc.run(connection, """
                DO $do$ BEGIN
                    EXECUTE format('CREATE TABLE tailrace.next PARTITION OF tailrace.outbox FOR VALUES FROM (%L) TO (MAXVALUE)',
                        (SELECT substring(pg_get_expr(relpartbound, oid) FROM 'TO \\(''(.*)''\\)') FROM pg_class
                            WHERE oid = 'tailrace.outbox_first'::regclass));
                END $do$""");
            assertThat(SchemaTestDatabase.rows(
                            connection, "SELECT event_name, tableoid::regclass FROM tailrace.outbox"))
                    .containsExactly("a.before|tailrace.outbox_first");
        }
    }

    @Test
    void refusesUpdateThatMovesRow(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        try (Connection connection = stack.connect()) {
            SchemaJdbc.run(connection, "INSERT INTO tailrace.outbox (event_name) VALUES ('a.before')");
            Schema.partitionOutbox(connection, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack));
            SchemaJdbc.run(
                    connection, "INSERT INTO tailrace.outbox (event_name, occurred_at) VALUES ('a.old', '1990-01-01')");
            String update = "UPDATE tailrace.outbox SET occurred_at = %s WHERE event_name = '%s'";

            SchemaJdbc.run(connection, update.formatted("now()", "a.before"));
            SchemaJdbc.run(connection, update.formatted("'1991-01-01'", "a.old"));
            assertThatThrownBy(() -> SchemaJdbc.run(connection, update.formatted("'1991-01-01'", "a.before")))
                    .hasMessageContaining("cannot leave partition outbox_first");
            assertThatThrownBy(() -> SchemaJdbc.run(connection, update.formatted("now()", "a.old")))
                    .hasMessageContaining("cannot leave partition outbox_default");
        }
    }

    @Test
    void emptyOutboxAcceptsPartitionForAnyRange(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        try (Connection connection = stack.connect()) {
            Schema.partitionOutbox(connection, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack));
            SchemaJdbc.run(
                    connection,
                    "CREATE TABLE tailrace.every PARTITION OF tailrace.outbox FOR VALUES FROM (MINVALUE) TO (MAXVALUE)");
            assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
        }
    }

    @Test
    void outboxWithFutureRowsBecomesDefaultPartition(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        try (Connection connection = stack.connect()) {
            SchemaJdbc.run(
                    connection,
                    "INSERT INTO tailrace.outbox (event_name, occurred_at) VALUES ('a.dated', 'infinity'), ('a.now', now())");
            Schema.partitionOutbox(connection, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack));
            assertThat(SchemaTestDatabase.rows(connection, "SELECT DISTINCT tableoid::regclass FROM tailrace.outbox"))
                    .containsExactly("tailrace.outbox_default");
            assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
            SchemaJdbc.run(
                    connection,
                    "INSERT INTO tailrace.outbox (id, event_name, occurred_at) VALUES (NULL, 'a.copied', '1990-01-01')");
            assertThat(SchemaTestDatabase.rows(
                            connection, "SELECT id FROM tailrace.dated_event WHERE occurred_at = '1990-01-01'"))
                    .hasSize(1);
        }
    }

    @Test
    void upgradeAddsTheSizeLimitWithoutScanningPartitions(Stack stack) throws Exception {
        try (Connection connection = stack.connect()) {
            UpgradeTest.installReleaseInUse(
                    connection, SchemaTestDatabase.ownership(stack), UpgradeTest.FIRST_RELEASE, true);
            // Later files replace the constraint.
            SchemaJdbc.run(connection, SqlTemplate.of(TableNames.DEFAULT).fillResource("V012__limits.sql"));
            assertThat(
                            SchemaTestDatabase.rows(
                                    connection,
                                    "SELECT conrelid::regclass, convalidated FROM pg_constraint WHERE conname = 'row_size_check' ORDER BY conrelid::regclass::text"))
                    .containsExactly("tailrace.internal_command|t", "tailrace.outbox|f", "tailrace.outbox_default|f");
        }
    }
}

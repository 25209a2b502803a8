package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import org.junit.jupiter.api.Test;

/**
 * Tests that the captured tables keep their released columns and column order. COPY without a column list, ATTACH
 * PARTITION and {@code INSERT ... SELECT *} depend on both.
 */
@RealParts
class ReleasedColumnsTest {
    private static final String COLUMNS =
            "SELECT attname FROM pg_attribute WHERE attrelid = 'tailrace.%s'::regclass AND attnum > 0 ORDER BY attnum";

    @Test
    void theCapturedTablesHaveExactlyTheReleasedColumns(Stack stack) throws Exception {
        SchemaTestDatabase.migrate(stack);
        try (Connection connection = stack.connect()) {
            assertThat(String.join(" ", SchemaTestDatabase.rows(connection, COLUMNS.formatted("outbox"))))
                    .isEqualTo("id event_name event_version ordering_key payload payload_binary content_type headers"
                            + " tenant_id user_id user_roles correlation_id causation_id traceparent occurred_at");
            assertThat(String.join(" ", SchemaTestDatabase.rows(connection, COLUMNS.formatted("internal_command"))))
                    .isEqualTo(
                            "id command_name ordering_key payload payload_binary content_type headers run_at dedup_key"
                                    + " max_attempts tenant_id user_id user_roles correlation_id causation_id traceparent"
                                    + " status turn attempts place not_before hold claim_token claimed_until last_error"
                                    + " first_failed_at failed_at reason announced_at completed_at created_at halts");
        }
    }

    @Test
    void insertTimesOfBackdatedEventsAreVisibleOnlyToOutboxReaders(Stack stack) throws Exception {
        SchemaTestDatabase.migrate(stack);
        String role = "dating_" + stack.namespace();
        stack.execute(
                "CREATE ROLE " + role,
                "GRANT USAGE ON SCHEMA tailrace TO " + role,
                "GRANT INSERT ON tailrace.outbox TO " + role,
                "CREATE UNIQUE INDEX ON tailrace.outbox (event_name)");
        try (Connection connection = stack.connect()) {
            SchemaJdbc.run(connection, "SET ROLE " + role);
            SchemaJdbc.run(connection, """
                    INSERT INTO tailrace.outbox (id, event_name, occurred_at) VALUES (gen_random_uuid(), 'a.plain', DEFAULT),
                        (gen_random_uuid(), 'a.dated', '2000-01-01'), (gen_random_uuid(), 'a.dated', '2001-01-01')
                    ON CONFLICT DO NOTHING""");
            assertThat(SchemaTestDatabase.rows(connection, "TABLE tailrace.event_insert_time"))
                    .isEmpty();
            stack.execute("GRANT SELECT ON tailrace.outbox TO " + role);
            assertThat(SchemaTestDatabase.rows(connection, "TABLE tailrace.event_insert_time"))
                    .hasSize(1);
        }
    }
}

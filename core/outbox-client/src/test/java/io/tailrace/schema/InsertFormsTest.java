package io.tailrace.schema;

import static io.tailrace.schema.SchemaTestDatabase.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Repository;
import io.tailrace.testkit.Stack;
import java.io.StringReader;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** Tests the statements of {@code docs/use/inserts.md} with the privileges of {@code --grant-insert-to}. */
@RealParts
class InsertFormsTest {

    /** Each inserts one row, into a table or its view. */
    private static final List<String> WRITING = List.of(
            "INSERT INTO :t (:all) VALUES (:defaults)",
            "INSERT INTO :t (:all) VALUES (:nulls)",
            "INSERT INTO :t VALUES (:nulls)",
            "INSERT INTO :t (:name) OVERRIDING SYSTEM VALUE VALUES ('a.b') ON CONFLICT DO NOTHING",
            "WITH w AS (INSERT INTO :t (:name) VALUES ('a.b') RETURNING 1) SELECT count(*) FROM w",
            "INSERT INTO :t (id, :name, payload) SELECT * FROM unnest('{NULL}'::uuid[], '{a.b}'::varchar[], '{1}'::jsonb[])",
            "INSERT INTO :t SELECT * FROM json_populate_recordset(NULL:::t, '[{\":name\": \"a.b\"}]')",
            "INSERT INTO :t (:name, payload, payload_binary) VALUES ('a.b', 'null', 'x')");

    /** Each inserts one row and reads what the database generated. */
    private static final List<String> RETURNING_GENERATED = List.of(
            "INSERT INTO :t (:all) VALUES (:nulls) RETURNING :t.id",
            "INSERT INTO :t AS o (:name) VALUES ('a.b') ON CONFLICT DO NOTHING RETURNING o.id",
            "INSERT INTO :t (:name) SELECT p0::varchar FROM (VALUES ('a.b', 0)) AS v (p0, n) ORDER BY n RETURNING :generated");

    /** Each inserts one row and reads all of it. */
    private static final List<String> RETURNING_ALL = List.of(
            "INSERT INTO :t (:name) VALUES ('a.b') RETURNING *",
            "WITH s AS (INSERT INTO :t (:name) SELECT b.n FROM json_to_record('{\"n\": \"a.b\"}') AS b (n text) RETURNING :t.*) SELECT json_agg(s) FROM s");

    @AfterEach
    void dropRole(Stack stack) throws SQLException {
        stack.execute("DROP OWNED BY " + role(stack), "DROP ROLE " + role(stack));
    }

    @Test
    void tablesAcceptInsertsThatReadNoColumns(Stack stack) throws Exception {
        try (Connection application = connectAsWriter(stack)) {
            for (String table : List.of("outbox", "internal_command")) {
                insert(stack, application, table, "", WRITING);
                insert(
                        stack,
                        application,
                        table,
                        "",
                        List.of(
                                "MERGE INTO :t USING (VALUES ('a.b')) AS v (n) ON false WHEN NOT MATCHED THEN INSERT (:name) VALUES (v.n)"));
                String line = fill(application, table, "", ":nulls")
                        .replace("NULL", "")
                        .replace("'", "");
                assertThat(application
                                .unwrap(PGConnection.class)
                                .getCopyAPI()
                                .copyIn("COPY tailrace." + table + " FROM STDIN (FORMAT csv)", new StringReader(line)))
                        .isOne();
                try (PreparedStatement batch = application.prepareStatement(
                        fill(application, table, "", "INSERT INTO :t (id, :name) VALUES (DEFAULT, ?)"))) {
                    executeBatchOfThree(batch);
                }
            }
            // An entity with zero values in the fields that the application did not set.
            SchemaJdbc.run(application, """
                    INSERT INTO tailrace.internal_command (command_name, status, turn, attempts, halts, hold, reason, created_at)
                    VALUES ('a', '', 0, 0, false, '', '', '-infinity')""");
            assertThat(SchemaTestDatabase.value(stack, """
                    SELECT bool_and(status = 'PENDING' AND hold IS NULL AND isfinite(created_at)) FROM tailrace.internal_command""")).isEqualTo("t");
        }
    }

    @Test
    void viewsReturnInsertedRowsBeforeAndAfterPartitioning(Stack stack) throws Exception {
        try (Connection application = connectAsWriter(stack);
                Connection owner = stack.connect()) {
            for (String table : List.of("outbox", "internal_command")) {
                for (List<String> forms : List.of(WRITING, RETURNING_GENERATED, RETURNING_ALL)) {
                    insert(stack, application, table, "_insert", forms);
                }
                try (PreparedStatement batch = application.prepareStatement(
                        fill(application, table, "_insert", "INSERT INTO :t (:name) VALUES (?)"),
                        Statement.RETURN_GENERATED_KEYS)) {
                    executeBatchOfThree(batch);
                    ResultSet keys = batch.getGeneratedKeys();
                    assertThat(keys.next()).isTrue();
                    assertThat(keys.getObject("id")).isNotNull();
                }
            }
            String once = """
                    INSERT INTO tailrace.internal_command_insert (command_name, dedup_key) VALUES ('a', 'd')
                    ON CONFLICT DO NOTHING RETURNING id""";
            assertThat(rows(application, once)).hasSize(1);
            assertThat(rows(application, once)).isEmpty();

            Schema.partitionOutbox(owner, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack));
            insert(
                    stack,
                    application,
                    "outbox",
                    "_insert",
                    List.of("INSERT INTO :t (id, :name, occurred_at) VALUES (NULL, 'a.b', '2999-01-01') RETURNING *"));
            assertThatThrownBy(() -> SchemaJdbc.run(
                            application, "INSERT INTO tailrace.outbox (event_name, occurred_at) VALUES ('a.b', NULL)"))
                    .hasMessageContaining("partition");
            assertThat(rows(application, "TABLE tailrace.outbox_insert")).isEmpty();
        }
    }

    @Test
    void writerCannotReadOtherRowsOrSetCommandState(Stack stack) throws Exception {
        try (Connection application = connectAsWriter(stack)) {
            stack.execute("INSERT INTO tailrace.internal_command (command_name, dedup_key) VALUES ('a', 'd')");
            assertThat(rows(application, "TABLE tailrace.internal_command_insert"))
                    .isEmpty();
            assertDenied(application, """
                    INSERT INTO tailrace.internal_command_insert (command_name, dedup_key) VALUES ('a', 'd')
                    ON CONFLICT (id) DO UPDATE SET dedup_key = 'd' RETURNING *""");
            for (String state : List.of(
                    "status='DEAD'",
                    "turn=1",
                    "attempts=1",
                    "place=1",
                    "halts=true",
                    "hold='a'",
                    "not_before=now()",
                    "claim_token=gen_random_uuid()",
                    "claimed_until=now()",
                    "last_error='a'",
                    "reason='a'",
                    "failed_at=now()",
                    "first_failed_at=now()",
                    "announced_at=now()",
                    "completed_at=now()")) {
                String[] pair = state.split("=", 2);
                for (String target : List.of("internal_command", "internal_command_insert")) {
                    assertDenied(
                            application,
                            "INSERT INTO tailrace.%s (command_name, %s) VALUES ('a', %s)"
                                    .formatted(target, pair[0], pair[1]));
                }
            }
        }
    }

    @Test
    void optionalGrantsAllowReturningGeneratedValues(Stack stack) throws Exception {
        try (Connection application = connectAsWriter(stack)) {
            runDocumented(stack, "GRANT ");
            SchemaTestDatabase.runScript(
                    stack, Schema.partitionScript(TableNames.DEFAULT, SchemaTestDatabase.ownership(stack)));
            for (String table : List.of("outbox", "internal_command")) {
                insert(stack, application, table, "", RETURNING_GENERATED);
                assertDenied(application, "SELECT payload FROM tailrace." + table);
            }
        }
    }

    @Test
    void optionalIndexSkipsDuplicateEvents(Stack stack) throws Exception {
        String insert =
                "INSERT INTO tailrace.%s (id, event_name) VALUES (md5('a')::uuid, 'a.b') ON CONFLICT %s DO NOTHING RETURNING id";
        try (Connection application = connectAsWriter(stack);
                Connection owner = stack.connect()) {
            runDocumented(stack, "CREATE UNIQUE INDEX ");
            assertThat(Schema.differences(owner, TableNames.DEFAULT)).isEmpty();
            SchemaTestDatabase.migrate(stack);
            assertThat(rows(application, insert.formatted("outbox_insert", "(id)")))
                    .hasSize(1);
            assertThat(rows(application, insert.formatted("outbox_insert", "(id)")))
                    .isEmpty();
            runDocumented(stack, "GRANT ");
            assertThat(rows(application, insert.formatted("outbox", "(id)"))).isEmpty();

            assertThatThrownBy(() ->
                            Schema.partitionOutbox(owner, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack)))
                    .hasMessageContaining("DROP INDEX tailrace.outbox_unique_id");
            stack.execute("DROP INDEX tailrace.outbox_unique_id");
            Schema.partitionOutbox(owner, TableNames.DEFAULT, SchemaTestDatabase.ownership(stack));
            String partition = SchemaTestDatabase.value(stack, "SELECT tableoid::regclass FROM tailrace.outbox");
            stack.execute("CREATE UNIQUE INDEX ON " + partition + " (id)");
            assertThat(rows(application, insert.formatted("outbox", ""))).isEmpty();
            assertThat(Schema.differences(owner, TableNames.DEFAULT)).isEmpty();
        }
    }

    private static void runDocumented(Stack stack, String prefix) throws Exception {
        for (String line : Files.readAllLines(Repository.path("docs/use/inserts.md"))) {
            if (line.startsWith(prefix)) {
                stack.execute(line.replace("shop_app", role(stack)));
            }
        }
    }

    private static void assertDenied(Connection application, String sql) {
        assertThatThrownBy(() -> SchemaJdbc.run(application, sql), "%s", sql).hasMessageContaining("permission denied");
    }

    private static void executeBatchOfThree(PreparedStatement batch) throws SQLException {
        for (int row = 0; row < 3; row++) {
            batch.setString(1, "a.b");
            batch.addBatch();
        }
        assertThat(batch.executeBatch()).hasSize(3);
    }

    private static void insert(Stack stack, Connection application, String table, String suffix, List<String> forms)
            throws SQLException {
        String count = "SELECT count(*) FROM tailrace." + table;
        int before = Integer.parseInt(SchemaTestDatabase.value(stack, count));
        for (String form : forms) {
            String sql = fill(application, table, suffix, form);
            assertThatCode(() -> SchemaJdbc.run(application, sql)).as(sql).doesNotThrowAnyException();
        }
        assertThat(SchemaTestDatabase.value(stack, count)).asInt().isEqualTo(before + forms.size());
    }

    private static String fill(Connection connection, String table, String suffix, String form) throws SQLException {
        String columns =
                "SELECT attname FROM pg_attribute WHERE attrelid = 'tailrace.%s'::regclass AND attnum > 0 AND %s ORDER BY attnum";
        List<String> all = rows(connection, columns.formatted(table, "true"));
        String nulls = "NULL,'a.b'" + ",NULL".repeat(all.size() - 2);
        return form.replace(":t", "tailrace." + table + suffix)
                .replace(":name", all.get(1))
                .replace(":all", String.join(",", all))
                .replace(":generated", String.join(",", rows(connection, columns.formatted(table, "atthasdef"))))
                .replace(":nulls", nulls)
                .replace(":defaults", nulls.replace("NULL", "DEFAULT"));
    }

    private static String role(Stack stack) {
        return stack.namespace() + "_writer";
    }

    private static Connection connectAsWriter(Stack stack) throws SQLException {
        stack.execute("CREATE ROLE " + role(stack) + " LOGIN");
        try (Connection owner = stack.connect()) {
            Grants grants = new Grants(List.of(), List.of(role(stack)));
            Schema.migrate(owner, TableNames.DEFAULT, Scope.ALL, SchemaTestDatabase.ownership(stack), grants, _ -> {});
        }
        return DriverManager.getConnection(
                stack.jdbcUrl().replace("user=postgres", "user=" + role(stack)) + "&reWriteBatchedInserts=true");
    }
}

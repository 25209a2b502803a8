package io.tailrace.schema;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.testkit.AbsentStandby;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

@RealParts
class MigrateTest {

    @Test
    void createsSchemaOnceAndReportsEachStep(Stack stack) throws Exception {
        MigrationReport first = SchemaTestDatabase.migrate(stack);
        MigrationReport second = SchemaTestDatabase.migrate(stack);

        Ownership owner = SchemaTestDatabase.ownership(stack);
        assertThat(first.done())
                .containsExactly(
                        "created schema tailrace",
                        "applied V001 inbox",
                        "applied R ids",
                        "applied V001 tables",
                        "applied V004 holds",
                        "applied V006 external",
                        "applied V007 delivery_halts",
                        "applied V007 command_halts",
                        "applied V008 held_events",
                        "applied V011 delivery_guard",
                        "applied V011 command_guard",
                        "applied V012 reruns",
                        "applied V012 limits",
                        "applied V013 probe_order",
                        "applied V014 inbox_owner",
                        "applied V014 command_keys",
                        "applied V014 message_key",
                        "applied V015 schedules",
                        "applied V016 permits",
                        "applied V017 lean_tables",
                        "applied V018 deleted_commands",
                        "applied V019 limit_bounds",
                        "applied V020 cancel_requests",
                        "applied V020 delivery_leases",
                        "applied V021 inbound",
                        "applied V022 dedup_reservations",
                        "applied V022 inbound_start",
                        "applied V022 erased_events",
                        "applied V022 inbound_records",
                        "applied V022 data_origin",
                        "applied V022 subscriber_signal",
                        "applied V022 subscription_start",
                        "applied V022 run_log",
                        "applied V023 tenant_index",
                        "applied V024 secret_paths",
                        "applied V024 scrubbed_rows",
                        "applied V024 corrected_payloads",
                        "applied V025 lease_index",
                        "applied V025 command_indexes",
                        "applied R inbox",
                        "applied R delivery_claims",
                        "applied R messages",
                        "applied R plans",
                        "applied R deletions",
                        "applied R cancel_requests",
                        "applied R outcomes",
                        "applied R command_claims",
                        "applied R external_claims",
                        "applied R dedup_keys",
                        "applied R commands",
                        "applied R permits",
                        "applied R parking",
                        "applied R pauses",
                        "applied R schedules",
                        "applied R schedule_runs",
                        "applied R emit",
                        "applied R secrets",
                        "applied R subscribers",
                        "applied R inserts",
                        "applied V025 outbox_checks",
                        "applied V025 command_checks",
                        "applied V026 replay_of_duplicates",
                        "applied V027 subscription_patterns",
                        "applied R patterns",
                        "applied R triggers",
                        "applied R inbox_deletions",
                        "applied R version",
                        "created publication " + owner.publication(),
                        "created slot " + owner.slot(),
                        "recorded the owner of the tables: namespace %s, slot %s, publication %s"
                                .formatted(owner.namespace(), owner.slot(), owner.publication()));
        assertThat(second.changed()).isFalse();
        assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
        assertThat(SchemaTestDatabase.value(
                        stack,
                        "SELECT plugin, temporary, two_phase, to_jsonb(s)->'failover', slot_type FROM pg_replication_slots s WHERE slot_name = '"
                                + owner.slot() + "'"))
                .isEqualTo("pgoutput|f|f|true|logical");
        assertThat(
                        SchemaTestDatabase.value(
                                stack,
                                "SELECT s.slot_created_lsn = r.confirmed_flush_lsn, started_at FROM tailrace.source s JOIN pg_replication_slots r ON r.slot_name = s.slot"))
                .isEqualTo("t|null");
    }

    @Test
    void warnsWhileKafkaCanBeAheadOfASynchronousStandby(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        try (var _ = new AbsentStandby(stack);
                Connection connection = stack.connect()) {
            assertThat(Schema.notices(connection, TableNames.DEFAULT))
                    .singleElement()
                    .asString()
                    .contains("synchronized_standby_slots");
        }
    }

    @Test
    void warnsAboutSlotWithoutFailover(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        try (Connection connection = stack.connect()) {
            assertThat(Schema.notices(connection, TableNames.DEFAULT)).isEmpty();
        }
        String slot = SchemaTestDatabase.ownership(stack).slot();
        stack.execute(
                "SELECT pg_drop_replication_slot('" + slot + "')",
                "SELECT pg_create_logical_replication_slot('" + slot + "', 'pgoutput')");
        boolean supportsFailoverSlots =
                Integer.parseInt(SchemaTestDatabase.value(stack, "SHOW server_version_num")) >= 170_000;
        try (Connection connection = stack.connect()) {
            assertThat(Schema.notices(connection, TableNames.DEFAULT)).hasSize(supportsFailoverSlots ? 1 : 0);
            assertThat(Schema.differences(connection, TableNames.DEFAULT))
                    .as("a warning is not a schema difference")
                    .isEmpty();
        }
    }

    @Test
    void concurrentMigrationsApplyChangesOnce(Stack stack) throws Exception {
        stack.database();
        CyclicBarrier barrier = new CyclicBarrier(2);
        ExecutorService threads = Executors.newFixedThreadPool(2);
        try {
            List<Future<MigrationReport>> both = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                both.add(threads.submit(() -> {
                    barrier.await(10, TimeUnit.SECONDS);
                    return SchemaTestDatabase.migrate(stack);
                }));
            }
            List<Boolean> changed = new ArrayList<>();
            for (Future<MigrationReport> one : both) {
                changed.add(one.get(60, TimeUnit.SECONDS).changed());
            }
            assertThat(changed).containsExactlyInAnyOrder(true, false);
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void adoptsSlotOfInterruptedMigration(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        // Simulates a crash between creating the slot and writing the source row.
        stack.execute("DELETE FROM tailrace.source");

        assertThat(SchemaTestDatabase.migrate(stack).done().get(0)).startsWith("adopted slot");
    }

    /** An operator who has moved the data into this database may keep the former database's row. */
    @Test
    void givesTheRemainingOriginThePresentNamespace(Stack stack) throws Exception {
        SchemaTestDatabase.migrate(stack);
        stack.execute("UPDATE tailrace.data_origin SET namespace = 'former'");

        SchemaTestDatabase.migrate(stack);

        try (Connection connection = stack.connect()) {
            assertThat(SchemaTestDatabase.rows(connection, "SELECT namespace FROM tailrace.data_origin"))
                    .containsExactly(stack.namespace());
        }
    }

    @Test
    void doesNotRecreateDroppedSlot(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute("SELECT pg_drop_replication_slot('"
                + SchemaTestDatabase.ownership(stack).slot() + "')");

        assertThatThrownBy(() -> SchemaTestDatabase.migrate(stack))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("no longer exists: rows committed since it was last read are not in Kafka");
    }

    @Test
    void rejectsRowsOlderThanSlot(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute("DELETE FROM tailrace.source", "INSERT INTO tailrace.outbox (event_name) VALUES ('shop.opened')");

        assertThatThrownBy(() -> SchemaTestDatabase.migrate(stack))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("which cannot be captured");
    }

    @Test
    void rejectsDifferentOwner(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        Ownership owner = SchemaTestDatabase.ownership(stack);
        try (Connection connection = stack.connect()) {
            assertThatThrownBy(() -> Schema.migrate(
                            connection,
                            TableNames.DEFAULT,
                            Scope.ALL,
                            new Ownership("other", "other_slot", owner.publication())))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining(
                            "namespace " + owner.namespace() + ", not other; slot " + owner.slot() + ", not other_slot")
                    .hasMessageContaining("twice");
        }
    }

    @Test
    void rejectsForeignTableAndListsItsDifferences(Stack stack) throws Exception {
        stack.execute(
                "CREATE SCHEMA tailrace",
                "CREATE TABLE tailrace.outbox (id bigint PRIMARY KEY, event_name varchar(40), payload jsonb, sent boolean NOT NULL)");

        assertThatThrownBy(() -> SchemaTestDatabase.migrate(stack))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("schema tailrace contains a table that Tailrace did not create (outbox)")
                .hasMessageContaining("\"tailrace\".\"outbox\": column id is bigint, expected uuid")
                .hasMessageContaining("default of column id is none, expected \"tailrace\".new_id()")
                .hasMessageContaining("nullability of column event_name is NULL, expected NOT NULL")
                .hasMessageContaining("column payload is jsonb, expected json")
                .hasMessageContaining(
                        "column headers is absent, expected json. Fix: ALTER TABLE \"tailrace\".\"outbox\" ADD COLUMN headers json")
                .hasMessageContaining("column sent is boolean NOT NULL without a default, expected absent")
                .hasMessageContaining("constraint PRIMARY KEY (id) is present, expected absent");
        assertThat(
                        SchemaTestDatabase.value(
                                stack,
                                "SELECT count(*) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = 'tailrace' AND relkind = 'r'"))
                .isEqualTo("1");
    }

    @Test
    void namesMissingHistoryIfTheTablesAreItsOwn(Stack stack) throws Exception {
        SchemaTestDatabase.migrate(stack, TableNames.DEFAULT, Scope.INBOX);
        stack.execute("DELETE FROM tailrace.schema_version");

        assertThatThrownBy(() -> SchemaTestDatabase.migrate(stack, TableNames.DEFAULT, Scope.INBOX))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll("dump of the schema alone", "pg_dump --data-only")
                .hasMessageNotContaining("did not create");
    }

    @Test
    void namesTablesThatAnOlderDumpHasLeft(Stack stack) throws Exception {
        SchemaTestDatabase.migrate(stack, TableNames.DEFAULT, Scope.INBOX);
        stack.execute("DELETE FROM tailrace.schema_version WHERE version = 22");

        assertThatThrownBy(() -> SchemaTestDatabase.migrate(stack, TableNames.DEFAULT, Scope.INBOX))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll("(erased_event)", "dump of an earlier release");
    }

    @Test
    void rejectsChecksumMismatch(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute("UPDATE tailrace.schema_version SET checksum = 'x' WHERE description = 'tables'");

        assertThatThrownBy(() -> SchemaTestDatabase.migrate(stack))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("V001 tables was applied with different content");
    }

    /** Maps a schema change to the expected message. */
    private static final Map<String, String> DRIFTS = Map.ofEntries(
            entry("ALTER TABLE tailrace.outbox DROP COLUMN payload CASCADE", "column payload is absent, expected json"),
            entry(
                    "ALTER TABLE tailrace.internal_command ALTER run_at DROP DEFAULT",
                    "default of column run_at is none, expected now()"),
            entry(
                    "ALTER TABLE tailrace.delivery ALTER turn DROP NOT NULL",
                    "nullability of column turn is NULL, expected NOT NULL"),
            entry(
                    "ALTER TABLE tailrace.outbox ADD PRIMARY KEY (id)",
                    "constraint PRIMARY KEY (id) is present, expected absent"),
            entry("DROP INDEX tailrace.tailrace_command_id", "unique index btree (id) is absent"),
            entry(
                    "DROP INDEX tailrace.outbox_id_idx",
                    "index btree (id) is absent, expected valid. Fix: CREATE INDEX ON \"tailrace\".\"outbox\" USING btree (id)"),
            entry("DROP FUNCTION tailrace.cancel_command", "function cancel_command(id uuid) is absent"),
            entry(
                    "ALTER FUNCTION tailrace.requeue_command SECURITY INVOKER",
                    "function requeue_command(id uuid) is returns text, expected returns text, security definer"),
            entry("ALTER TABLE tailrace.delivery SET UNLOGGED", "the table is unlogged table, expected table"),
            entry("DROP TABLE tailrace.pause", "the table is absent, expected table"),
            entry("DELETE FROM tailrace.source", "the row that names the owner is absent"),
            entry("ALTER PUBLICATION %p SET (publish = 'insert, update')", "update is true, expected false"),
            entry("ALTER PUBLICATION %p SET (publish = 'delete')", "insert is false, expected true"),
            entry(
                    "ALTER PUBLICATION %p SET (publish_via_partition_root = false)",
                    "publish_via_partition_root is false, expected true"),
            entry(
                    "ALTER PUBLICATION %p DROP TABLE tailrace.internal_command",
                    "table \"tailrace\".\"internal_command\" is absent, expected published"),
            entry(
                    "ALTER PUBLICATION %p ADD TABLE tailrace.delivery",
                    "table \"tailrace\".\"delivery\" is published, expected absent"),
            entry(
                    "ALTER PUBLICATION %p SET TABLE tailrace.outbox, tailrace.internal_command (id)",
                    "column list of table \"tailrace\".\"outbox\" is all columns"),
            entry(
                    "ALTER PUBLICATION %p SET TABLE tailrace.outbox (id), tailrace.internal_command",
                    "column payload of table \"tailrace\".\"outbox\" is absent, expected published"),
            entry(
                    "ALTER PUBLICATION %p SET TABLE tailrace.outbox WHERE (id IS NOT NULL), tailrace.internal_command",
                    "row filter of table \"tailrace\".\"outbox\" is present"),
            entry("DROP PUBLICATION %p", "the publication is absent, expected present"));

    @Test
    void reportsEverySchemaDrift(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            for (Map.Entry<String, String> drift : DRIFTS.entrySet()) {
                SchemaJdbc.run(
                        connection,
                        drift.getKey()
                                .replace(
                                        "%p",
                                        SchemaTestDatabase.ownership(stack).publication()));
                assertThat(Schema.differences(connection, TableNames.DEFAULT))
                        .as(drift.getKey())
                        .extracting(Difference::toString)
                        .anySatisfy(text -> assertThat(text).contains(drift.getValue()));
                connection.rollback();
            }
            assertThat(Schema.differences(connection, TableNames.DEFAULT)).isEmpty();
        }
    }

    @Test
    void migrationRejectsSchemaDrift(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute("ALTER TABLE tailrace.delivery SET UNLOGGED");
        assertThatThrownBy(() -> SchemaTestDatabase.migrate(stack)).isInstanceOf(StartRefused.class);
        stack.execute(
                "ALTER TABLE tailrace.delivery SET LOGGED",
                "ALTER PUBLICATION " + SchemaTestDatabase.ownership(stack).publication()
                        + " DROP TABLE tailrace.outbox");
        assertThatThrownBy(() -> SchemaTestDatabase.migrate(stack))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("rows committed since it was altered may not have been published");
    }

    @Test
    void acceptsAdditionalObjects(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute(
                "ALTER TABLE tailrace.outbox ADD COLUMN note text, ADD COLUMN n int NOT NULL DEFAULT 0",
                "CREATE INDEX ON tailrace.outbox (note)",
                "CREATE TABLE tailrace.orders (id int PRIMARY KEY)",
                "INSERT INTO tailrace.schema_version (version, description, checksum) VALUES (99, 'of a later release', 'x')");

        assertThat(SchemaTestDatabase.differences(stack)).isEmpty();
        assertThat(SchemaTestDatabase.migrate(stack).changed()).isFalse();
    }

    @Test
    void warnsAboutRowLevelSecurity(Stack stack) throws Exception {
        SchemaTestDatabase.migrateQuickly(stack);
        stack.execute("ALTER TABLE tailrace.internal_command ENABLE ROW LEVEL SECURITY");

        assertThat(SchemaTestDatabase.migrate(stack).notes())
                .singleElement()
                .asString()
                .contains("row-level security is on for \"tailrace\".\"internal_command\"");
    }

    @Test
    void reportsMissingPrivileges(Stack stack) throws Exception {
        String role = stack.namespace() + "_weak";
        stack.execute(
                "CREATE ROLE " + role + " LOGIN",
                "REVOKE ALL ON DATABASE " + stack.database() + " FROM PUBLIC",
                "GRANT CONNECT ON DATABASE " + stack.database() + " TO " + role);
        try (Connection connection =
                DriverManager.getConnection(stack.jdbcUrl().replace("user=postgres", "user=" + role))) {
            assertThatThrownBy(() -> Schema.migrate(
                            connection, TableNames.DEFAULT, Scope.ALL, SchemaTestDatabase.ownership(stack)))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("ALTER ROLE \"" + role + "\" REPLICATION")
                    .hasMessageContaining("GRANT CREATE ON DATABASE \"" + stack.database() + "\" TO \"" + role + "\"");
        } finally {
            stack.execute("REVOKE ALL ON DATABASE " + stack.database() + " FROM " + role, "DROP ROLE " + role);
        }
    }

    @Test
    void reportsInsufficientWalLevelWithFix() throws Exception {
        try (EmbeddedPostgres server = EmbeddedPostgres.builder()
                        .setting("wal_level", "replica")
                        .start();
                Connection connection = DriverManager.getConnection(server.jdbcUrl())) {
            assertThatThrownBy(() -> Schema.migrate(
                            connection, TableNames.DEFAULT, Scope.ALL, new Ownership("shop", "shop", "shop")))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining(
                            "wal_level is replica; run ALTER SYSTEM SET wal_level = 'logical' and restart the server");
            // An inbox-only database is not captured, so it needs no logical decoding.
            assertThat(Schema.migrate(
                                    connection, TableNames.DEFAULT, Scope.INBOX, new Ownership("shop", "shop", "shop"))
                            .done())
                    .containsExactly(
                            "created schema tailrace",
                            "applied V001 inbox",
                            "applied V007 delivery_halts",
                            "applied V011 delivery_guard",
                            "applied V012 reruns",
                            "applied V014 inbox_owner",
                            "applied V022 erased_events",
                            "applied R inbox",
                            "applied R delivery_claims");
        }
    }
}

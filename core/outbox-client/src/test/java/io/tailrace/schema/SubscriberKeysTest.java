package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Subscribes a copy of the database to all its tables. The tables' owner is no superuser. */
@RealParts
class SubscriberKeysTest {

    /** Three equal events, and one at the end of a partition with its twin. */
    private static final String INSERT = """
            INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload, occurred_at)
                SELECT md5('%1$s')::uuid, 'a.twin', '%1$s', '{}'::json, now() FROM generate_series(1, 3)
                UNION ALL
                SELECT md5('%1$s')::uuid, 'a.twin', '%1$s', '{}', '2998-12-31 23:59:59.999999Z' FROM generate_series(1, 2);
            INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('a.b', '%1$s', '{"secret":1}');
            INSERT INTO tailrace.internal_command (command_name, ordering_key, payload) VALUES ('work', '%1$s', '{}')""";

    private static final String ROWS = """
            SELECT concat_ws(' ', id, ordering_key, payload) FROM tailrace.outbox
            UNION ALL SELECT concat_ws(' ', id, ordering_key, status) FROM tailrace.internal_command
            UNION ALL SELECT id::text FROM tailrace.subscriber_signal
            UNION ALL SELECT name FROM orders ORDER BY 1""";

    private static final String KEYS =
            "SELECT count(*) FROM pg_constraint WHERE starts_with(conname, 'tailrace_subscriber_')";

    private Stack stack;
    private SqlRunner original;
    private SqlRunner copy;

    @BeforeEach
    void createOwner(Stack stack) throws SQLException {
        this.stack = stack;
        original = new SqlRunner(stack.jdbcUrl());
        copy = new SqlRunner(stack.postgres().jdbcUrl(stack.database() + "_copy"));
        original.execute("""
                CREATE ROLE %1$s REPLICATION; GRANT CREATE ON DATABASE %1$s TO %1$s;
                CREATE TABLE orders (name text PRIMARY KEY)""".formatted(stack.database()));
    }

    @AfterEach
    void unsubscribe() throws SQLException {
        copy.execute("DROP SUBSCRIPTION IF EXISTS copy");
    }

    @Test
    void physicalCopyFollows() throws Exception {
        install(0, false);
        original.execute(INSERT.formatted("before"));
        subscribe(false);

        assertCopyFollows();
    }

    @Test
    void onlyAPublicationOfTheSignalsMakesAStatementWrite() throws Exception {
        install(0, false);
        copy = original;
        String writes = "WITH purge AS (DELETE FROM tailrace.outbox RETURNING 1)"
                + " SELECT (pg_current_xact_id_if_assigned() IS NOT NULL)::int + count(*) FROM purge";
        original.execute("CREATE PUBLICATION unrelated FOR TABLE orders");
        assertThat(original.number(writes)).isZero();

        for (String published :
                List.of("ALL TABLES", "TABLES IN SCHEMA tailrace", "TABLE tailrace.subscriber_signal")) {
            original.execute("CREATE PUBLICATION other FOR " + published);
            assertThat(original.number(writes)).as(published).isOne();
            original.execute("DROP PUBLICATION other");
        }
    }

    /** @param release the schema version from which the installation is upgraded, or 0 for a new one */
    @ParameterizedTest
    @CsvSource({"0, true", "11, false", "21, false"})
    @Tag("long")
    void copyOfTheSchemaFollowsAndBecomesAnOriginal(int release, boolean partitioned) throws Exception {
        install(release, partitioned);
        original.execute(INSERT.formatted("before"));
        subscribe(true);

        assertCopyFollows();
        if (partitioned) {
            String later = """
                    CREATE TABLE tailrace.later PARTITION OF tailrace.outbox FOR VALUES FROM ('3001-01-01') TO ('3002-01-01');
                    ALTER TABLE tailrace.later OWNER TO %s""".formatted(stack.database());
            original.execute(later, "SELECT tailrace.set_replica_identity()");
            copy.execute(later, "ALTER SUBSCRIPTION copy REFRESH PUBLICATION");
            awaitFirstCopies();
            original.execute(
                    "INSERT INTO tailrace.outbox (event_name, payload, occurred_at) VALUES ('a.b', '{}', '3001-06-01')",
                    "DELETE FROM ONLY tailrace.later");
            awaitSameRows("after a purge of a new partition");
        }

        String twins = "INSERT INTO tailrace.outbox SELECT * FROM tailrace.outbox WHERE ordering_key = 'kept'";
        copy.execute(twins);
        try (Connection connection = copy.connect()) {
            MigrationLock lock = new MigrationLock(connection, "tailrace", 1, _ -> {});
            assertThat(SubscriberKeys.dropUnused(connection, TableNames.DEFAULT, lock))
                    .isEmpty();
            unsubscribe();
            if (!partitioned) {
                assertThat(Schema.differences(connection, TableNames.DEFAULT).toString())
                        .contains("db migrate drops it");
            }
            assertThat(SubscriberKeys.dropUnused(connection, TableNames.DEFAULT, lock))
                    .isNotEmpty();
            SchemaJdbc.run(connection, "SELECT tailrace.set_replica_identity()");
            assertThat(Schema.differences(connection, TableNames.DEFAULT)).isEmpty();
        }
        assertThat(copy.number("SELECT count(*) FROM pg_trigger WHERE tgname LIKE '%twin'"))
                .isZero();
    }

    /** The outbox has been copied and is purged, while the table of signals still waits for its turn. */
    @Test
    @Tag("long")
    void stoppedSubscriberGoesOnOnceItHasTheSignals() throws Exception {
        install(0, false);
        original.execute(INSERT.formatted("before"));
        subscribe(false, "TABLE orders, tailrace.outbox, tailrace.internal_command");
        original.execute("DELETE FROM tailrace.outbox");
        await().atMost(Duration.ofMinutes(2))
                .until(() -> copy.number("SELECT coalesce(sum(apply_error_count), 0) FROM pg_stat_subscription_stats"
                                + " WHERE subname = 'copy'")
                        > 0);

        original.execute("ALTER PUBLICATION other ADD TABLE tailrace.subscriber_signal");
        copy.execute("ALTER SUBSCRIPTION copy REFRESH PUBLICATION");

        awaitSameRows("after the fix");
    }

    private void assertCopyFollows() throws SQLException {
        original.execute(
                INSERT.formatted("after"),
                INSERT.formatted("kept"),
                "UPDATE tailrace.internal_command SET status = 'COMPLETED'",
                "UPDATE tailrace.outbox SET payload = '{}' WHERE event_name = 'a.b'",
                "DELETE FROM tailrace.outbox WHERE ordering_key <> 'kept'",
                "DELETE FROM tailrace.internal_command WHERE ordering_key <> 'kept'");
        awaitSameRows("after a stamp, a scrub and a purge");
        assertThat(original.number(KEYS)).isZero();
    }

    private void awaitSameRows(String order) throws SQLException {
        original.execute("INSERT INTO orders VALUES ('" + order + "')");
        await(order)
                .atMost(Duration.ofMinutes(1))
                .until(() -> copy.texts("SELECT name FROM orders").contains(order));
        assertThat(copy.texts(ROWS)).isEqualTo(original.texts(ROWS));
    }

    private void install(int release, boolean partitioned) throws Exception {
        Ownership ownership = SchemaTestDatabase.ownership(stack);
        try (Connection connection = stack.connect()) {
            SchemaJdbc.run(connection, "SET ROLE " + stack.database());
            if (release == UpgradeTest.FIRST_RELEASE) {
                UpgradeTest.installReleaseInUse(connection, ownership);
            } else if (release > 0) {
                connection.setAutoCommit(false);
                UpgradeTest.installRelease(connection, Scope.ALL, release);
                connection.setAutoCommit(true);
            }
            Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, ownership);
            if (partitioned) {
                Schema.partitionOutbox(connection, TableNames.DEFAULT, ownership);
                SchemaJdbc.run(
                        connection,
                        "CREATE TABLE tailrace.late PARTITION OF tailrace.outbox"
                                + " FOR VALUES FROM ('2998-01-01Z') TO ('2999-01-01Z')");
                Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, ownership);
            }
        }
    }

    private void subscribe(boolean copiesData) throws SQLException {
        subscribe(copiesData, "ALL TABLES");
    }

    private void subscribe(boolean copiesData, String published) throws SQLException {
        String name = stack.database();
        new SqlRunner(stack.postgres().jdbcUrl())
                .execute("CREATE DATABASE %1$s_copy TEMPLATE %1$s STRATEGY FILE_COPY".formatted(name));
        if (copiesData) {
            List<String> tables =
                    copy.texts("SELECT 'tailrace.' || tablename FROM pg_tables WHERE schemaname = 'tailrace'");
            copy.execute("SET session_replication_role = replica; TRUNCATE " + String.join(", ", tables));
        }
        // A subscription cannot create its slot on its own server.
        original.execute(
                "CREATE PUBLICATION other FOR " + published,
                "SELECT pg_create_logical_replication_slot('%s_copy', 'pgoutput')".formatted(name));
        copy.execute("""
                CREATE SUBSCRIPTION copy CONNECTION 'host=127.0.0.1 port=%1$s user=postgres dbname=%2$s' PUBLICATION other
                    WITH (create_slot = false, slot_name = %2$s_copy, copy_data = %3$s)""".formatted(stack.postgres().port(), name, copiesData));
        awaitFirstCopies();
    }

    private void awaitFirstCopies() {
        await().atMost(Duration.ofMinutes(2))
                .until(() -> copy.number("SELECT count(*) FROM pg_subscription_rel WHERE srsubstate NOT IN ('s', 'r')")
                        == 0);
    }
}

package io.tailrace.client;

import static io.tailrace.client.ClientTestDatabase.begin;
import static io.tailrace.client.ClientTestDatabase.claim;
import static io.tailrace.client.ClientTestDatabase.rows;
import static io.tailrace.client.ClientTestDatabase.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TestSize;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One tenant's {@code dedup_key} or schedule never costs another tenant its command. An empty tenant stands for none. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class TenantScopeTest {

    private static final List<String> TENANTS = List.of("north", "", "a:b", "a%3Ab");
    private static final List<String> MODES = List.of("queue", "ignore", "reject", "replace");

    private static final String SCHEDULE = """
            SELECT outcome FROM tailrace.schedule_command('reindex', '%s', '%s', ordering_key => 'k', tenant_id => nullif('%s', ''))""";

    private static final String INSERT = """
            INSERT INTO tailrace.internal_command (command_name, dedup_key, tenant_id) VALUES ('reindex', '%s', nullif('%s', ''))
            ON CONFLICT DO NOTHING RETURNING dedup_key""";

    private static final String PENDING = """
            SELECT coalesce(tenant_id, '') FROM tailrace.internal_command WHERE status = 'PENDING' ORDER BY created_at""";

    private Stack stack;
    private Connection sql;

    @BeforeEach
    void open(Stack stack) throws SQLException {
        this.stack = stack;
        ClientTestDatabase.migrate(stack);
        sql = stack.connect();
    }

    @AfterEach
    void close() throws SQLException {
        sql.close();
    }

    @Test
    void eachTenantHasItsOwnCommandInEveryMode() throws SQLException {
        for (String mode : MODES) {
            for (String tenant : TENANTS) {
                assertThat(schedule(mode, mode, tenant)).isEqualTo("SCHEDULED");
            }
            for (String tenant : TENANTS) {
                assertThat(schedule(mode, mode, tenant)).isNotIn("SCHEDULED", "RUNNING");
            }
            assertThat(rows(sql, PENDING)).isEqualTo(TENANTS);
            setStatus("COMPLETED", "true");
        }
    }

    @Test
    void plainInsertsHaveTheSameScope() throws SQLException {
        for (String tenant : TENANTS) {
            assertThat(rows(sql, INSERT.formatted("x", tenant))).hasSize(1);
            assertThat(rows(sql, INSERT.formatted("x", tenant))).isEmpty();
        }
        assertThatThrownBy(() ->
                        rows(sql, INSERT.replace("ON CONFLICT DO NOTHING", "").formatted("x", "north")))
                .hasMessageContaining("unique constraint \"tailrace_command_dedup_key\"");
    }

    @Test
    void aTenantQueuesBehindItsOwnRunAndItsCopiesKeepTheScope() throws SQLException {
        schedule("x", "queue", "north");
        schedule("x", "queue", "south");
        try (Connection worker = begin(stack)) {
            assertThat(claim(worker, pendingOf("south"))).isEqualTo("RUN");
            assertThat(schedule("x", "queue", "south")).isEqualTo("SCHEDULED");
            rows(sql, "SELECT tailrace.replace_command('" + pendingOf("south") + "')");

            assertThat(schedule("x", "queue", "south")).isEqualTo("IGNORED");
            assertThat(schedule("x", "queue", "north")).isEqualTo("IGNORED");
        }
        assertThat(rows(sql, PENDING)).containsExactly("north", "south", "south");
    }

    @Test
    void onlyTheOwnTenantsCommandPreventsAReplay() throws SQLException {
        schedule("x", "ignore", "north");
        String replay = "SELECT tailrace.requeue_command('" + pendingOf("north") + "')";
        setStatus("DEAD", "true");
        schedule("x", "ignore", "south");
        schedule("x", "ignore", "north");
        assertThat(rows(sql, replay)).containsExactly("DUPLICATE");

        setStatus("COMPLETED", "tenant_id = 'north'");

        assertThat(rows(sql, replay)).containsExactly("OK");
        assertThat(schedule("x", "ignore", "north")).isEqualTo("IGNORED");
    }

    @Test
    void aKeyForAllTenantsAlsoFindsTheCommandFromBeforeItsPrefix() throws SQLException {
        for (String mode : MODES) {
            schedule(mode, mode, "north");
            for (int round = 0; round < 2; round++) {
                for (String tenant : TENANTS) {
                    schedule("tailrace.all:" + mode, mode, tenant);
                    assertThat(rows(sql, PENDING)).as(mode).hasSize(1);
                }
                setStatus("COMPLETED", "true");
            }
        }
    }

    @Test
    void aKeyForAllTenantsReplacesOnlyOneTenantsCommand() throws SQLException {
        schedule("x", "replace", "north");
        schedule("x", "replace", "south");

        assertThat(schedule("tailrace.all:x", "replace", "east")).isEqualTo("REPLACED");
        assertThat(rows(sql, PENDING)).hasSize(2);
    }

    @Test
    void theTenantMayComeFromAnApplicationsTrigger() throws SQLException {
        stack.execute("""
                CREATE FUNCTION set_tenant() RETURNS trigger LANGUAGE plpgsql AS $$
                    BEGIN NEW.tenant_id := nullif(current_setting('app.tenant'), ''); RETURN NEW; END $$;
                CREATE TRIGGER trg_tenant BEFORE INSERT ON tailrace.internal_command FOR EACH ROW EXECUTE FUNCTION set_tenant()""");
        for (String mode : MODES) {
            for (String tenant : List.of("", "north", "south", "", "north", "south")) {
                rows(sql, "SELECT set_config('app.tenant', '" + tenant + "', false)");
                schedule(mode, mode, "");
            }
            assertThat(rows(sql, PENDING)).as(mode).containsExactly("", "north", "south");
            setStatus("COMPLETED", "true");
        }
    }

    @Test
    void queueLeavesOneEffectOfAnApplicationsTriggerAndStoresItsKeyAsGiven() throws SQLException {
        stack.execute("""
                CREATE TABLE audit (id uuid);
                CREATE FUNCTION set_tenant() RETURNS trigger LANGUAGE plpgsql AS $$
                    BEGIN INSERT INTO public.audit VALUES (NEW.id); NEW.tenant_id := 'north'; RETURN NEW; END $$;
                CREATE TRIGGER trg_tenant BEFORE INSERT ON tailrace.internal_command FOR EACH ROW EXECUTE FUNCTION set_tenant()""");

        assertThat(schedule("x", "queue", "")).isEqualTo("SCHEDULED");
        assertThat(schedule("x", "queue", "")).isEqualTo("IGNORED");

        assertThat(rows(sql, "SELECT c.dedup_key FROM audit LEFT JOIN tailrace.internal_command c USING (id)"))
                .containsExactly("x");
    }

    @Test
    void racingTenantsNeitherShareNorDoubleACommand() throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<Boolean>> writers = Stream.of("", "", "north", "north", "south")
                    .map(tenant -> threads.submit(() -> scheduleRepeatedly(tenant)))
                    .toList();
            while (!writers.stream().allMatch(Future::isDone)) {
                assertThat(rows(sql, PENDING)).doesNotHaveDuplicates();
                rows(sql, "SELECT tailrace.cancel_command(id) FROM tailrace.internal_command WHERE status = 'PENDING'");
            }
            for (Future<Boolean> writer : writers) {
                writer.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void aRequestIsNotDroppedForACommandOfAnotherName() throws SQLException {
        schedule("x", "ignore", "");
        Commands commands = TailraceClient.create().commands();
        for (OnDuplicate mode : List.of(OnDuplicate.IGNORE, OnDuplicate.QUEUE)) {
            Command mail = Command.of("mail").key("k").dedup("x", mode).standingAlone();
            assertThatThrownBy(() -> commands.schedule(sql, mail))
                    .hasMessageContainingAll("mail would never run", "another name", "name into its dedup_key")
                    .hasFieldOrPropertyWithValue("SQLState", "22023");
        }
        String call = "SELECT outcome FROM tailrace.schedule_command('%s', 'x', '%s', ordering_key => 'k')";
        assertThat(rows(sql, call.formatted("reindex.v2", "queue"))).containsExactly("IGNORED");

        sql.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
        assertThatThrownBy(() -> rows(sql, call.formatted("reindex.all", "ignore")))
                .hasMessageContaining("another name");
        assertThat(rows(sql, call.formatted("reindex.v2", "ignore"))).containsExactly("IGNORED");
        assertThat(rows(sql, call.formatted("mail", "reject"))).containsExactly("REJECTED");
        assertThat(rows(sql, call.formatted("mail", "replace"))).containsExactly("REPLACED");
    }

    @Test
    void aScheduleIsNotTakenFromItsTenant() throws SQLException {
        String declare = "SELECT tailrace.declare_schedule('nightly', 'report', '%s', tenant_id => nullif('%s', ''))";
        rows(sql, declare.formatted("@daily", ""));
        try (Statement statement = sql.createStatement()) {
            statement.execute(declare.formatted("@daily", "north"));
            assertThat((Throwable) statement.getWarnings()).hasMessageContainingAll("nightly", "had no tenant");
        }

        for (String other : List.of("south", "")) {
            assertThatThrownBy(() -> rows(sql, declare.formatted("@daily", other)))
                    .hasMessageContainingAll("another tenant", "into the name");
        }
        assertThat(rows(sql, declare.formatted("@hourly", "north"))).containsExactly("CHANGED");
    }

    private boolean scheduleRepeatedly(String tenant) throws SQLException {
        try (Connection connection = begin(stack)) {
            for (int i = 0; i < TestSize.of(100, 2_000); i++) {
                String id = rows(
                                connection,
                                SCHEDULE.replace("outcome", "scheduled").formatted("x", "ignore", tenant))
                        .get(0);
                connection.commit();
                assertThat(rows(connection, PENDING.replace("status = 'PENDING'", "id = '" + id + "'")))
                        .containsExactly(tenant);
                assertThat(rows(connection, PENDING)).doesNotHaveDuplicates();
            }
        }
        return true;
    }

    private String schedule(String key, String mode, String tenant) throws SQLException {
        return rows(sql, SCHEDULE.formatted(key, mode, tenant)).get(0);
    }

    private UUID pendingOf(String tenant) throws SQLException {
        return UUID.fromString(value(
                stack,
                "SELECT id FROM tailrace.internal_command WHERE status = 'PENDING' AND tenant_id = '" + tenant
                        + "' ORDER BY created_at DESC"));
    }

    private void setStatus(String status, String condition) throws SQLException {
        rows(
                sql,
                "UPDATE tailrace.internal_command SET status = '%s' WHERE status = 'PENDING' AND %s RETURNING 1"
                        .formatted(status, condition));
    }
}

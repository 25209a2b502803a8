package io.tailrace.benchmarks.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.ContenderPipeline;
import io.tailrace.benchmarks.contender.ServerAddresses;
import io.tailrace.benchmarks.harness.CommandSql.CommandMix;
import io.tailrace.benchmarks.spring.DbSchedulerService;
import io.tailrace.benchmarks.spring.TailraceService;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The two Spring services share a class path, and each must run only its own rows. */
@Tag("long")
@Tag("servers")
class SpringServicesTest {

    private static final BenchmarkDatabase DATABASE = BenchmarkDatabase.MEASURED;
    private static final int ROWS = 200;
    private static final CommandMix MIX = CommandMix.ofKeys(ROWS);

    @Test
    void eachServiceRunsItsOwnRowsInTheTransactionsThatTheTableNames() throws Exception {
        try (EmbeddedPostgres postgres = EmbeddedPostgres.builder().start();
                EmbeddedBroker broker = EmbeddedBroker.builder().start()) {
            SqlRunner sql = createDatabase(postgres);
            ServerAddresses servers = new ServerAddresses(postgres.port(), broker.bootstrapServers());
            sql.execute(
                    CommandSql.fill(Contender.TAILRACE_SPRING, 0, ROWS, ROWS, MIX),
                    CommandSql.fill(Contender.TAILRACE_SPRING, ROWS, 2 * ROWS, ROWS, MIX.named("send-reminder-shared")),
                    CommandSql.fillEvents(2 * ROWS, 3 * ROWS, ROWS, MIX),
                    CommandSql.fill(Contender.DB_SCHEDULER_SPRING, 3 * ROWS, 4 * ROWS, ROWS, MIX));

            run(new TailraceService(servers, DATABASE, Map.of()), sql, 3 * ROWS);
            assertThat(sql.number("SELECT count(*) FROM scheduled_tasks WHERE NOT picked"))
                    .isEqualTo(ROWS);
            run(new DbSchedulerService(servers, DATABASE, Map.of()), sql, 4 * ROWS);

            assertThat(sql.number("SELECT count(DISTINCT number) FROM effect WHERE key = 'order-' || number % " + ROWS))
                    .isEqualTo(4 * ROWS);
            assertThat(transactionsFrom(sql, 0)).as("commands").isEqualTo(ROWS);
            assertThat(transactionsFrom(sql, ROWS)).as("shared commands").isLessThan(ROWS);
            assertThat(transactionsFrom(sql, 2 * ROWS)).as("shared events").isLessThan(ROWS);
            assertThat(transactionsFrom(sql, 3 * ROWS)).as("tasks").isEqualTo(ROWS);
        }
    }

    private static SqlRunner createDatabase(EmbeddedPostgres postgres) throws SQLException {
        postgres.createDatabase(DATABASE.name());
        SqlRunner sql = new SqlRunner(postgres.jdbcUrl(DATABASE.name()));
        try (Connection connection = sql.connect()) {
            Schema.migrate(connection, BenchmarkDatabase.tables(), Scope.ALL, DATABASE.ownership());
        }
        // Unlike xmin, this is the same inside a savepoint.
        sql.execute(CommandSql.CREATE_TABLES, "ALTER TABLE effect ADD xid xid8 DEFAULT pg_current_xact_id()");
        return sql;
    }

    private static void run(ContenderPipeline service, SqlRunner sql, int effects) throws Exception {
        try (service) {
            service.start();
            await().atMost(Duration.ofMinutes(5))
                    .pollInterval(Duration.ofMillis(500))
                    .until(() -> sql.number("SELECT count(*) FROM effect") >= effects);
        }
        assertThat(sql.number("SELECT count(*) FROM effect")).isEqualTo(effects);
    }

    private static long transactionsFrom(SqlRunner sql, int first) throws SQLException {
        return sql.number("SELECT count(DISTINCT xid) FROM effect WHERE number >= %d AND number < %d"
                .formatted(first, first + ROWS));
    }
}

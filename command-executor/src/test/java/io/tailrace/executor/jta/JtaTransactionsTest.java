package io.tailrace.executor.jta;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.arjuna.ats.arjuna.common.arjPropertyManager;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionImple;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionManagerImple;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionSynchronizationRegistryImple;
import com.zaxxer.hikari.HikariDataSource;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.narayana.NarayanaTransactionIntegration;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.FastPath;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The adapter with Quarkus' manager and pool, Narayana and Agroal. {@code verification/quarkus} runs whole handlers on it. */
@RealParts
class JtaTransactionsTest {

    private final TransactionManager manager = new TransactionManagerImple();

    private Stack stack;
    private AgroalDataSource pool;
    private Transactions transactions;

    @BeforeAll
    static void keepNarayanaFromListening() {
        arjPropertyManager.getCoordinatorEnvironmentBean().setTransactionStatusManagerEnable(false);
    }

    @BeforeEach
    void open(Stack given) throws SQLException {
        stack = given;
        stack.execute("CREATE TABLE invoice (total int CONSTRAINT one_total UNIQUE INITIALLY DEFERRED)");
        pool = AgroalDataSource.from(new AgroalDataSourceConfigurationSupplier()
                .connectionPoolConfiguration(settings -> settings.maxSize(2)
                        .acquisitionTimeout(Duration.ofMillis(500))
                        .transactionIntegration(new NarayanaTransactionIntegration(
                                manager, new TransactionSynchronizationRegistryImple()))
                        .connectionFactoryConfiguration(factory -> factory.jdbcUrl(stack.jdbcUrl()))));
        transactions = new JtaTransactions(manager, pool, () -> {});
    }

    @AfterEach
    void leavesNoTransactionOnTheThread() throws Exception {
        pool.close();
        assertThat(manager.suspend()).isNull();
    }

    @Test
    void writesThroughThePoolCommitWithTheRowOrNotAtAll() throws Exception {
        try (Transactions.Transaction transaction = transactions.begin(pool)) {
            insert(transaction.connection(), 1);
            insert(pool, 2);
        }
        try (Transactions.Transaction transaction = transactions.begin(pool)) {
            insert(transaction.connection(), 3);
            insert(pool, 4);
            transaction.commit();
        }

        assertThat(totals()).containsExactly(3, 4);
    }

    @Test
    void suspendsTheCallersTransaction() throws Exception {
        manager.begin();
        insert(pool, 1);

        try (Transactions.Transaction transaction = transactions.begin(pool)) {
            insert(pool, 2);
            transaction.commit();
        }
        insert(pool, 3);
        manager.rollback();

        assertThat(totals()).containsExactly(2);
    }

    @Test
    void fastPathRunsOnlyCommittedEventsAndLeavesTheCallersTransactionAlone() throws Exception {
        try (Connection connection = stack.connect()) {
            SchemaUpdate.of("test").withoutSlot().run(connection);
        }
        TailraceConfig config = ConfigReader.readOrThrow(Map.of(
                "namespace", "test",
                "source", Map.of("database", stack.database(), "user", "unused"),
                "kafka", Map.of("bootstrap-servers", "unused.invalid:9092"),
                "subscriptions", Map.of("billing", Map.of("events", List.of("shop.*")))));
        Handlers handlers = Handlers.builder()
                .transactions(transactions)
                .add(EventHandler.of("billing", "shop.*", Object.class, (_, _) -> {
                    insert(pool, 2);
                    return Result.success();
                }))
                .build();
        UUID committed = publish();

        try (FastPath fast = new FastPath(config, "billing", handlers, new SimpleMeterRegistry(), Clock.systemUTC())) {
            manager.begin();
            UUID uncommitted = publish();
            List<FastPath.Dispatched> results = fast.dispatch(pool, List.of(committed, uncommitted));
            insert(pool, 1);
            manager.rollback();

            assertThat(results)
                    .map(FastPath.Dispatched::outcome)
                    .containsExactly(FastPath.Outcome.HANDLED, FastPath.Outcome.NOT_FOUND);
        }
        assertThat(totals()).containsExactly(2);
    }

    @Test
    void resumesTheCallersTransactionIfThePoolIsExhausted() throws Exception {
        try (Connection other = pool.getConnection()) {
            manager.begin();
            insert(pool, 1);

            assertThatThrownBy(() -> transactions.begin(pool)).isInstanceOf(SQLException.class);

            manager.commit();
            assertThat(other.isClosed()).isFalse();
        }
        assertThat(totals()).containsExactly(1);
    }

    @Test
    void outlastsTheLargestHandlerTimeoutAndLeavesTheDefaultToOtherTransactions() throws Exception {
        manager.begin();
        int byDefault = timeoutSeconds();
        manager.rollback();

        try (Transactions.Transaction transaction = transactions.begin(pool)) {
            assertThat(timeoutSeconds()).isGreaterThan(270).isNotEqualTo(byDefault);
            insert(transaction.connection(), 1);
            transaction.commit();
        }

        manager.begin();
        assertThat(timeoutSeconds()).isEqualTo(byDefault);
        manager.rollback();
    }

    @Test
    void failsTheFlushOfATransactionThatIsMarkedForRollback() throws Exception {
        try (Transactions.Transaction transaction = transactions.begin(pool)) {
            manager.setRollbackOnly();

            assertThatThrownBy(transaction::flush).hasMessageContaining("rollback-only");
            assertThatThrownBy(transaction::commit).isInstanceOf(SQLException.class);
        }
    }

    @Test
    void reportsTheDatabasesErrorOfAFailedCommit() throws Exception {
        try (Transactions.Transaction transaction = transactions.begin(pool)) {
            insert(pool, 1);
            insert(pool, 1);

            assertThatThrownBy(transaction::commit)
                    .hasMessageContaining("one_total")
                    .hasFieldOrPropertyWithValue("SQLState", "23505");
        }
    }

    @Test
    void failsACommitWhoseCallbackHasSwallowedAnSqlError() throws Exception {
        try (Transactions.Transaction transaction = transactions.begin(pool)) {
            insert(pool, 1);
            manager.getTransaction().registerSynchronization(new Synchronization() {
                @Override
                public void beforeCompletion() {
                    assertThatThrownBy(() -> {
                                try (Connection connection = pool.getConnection()) {
                                    Sql.run(connection, "SELECT 1 / 0");
                                }
                            })
                            .hasMessageContaining("division by zero");
                }

                @Override
                public void afterCompletion(int status) {
                    assertThat(status).isEqualTo(Status.STATUS_ROLLEDBACK);
                }
            });

            assertThatThrownBy(transaction::commit).hasMessageContaining("has caught an SQL error");
        }
    }

    @Test
    void failsACommitIfThePoolKnowsNothingOfTheManager() throws Exception {
        try (HikariDataSource plain = new HikariDataSource()) {
            plain.setJdbcUrl(stack.jdbcUrl());
            plain.setAutoCommit(false);
            try (Transactions.Transaction transaction = new JtaTransactions(manager, plain, () -> {}).begin(pool)) {
                insert(transaction.connection(), 1);

                assertThatThrownBy(transaction::commit).hasMessageContaining("does not enlist its connections");
            }
        }
    }

    private int timeoutSeconds() throws Exception {
        return ((TransactionImple) manager.getTransaction()).getTimeout();
    }

    private UUID publish() throws SQLException {
        UUID id = UUID.randomUUID();
        try (Connection connection = pool.getConnection()) {
            Sql.run(
                    connection,
                    "INSERT INTO tailrace.outbox (id, event_name, payload) VALUES ('" + id + "', 'shop.sold', '{}')");
        }
        return id;
    }

    private static void insert(DataSource source, int total) throws SQLException {
        try (Connection connection = source.getConnection()) {
            insert(connection, total);
        }
    }

    private static void insert(Connection connection, int total) throws SQLException {
        Sql.run(connection, "INSERT INTO invoice VALUES (" + total + ")");
    }

    private List<Integer> totals() throws SQLException {
        try (Connection connection = stack.connect()) {
            return Sql.list(connection, "SELECT total FROM invoice ORDER BY 1", row -> row.getInt(1));
        }
    }
}

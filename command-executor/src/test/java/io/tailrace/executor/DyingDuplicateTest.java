package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.arjuna.ats.arjuna.common.arjPropertyManager;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionManagerImple;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionSynchronizationRegistryImple;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.narayana.NarayanaTransactionIntegration;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.jta.JtaTransactions;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/**
 * A call of {@code schedule_command} waits for a running duplicate, whose transaction is rolled back before a second one
 * marks it as dead. The caller must not be told that this command will do its work.
 */
@RealParts
class DyingDuplicateTest {

    private static final String CALL =
            "SELECT outcome FROM tailrace.schedule_command('bill', '%s', '%s', tenant_id => 'acme')";

    @Test
    void underJtaTheRequestGetsACommandOfItsOwn(Stack stack) throws Exception {
        arjPropertyManager.getCoordinatorEnvironmentBean().setTransactionStatusManagerEnable(false);
        TransactionManager manager = new TransactionManagerImple();
        Semaphore started = new Semaphore(0);
        Semaphore mayFail = new Semaphore(0);
        try (AgroalDataSource pool = AgroalDataSource.from(new AgroalDataSourceConfigurationSupplier()
                        .connectionPoolConfiguration(settings -> settings.maxSize(2)
                                .transactionIntegration(new NarayanaTransactionIntegration(
                                        manager, new TransactionSynchronizationRegistryImple()))
                                .connectionFactoryConfiguration(factory -> factory.jdbcUrl(stack.jdbcUrl()))));
                ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection caller = stack.connect()) {
            Handlers handlers = Handlers.builder()
                    .transactions(new JtaTransactions(manager, pool, () -> {}))
                    .add(EffectHandlers.handler("bill", _ -> {
                        started.release();
                        mayFail.acquire();
                        throw new IllegalStateException("the last attempt fails");
                    }))
                    .build();
            shop.executor(shop.config, new SimpleMeterRegistry(), handlers);

            // On a busy machine, the caller can give up before the command is dead.
            for (String outcome = "RUNNING"; !outcome.equals("SCHEDULED"); ) {
                UUID id = insert(shop);
                shop.sendDue(id, "bill", null, 0);
                await().atMost(ExecutorFixture.TIMEOUT).until(started::tryAcquire);

                outcome = callDuring(shop, caller, CALL.formatted(id, "ignore"), () -> {
                    mayFail.release();
                    return id;
                });

                assertThat(outcome).isIn("SCHEDULED", "RUNNING");
                shop.awaitStatus(id, "DEAD");
            }
        }
    }

    /** The test plays a worker whose handler times out. */
    @Test
    void aRunWithoutAnOutcomeStillCountsAsRunning(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection worker = stack.connect();
                Connection caller = stack.connect()) {
            worker.setAutoCommit(false);
            UUID id = insert(shop);
            for (int isolation : List.of(
                    Connection.TRANSACTION_READ_COMMITTED,
                    Connection.TRANSACTION_REPEATABLE_READ,
                    Connection.TRANSACTION_SERIALIZABLE)) {
                caller.setTransactionIsolation(isolation);
                for (String mode : List.of("ignore", "reject")) {
                    assertThat(text(
                                    worker,
                                    "SELECT verdict FROM tailrace.claim_command('%s', 's', NULL, 1, 0, NULL, false, 60000)"
                                            .formatted(id)))
                            .isEqualTo("RUN");

                    assertThat(callDuring(shop, caller, CALL.formatted(id, mode), () -> {
                                worker.rollback();
                                return id;
                            }))
                            .as("%s at isolation level %d", mode, isolation)
                            .isEqualTo("RUNNING");
                }
            }

            assertThat(text(caller, CALL.formatted(id, "ignore")))
                    .as("a later call, while no executor is up")
                    .isEqualTo("IGNORED");
        }
    }

    /** Inserts a command with one attempt, whose {@code dedup_key} is its id. */
    private static UUID insert(ExecutorFixture shop) throws SQLException {
        UUID id = shop.insert("bill", null);
        shop.stack.execute(
                "UPDATE tailrace.internal_command SET dedup_key = id, max_attempts = 1 WHERE id = '" + id + "'");
        return id;
    }

    /** Ends the run as soon as the call waits for it, and returns the call's outcome. */
    private static String callDuring(ExecutorFixture shop, Connection caller, String call, Callable<?> endRun)
            throws Exception {
        FutureTask<String> outcome = new FutureTask<>(() -> text(caller, call));
        String waiting =
                "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'PgSleep'";
        new Thread(outcome).start();
        await().atMost(ExecutorFixture.TIMEOUT)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> outcome.isDone() || shop.count(waiting) > 0);
        endRun.call();
        return outcome.get();
    }

    private static String text(Connection connection, String query) throws SQLException {
        return Sql.one(connection, query, row -> row.getString(1));
    }
}

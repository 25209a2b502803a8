package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.atomikos.icatch.jta.UserTransactionManager;
import com.atomikos.jdbc.AtomikosDataSourceBean;
import com.atomikos.jdbc.AtomikosNonXADataSourceBean;
import com.atomikos.jdbc.internal.AbstractDataSourceBean;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.jta.JtaTransactions;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.xa.PGXADataSource;
import org.slf4j.LoggerFactory;

/** Handlers run under {@link JtaTransactions} with Atomikos and each of its pools, on Atomikos' defaults. */
@RealParts
class AtomikosTest {

    private static final UserTransactionManager MANAGER = new UserTransactionManager();

    @BeforeAll
    static void start() throws Exception {
        System.setProperty("com.atomikos.icatch.enable_logging", "false");
        MANAGER.setForceShutdown(true);
        MANAGER.init();
    }

    @AfterAll
    static void stop() {
        MANAGER.close();
    }

    @ParameterizedTest(name = "XA: {0}")
    @ValueSource(booleans = {true, false})
    void writesThroughThePoolHappenOnce(boolean isXa, Stack stack) throws Exception {
        AbstractDataSourceBean pool = pool(isXa, stack);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger("com.atomikos");
        try (ExecutorFixture shop =
                ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(ExecutorFixture.TIMEOUT))) {
            pool.init();
            shop.executor(shop.config, new SimpleMeterRegistry(), handlers(pool));
            log.start();
            logger.addAppender(log);

            UUID billed = shop.sendDue("bill", "a");
            assertThat(shop.awaitStatus(billed, "COMPLETED")).containsEntry("attempts", "0");

            UUID retried = shop.sendDue("fail-once", "b");
            shop.dispatch(shop.replyRecordsTo(retried, 1).get(0));
            assertThat(shop.awaitStatus(retried, "COMPLETED")).containsEntry("attempts", "1");

            UUID dead = shop.sendDue("reject", "c");
            shop.awaitStatus(dead, "DEAD");
            assertThat(List.copyOf(log.list))
                    .filteredOn(line -> line.getLevel().isGreaterOrEqual(Level.WARN))
                    .isEmpty();

            UUID disconnected = shop.sendDue("disconnect-once", "d");
            assertThat(shop.awaitStatus(disconnected, "COMPLETED")).containsEntry("attempts", "0");

            for (UUID id : List.of(billed, retried, disconnected)) {
                assertThat(shop.effects(id)).as("one through each connection").isEqualTo(2);
            }
            assertThat(shop.effects(dead)).isZero();
        } finally {
            logger.detachAppender(log);
            pool.close();
        }
    }

    /** By default, Atomikos returns from a commit that has failed as if it had succeeded. */
    @ParameterizedTest(name = "XA: {0}")
    @ValueSource(booleans = {true, false})
    void aFailedCommitUsesAnAttempt(boolean isXa, Stack stack) throws Exception {
        AbstractDataSourceBean pool = pool(isXa, stack);
        try (ExecutorFixture shop =
                ExecutorFixture.open(stack, ExecutorTestConfigs.withTimeout(ExecutorFixture.TIMEOUT))) {
            stack.execute(
                    "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'refused'; END$$",
                    "CREATE CONSTRAINT TRIGGER refuse AFTER INSERT ON effect INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION refuse()");
            shop.executor(shop.config, new SimpleMeterRegistry(), handlers(pool));

            UUID id = shop.sendDue("bill", "a");
            shop.awaitAllCommitted();

            assertThat(shop.row(id)).containsEntry("status", "PENDING").containsEntry("attempts", "1");
            assertThat(shop.effects(id)).isZero();
        } finally {
            pool.close();
        }
    }

    private static Handlers handlers(DataSource pool) {
        AtomicBoolean hasDisconnected = new AtomicBoolean();
        return Handlers.builder()
                .transactions(new JtaTransactions(MANAGER, pool, () -> {}))
                .add(EffectHandlers.handler("bill", command -> write(pool, command, Result.success())))
                .add(EffectHandlers.handler("reject", command -> write(pool, command, Result.rejected("no"))))
                .add(EffectHandlers.handler(
                        "fail-once",
                        command ->
                                write(pool, command, command.attempt() == 1 ? Result.failure("no") : Result.success())))
                .add(EffectHandlers.handler("disconnect-once", command -> {
                    write(pool, command, Result.success());
                    if (!hasDisconnected.getAndSet(true)) {
                        Sql.run(command.connection(), "SELECT pg_terminate_backend(pg_backend_pid())");
                    }
                    return Result.success();
                }))
                .build();
    }

    /** Only the row's own PostgreSQL transaction sees the effect that this copies. */
    private static Result write(DataSource pool, CommandContext command, Result result) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            Sql.run(
                    connection,
                    "INSERT INTO effect (command, note) SELECT command, 'copy' FROM effect WHERE command = ?",
                    command.id());
        }
        return result;
    }

    private static AbstractDataSourceBean pool(boolean isXa, Stack stack) {
        AbstractDataSourceBean pool;
        if (isXa) {
            PGXADataSource driver = new PGXADataSource();
            driver.setUrl(stack.jdbcUrl());
            AtomikosDataSourceBean xa = new AtomikosDataSourceBean();
            xa.setXaDataSource(driver);
            pool = xa;
        } else {
            AtomikosNonXADataSourceBean plain = new AtomikosNonXADataSourceBean();
            plain.setDriverClassName("org.postgresql.Driver");
            plain.setUrl(stack.jdbcUrl());
            pool = plain;
        }
        pool.setUniqueResourceName(stack.database());
        pool.setMaxPoolSize(8);
        return pool;
    }
}

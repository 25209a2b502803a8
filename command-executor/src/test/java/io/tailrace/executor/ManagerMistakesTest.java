package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A transaction manager that is set up wrongly costs no attempt, and the executor names the mistake. */
@RealParts
class ManagerMistakesTest {

    @Test
    void logsARowThatKeepsLosingItsConnection(Stack stack) throws Exception {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger("io.tailrace.executor.run");
        log.start();
        logger.addAppender(log);
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            AtomicInteger runs = new AtomicInteger();
            Handlers handlers = Handlers.builder()
                    .transactions(_ -> new JdbcTransaction(stack.connect()))
                    .add(EffectHandlers.handler("bill", command -> {
                        if (runs.incrementAndGet() <= 4) {
                            Sql.run(command.connection(), "SELECT pg_terminate_backend(pg_backend_pid())");
                        }
                        return Result.success();
                    }))
                    .build();
            shop.executor(shop.config, new SimpleMeterRegistry(), handlers);

            UUID id = shop.sendDue("bill", "o-1");

            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            assertThat(List.copyOf(log.list))
                    .map(ILoggingEvent::getFormattedMessage)
                    .filteredOn(line -> line.contains("loses its database connection"))
                    .singleElement()
                    .asString()
                    .contains("timeout of the transaction manager", id.toString());
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void namesThePrivilegeThatTheApplicationsLoginLacks(Stack stack) throws Exception {
        String role = stack.namespace() + "_app";
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute("CREATE ROLE " + role);
            Handlers handlers = Handlers.builder()
                    .transactions(_ -> {
                        Connection connection = stack.connect();
                        Sql.run(connection, "SET ROLE " + role);
                        return new JdbcTransaction(connection);
                    })
                    .add(EffectHandlers.succeeding("bill"))
                    .build();
            CommandExecutor executor = shop.executor(shop.config, new SimpleMeterRegistry(), handlers);

            UUID id = shop.sendDue("bill", "o-1");

            assertThat(shop.repliesTo(id, 1).get(0)).containsEntry("tailrace-attempt", "0");
            shop.awaitUntil(() -> executor.health().detail().matches(".*permission denied.*GRANT.*"));

            stack.execute(
                    "ALTER ROLE " + role + " SUPERUSER", "UPDATE tailrace.internal_command SET not_before = now()");
            shop.dispatch(shop.replyRecordsTo(id, 1).get(0));
            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            assertThat(shop.effects(id)).isOne();
        }
    }

    private record JdbcTransaction(Connection connection) implements Transactions.Transaction {

        JdbcTransaction {
            try {
                connection.setAutoCommit(false);
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void flush() {}

        @Override
        public void commit() throws SQLException {
            connection.commit();
        }

        @Override
        public void close() throws SQLException {
            connection.close();
        }
    }
}

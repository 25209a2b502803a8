package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests a transaction manager with callbacks at the end of a handler's transaction. */
@RealParts
class CommitCallbackTest {

    @Test
    void errorBeforeCommitUsesAnAttempt(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            Handlers handlers = Handlers.builder()
                    .add(EffectHandlers.succeeding("bill"))
                    .transactions(pool -> new RefusingEffects(pool.getConnection()))
                    .build();
            shop.executor(shop.config, new SimpleMeterRegistry(), handlers);
            UUID id = shop.sendDue("bill", "k");
            shop.repliesTo(id, 1);
            assertThat(shop.row(id)).containsEntry("status", "PENDING").containsEntry("attempts", "1");
            assertThat(shop.row(id).get("last_error")).contains("the callback refuses");
            assertThat(shop.count("SELECT count(*) FROM effect")).isZero();
        }
    }

    @Test
    void rejectedCommandIsDeadBeforeACallerCanRelyOnIt(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CountingManager manager = new CountingManager();
            stack.execute("CREATE TABLE answer (outcome text)");
            Handlers handlers = Handlers.builder()
                    .add(EffectHandlers.handler("bill", _ -> {
                        manager.afterClose =
                                "INSERT INTO answer SELECT outcome FROM tailrace.schedule_command('bill', 'd', 'ignore')";
                        return Result.rejected("declined");
                    }))
                    .transactions(manager)
                    .build();
            UUID id = shop.sendDue("bill", "k");
            stack.execute("UPDATE tailrace.internal_command SET dedup_key = 'd', tenant_id = NULL");
            shop.executor(shop.config, new SimpleMeterRegistry(), handlers);
            shop.repliesTo(id, 1);

            assertThat(shop.row(id)).containsEntry("status", "DEAD");
            assertThat(shop.count("SELECT count(*) FROM answer")).isOne();
            assertThat(shop.count("SELECT count(*) FROM answer WHERE outcome = 'SCHEDULED'"))
                    .isOne();
            assertThat(shop.count("SELECT count(*) FROM effect")).isZero();
        }
    }

    private record RefusingEffects(Connection connection) implements Transactions.Transaction {
        @Override
        public void flush() {}

        @Override
        public void commit() throws SQLException {
            if (Sql.isTrue(connection, "SELECT EXISTS (SELECT FROM effect)")) {
                throw new AssertionError("the callback refuses");
            }
            connection.commit();
        }

        @Override
        public void close() throws SQLException {
            try (connection) {
                connection.rollback();
            }
        }
    }
}

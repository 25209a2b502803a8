package io.tailrace.engine;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.recovery.RecoveryReport;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Runs a recovery while an application transaction is open. */
final class OpenTransactionRecovery {

    private OpenTransactionRecovery() {}

    /** Slot creation has to wait for the transaction for longer than the database's {@code lock_timeout}. */
    static RecoveryReport recover(Stack stack, TailraceConfig config, RecoveryRequest request) throws SQLException {
        stack.execute("ALTER DATABASE %s SET lock_timeout = '10ms'".formatted(stack.database()));
        try (Connection other = stack.connect();
                Statement statement = other.createStatement()) {
            other.setAutoCommit(false);
            statement.execute("SELECT pg_current_xact_id()");
            return new EngineOperations(config).recover(request, Clock.systemUTC(), line -> {
                if (line.contains("waits for the end of")) {
                    CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS)
                            .execute(() -> commit(other));
                }
            });
        } finally {
            stack.execute("ALTER DATABASE %s RESET lock_timeout".formatted(stack.database()));
        }
    }

    private static void commit(Connection connection) {
        try {
            connection.commit();
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }
}

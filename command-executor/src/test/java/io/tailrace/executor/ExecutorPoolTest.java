package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Daemons;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

@RealParts
class ExecutorPoolTest {

    private final Semaphore allowedLogins = new Semaphore(0);

    @Test
    void closesTheConnectionsOfABurstOnceAnIntervalHasNotNeededThem(Stack stack) throws Exception {
        allowedLogins.release(100);
        try (ExecutorPool pool = new ExecutorPool("shop", logins(stack), 8)) {
            List<Connection> burst = new ArrayList<>();
            while (burst.size() < 8) {
                burst.add(pool.getConnection());
            }
            try (Connection held = burst.remove(0)) {
                for (Connection connection : burst) {
                    connection.close();
                }

                pool.shrink();
                assertThat(pool.getHikariPoolMXBean().getTotalConnections()).isEqualTo(8);
                pool.shrink();
                assertThat(pool.getHikariPoolMXBean().getTotalConnections()).isEqualTo(2);
                assertThat(held.isValid(0)).isTrue();
            }
        }
    }

    /** Two borrowers wait, and one login succeeds. */
    @Test
    @Tag("long")
    void borrowerWaitsOnOnlyWhileThePoolGrows(Stack stack) throws Exception {
        // The first login of a JVM loads the driver.
        stack.connect().close();
        try (ExecutorPool pool = new ExecutorPool("shop", logins(stack), 8)) {
            List<FutureTask<Connection>> borrowers =
                    List.of(new FutureTask<>(pool::getConnection), new FutureTask<>(pool::getConnection));
            borrowers.forEach(each -> Daemons.start("borrower", each));
            await().until(() -> pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 2);
            allowedLogins.release();
            await().until(() -> borrowers.stream().anyMatch(FutureTask::isDone));

            // This one begins later and sees no growth, so the other borrower's first wait is over when it fails.
            assertThatThrownBy(pool::getConnection).isInstanceOf(SQLException.class);
            allowedLogins.release(100);

            for (FutureTask<Connection> borrower : borrowers) {
                borrower.get().close();
            }
        }
    }

    @SuppressWarnings("serial")
    private DataSource logins(Stack stack) {
        return new PGSimpleDataSource() {
            @Override
            public Connection getConnection(@Nullable String user, @Nullable String password) throws SQLException {
                allowedLogins.acquireUninterruptibly();
                return stack.connect();
            }
        };
    }
}

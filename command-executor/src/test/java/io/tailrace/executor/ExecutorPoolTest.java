package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Daemons;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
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
                burst.add(pool.borrow(30_000));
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
        allowedLogins.release(2);
        try (ExecutorPool pool = new ExecutorPool("shop", logins(stack), 8)) {
            ChannelPool channel = pool.openChannel("commands");
            awaitIdle(channel, 2);
            List<Connection> held = List.of(channel.getConnection(), channel.getConnection());
            List<FutureTask<Connection>> borrowers =
                    List.of(new FutureTask<>(channel::getConnection), new FutureTask<>(channel::getConnection));
            borrowers.forEach(each -> Daemons.start("borrower", each));
            await().until(() -> pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 2);
            allowedLogins.release();
            await().until(() -> borrowers.stream().anyMatch(FutureTask::isDone));

            // This one begins later and sees no growth, so the other borrower's first wait is over when it fails.
            assertThatThrownBy(channel::getConnection).isInstanceOf(SQLException.class);
            allowedLogins.release(100);

            for (FutureTask<Connection> borrower : borrowers) {
                borrower.get().close();
            }
            for (Connection connection : held) {
                connection.close();
            }
        }
    }

    @Test
    @Tag("long")
    void channelWorksOnWhileAnotherHoldsAllThatTheServerGrants(Stack stack) throws Exception {
        String role = "limited_" + stack.database();
        stack.execute("CREATE ROLE " + role + " LOGIN PASSWORD 'secret' CONNECTION LIMIT 5");
        PGSimpleDataSource logins = new PGSimpleDataSource();
        logins.setUrl(stack.jdbcUrl());
        logins.setUser(role);
        logins.setPassword("secret");
        try (ExecutorPool pool = new ExecutorPool("shop", logins, 20)) {
            ChannelPool busy = pool.openChannel("busy");
            ChannelPool quiet = pool.openChannel("quiet");
            awaitIdle(busy, 2);
            awaitIdle(quiet, 2);
            List<Connection> held = new ArrayList<>();
            assertThatThrownBy(() -> {
                        while (true) {
                            held.add(busy.getConnection());
                        }
                    })
                    .hasStackTraceContaining("too many connections for role");

            // A second borrower gets the channel's connection when the first gives it back.
            FutureTask<Connection> second = new FutureTask<>(quiet::getConnection);
            try (Connection first = quiet.getConnection()) {
                assertThat(first.isValid(0)).isTrue();
                Daemons.start("borrower", second);
                await().pollInterval(Duration.ofMillis(5))
                        .until(() -> pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 1);
            }
            second.get().close();
            assertThat(held).hasSize(4);
        }
    }

    @Test
    void evictsOwnAndSharedConnections(Stack stack) throws Exception {
        allowedLogins.release(100);
        try (ExecutorPool pool = new ExecutorPool("shop", logins(stack), 8)) {
            ChannelPool channel = pool.openChannel("commands");
            ChannelPool other = pool.openChannel("other");
            awaitIdle(channel, 2);
            List<Connection> evicted = new ArrayList<>();
            try (Connection own = channel.getConnection();
                    Connection shared = channel.getConnection()) {
                for (Connection connection : List.of(own, shared)) {
                    evicted.add(connection.unwrap(Connection.class));
                    channel.evictConnection(connection);
                }
            }
            awaitClosed(evicted);
            awaitIdle(channel, 2);
            awaitIdle(other, 2);

            try (Connection own = channel.getConnection();
                    Connection shared = channel.getConnection();
                    Connection others = other.getConnection()) {
                for (Connection connection : List.of(own, shared, others)) {
                    evicted.add(connection.unwrap(Connection.class));
                }
            }
            channel.getHikariPoolMXBean().softEvictConnections();
            awaitClosed(evicted);
        }
    }

    private static void awaitIdle(ChannelPool channel, int connections) {
        await().until(() -> channel.getHikariPoolMXBean().getIdleConnections() >= connections);
    }

    private static void awaitClosed(List<Connection> connections) {
        for (Connection connection : connections) {
            await().until(connection::isClosed);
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

package io.tailrace.executor;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.SQLExceptionOverride;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.connection.HandlerErrorKind;
import io.tailrace.executor.queue.WorkerCounts;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import java.sql.SQLException;
import java.time.Duration;

/** Configures the executor's JDBC connection pool: the workers' connections, plus a few for background tasks. They open on demand. */
final class ExecutorPool {

    /** After this wait a worker treats the database as down. */
    private static final Duration BORROW_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration SOCKET_TIMEOUT_MARGIN = Duration.ofSeconds(5);

    /** Each claim sets these values too. That costs the server six system calls, unless its session already has them. */
    private static final String KEEPALIVES =
            "SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 10; SET tcp_keepalives_count = 3";

    private ExecutorPool() {}

    /** Succeeds even while the database is down. */
    static HikariDataSource open(TailraceConfig config, Duration transactionLimit) {
        SourceConfig source = config.source();
        HikariConfig pool = new HikariConfig();
        pool.setPoolName("tailrace-executor-" + source.name());
        // Detects an unreachable server. By then the transaction limit has ended the transaction on the server.
        pool.setDataSource(Sessions.of(source, SessionPurpose.WORKER)
                .socketTimeout(transactionLimit.plus(SOCKET_TIMEOUT_MARGIN))
                .dataSource(KEEPALIVES));
        pool.setMaximumPoolSize(
                WorkerCounts.of(config.executor().workers(), false).connections() + 4);
        pool.setMinimumIdle(1);
        pool.setAutoCommit(false);
        pool.setConnectionTimeout(BORROW_TIMEOUT.toMillis());
        pool.setValidationTimeout(BORROW_TIMEOUT.toMillis() / 2);
        pool.setInitializationFailTimeout(-1);
        pool.setExceptionOverride(new EvictionPolicy());
        return new HikariDataSource(pool);
    }

    /**
     * Evicts only connections that are really lost. HikariCP's default also evicts on SQLSTATE 0A000 (feature not
     * supported). A handler that fails with it would appear to have lost its connection and be retried forever.
     */
    static final class EvictionPolicy implements SQLExceptionOverride {
        @java.lang.Override
        public Override adjudicate(SQLException error) {
            return HandlerErrorKind.of(error.getSQLState()) == HandlerErrorKind.CONNECTION_LOST
                    ? Override.MUST_EVICT
                    : Override.DO_NOT_EVICT;
        }
    }
}

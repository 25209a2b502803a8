package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.executor.claim.CommandTable;
import io.tailrace.executor.claim.InboxTable;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.SessionSettings;
import io.tailrace.postgres.Sessions;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;

/**
 * Checks at startup that the application's connection pool reaches the source database with the
 * necessary rights. Claims run on its connections, and treat a row that they cannot see as deleted.
 */
final class PoolCheck {
    private static final System.Logger LOG = System.getLogger(PoolCheck.class.getName());
    private static final String TRY_LOCK = "SELECT pg_catalog.pg_try_advisory_xact_lock(?)";

    private PoolCheck() {}

    /** @throws StartRefused if the pool is unsuitable, or the database cannot be reached */
    static void run(TailraceConfig config, Handlers handlers, DataSource pool) {
        if (config.sources().size() > 1) {
            throw new StartRefused(
                    "the configuration has several sources, but handlers use one DataSource: configure its database as the only source");
        }
        List<SubscriptionConfig> subscriptions = config.subscriptions().stream()
                .filter(subscription -> handlers.events().subscriptions().contains(subscription.name()))
                .toList();
        List<String> problems = new ArrayList<>();
        try (Connection connection = pool.getConnection()) {
            boolean autoCommit = connection.getAutoCommit();
            connection.setAutoCommit(false);
            try {
                Sql.run(connection, SessionSettings.transactionSql(SessionPurpose.WORKER, false));
                requireSameDatabase(config.source(), connection);
                TableNames tables = config.source().tables();
                Duration timeout = config.executor().handlerTimeout();
                problems.addAll(new CommandTable(tables, timeout).checkRequirements(connection));
                if (!subscriptions.isEmpty()) {
                    problems.addAll(new InboxTable(subscriptions.getFirst().name(), tables, timeout)
                            .checkRequirements(connection));
                }
            } finally {
                connection.rollback();
                connection.setAutoCommit(autoCommit);
            }
            if (connection.getNetworkTimeout() == 0 && !HikariPools.isHikari(pool)) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "The DataSource has no socket timeout, so a lost server can block handlers. Set the driver's socketTimeout above executor.handler-timeout.");
            }
        } catch (SQLException e) {
            throw new StartRefused(
                    "the DataSource cannot be checked; the source database must be available at startup: "
                            + e.getMessage());
        }
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
    }

    /** An advisory lock conflicts only within one database of one server. A system identifier would also match clones and standbys. */
    private static void requireSameDatabase(SourceConfig source, Connection pooled) throws SQLException {
        long key = UUID.randomUUID().getLeastSignificantBits();
        try (Connection configured =
                Sessions.of(source, SessionPurpose.OPERATOR).open()) {
            if (Sql.isTrue(pooled, TRY_LOCK, key) && Sql.isTrue(configured, TRY_LOCK, key)) {
                throw new StartRefused(
                        ("the DataSource does not connect to the source database %s on %s:%s: correct spring.datasource.url,"
                                        + " or remove the source's address from Tailrace's settings")
                                .formatted(source.database(), source.host(), source.port()));
            }
        }
    }
}

package io.tailrace.executor;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.read.NewestPosition;
import io.tailrace.postgres.CopyCheck;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an executor out of its consumer groups while its database may be a copy. It would take the original's rows, and
 * report them as gone. Not thread-safe.
 */
final class CopyGate {

    private static final Logger LOG = LoggerFactory.getLogger(CopyGate.class);

    private final TailraceConfig config;
    private final ChannelWorkers workers;
    private boolean logged;

    CopyGate(TailraceConfig config, ChannelWorkers workers) {
        this.config = config;
        this.workers = workers;
    }

    /** Returns why the executor may not join yet; empty if it may. */
    Optional<String> reasonToWait() {
        Health database = workers.databaseHealth();
        if (!database.isReady()) {
            return Optional.of(database.detail());
        }
        Optional<String> reason = check();
        if (reason.isPresent() && !logged) {
            logged = true;
            LOG.warn(
                    "The executor waits, and runs no handler: source={} {}",
                    config.source().name(),
                    reason.get());
        }
        return reason;
    }

    private Optional<String> check() {
        Optional<String> position = NewestPosition.jsonIfReadable(config);
        try (Connection connection = workers.pool().getConnection()) {
            CopyCheck check = CopyCheck.read(connection, config);
            connection.rollback();
            return check.doubt(position);
        } catch (SQLException e) {
            return Optional.of("the database cannot be compared with the engine's position: " + e.getMessage());
        }
    }
}

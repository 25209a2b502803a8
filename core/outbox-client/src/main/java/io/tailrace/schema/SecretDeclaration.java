package io.tailrace.schema;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.redact.DeclaredSecret;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;

/**
 * Stores the secrets' paths of a process that may start before its database, or before the tables are installed. Without
 * paths it opens no connection. Thread-safe; single use.
 */
public final class SecretDeclaration implements AutoCloseable {

    private static final System.Logger LOG = System.getLogger(SecretDeclaration.class.getName());
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final SecretTable table;
    private final List<DeclaredSecret> secrets;
    private final DataSource connections;
    private final BackgroundLoop retries =
            BackgroundLoop.every("tailrace-secrets", RETRY_INTERVAL, this::retry, SecretDeclaration::warn);

    private volatile boolean isStored;

    /** Uses the tables of the configuration's first source. */
    public SecretDeclaration(TailraceConfig config, DataSource connections) {
        this.table = new SecretTable(config.sources().getFirst().tables());
        this.secrets = config.redact().declared();
        this.connections = connections;
        this.isStored = secrets.isEmpty();
    }

    /**
     * Stores the paths now, or else as soon as the database allows it.
     *
     * @throws StartRefused if the tables are of an older release
     */
    public void start() {
        try {
            store();
        } catch (StartRefused refused) {
            throw refused;
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.DEBUG, "The first attempt to store the paths of secrets failed", e);
        }
        if (!isStored) {
            retries.startAfter(RETRY_INTERVAL);
        }
    }

    /**
     * Makes sure that the paths precede the rows of this connection's transaction. Does nothing once they are stored.
     *
     * @return whether the transaction stores them; if so, call {@link #onCommitted} after its commit
     */
    public boolean precede(Connection writer) throws SQLException {
        return !isStored && table.declare(writer, secrets);
    }

    public void onCommitted() {
        isStored = true;
    }

    private void retry() {
        store();
        if (isStored) {
            retries.stop();
        }
    }

    private void store() {
        if (isStored) {
            return;
        }
        try (Connection connection = connections.getConnection()) {
            boolean isDeclared = table.declare(connection, secrets);
            if (!connection.getAutoCommit()) {
                connection.commit();
            }
            isStored = isDeclared;
        } catch (SQLException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    private static void warn(Throwable failure) {
        LOG.log(
                System.Logger.Level.WARNING,
                "The paths of this process's secrets are not stored in the database yet; will retry: "
                        + failure.getMessage());
    }

    @Override
    public void close() {
        retries.close();
    }
}

package io.tailrace.schema;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.redact.DeclaredSecret;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;

/**
 * Stores what the engine must know before a process's first row: the paths of its secrets, and its added patterns. The
 * process may start before its database, or before the tables are installed. With neither paths nor patterns, this opens
 * no connection. Thread-safe; single use.
 */
public final class Declarations implements AutoCloseable {

    private static final System.Logger LOG = System.getLogger(Declarations.class.getName());
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
    private static final String NOT_STORED = "secrets or added patterns are not stored in the database yet";

    /** One declaration, which can be repeated. */
    private interface Step {
        /** Returns false if the tables are not there yet. */
        boolean declare(Connection connection) throws SQLException;
    }

    private final List<Step> pending = new CopyOnWriteArrayList<>();
    private final DataSource connections;
    private final BackgroundLoop retries =
            BackgroundLoop.every("tailrace-declarations", RETRY_INTERVAL, this::retry, Declarations::warn);

    /** Begins with the secrets, for the tables of the configuration's first source. */
    public Declarations(TailraceConfig config, DataSource connections) {
        this.connections = connections;
        SecretTable table = new SecretTable(config.sources().getFirst().tables());
        List<DeclaredSecret> secrets = config.redact().declared();
        if (!secrets.isEmpty()) {
            pending.add(connection -> table.declare(connection, secrets));
        }
    }

    /** Call it before {@link #start}. */
    public void add(PatternDeclaration patterns) {
        if (!patterns.subscriptions().isEmpty()) {
            pending.add(patterns::declare);
        }
    }

    /**
     * Stores the declarations now, or else as soon as the database allows it.
     *
     * @throws StartRefused if the tables are too old for the secrets, or the role may not add a pattern
     */
    public void start() {
        try {
            store();
        } catch (StartRefused refused) {
            throw refused;
        } catch (SQLException | RuntimeException e) {
            LOG.log(System.Logger.Level.DEBUG, "The first attempt to store secrets and added patterns failed", e);
        }
        if (!pending.isEmpty()) {
            retries.startAfter(RETRY_INTERVAL);
        }
    }

    /** Stores what is left, or returns why the process must not write rows yet. */
    public Optional<String> reasonToWait() {
        try {
            store();
            return pending.isEmpty()
                    ? Optional.empty()
                    : Optional.of(NOT_STORED + ": their tables are missing, or this role may not read them");
        } catch (SQLException | StartRefused e) {
            return Optional.of(NOT_STORED + ": " + e.getMessage());
        }
    }

    /**
     * Makes sure that the declarations precede the rows of this connection's transaction. Does nothing once they are stored.
     *
     * @return what to call after the commit, if the transaction stores any
     * @throws StartRefused as {@link #start} would have, had it reached the database
     */
    public Optional<Runnable> precede(Connection writer) throws SQLException {
        List<Step> declared = declare(writer);
        return declared.isEmpty() ? Optional.empty() : Optional.of(() -> pending.removeAll(declared));
    }

    private List<Step> declare(Connection connection) throws SQLException {
        List<Step> declared = new ArrayList<>();
        for (Step step : pending) {
            if (step.declare(connection)) {
                declared.add(step);
            }
        }
        return declared;
    }

    private void retry() {
        try {
            store();
        } catch (SQLException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
        if (pending.isEmpty()) {
            retries.stop();
        }
    }

    private void store() throws SQLException {
        if (pending.isEmpty()) {
            return;
        }
        try (Connection connection = connections.getConnection()) {
            List<Step> declared = declare(connection);
            if (!connection.getAutoCommit()) {
                connection.commit();
            }
            pending.removeAll(declared);
        }
    }

    private static void warn(Throwable failure) {
        LOG.log(
                failure instanceof StartRefused ? System.Logger.Level.ERROR : System.Logger.Level.WARNING,
                "This process's " + NOT_STORED + "; will retry: " + failure.getMessage());
    }

    @Override
    public void close() {
        retries.close();
    }
}

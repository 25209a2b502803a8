package io.tailrace.cli.dev;

import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.runtime.GracefulShutdown;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.EmbeddedStack;
import io.tailrace.runtime.config.DevPassword;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Starts PostgreSQL and Kafka for a local run, and prepares database and libraries while Kafka is still starting. */
public final class LocalServers implements AutoCloseable {

    private final EmbeddedStack stack;
    private final @Nullable Exception migrationFailure;

    private LocalServers(EmbeddedStack stack, @Nullable Exception migrationFailure) {
        this.stack = stack;
        this.migrationFailure = migrationFailure;
    }

    /** Starts on the configured ports, with the data in the subdirectories {@code postgres} and {@code kafka}. */
    static LocalServers start(
            Path data, TailraceConfig config, EmbeddedBroker.Builder broker, GracefulShutdown shutdown) {
        if (System.getenv("PGPASSFILE") == null) {
            // For handlers that open their own connections.
            System.getProperties()
                    .putIfAbsent(
                            DevPassword.DRIVER_PROPERTY,
                            DataDirectory.passwordFile(data).toString());
        }
        EmbeddedPostgres.Builder postgres = EmbeddedPostgres.builder()
                .dataDirectory(data.resolve("postgres"))
                .ownPassword(DataDirectory.passwordFile(data))
                .port(config.source().port())
                .stopOnExit(false);
        broker.dataDirectory(data.resolve("kafka")).port(DevConfig.kafkaPort(config));
        return start(postgres::start, broker, _ -> config, shutdown);
    }

    /**
     * Returns when both servers run, even if the migration has failed, because the user may need them for the repair.
     *
     * @param config names the database on the started server
     */
    public static LocalServers start(
            Supplier<EmbeddedPostgres> postgres,
            EmbeddedBroker.Builder broker,
            Function<EmbeddedPostgres, TailraceConfig> config,
            GracefulShutdown shutdown) {
        AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
        EmbeddedStack stack =
                EmbeddedStack.start(postgres, broker.quickTransactions().stopOnExit(false), started -> {
                    // PostgreSQL is a separate process, and its port must be free when the JVM has ended.
                    shutdown.onStopTimeout(started::stopImmediate);
                    try {
                        DevConfig.prepareDatabase(started, config.apply(started));
                    } catch (SQLException | RuntimeException e) {
                        failure.set(e);
                    }
                    LibraryLoading.tryAll();
                });
        return new LocalServers(stack, failure.get());
    }

    /** @param ports the values of a verb's port options; null for one that is not given */
    public static void requireValidPorts(@Nullable Integer... ports) {
        Set<Integer> given = new HashSet<>();
        for (Integer port : ports) {
            if (port == null) {
                continue;
            }
            if (port < 1 || port > 65_535) {
                throw new UsageError("a port must be 1 to 65535, is " + port);
            }
            if (!given.add(port)) {
                throw new UsageError("port " + port + " is given twice; each option needs its own");
            }
        }
    }

    public EmbeddedPostgres postgres() {
        return stack.postgres();
    }

    public EmbeddedBroker broker() {
        return stack.broker();
    }

    /** Throws the failure of the migration, if there was one. */
    public void requireMigrated() throws SQLException {
        if (migrationFailure instanceof SQLException failure) {
            throw failure;
        }
        if (migrationFailure instanceof RuntimeException failure) {
            throw failure;
        }
    }

    @Override
    public void close() {
        stack.close();
    }
}

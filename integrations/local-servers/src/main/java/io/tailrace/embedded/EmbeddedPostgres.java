package io.tailrace.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a PostgreSQL server on the loopback address, configured for logical decoding. Commits are durable, as crash
 * tests require. The server ends with this JVM, even if that is killed.
 *
 * <p>The superuser is {@code postgres}, without a password. Thread-safe.
 */
public final class EmbeddedPostgres extends EmbeddedServer {

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedPostgres.class);
    private static final String SUPERUSER = "postgres";
    private static final int START_TIMEOUT_SECONDS = 300;
    private static final int FAST_STOP_TIMEOUT_SECONDS = 8;

    private final String version;
    private final Path binDirectory;
    private final PostgresWatchdog watchdog;
    private boolean running;

    private EmbeddedPostgres(Builder builder, Path binDirectory) {
        super("PostgreSQL", "tailrace-postgres-", builder);
        this.version = builder.version;
        this.binDirectory = binDirectory;
        this.watchdog = new PostgresWatchdog(binDirectory.resolve("pg_ctl"), data, !builder.hasDataDirectory());
    }

    /** Defaults: a free port, a temporary data directory, stopped at the latest when the JVM exits. */
    public static Builder builder() {
        return new Builder();
    }

    /** Not thread-safe. */
    public static final class Builder extends Options<Builder> {
        private String version = PostgresBinaries.version();
        private Supplier<Path> programs =
                () -> PostgresBinaries.directory(version, PostgresBinaries.class.getClassLoader());

        private Builder() {
            settings.put("wal_level", "logical");
            settings.put("fsync", "on");
            settings.put("synchronous_commit", "on");
            settings.put("full_page_writes", "on");
            settings.put("max_wal_senders", "20");
            settings.put("max_replication_slots", "20");
            settings.put("max_prepared_transactions", "50");
            settings.put("max_connections", "200");
            settings.put("timezone", "UTC");
        }

        @Override
        Builder self() {
            return this;
        }

        /** Runs another version, such as {@code 16.16.0}. The loader holds its {@code embedded-postgres-binaries} jar and no other. */
        public Builder version(String value, ClassLoader binaries) {
            this.version = value;
            this.programs = () -> PostgresBinaries.directory(value, binaries);
            return this;
        }

        /** Runs an installed version, such as {@code 17.2}, from the directory that holds its {@code pg_ctl}. */
        public Builder version(String value, Path binDirectory) {
            this.version = value;
            this.programs = () -> binDirectory;
            return this;
        }

        /** A server setting, as in {@code postgresql.conf}; replaces the default of the same name. */
        public Builder setting(String name, String value) {
            if (!(name + value).matches("[\\w .,:*/-]*")) {
                throw new IllegalArgumentException(
                        "Server setting contains unsupported characters: " + name + "=" + value);
            }
            settings.put(name, value);
            return this;
        }

        /**
         * @throws EmbeddedStartException if the port is in use, the data belong to another major version, or startup
         *     fails
         */
        public EmbeddedPostgres start() {
            EmbeddedPostgres postgres = new EmbeddedPostgres(this, programs.get());
            postgres.open();
            return postgres;
        }

        /**
         * Starts a server that is stopped and deleted right after this JVM has ended, even if it was killed. Shutdown
         * hooks can therefore still use the server.
         *
         * @throws IllegalStateException if a data directory is set
         */
        public EmbeddedPostgres startForThisJvm() {
            if (hasDataDirectory()) {
                throw new IllegalStateException("The data directory would be deleted; call start() instead");
            }
            return stopOnExit(false).start();
        }
    }

    /** JDBC URL of a database, as superuser. */
    public String jdbcUrl(String database) {
        return "jdbc:postgresql://127.0.0.1:" + port() + "/" + database + "?user=" + SUPERUSER;
    }

    /** JDBC URL of the database {@code postgres}. */
    public String jdbcUrl() {
        return jdbcUrl("postgres");
    }

    /** Returns the shell command that opens a database in psql. */
    public String psqlLine(String database) {
        return "psql postgresql://" + SUPERUSER + "@127.0.0.1:" + port() + "/" + database;
    }

    /** Creates an empty database unless it exists. */
    public void createDatabase(String name) {
        if (!name.matches("[A-Za-z0-9_]{1,63}")) {
            throw new IllegalArgumentException("Database name must be 1 to 63 letters, digits or underscores: " + name);
        }
        try (Connection connection = DriverManager.getConnection(jdbcUrl());
                Statement statement = connection.createStatement();
                var found = statement.executeQuery("SELECT 1 FROM pg_database WHERE datname = '" + name + "'")) {
            if (!found.next()) {
                statement.execute("CREATE DATABASE \"" + name + "\"");
            }
        } catch (SQLException e) {
            throw new IllegalStateException("Cannot create database " + name, e);
        }
    }

    @Override
    public synchronized boolean isRunning() {
        return running;
    }

    /** Stops in fast mode, and falls back to immediate mode after 8 s. */
    @Override
    public synchronized void stop() {
        if (running) {
            shutDown();
        }
    }

    /** Stops without a checkpoint, like a crash. The next start recovers from the WAL. */
    public synchronized void stopImmediate() {
        if (running) {
            runPgCtl("stop", "-w", "-m", "immediate");
            setRunning(false);
            LOG.info("PostgreSQL on port {} stopped without a checkpoint", port);
        }
    }

    @Override
    public synchronized void close() {
        super.close();
        // After a failed stop, the watchdog still has work to do.
        if (!running) {
            watchdog.report(PostgresWatchdog.State.CLOSED);
        }
    }

    @Override
    void prepareData() {
        Path versionFile = data.resolve("PG_VERSION");
        if (!Files.exists(versionFile)) {
            initialise();
            return;
        }
        String found = read(versionFile).strip();
        String expected = PostgresBinaries.majorVersion(version);
        if (!found.equals(expected)) {
            throw new EmbeddedStartException("The data in " + data + " were made by PostgreSQL " + found
                    + ", but the embedded version is " + expected
                    + ". Choose another directory, or remove this one if its data are no longer needed.");
        }
        // A server survives if its watchdog is killed too, and two servers would corrupt the directory.
        if (isServerAlive()) {
            LOG.warn("PostgreSQL from an earlier run is still using {}; stopping it first", data);
            shutDown();
        }
    }

    private void initialise() {
        PostgresCommand.handOver(data);
        PostgresCommand.Result result = PostgresCommand.run(
                binDirectory.resolve("initdb"),
                List.of(
                        "-D",
                        data.toString(),
                        "-U",
                        SUPERUSER,
                        "-A",
                        "trust",
                        "-E",
                        "UTF8",
                        "--locale=C",
                        "--no-sync",
                        "--no-instructions"));
        if (result.exitCode() != 0) {
            throw new EmbeddedStartException(
                    "Cannot create a PostgreSQL data directory in " + data + ":\n" + result.output());
        }
    }

    @Override
    void startServer() {
        List<String> options =
                new ArrayList<>(List.of("-p " + port, "-c listen_addresses=127.0.0.1", "-c unix_socket_directories="));
        settings.forEach((name, value) -> options.add("-c " + name + "=" + value.replace(" ", "\\ ")));
        watchdog.report(PostgresWatchdog.State.STARTING);
        Path log = data.resolve("server.log");
        PostgresCommand.Result result = PostgresCommand.run(
                binDirectory.resolve("pg_ctl"),
                List.of(
                        "-D",
                        data.toString(),
                        "-l",
                        log.toString(),
                        "-o",
                        String.join(" ", options),
                        "-w",
                        "-t",
                        Integer.toString(START_TIMEOUT_SECONDS),
                        "start"));
        setRunning(result.exitCode() == 0);
        if (result.exitCode() != 0) {
            throw new EmbeddedStartException("PostgreSQL did not start on port " + port + " in " + data + ":\n"
                    + result.output() + "\n" + lastLines(log));
        }
        LOG.info("PostgreSQL {} started on port {}, data in {}", version, port, data);
    }

    private void shutDown() {
        if (runPgCtl("stop", "-w", "-t", Integer.toString(FAST_STOP_TIMEOUT_SECONDS), "-m", "fast") != 0
                && isServerAlive()) {
            LOG.warn(
                    "PostgreSQL in {} did not stop within {} s; forcing an immediate shutdown",
                    data,
                    FAST_STOP_TIMEOUT_SECONDS);
            runPgCtl("stop", "-w", "-m", "immediate");
        }
        setRunning(false);
        LOG.info("PostgreSQL in {} stopped", data);
    }

    private void setRunning(boolean value) {
        running = value;
        watchdog.report(value ? PostgresWatchdog.State.RUNNING : PostgresWatchdog.State.STOPPED);
    }

    private boolean isServerAlive() {
        return runPgCtl("status") == 0;
    }

    private int runPgCtl(String... action) {
        StalePidFile.deleteIfStale(data);
        List<String> arguments = new ArrayList<>(List.of("-D", data.toString()));
        arguments.addAll(List.of(action));
        return PostgresCommand.run(binDirectory.resolve("pg_ctl"), arguments).exitCode();
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String lastLines(Path log) {
        if (!Files.exists(log)) {
            return "";
        }
        List<String> lines = read(log).lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - 10), lines.size()));
    }
}

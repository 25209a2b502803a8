package io.tailrace.cli.dev;

import io.tailrace.cli.output.ProgramName;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.config.InvalidConfigException;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates and reads the configuration file of {@code tailrace dev}. The file is written once, with free ports, and the
 * user may then edit it.
 */
public final class DevConfig {

    static final String FILE_NAME = "tailrace.yml";

    static final int POSTGRES_PORT = 15_432;
    static final int KAFKA_PORT = 19_092;
    static final int HTTP_PORT = 9464;

    private static final String LOCAL_HOST = "(127\\.0\\.0\\.1|localhost)";

    private DevConfig() {}

    static TailraceConfig readOrCreate(Path dataDirectory, DevPorts ports) throws IOException {
        Path file = dataDirectory.resolve(FILE_NAME);
        if (!Files.exists(file)) {
            Files.writeString(
                    file,
                    initialYaml(
                                    ports.postgres == null ? freePort(POSTGRES_PORT) : ports.postgres,
                                    ports.kafka == null ? freePort(KAFKA_PORT) : ports.kafka,
                                    ports.http == null ? freePort(HTTP_PORT) : ports.http,
                                    stateDirectory(dataDirectory))
                            + (ports.console == null ? "" : "console:\n  port: " + ports.console + "\n"));
        }
        TailraceConfig config = readWithOneSource(file);
        ports.requireSameAs(config, file);
        return config;
    }

    /** Refuses a file that names other servers, because {@code dev} would migrate and use those. */
    static TailraceConfig readOwn(Path file, DevPorts ports) {
        ports.requireNone(file);
        TailraceConfig config = readWithOneSource(file);
        List<String> changes = new ArrayList<>();
        if (!config.source().host().matches(LOCAL_HOST)) {
            changes.add("source.host to 127.0.0.1");
        }
        if (!config.source().user().equals("postgres")) {
            changes.add("source.user to postgres");
        }
        if (!config.kafka().bootstrapServers().matches(LOCAL_HOST + ":\\d+")) {
            changes.add("kafka.bootstrap-servers to 127.0.0.1:" + KAFKA_PORT);
        }
        if (!changes.isEmpty()) {
            throw new InvalidConfigException(
                    "%s names other servers than those that `%s dev` starts: set %s; or use those servers with `%2$s run`"
                            .formatted(file, ProgramName.get(), String.join(", ", changes)));
        }
        return config;
    }

    private static TailraceConfig readWithOneSource(Path file) {
        TailraceConfig config = ConfigFile.read(file);
        if (config.sources().size() > 1) {
            throw new InvalidConfigException(
                    "`%s dev` runs one database, and %s names several under sources: keep one of them, as source; or run your own"
                                    .formatted(ProgramName.get(), file)
                            + " PostgreSQL and Kafka, and `%s run --config <file>`".formatted(ProgramName.get()));
        }
        return config;
    }

    static int kafkaPort(TailraceConfig config) {
        String servers = config.kafka().bootstrapServers();
        // The reader has checked that each address ends in a port up to 65535.
        int port = Integer.parseInt(servers.substring(servers.lastIndexOf(':') + 1));
        if (port == 0) {
            throw new InvalidConfigException(
                    "kafka.bootstrap-servers must be 127.0.0.1:<port> with a port from 1 to 65535 for `%s dev`, is %s"
                            .formatted(ProgramName.get(), servers));
        }
        return port;
    }

    private static boolean databaseExists(EmbeddedPostgres postgres, String database) throws SQLException {
        return new SqlRunner(postgres.jdbcUrlWithPassword("postgres"))
                .texts("SELECT datname FROM pg_database")
                .contains(database);
    }

    static String initialYaml(int postgres, int kafka, int http, String state) {
        return """
                # Written by `tailrace dev` at its first start, with ports that were free; change it as you like.
                # List all settings with: tailrace config reference
                namespace: dev
                source:
                  host: 127.0.0.1
                  port: %d
                  database: app
                  user: postgres
                  # Tailrace reads the password from the file pgpass beside this one.
                  properties:
                    requireAuth: scram-sha-256 # No other program on this port learns the password.
                kafka:
                  bootstrap-servers: 127.0.0.1:%d
                topics:
                  partitions: 4
                  replication: 1
                  min-insync-replicas: 1
                router:
                  state-directory: '%s'
                  instance-id: dev
                http:
                  port: %d
                """.formatted(postgres, kafka, state, http);
    }

    /** Returns the preferred port if it is free, and otherwise any free port. */
    static int freePort(int preferred) {
        try (ServerSocket socket = new ServerSocket(preferred, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (IOException _) {
            return LocalPorts.findFree();
        }
    }

    /** Creates the configured database on the embedded server if it is missing, and migrates it. */
    static void prepareDatabase(EmbeddedPostgres postgres, TailraceConfig config) throws SQLException {
        String database = config.source().database();
        if (!databaseExists(postgres, database)) {
            try {
                postgres.createDatabase(database);
            } catch (IllegalArgumentException _) {
                throw new InvalidConfigException(
                        "source.database: dev can only create a database whose name has up to 63 letters, digits and _; choose such a name");
            }
        }
        try (Connection connection =
                Sessions.of(config.source(), SessionPurpose.SCHEMA).open()) {
            Schema.migrate(
                    connection,
                    config.source().tables(),
                    Scope.ALL,
                    Ownership.of(config.namespace(), config.source().name()));
            // No other login uses this database, so dev gives the answer that changes nothing.
            if (Schema.messageQuestion(connection, config.source().tables()).isPresent()) {
                Schema.acceptUnsignedMessages(connection, config.source().tables());
            }
        }
    }

    /** The router's state directory, escaped for single quotes in a configuration file. */
    public static String stateDirectory(Path dataDirectory) {
        return dataDirectory.resolve("state").toString().replace("'", "''").replace("${", "$${");
    }
}

package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.Surroundings;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.runtime.config.DevPassword;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests logging in to PostgreSQL with passwords, client certificates and restricted roles. */
@RealParts
@Tag("long")
class PostgresLoginTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String STORE_PASSWORD = UUID.randomUUID().toString();

    private static Stack stack;
    private static Path files;
    private static EmbeddedPostgres server;

    @BeforeAll
    static void start(Stack given, @TempDir Path directory) throws Exception {
        stack = given;
        files = directory;
        generateCertificate();
        server = EmbeddedPostgres.builder()
                .setting("fsync", "off")
                .setting("ssl", "on")
                .setting("ssl_cert_file", path("both.crt"))
                .setting("ssl_ca_file", path("both.crt"))
                .setting("ssl_key_file", path("both.key"))
                .setting("hba_file", write("hba", """
                        host all postgres,owner 127.0.0.1/32 scram-sha-256
                        hostssl all certified 127.0.0.1/32 cert
                        host all app,app2 127.0.0.1/32 scram-sha-256
                        host all plain 127.0.0.1/32 password
                        """))
                .start();
        server.createDatabase("shop");
        execute(
                "CREATE ROLE certified LOGIN SUPERUSER; CREATE ROLE app LOGIN SUPERUSER PASSWORD 'one'; CREATE ROLE owner LOGIN");
        execute("CREATE ROLE plain LOGIN SUPERUSER PASSWORD 'one'");
        execute("ALTER ROLE owner PASSWORD '" + server.password() + "'");
        // The driver stops at the first line that matches, so it finds no password for this role.
        Path passwords = Path.of(System.getProperty(DevPassword.DRIVER_PROPERTY));
        Files.writeString(passwords, "*:%s:*:app:\n%s".formatted(server.port(), Files.readString(passwords)));
        migrate(config());
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void commandLineReportsRefusedLoginInsteadOfOutage() throws Exception {
        String file = write("no-password.yml", """
                namespace: shop
                source: {host: 127.0.0.1, port: %s, database: shop, user: app}
                kafka: {bootstrap-servers: "%s"}
                """.formatted(server.port(), stack.bootstrapServers()));
        try (ChildJvm cli = ChildPart.cli("commands", "list", "--config", file)) {
            assertThat(cli.awaitExit(TIMEOUT)).isNotZero();
            assertThat(cli.awaitLine("PostgreSQL at", TIMEOUT))
                    .contains("no password", "source.password")
                    .doesNotContain("Is it running?");
        }
    }

    /** The server would ask for the password in clear text, and say that it is wrong. */
    @Test
    void serverOnAnotherHostGetsNoPasswordUnlessItIsVerified() throws Exception {
        String login = ", user: plain, password: wrong";
        int withoutTls = stack.postgres().port();
        assertUnverified(onAnotherHost("host: db.test, port: " + withoutTls + login, false, "run", "engine"));
        assertUnverified(onAnotherHost("host: db.test, port: " + server.port() + login, false, "db", "migrate"));
        assertUnverified(onAnotherHost("host: other.test, port: " + server.port() + login, true, "db", "check"));
    }

    @Test
    void authoritiesOfTheJvmVerifyEachConnectionOfAnEngine() throws Exception {
        // This role may log in only over TLS, and with its certificate.
        String certified =
                ", user: certified, sslcert: '%s', sslkey: '%s'".formatted(path("both.crt"), path("both.key"));
        for (String login : List.of(", user: plain, password: one", certified)) {
            try (ChildJvm engine =
                    onAnotherHost("host: db.test, port: " + server.port() + login, true, "run", "engine")) {
                engine.awaitLine("-> READY", TIMEOUT);
                engine.terminate();
                engine.awaitExit(TIMEOUT);
            }
        }
    }

    @Test
    void executorRefusesToStartWithAServerThatItCannotVerify() {
        TailraceConfig config = config("sslrootcert", "system", "sslmode", "verify-full");
        // The first handshake of a JVM can take longer than the executor waits for a connection.
        assertRefused(config, "source.sslrootcert");
        try (Part executor = PipelineStage.EXECUTOR.create(config)) {
            assertThatThrownBy(executor::start)
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContainingAll("source.sslrootcert", "source.sslmode");
        }
    }

    @Test
    void loginErrorNamesCauseAndConfigurationKey() throws Exception {
        assertRefused(config("user", "app", "password", "wrong"), "password authentication failed", "source.password");
        assertRefused(
                config("user", "app", "password", "wrong\n"), "password authentication failed", "ends in white space");
        assertRefused(config("user", "app"), "no password", "source.password");
        assertRefused(config("user", "stranger"), "no pg_hba.conf entry", "source.sslmode");
        assertRefused(config("database", "other"), "does not exist", "source.database");
        assertRefused(config("user", "certified"), "client certificate", "source.sslcert");
        assertRefused(config("sslkey", path("missing")), "missing", "source.sslkey");
        assertRefused(config("sslmode", "verify-full"), "root.crt", "source.sslrootcert");
        assertRefused(config("sslmode", "require", "sslrootcert", "system"), "PKIX", "source.sslrootcert");
        assertRefused(
                config("sslmode", "verify-full", "sslrootcert", path("both.crt"), "host", "localhost"),
                "could not be verified",
                "source.host");
        assertRefused(
                config("user", "certified", "sslmode", "require", "sslkey", path("both.p12"), "sslpassword", "wrong"),
                "source.sslpassword");
        assertRefused(
                config("sslmode", "require", "port", stack.postgres().port()),
                "does not support SSL",
                "source.sslmode");
        // A malformed address fails like an unknown name, and no name server is asked.
        assertThatThrownBy(() -> migrate(config("host", "[no]")))
                .hasMessageContainingAll("cannot be resolved", "source.host");
    }

    @Test
    void unsupportedSettingsAreRejectedByName() {
        assertThatThrownBy(() -> config(
                        "sslmode",
                        "prefer",
                        "sslrootcert",
                        path("both.crt"),
                        "properties",
                        Map.of("autosave", "always", "prepare-threshold", "0")))
                .hasMessageContainingAll("source.properties.autosave", "did you mean prepareThreshold", "verify-full");
    }

    @Test
    void clientCertificatesOfEachFormatWork() throws Exception {
        for (String key : List.of("both.key", "both.pk8", "both.p12")) {
            migrate(configWithClientKey(key));
        }
        write("rotated.key", "not a key yet");
        TailraceConfig rotated = configWithClientKey("rotated.key");
        assertRefused(rotated, "source.sslkey", "openssl pkcs8");
        write("rotated.key", Files.readString(files.resolve("both.key")));
        try (Part engine = PipelineStage.ENGINE.create(rotated)) {
            engine.start();
            await().atMost(TIMEOUT).until(() -> engine.health().isReady());
        }
    }

    @Test
    void idlePartsReportFailedLoginAndReloadRotatedCredentials() throws Exception {
        TailraceConfig config = config(
                "user",
                "${file:" + write("user", "app") + "}",
                "password",
                "${file:" + write("password", "one\n") + "}");
        try (Part engine = PipelineStage.ENGINE.create(config);
                Part executor = PipelineStage.EXECUTOR.create(config)) {
            engine.start();
            executor.start();
            await().atMost(TIMEOUT)
                    .until(() -> engine.health().isReady() && executor.health().isReady());
            execute("ALTER ROLE app PASSWORD 'revoked'; CREATE ROLE app2 LOGIN SUPERUSER PASSWORD 'two'");
            await().atMost(TIMEOUT).untilAsserted(() -> {
                execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app'");
                assertThat(engine.health().detail()).contains("password authentication failed", "source.password");
                assertThat(executor.health().detail()).contains("password authentication failed", "source.password");
            });
            write("user", "app2");
            write("password", "two\n");
            assertThat(config.source().current())
                    .isEqualTo(config("user", "${file:" + path("user") + "}", "password", "two")
                            .source());
            await().atMost(TIMEOUT)
                    .until(() -> engine.health().isReady() && executor.health().isReady());
        }
    }

    @Test
    void missingReplicationRightGivesProviderSpecificAdvice() throws Exception {
        execute("CREATE DATABASE managed OWNER owner");
        execute("CREATE ROLE rds_replication");
        TailraceConfig config = config("user", "owner", "database", "managed");
        assertThatThrownBy(() -> migrate(config))
                .hasMessageContainingAll("permission denied", "GRANT rds_replication TO \"owner\"")
                .hasMessageNotContaining("ALTER ROLE");
        assertRefused(config, "permission denied", "GRANT rds_replication TO \"owner\"");
        execute("ALTER ROLE owner REPLICATION");
        migrate(config);
        // An upgrade creates no slot.
        execute("ALTER ROLE owner NOREPLICATION");
        migrate(config);
    }

    /** Runs the command line in a JVM that resolves two names of other hosts to this machine. */
    private static ChildJvm onAnotherHost(String source, boolean trusted, String verb, String argument)
            throws IOException {
        String file = write("another-host.yml", """
                namespace: %s
                source: {database: shop, %s}
                kafka: {bootstrap-servers: "%s"}
                topics: {partitions: 1, replication: 1, min-insync-replicas: 1}
                http: {enabled: false}
                """.formatted(stack.namespace(), source, stack.bootstrapServers()));
        ChildJvm.Builder java = ChildJvm.of(ChildPart.MAIN_CLASS)
                .property("logback.configurationFile", "logback.xml")
                .property("jdk.net.hosts.file", write("hosts", "127.0.0.1 localhost db.test other.test\n"))
                .heap("384m");
        if (trusted) {
            java.property("javax.net.ssl.trustStore", path("trusted.jks"));
        }
        return java.arguments(verb, argument, "--config", file).start();
    }

    private static void assertUnverified(ChildJvm process) {
        try (process) {
            assertThat(process.awaitExit(TIMEOUT)).isNotZero();
            assertThat(process.awaitLine("source.sslrootcert", TIMEOUT)).contains("source.sslmode");
            assertThat(process.output()).noneMatch(line -> line.contains("password authentication failed"));
        }
    }

    private static void assertRefused(TailraceConfig config, String... fragments) {
        try (Part engine = PipelineStage.ENGINE.create(config)) {
            assertThatThrownBy(engine::start, "%s", List.of(fragments))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContainingAll(fragments)
                    .hasMessageNotContaining("ALTER ROLE");
        }
    }

    private static TailraceConfig configWithClientKey(String key) {
        return config(
                "user",
                "certified",
                "sslmode",
                "verify-full",
                "sslrootcert",
                path("both.crt"),
                "sslcert",
                path("both.crt"),
                "sslkey",
                path(key),
                "sslpassword",
                STORE_PASSWORD);
    }

    private static TailraceConfig config(Object... keysAndValues) {
        Map<Object, Object> source = new HashMap<>(
                Map.of("host", "127.0.0.1", "port", server.port(), "database", "shop", "user", "postgres"));
        for (int i = 0; i < keysAndValues.length; i += 2) {
            source.put(keysAndValues[i], keysAndValues[i + 1]);
        }
        Map<String, Object> tree = Map.of(
                "namespace",
                stack.namespace(),
                "source",
                source,
                "kafka",
                Map.of("bootstrap-servers", stack.bootstrapServers()),
                "topics",
                Map.of("partitions", "1", "replication", "1", "min-insync-replicas", "1"));
        return ConfigReader.read(tree, Map.of(), new FileOnlyEnvironment()).match(read -> read, problems -> {
            throw new IllegalArgumentException(problems.toString());
        });
    }

    private static void migrate(TailraceConfig config) throws SQLException {
        try (Connection session =
                Sessions.of(config.source(), SessionPurpose.SCHEMA).open()) {
            Schema.migrate(
                    session,
                    TableNames.DEFAULT,
                    Scope.ALL,
                    Ownership.of(config.namespace(), config.source().name()));
        }
    }

    private static void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(server.jdbcUrl())) {
            connection.createStatement().execute(sql);
        }
    }

    /** One self-signed certificate serves as authority, server and client. */
    private static void generateCertificate() throws Exception {
        List<String> command = new ArrayList<>(List.of(
                System.getProperty("java.home") + "/bin/keytool",
                "-keystore",
                path("both.p12"),
                "-storepass",
                STORE_PASSWORD));
        command.addAll(
                List.of("-genkeypair -alias user -keyalg RSA -dname CN=certified -ext san=ip:127.0.0.1,dns:db.test"
                        .split(" ")));
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
        KeyStore store = KeyStore.getInstance(files.resolve("both.p12").toFile(), STORE_PASSWORD.toCharArray());
        byte[] key = store.getKey("user", STORE_PASSWORD.toCharArray()).getEncoded();
        write("both.crt", pem("CERTIFICATE", store.getCertificate("user").getEncoded()));
        write("both.key", pem("PRIVATE KEY", key));
        KeyStore authorities = KeyStore.getInstance("JKS");
        authorities.load(null, null);
        authorities.setCertificateEntry("authority", store.getCertificate("user"));
        try (OutputStream out = Files.newOutputStream(files.resolve("trusted.jks"))) {
            authorities.store(out, STORE_PASSWORD.toCharArray());
        }
        Files.write(Path.of(write("both.pk8", "")), key);
    }

    private static String pem(String kind, byte[] content) {
        return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                .formatted(kind, Base64.getMimeEncoder().encodeToString(content));
    }

    private static String write(String name, String content) throws IOException {
        return Files.setPosixFilePermissions(
                        Files.writeString(files.resolve(name), content), PosixFilePermissions.fromString("rw-------"))
                .toString();
    }

    private static String path(String name) {
        return files.resolve(name).toString();
    }

    private static final class FileOnlyEnvironment implements Surroundings {
        @Override
        public Optional<String> variable(String name) {
            return Optional.empty();
        }

        @Override
        public String file(String path) throws IOException {
            return Files.readString(Path.of(path));
        }
    }
}

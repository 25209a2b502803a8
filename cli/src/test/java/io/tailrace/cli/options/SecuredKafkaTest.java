package io.tailrace.cli.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.client.LoginRetryingProducer;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.router.OutboxRouter;
import io.tailrace.runtime.config.ConfigFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.security.oauthbearer.JwtValidator;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredJws;
import org.apache.kafka.server.policy.CreateTopicPolicy;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests against a broker with client certificates, SCRAM, OAuth and a topic creation policy. */
@Tag("long")
@Tag("servers")
public class SecuredKafkaTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required";
    private static final String OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";
    private static final String STORE_PASSWORD = "s3cret-store";

    @TempDir
    static Path directory;

    private static EmbeddedBroker broker;
    private static String tls;
    private static String sasl;

    /** Allows only a few topic settings, and does not name the rejected one in its error. */
    public static final class RestrictiveTopicPolicy implements CreateTopicPolicy {
        @Override
        public void validate(RequestMetadata request) {
            Set<String> allowed = request.topic().startsWith("strict")
                    ? Set.of()
                    : Set.of("cleanup.policy", "retention.ms", "max.message.bytes");
            if (!request.topic().startsWith("__")
                    && !allowed.containsAll(request.configs().keySet())) {
                throw new PolicyViolationException("not allowed here");
            }
        }

        @Override
        public void configure(Map<String, ?> settings) {}

        @Override
        public void close() {}
    }

    @BeforeAll
    static void start() throws Exception {
        String known = keyPair("known").toString();
        keyPair("unknown");
        tls = "127.0.0.1:" + LocalPorts.findFree();
        sasl = "127.0.0.1:" + LocalPorts.findFree();
        String listeners = "SSL://" + tls + ",SASL://" + sasl;
        broker = EmbeddedBroker.builder()
                .setting("listeners", listeners)
                .setting("advertised.listeners", listeners)
                .setting("listener.security.protocol.map", "SSL:SSL,SASL:SASL_PLAINTEXT")
                .setting("ssl.keystore.type", "PEM")
                .setting("ssl.keystore.location", known)
                .setting("ssl.truststore.type", "PEM")
                .setting("ssl.truststore.location", known)
                .setting("ssl.client.auth", "required")
                .setting("sasl.enabled.mechanisms", "SCRAM-SHA-256,OAUTHBEARER")
                .setting("listener.name.sasl.scram-sha-256.sasl.jaas.config", SCRAM + ";")
                .setting(
                        "listener.name.sasl.oauthbearer.sasl.jaas.config",
                        OAUTH + " unsecuredLoginStringClaim_sub=broker;")
                .setting("create.topic.policy.class.name", RestrictiveTopicPolicy.class.getName())
                .start();
        try (Admin admin =
                KafkaClients.admin(config(broker.bootstrapServers(), "").kafka())) {
            admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                            "app", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), "s3cret-new")))
                    .all()
                    .get();
        }
        await().atMost(TIMEOUT)
                .until(() -> ServerProbe.KAFKA
                        .probe(config(sasl, scram("s3cret-new")))
                        .isEmpty());
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Test
    void failedLoginReportsCauseAndConfigKey() throws IOException {
        assertThat(awaitProbeError(config(sasl, scram("s3cret-old"))))
                .contains("invalid credentials", "kafka.properties.sasl.jaas.config")
                .doesNotContain("s3cret");
        assertThat(awaitProbeError(config(sasl, scram("s3cret-new").replace("256", "512"))))
                .contains("kafka.properties.sasl.mechanism");
        assertThat(awaitProbeError(config(broker.bootstrapServers(), scram("s3cret-new"))))
                .contains("kafka.properties.security.protocol");
        assertThat(awaitProbeError(config(tls, pem("known", "unknown"))))
                .contains("kafka.properties.ssl.truststore.location");
    }

    @Test
    void timeoutReportsListenerProtocol() throws IOException {
        Map.of(
                        config(broker.bootstrapServers(), "security.protocol: SSL"),
                        "speaks PLAINTEXT,",
                        config(tls, ""),
                        "speaks SSL or SASL_SSL,",
                        config(sasl, ""),
                        "speaks SASL_PLAINTEXT,")
                .forEach((config, expected) -> await().atMost(TIMEOUT)
                        .untilAsserted(
                                () -> assertThat(KafkaErrors.describe(new TimeoutException("late"), config.kafka()))
                                        .contains(expected, "security.protocol")));
    }

    @Test
    void runningClientsUseRotatedPassword() throws IOException {
        Path file = Files.writeString(directory.resolve("password"), "s3cret-old\n");
        TailraceConfig config = config(sasl, scram("${file:" + file + "}"));
        LoginRetryingProducer producer = new LoginRetryingProducer(ClientSettings.producer(config.kafka()));
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>("rotated", new byte[1]);
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            assertThatThrownBy(() -> AdminCalls.await(admin.listTopics().names()))
                    .isInstanceOf(AuthenticationException.class);
            Files.writeString(file, "s3cret-new\n");
            awaitLogin(admin);
            AdminCalls.await(admin.createTopics(List.of(new NewTopic("rotated", 1, (short) 1)))
                    .all());
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> AdminCalls.await(producer.send(record, (_, _) -> {}))
                            .hasOffset());
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    @Test
    void runningClientUsesRotatedPemFiles() throws IOException {
        Path file = Files.copy(directory.resolve("unknown"), directory.resolve("rotating"));
        try (Admin admin =
                KafkaClients.admin(config(tls, pem("rotating", "rotating")).kafka())) {
            assertThatThrownBy(() -> AdminCalls.await(admin.listTopics().names()))
                    .isInstanceOf(AuthenticationException.class);
            Files.copy(directory.resolve("known"), file, StandardCopyOption.REPLACE_EXISTING);
            awaitLogin(admin);
        }
    }

    @Test
    void oauthNeedsOnlyConfiguration() throws IOException {
        HttpServer issuer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        long now = Instant.now().getEpochSecond();
        // The broker's default validator accepts unsigned tokens.
        String token = base64("{\"alg\":\"none\"}") + "."
                + base64("{\"sub\":\"app\",\"iat\":%s,\"exp\":%s}".formatted(now - 1, now + 3600)) + ".";
        issuer.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(
                        ("Basic " + base64("app:s3cret-1"))
                                        .equals(exchange.getRequestHeaders().getFirst("Authorization"))
                                ? 200
                                : 401,
                        0);
                exchange.getResponseBody()
                        .write(("{\"access_token\":\"" + token + "\"}").getBytes(StandardCharsets.UTF_8));
            }
        });
        issuer.start();
        try {
            Path file = Files.writeString(directory.resolve("client-secret"), "s3cret-0");
            TailraceConfig config = config(sasl, """
                    security.protocol: SASL_PLAINTEXT, sasl.mechanism: OAUTHBEARER, sasl.jaas.config: '%s;', \
                    sasl.oauthbearer.token.endpoint.url: 'http://127.0.0.1:%s/token', \
                    sasl.oauthbearer.jwt.validator.class: '%s', \
                    sasl.oauthbearer.client.credentials.client.id: app, \
                    sasl.oauthbearer.client.credentials.client.secret: '${file:%s}'\
                    """.formatted(
                            OAUTH, issuer.getAddress().getPort(), UnsignedTokenValidator.class.getName(), file));
            assertThat(awaitProbeError(config))
                    .contains("401", "kafka.properties.sasl")
                    .doesNotContain("s3cret");
            Files.writeString(file, "s3cret-1");
            try (Admin admin = KafkaClients.admin(config.kafka())) {
                awaitLogin(admin);
            }
        } finally {
            issuer.stop(0);
        }
    }

    /** Accepts unsigned tokens, which the client's default validator rejects. */
    public static final class UnsignedTokenValidator implements JwtValidator {
        @Override
        public OAuthBearerToken validate(String token) {
            return new OAuthBearerUnsecuredJws(token, "sub", "scope");
        }
    }

    @Test
    void routerOmitsTopicSettingsRejectedByPolicy() throws IOException {
        Path file = Files.writeString(directory.resolve("router-password"), "s3cret-new");
        try (OutboxRouter router = new OutboxRouter(
                config(sasl, scram("${file:" + file + "}")), new SimpleMeterRegistry(), Clock.systemUTC())) {
            router.start();
            await().atMost(TIMEOUT).until(router::health, Health::isReady);
        }
    }

    @Test
    void refusesToStartIfPolicyRejectsRetention() throws IOException {
        try (Admin admin =
                KafkaClients.admin(config(broker.bootstrapServers(), "").kafka())) {
            TopicSpec forever = new TopicSpec("strict", 1, 1, 1, TopicSpec.Cleanup.DELETE, TopicSpec.FOREVER, 1000);
            assertThatThrownBy(
                            () -> new TopicProvisioner(admin, broker.bootstrapServers(), true).ensure(List.of(forever)))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("refuses retention.ms=-1 (not allowed here)");
            assertThat(AdminCalls.await(admin.listTopics().names())).doesNotContain("strict");
        }
    }

    private static void awaitLogin(Admin admin) {
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> AdminCalls.await(admin.listTopics().names()));
    }

    private static String awaitProbeError(TailraceConfig config) {
        // The probe has a short timeout, so retry until the broker responds.
        return await().atMost(TIMEOUT)
                .until(() -> ServerProbe.KAFKA.probe(config).orElseThrow(), message -> !message.contains("running"));
    }

    private static TailraceConfig config(String servers, String properties) throws IOException {
        return ConfigFile.read(KafkaPropertiesTest.writeConfig(directory, servers, properties));
    }

    private static String scram(String password) {
        return "security.protocol: SASL_PLAINTEXT, sasl.mechanism: SCRAM-SHA-256, sasl.jaas.config: '%s username=app password=\"%s\";'"
                .formatted(SCRAM, password);
    }

    private static String pem(String own, String trusted) {
        return "security.protocol: SSL, ssl.keystore: {type: PEM, location: '%s'}, ssl.truststore: {type: PEM, location: '%s'}"
                .formatted(directory.resolve(own), directory.resolve(trusted));
    }

    private static String base64(String text) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Creates a PEM file with a key and its self-signed certificate. */
    private static Path keyPair(String name) throws Exception {
        String keytool =
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        String arguments =
                "-genkeypair -keyalg EC -alias key -dname CN=%1$s -ext san=ip:127.0.0.1 -keystore %1$s.p12 -storepass %2$s"
                        .formatted(name, STORE_PASSWORD);
        assertThat(new ProcessBuilder(Stream.concat(Stream.of(keytool), Stream.of(arguments.split(" ")))
                                .toList())
                        .directory(directory.toFile())
                        .start()
                        .waitFor())
                .isZero();
        KeyStore store = KeyStore.getInstance(directory.resolve(name + ".p12").toFile(), STORE_PASSWORD.toCharArray());
        return Files.writeString(
                directory.resolve(name),
                pemBlock(
                                "PRIVATE KEY",
                                store.getKey("key", STORE_PASSWORD.toCharArray())
                                        .getEncoded())
                        + pemBlock("CERTIFICATE", store.getCertificate("key").getEncoded()));
    }

    private static String pemBlock(String kind, byte[] content) {
        return "-----BEGIN %1$s-----%n%2$s%n-----END %1$s-----%n"
                .formatted(kind, Base64.getMimeEncoder().encodeToString(content));
    }
}

package io.tailrace.system.guarantees;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.system.fixture.TopicCollector;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.common.security.oauthbearer.JwtValidator;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredJws;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the outages in which not even a Kafka client can be created, because its constructor needs a name or a token. The
 * parts run in a child JVM that resolves names only from a file.
 */
@RealParts
@Tag("long")
public class UnreachableKafkaTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String BROKER = "kafka.test";
    private static final String UNRESOLVED = "no host of kafka.bootstrap-servers (" + BROKER;
    private static final String OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";

    @TempDir
    Path directory;

    private Stack stack;
    private TestApplication app;

    @BeforeEach
    void createApplication(Stack given) throws Exception {
        stack = given;
        app = TestApplication.create(stack);
        resolve("");
    }

    @Test
    void partsStartWithoutKafkasNameAndDeliverOnceItResolves() throws Exception {
        try (TestPipeline pipeline = byName();
                TopicCollector routed = TopicCollector.of(stack, pipeline.destination("shop"))) {
            // The partition count then has to be fitted to the cluster, too.
            pipeline.configure(settings -> settings.without("topics.partitions")
                    .with("console.enabled", "true")
                    .with("console.users.operator", "password")
                    .with("console.port", "0"));
            ChildPart parts = start(pipeline);
            awaitAllName(parts, UNRESOLVED);
            UUID event = app.insertEvent("shop.placed", "key", 1);
            app.insertCommand("key", "{\"n\":1}");

            resolve(BROKER);

            parts.awaitReady();
            routed.awaitRows(List.of(event));
            await().atMost(TIMEOUT).until(() -> app.effectsOf("key").equals(List.of(1)));
            assertThat(parts.console()).doesNotContain("ERROR");
        }
    }

    @Test
    void routerReplacesItsThreadWhileKafkasNameIsGone() throws Exception {
        resolve(BROKER);
        try (TestPipeline pipeline = byName();
                TopicCollector routed = TopicCollector.of(stack, pipeline.destination("shop"));
                Admin admin = stack.admin()) {
            // A thread that lingered would keep its partitions for this long.
            pipeline.configure(settings -> settings.kafkaProperty("max.poll.interval.ms", "600000"));
            ChildPart parts = start(pipeline);
            parts.awaitReady();
            routed.awaitRows(List.of(app.insertEvent("shop.placed", "key", 1)));
            String router = pipeline.config().namespace().routerApplicationId();

            UUID event = failRouterWithoutName(parts, admin, router, 2);
            await().atMost(TIMEOUT)
                    .until(() -> admin.describeConsumerGroups(List.of(router)).all().get().values().stream()
                            .allMatch(group -> group.members().isEmpty()));
            resolve(BROKER);

            routed.awaitRows(List.of(event));
            parts.awaitReady();
            assertThat(routed.count()).isEqualTo(2);

            failRouterWithoutName(parts, admin, router, 3);
            parts.stop();
            assertThat(parts.console()).doesNotContain("abandoned", "did not stop");
        }
    }

    /** Returns the event at which the router's thread has failed. */
    private UUID failRouterWithoutName(ChildPart parts, Admin admin, String router, int number) throws Exception {
        resolve("");
        // The router needs a new producer then.
        admin.fenceProducers(admin.listTransactions().all().get().stream()
                        .map(TransactionListing::transactionalId)
                        .filter(id -> id.startsWith(router))
                        .toList())
                .all()
                .get();
        UUID event = app.insertEvent("shop.placed", "key", number);
        parts.awaitLine(number - 1, "Router thread failed");
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(parts.readiness())
                        .anyMatch(line -> line.startsWith("router waiting") && line.contains(UNRESOLVED)));
        return event;
    }

    @Test
    void partsStartAndStopWithoutTheLoginServerAndDeliverOnceItAnswers() throws Exception {
        String address = "127.0.0.1:" + LocalPorts.findFree();
        HttpServer issuer = startIssuer();
        try (EmbeddedBroker broker = startBrokerWithOAuth(address);
                TcpProxy endpoint = TcpProxy.to("127.0.0.1", issuer.getAddress().getPort());
                TestPipeline pipeline = TestPipeline.migrated(
                        stack,
                        settings -> settings.with("kafka.bootstrap-servers", address)
                                .kafkaProperty("security.protocol", "SASL_PLAINTEXT")
                                .kafkaProperty("sasl.mechanism", "OAUTHBEARER")
                                .kafkaProperty("sasl.jaas.config", OAUTH + ";")
                                .kafkaProperty(
                                        "sasl.oauthbearer.token.endpoint.url", "http://127.0.0.1:" + endpoint.port())
                                .kafkaProperty("sasl.oauthbearer.jwt.validator.class", UnsignedTokens.class.getName())
                                .kafkaProperty("sasl.oauthbearer.client.credentials.client.id", "app")
                                .kafkaProperty("sasl.oauthbearer.client.credentials.client.secret", "s3cret"))) {
            assertThat(broker.bootstrapServers()).isNotEqualTo(address);
            endpoint.silence();
            ChildPart stopped = start(pipeline);
            awaitAllName(stopped, "the server that issues tokens");
            stopped.stop();
            assertThat(stopped.console()).doesNotContain("abandoned", "did not stop", "ERROR");

            ChildPart parts = start(pipeline);
            awaitAllName(parts, "the server that issues tokens");
            app.insertCommand("key", "{\"n\":1}");
            // The first request for a token stays unanswered.
            endpoint.resumeForNewConnections();

            await().atMost(TIMEOUT).until(() -> app.effectsOf("key").equals(List.of(1)));
            parts.awaitReady();
            assertThat(parts.console()).doesNotContain("s3cret");
        } finally {
            issuer.stop(0);
        }
    }

    private TestPipeline byName() {
        String address = stack.bootstrapServers().replaceFirst(".*:", BROKER + ":");
        return TestPipeline.migrated(
                stack, settings -> settings.route("shop.*").with("kafka.bootstrap-servers", address));
    }

    private void resolve(String name) throws IOException {
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost " + name + "\n");
    }

    private ChildPart start(TestPipeline pipeline) {
        return pipeline.startAllInChild(Map.of(
                "jdk.net.hosts.file", directory.resolve("hosts").toString(),
                "sun.net.inetaddr.ttl", "0",
                "sun.net.inetaddr.negative.ttl", "0"));
    }

    private static void awaitAllName(ChildPart parts, String cause) {
        parts.awaitStarted();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(parts.readiness()).hasSize(3).allMatch(line -> line.contains(cause)));
    }

    private static EmbeddedBroker startBrokerWithOAuth(String address) {
        return EmbeddedBroker.builder()
                .setting("listeners", "SASL://" + address)
                .setting("advertised.listeners", "SASL://" + address)
                .setting("listener.security.protocol.map", "SASL:SASL_PLAINTEXT")
                .setting("sasl.enabled.mechanisms", "OAUTHBEARER")
                .setting(
                        "listener.name.sasl.oauthbearer.sasl.jaas.config",
                        OAUTH + " unsecuredLoginStringClaim_sub=broker;")
                .start();
    }

    /** Issues unsigned tokens, which the broker's default validator accepts. */
    private static HttpServer startIssuer() throws IOException {
        long now = Instant.now().getEpochSecond();
        String token = base64("{\"alg\":\"none\"}") + "."
                + base64("{\"sub\":\"app\",\"iat\":%s,\"exp\":%s}".formatted(now - 1, now + 3600)) + ".";
        HttpServer issuer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        issuer.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(("{\"access_token\":\"" + token + "\"}").getBytes(UTF_8));
            }
        });
        issuer.start();
        return issuer;
    }

    private static String base64(String text) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(text.getBytes(UTF_8));
    }

    /** Accepts unsigned tokens, which the client's default validator rejects. */
    public static final class UnsignedTokens implements JwtValidator {
        @Override
        public OAuthBearerToken validate(String token) {
            return new OAuthBearerUnsecuredJws(token, "sub", "scope");
        }
    }
}

package io.tailrace.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.tailrace.client.Command;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which of the failures to create a Kafka client refuse an application's start, and which let the parts wait. */
@RealParts
class StartWithoutClientTest {

    private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

    private final Properties properties = new Properties();

    @BeforeEach
    void configure(Stack stack, @TempDir Path state) {
        properties.putAll(Map.<String, Object>of(
                "namespace",
                stack.namespace(),
                "source.host",
                "127.0.0.1",
                "source.port",
                stack.postgres().port(),
                "source.database",
                stack.database(),
                "source.user",
                "postgres",
                "router.state-directory",
                state));
    }

    @ParameterizedTest
    @ValueSource(strings = {"use_all_dns_ips", "resolve_canonical_bootstrap_servers_only"})
    void anApplicationWritesRowsWhileKafkasNameDoesNotResolve(String lookup, Stack stack) throws Exception {
        // An invalid address fails to resolve without a DNS query.
        properties.put("kafka.bootstrap-servers", "[1::1::1]:9092");
        properties.put("kafka.properties.client.dns.lookup", lookup);

        try (Tailrace tailrace = builder().parts(PartType.values()).start();
                Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            tailrace.client()
                    .commands()
                    .schedule(connection, Command.of("count").json("1"));
            connection.commit();

            awaitCause(tailrace, "[1::1::1]:9092");
        }
    }

    @Test
    void aTokenEndpointRefusesTheStartOnlyByRejectingTheClient() throws Exception {
        AtomicInteger status = new AtomicInteger(503);
        HttpServer issuer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        issuer.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(status.get(), -1);
            }
        });
        issuer.start();
        String address = "127.0.0.1:" + issuer.getAddress().getPort();
        // No client gets far enough to use this address.
        properties.put("kafka.bootstrap-servers", address);
        Map.of(
                        "security.protocol", "SASL_PLAINTEXT",
                        "sasl.mechanism", "OAUTHBEARER",
                        "sasl.jaas.config",
                                "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
                        "sasl.login.retry.backoff.max.ms", "100",
                        "sasl.oauthbearer.token.endpoint.url", "http://" + address,
                        "sasl.oauthbearer.client.credentials.client.id", "app",
                        "sasl.oauthbearer.client.credentials.client.secret", "s3cret")
                .forEach((name, value) -> properties.put("kafka.properties." + name, value));
        try {
            try (Tailrace tailrace = builder().start()) {
                awaitCause(tailrace, "response code 503");
            }
            status.set(401);
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(
                            () -> assertThatThrownBy(() -> builder().start().close())
                                    .isInstanceOf(StartRefused.class)
                                    .hasMessageContaining("response code 401"));
        } finally {
            issuer.stop(0);
            System.clearProperty(ALLOWED_URLS);
        }
    }

    private Tailrace.Builder builder() {
        return Tailrace.builder(properties).migrate();
    }

    private static void awaitCause(Tailrace tailrace, String cause) {
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(tailrace.health().values()).allSatisfy(health -> {
                    assertThat(health.state()).isIn(Health.State.STARTING, Health.State.WAITING);
                    assertThat(health.detail()).contains(cause).doesNotContain("\n", "s3cret");
                }));
    }
}

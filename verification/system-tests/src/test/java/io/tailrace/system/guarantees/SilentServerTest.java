package io.tailrace.system.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that all parts recover from connections that are accepted and never answered, as behind a proxy or firewall
 * that has lost its state. No peer closes such a connection, so only a client's own deadline ends the wait.
 */
@RealParts
@Tag("long")
class SilentServerTest {

    /** Outlasts one request, commit and group session. */
    private static final Duration SILENCE = Duration.ofSeconds(35);

    /** Exceeds each of Tailrace's deadlines, but not the five minutes of Kafka's longest ones. */
    private static final Duration TIMEOUT = Duration.ofSeconds(100);

    private static final int KEYS = 12;

    @Test
    void partsRecoverFromSilentKafka(Stack stack) throws SQLException {
        int port = LocalPorts.findFree();
        // A listener of its own, so that the broker's connections to itself do not pass the proxy.
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", port);
                EmbeddedBroker broker = EmbeddedBroker.builder()
                        .setting("listeners", "PROXIED://127.0.0.1:" + port)
                        .setting("advertised.listeners", "PROXIED://127.0.0.1:" + proxy.port())
                        .setting("listener.security.protocol.map", "PROXIED:PLAINTEXT")
                        .start()) {
            assertThat(broker.isRunning()).isTrue();
            outlastSilence(stack, proxy, "kafka.bootstrap-servers", "127.0.0.1:" + proxy.port());
        }
    }

    @Test
    void partsRecoverFromSilentPostgres(Stack stack) throws SQLException {
        try (TcpProxy proxy = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            outlastSilence(stack, proxy, "source.port", Integer.toString(proxy.port()));
        }
    }

    private static void outlastSilence(Stack stack, TcpProxy proxy, String key, String address) throws SQLException {
        TestApplication app = TestApplication.create(stack);
        try (TestPipeline pipeline = TestPipeline.running(stack, settings -> settings.with(key, address))) {
            write(app);
            awaitRecovery(app, pipeline, KEYS);
            // These fall due during the silence, so the router is in a transaction and the executor needs a session.
            app.inTransaction(connection -> {
                for (int n = 0; n < KEYS; n++) {
                    TestApplication.scheduleCommand(connection, "later" + n, "{\"n\":0}", 5_000);
                }
                return KEYS;
            });
            write(app);
            awaitRecovery(app, pipeline, 2 * KEYS);

            proxy.silence();
            write(app);
            await().pollDelay(SILENCE).atMost(TIMEOUT).until(() -> true);
            proxy.resumeForNewConnections();

            write(app);
            awaitRecovery(app, pipeline, 5 * KEYS);
            assertThat(app.effects()).hasSize(5 * KEYS);
            assertThat(app.queryLong("SELECT sum(attempts) FROM " + TestApplication.COMMANDS))
                    .isZero();
        }
    }

    private static void write(TestApplication app) throws SQLException {
        app.inTransaction(connection -> {
            for (int n = 0; n < KEYS; n++) {
                TestApplication.scheduleCommand(connection, "key" + n, "{\"n\":0}", 0);
            }
            return KEYS;
        });
    }

    private static void awaitRecovery(TestApplication app, TestPipeline pipeline, int completed) {
        await().pollInterval(Duration.ofMillis(500)).atMost(TIMEOUT).untilAsserted(() -> {
            for (PipelineStage stage : List.of(PipelineStage.ENGINE, PipelineStage.ROUTER, PipelineStage.EXECUTOR)) {
                assertThat(pipeline.health(stage).isReady())
                        .as("%s is %s", stage, pipeline.health(stage))
                        .isTrue();
            }
            assertThat(app.queryLong(
                            "SELECT count(*) FROM " + TestApplication.COMMANDS + " WHERE status = 'COMPLETED'"))
                    .isGreaterThanOrEqualTo(completed);
        });
    }
}

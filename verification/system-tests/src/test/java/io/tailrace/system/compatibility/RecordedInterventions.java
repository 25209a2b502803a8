package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Creates a cancelled event and a webhook's lost request in a recorded installation, and checks in a restored one that
 * their keys continue. Not thread-safe.
 */
final class RecordedInterventions {

    /** The name and key of a command. It goes to a webhook in the recording, and to a Java handler afterwards. */
    static final String RENDER = "render";

    private static final String EVENT_KEY = "event-cancelled";

    /** A condition for the outbox's rows. */
    static final String IS_CANCELLED = "coalesce(ordering_key = '" + EVENT_KEY + "' AND payload->>'n' = '1', false)";

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String SWITCH = "invoiced";
    private static final String NO_HOLDER = new UUID(0, 0).toString();

    private final TestApplication app;
    private final TestPipeline pipeline;

    RecordedInterventions(TestApplication app, TestPipeline pipeline) {
        this.app = app;
        this.pipeline = pipeline;
    }

    /** Answers as a proxy that stops waiting for the job, and so late that the executor believes it. */
    static final class ImpatientEndpoint implements AutoCloseable {

        private final HttpServer server;

        ImpatientEndpoint() throws IOException {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            server.setExecutor(CompletableFuture.delayedExecutor(6, TimeUnit.SECONDS));
            server.createContext("/", exchange -> {
                exchange.sendResponseHeaders(504, -1);
                exchange.close();
            });
            server.start();
        }

        PipelineSettings settings(PipelineSettings settings) {
            String url = "http://127.0.0.1:" + server.getAddress().getPort();
            return settings.section(
                    "executor.webhooks." + RENDER, Map.of("url", url, "allow-private", "true", "timeout", "1h"));
        }

        @Override
        public void close() {
            server.stop(0);
        }
    }

    /** Leaves a command whose request is lost, and a waiting event with a second one behind it. Needs all parts running. */
    void create() throws SQLException {
        UUID command =
                app.inTransaction(connection -> TestApplication.insertCommand(connection, RENDER, RENDER, "{\"n\":1}"));
        pipeline.stack().execute("""
                INSERT INTO tailrace.outbox (event_name, ordering_key, payload)
                VALUES ('shop.order', '%s', '{"n":1,"needs":"%s"}')""".formatted(EVENT_KEY, SWITCH));
        app.insertEvent("shop.order", EVENT_KEY, 2);
        await("the lost request and the waiting event").atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(app.commandColumn(command, "claim_token")).isEqualTo(NO_HOLDER);
            assertThat(pipeline.run("keys -o json")).containsPattern("\"" + EVENT_KEY + "\"[^}]*\"behind\" : 1");
        });
    }

    /** Must run after the last executor has ended, so that only the restored one frees the key. */
    void cancelEvent() throws SQLException {
        String id = app.queryString("SELECT id FROM " + TestApplication.EVENTS + " WHERE " + IS_CANCELLED);
        pipeline.run("commands cancel " + id + " --by tester");
    }

    /**
     * Renews the lease, whatever the archive's age, puts a command behind it, and lets the cancelled event succeed if it
     * runs. Must run before an executor starts.
     */
    void prepare() throws SQLException {
        pipeline.stack()
                .execute("UPDATE %s SET claimed_until = now() + interval '1 hour' WHERE claim_token = '%s'"
                        .formatted(TestApplication.COMMANDS, NO_HOLDER));
        app.inTransaction(connection -> TestApplication.insertCommand(connection, RENDER, RENDER, "{\"n\":2}"));
        app.switchOn(SWITCH);
    }

    void assertKeyContinuesWithoutCancelledEvent() {
        await("the event behind the cancelled one")
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(app.effectsOf(EVENT_KEY)).containsExactly(2));
    }

    void assertLostRequestBlocksItsKeyUntilTheLeaseIsEnded() throws SQLException {
        UUID id = UUID.fromString(app.queryString(
                "SELECT id FROM %s WHERE claim_token = '%s'".formatted(TestApplication.COMMANDS, NO_HOLDER)));
        assertThat(app.effectsOf(RENDER)).isEmpty();
        pipeline.run("end-lease " + id);
        await("both commands")
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(app.effectsOf(RENDER)).containsExactly(1, 2));
        assertThat(app.commandColumn(id, "attempts")).isEqualTo("1");
    }
}

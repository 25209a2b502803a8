package io.tailrace.executor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests webhook commands against a local receiver that succeeds, is unavailable or rejects requests. */
@RealParts
class WebhookTest {

    private static final String NAME = "billing.notify";

    private static final List<Integer> OUTAGE_STATUSES = List.of(530, 503, 429, 502, 504, 522);

    @Test
    void sendsPayloadAndOriginHeaders(Stack stack) throws Exception {
        try (StubHttpServer dependency = new StubHttpServer(_ -> StubHttpServer.status(204));
                ExecutorFixture shop = open(stack, hook(dependency.url(), true))) {
            UUID id = shop.sendDue(NAME, "k");
            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            assertThat(dependency.requests).singleElement().satisfies(request -> {
                assertThat(request.body()).isEqualTo("{\"n\": 1}");
                assertThat(request.headers())
                        .containsEntry("Idempotency-key", id.toString())
                        .containsEntry("Content-type", "application/json")
                        .containsEntry("X-correlation-id", "c-1")
                        .containsEntry("Traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")
                        .containsEntry("Ce-type", NAME)
                        .containsEntry("Ce-source", shop.config.ceSource())
                        .containsEntry("Ce-tenantid", "acme")
                        .containsEntry("Ce-partitionkey", "k")
                        .containsEntry("Tailrace-attempt", "1")
                        .containsEntry("Tailrace-headers", "{%22channel%22:%22web%22}")
                        .containsEntry("Authorization", "Bearer t0ps3cret");
                assertThat(request.headers().get("Host")).startsWith("localhost:");
            });
        }
    }

    @Test
    @Tag("long")
    void longReceiverOutageUsesNoAttempts(Stack stack) throws Exception {
        // Five times as many error responses as allowed attempts.
        int refusals = 5 * ExecutorTestConfigs.FAST_RETRY.maxAttempts();
        try (StubHttpServer dependency = new StubHttpServer(number -> exchange -> {
                    exchange.getResponseHeaders().set("Retry-After", "0");
                    int status = number > refusals ? 200 : OUTAGE_STATUSES.get(number % 6);
                    exchange.sendResponseHeaders(status, -1);
                });
                ExecutorFixture shop = open(stack, hook(dependency.url(), true))) {
            UUID id = shop.sendDue(NAME, "k");
            for (int i = 1; i <= refusals; i++) {
                assertThat(shop.repliesTo(id, i).get(i - 1))
                        .containsEntry("tailrace-kind", "failed")
                        .containsEntry("tailrace-attempt", "0")
                        .hasEntrySatisfying(
                                "tailrace-wait",
                                wait -> assertThat(Long.parseLong(String.valueOf(wait)))
                                        .as("the minimum delay overrides Retry-After: 0")
                                        .isBetween(500L, 1_000L))
                        .containsEntry("tailrace-error-class", "Unavailable");
                stack.execute("UPDATE tailrace.internal_command SET not_before = now()");
                shop.dispatch(shop.replyRecordsTo(id, i).get(i - 1));
            }
            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            assertThat(dependency.requests)
                    .hasSize(refusals + 1)
                    .allSatisfy(request -> assertThat(request.idempotencyKey()).isEqualTo(id.toString()));
        }
    }

    @Test
    void refusedConnectionUsesNoAttempt(Stack stack) throws Exception {
        try (Socket notListening = bound();
                ExecutorFixture shop = open(stack, hook("http://127.0.0.1:" + notListening.getLocalPort(), true))) {
            UUID id = shop.sendDue(NAME, "k");
            assertThat(shop.repliesTo(id, 1).get(0))
                    .containsEntry("tailrace-attempt", "0")
                    .containsEntry(
                            "tailrace-error-message", "127.0.0.1 (connection refused or no route) is unavailable");
            assertThat(Long.parseLong(
                            String.valueOf(shop.repliesTo(id, 1).get(0).get("tailrace-wait"))))
                    .isBetween(1L, 200L);
        }
    }

    /** Holds a port, so that no other test's server takes it. */
    private static Socket bound() throws IOException {
        Socket socket = new Socket();
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return socket;
    }

    /** The request itself may crash the receiver, so it must not be retried forever. */
    @Test
    void missingResponseUsesAttemptFromTheSecondTime(Stack stack) throws Exception {
        try (StubHttpServer dependency = new StubHttpServer(_ -> _ -> {});
                ExecutorFixture shop = open(stack, hook(dependency.url(), true))) {
            UUID id = shop.sendDue(NAME, "k");
            assertThat(shop.repliesTo(id, 1).get(0))
                    .containsEntry("tailrace-attempt", "0")
                    .containsEntry("tailrace-error-message", "localhost (connection closed) is unavailable");
            stack.execute("UPDATE tailrace.internal_command SET not_before = now()");
            shop.dispatch(shop.replyRecordsTo(id, 1).get(0));

            assertThat(shop.repliesTo(id, 2).get(1))
                    .containsEntry("tailrace-kind", "failed")
                    .containsEntry("tailrace-attempt", "1")
                    .containsEntry(
                            "tailrace-error-message",
                            "the request to localhost was sent but got no valid response (connection closed)");
        }
    }

    @Test
    void aJobThatCrashesItsServerBehindEnvoyDiesAndItsKeyContinues(Stack stack) throws Exception {
        byte[] answer =
                "upstream connect error or disconnect/reset before headers. reset reason: connection termination"
                        .getBytes(UTF_8);
        try (StubHttpServer envoy = new StubHttpServer(number -> number > 3
                        ? StubHttpServer.status(204)
                        : exchange -> {
                            exchange.sendResponseHeaders(503, answer.length);
                            exchange.getResponseBody().write(answer);
                        });
                ExecutorFixture shop = open(stack, hook(envoy.url(), true))) {
            UUID id = shop.insert(NAME, "k");
            stack.execute("UPDATE tailrace.internal_command SET max_attempts = 2");
            shop.sendDue(id, NAME, "k", 0);
            for (int crashes = 1; crashes <= 2; crashes++) {
                assertThat(shop.repliesTo(id, crashes).get(crashes - 1))
                        .containsEntry("tailrace-attempt", String.valueOf(crashes - 1));
                stack.execute("UPDATE tailrace.internal_command SET not_before = now()");
                shop.dispatch(shop.replyRecordsTo(id, crashes).get(crashes - 1));
            }

            assertThat(shop.awaitStatus(id, "DEAD").get("last_error")).contains("HTTP 503", "connection termination");
            shop.awaitStatus(shop.sendDue(NAME, "another"), "COMPLETED");
            assertThat(envoy.requests).hasSize(4);
        }
    }

    @Test
    void retriableStatusUsesAttempt(Stack stack) throws Exception {
        List<Integer> statuses = List.of(408, 409, 425);
        try (StubHttpServer dependency = new StubHttpServer(number -> StubHttpServer.status(statuses.get(number - 1)));
                ExecutorFixture shop = open(stack, hook(dependency.url(), true))) {
            for (int status : statuses) {
                assertThat(shop.repliesTo(shop.sendDue(NAME, "k" + status), 1).get(0))
                        .as("HTTP %d", status)
                        .containsEntry("tailrace-kind", "failed")
                        .containsEntry("tailrace-attempt", "1");
            }
        }
    }

    @Test
    void aGatewayErrorUsesAnAttemptWhileOtherCommandsSucceed(Stack stack) throws Exception {
        try (StubHttpServer dependency = new StubHttpServer(number -> StubHttpServer.status(number == 2 ? 200 : 502));
                ExecutorFixture shop = open(stack, hook(dependency.url(), true))) {
            UUID id = shop.sendDue(NAME, "k");
            assertThat(shop.repliesTo(id, 1).get(0)).containsEntry("tailrace-attempt", "0");
            shop.awaitStatus(shop.sendDue(NAME, "other"), "COMPLETED");
            stack.execute("UPDATE tailrace.internal_command SET not_before = now()");
            shop.dispatch(shop.replyRecordsTo(id, 1).get(0));

            assertThat(shop.repliesTo(id, 2).get(1)).containsEntry("tailrace-attempt", "1");
        }
    }

    @Test
    void aJobThatFailsIsSentOncePerAttemptAndItsAnswerIsKeptWithoutSecrets(Stack stack) throws Exception {
        byte[] answer = "{\"error\": \"channel web is closed\"}".getBytes(UTF_8);
        try (StubHttpServer dependency = new StubHttpServer(_ -> exchange -> {
                    exchange.sendResponseHeaders(500, answer.length);
                    exchange.getResponseBody().write(answer);
                });
                ExecutorFixture shop = ExecutorFixture.open(stack, executor(hook(dependency.url(), true)))) {
            RedactConfig redact =
                    new RedactConfig(Map.of(), Map.of(NAME, List.of("headers.channel")), RedactConfig.Scrub.NEVER);
            shop.executor(shop.config.with(redact), new SimpleMeterRegistry(), Handlers.none());
            UUID id = shop.insert(NAME, "k");
            stack.execute("UPDATE tailrace.internal_command SET max_attempts = 1");
            shop.sendDue(id, NAME, "k", 0);

            assertThat(shop.awaitStatus(id, "DEAD"))
                    .containsEntry("attempts", "1")
                    .containsEntry("reason", "retries-exhausted")
                    .containsEntry("last_error", "Failure: localhost returned HTTP 500: channel [redacted] is closed");
            assertThat(dependency.requests)
                    .singleElement()
                    .satisfies(request -> assertThat(request.headers()).containsEntry("Tailrace-last-attempt", "true"));
        }
    }

    @Test
    void theTextOfA503IsKeptInTheRowButNeitherInTheLogNorInAPause(Stack stack) throws Exception {
        byte[] answer = "{\"error\": \"Zoë has no job for t0ps3cret\"}".getBytes(UTF_8);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.list = new CopyOnWriteArrayList<>();
        lines.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.tailrace");
        logger.addAppender(lines);
        try (StubHttpServer dependency = new StubHttpServer(_ -> exchange -> {
                    exchange.sendResponseHeaders(503, answer.length);
                    exchange.getResponseBody().write(answer);
                });
                ExecutorFixture shop = open(stack, hook(dependency.url(), true))) {
            UUID id = shop.sendDue(NAME, "k");
            shop.repliesTo(id, 1);
            assertThat(shop.row(id))
                    .containsEntry("attempts", "0")
                    .containsEntry(
                            "last_error",
                            "Unavailable: localhost (HTTP 503) is unavailable: Zoë has no job for [redacted]");

            for (int key = 0; key < 10; key++) {
                shop.sendDue(NAME, "k" + key);
            }
            shop.awaitUntil(() -> lines.list.toString().contains("because=localhost (HTTP 503) is unavailable"));
            shop.awaitUntil(() -> shop.count("SELECT count(*) FROM tailrace.pause") > 0);
            assertThat(shop.count("SELECT count(*) FROM tailrace.pause p WHERE p::text LIKE '%Zoë%'"))
                    .isZero();
            assertThat(lines.list.toString()).doesNotContain("Zoë");
        } finally {
            logger.detachAppender(lines);
        }
    }

    @Test
    void aJobThatIsStillWorkingKeepsItsKeyUntilItHasAnsweredACancellation(Stack stack) throws Exception {
        try (StubHttpServer dependency = new StubHttpServer(number -> exchange -> {
                    exchange.getResponseHeaders().set("Tailrace-Snooze", "3600");
                    exchange.sendResponseHeaders(number < 3 ? 202 : 409, -1);
                });
                ExecutorFixture shop = open(stack, hook(dependency.url(), true))) {
            UUID id = shop.sendDue(NAME, "k");
            shop.repliesTo(id, 1);
            assertThat(shop.count("SELECT (tailrace.request_cancel('" + id + "') = 'REQUESTED')::int"))
                    .isOne();
            for (int replies = 1; replies <= 2; replies++) {
                assertThat(shop.repliesTo(id, replies).get(replies - 1)).containsEntry("tailrace-attempt", "0");
                stack.execute("SELECT tailrace.apply_cancel_requests()");
                assertThat(shop.count(
                                "SELECT count(*) FROM tailrace.command_state('" + id + "') WHERE state = 'RUNNING'"))
                        .isOne();
                stack.execute("UPDATE tailrace.internal_command SET not_before = now()");
                shop.dispatch(shop.replyRecordsTo(id, replies).get(replies - 1));
            }

            shop.awaitStatus(id, "CANCELLED");
            assertThat(dependency.requests)
                    .map(request -> request.headers().containsKey("Tailrace-cancel-requested"))
                    .containsExactly(false, true, true);
            assertThat(dependency.requests)
                    .noneMatch(request -> request.headers().containsKey("Tailrace-last-attempt"));
        }
    }

    @Test
    void retryAfterIsTheLeastWaitOfAFailure(Stack stack) throws Exception {
        try (StubHttpServer dependency = new StubHttpServer(_ -> exchange -> {
                    exchange.getResponseHeaders().set("Retry-After", "3600");
                    exchange.sendResponseHeaders(500, -1);
                });
                ExecutorFixture shop = open(stack, hook(dependency.url(), true))) {
            assertThat(shop.repliesTo(shop.sendDue(NAME, "k"), 1).get(0))
                    .containsEntry("tailrace-attempt", "1")
                    .containsEntry("tailrace-error-class", "Failure");
            assertThat(shop.count(
                            "SELECT count(*) FROM tailrace.internal_command WHERE not_before > now() + '30 minutes'"))
                    .isOne();
        }
    }

    @Test
    void aRequestWithoutAnAnswerIsATimeout(Stack stack) throws Exception {
        try (StubHttpServer dependency = new StubHttpServer(_ -> _ -> new CountDownLatch(1).await());
                ExecutorFixture shop = open(stack, withTimeout(dependency.url(), Duration.ofMillis(200)))) {
            assertThat(shop.repliesTo(shop.sendDue(NAME, "k"), 1).get(0))
                    .containsEntry("tailrace-attempt", "1")
                    .containsEntry("tailrace-error-class", "Timeout");
        }
    }

    @Test
    @Tag("long")
    void aJobThatOutlastsItsProxyKeepsItsKeyAndUsesItsAttemptEvenThroughAStop(Stack stack) throws Exception {
        try (StubHttpServer proxy = new StubHttpServer(number -> exchange -> {
                    new StopSignal().sleep(Duration.ofMillis(number == 1 ? 5_100 : 0));
                    exchange.sendResponseHeaders(number == 1 ? 504 : 204, -1);
                });
                ExecutorFixture shop =
                        ExecutorFixture.open(stack, executor(withTimeout(proxy.url(), Duration.ofHours(1))))) {
            CommandExecutor stopping = shop.executor();
            UUID id = shop.insert(NAME, "k");
            stack.execute("UPDATE tailrace.internal_command SET max_attempts = 1");
            shop.sendDue(id, NAME, "k", 0);
            UUID next = shop.sendDue(NAME, "k");
            shop.awaitUntil(() -> String.valueOf(shop.row(id).get("last_error")).contains("HTTP 504 after"));

            String leased = "SELECT count(*) FROM tailrace.internal_command WHERE claimed_until > now() + '30 minutes'";
            assertThat(shop.count(leased)).as("beyond external-lease").isOne();
            stopping.close();
            assertThat(shop.count(leased)).isOne();
            assertThat(proxy.requests).hasSize(1);

            stack.execute("UPDATE tailrace.internal_command SET claimed_until = now() WHERE id = '" + id + "'");
            shop.executor();
            assertThat(shop.awaitStatus(id, "DEAD")).containsEntry("attempts", "1");
            assertThat(shop.repliesTo(next, 1).get(0)).containsEntry("tailrace-kind", "behind");
            assertThat(proxy.requests).hasSize(1);
        }
    }

    @Test
    void aStopKeepsTheRowAndItsKeyUntilTheRequestHasTimedOut(Stack stack) throws Exception {
        Duration hour = Duration.ofHours(1);
        try (StubHttpServer dependency = new StubHttpServer(
                        number -> number == 1 ? _ -> new CountDownLatch(1).await() : StubHttpServer.status(204));
                ExecutorFixture shop = ExecutorFixture.open(
                        stack,
                        executor(ExecutorTestConfigs.webhook(
                                Secret.of(dependency.url()), hour, Duration.ofMinutes(1), hour, true, Map.of())))) {
            CommandExecutor stopping = shop.executor();
            UUID id = shop.sendDue(NAME, "k");
            shop.awaitUntil(() -> dependency.requests.size() == 1);
            UUID next = shop.sendDue(NAME, "k");
            stopping.close();

            assertThat(shop.count("SELECT count(*) FROM tailrace.internal_command WHERE claim_token = id"
                            + " AND claimed_until - now() BETWEEN '30 minutes' AND '61 minutes'"))
                    .isOne();
            assertThat(shop.count("SELECT (tailrace.cancel_command('" + id + "') = 'RUNNING')::int"))
                    .isOne();
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(shop.config, meters);
            shop.awaitMeter(meters, "tailrace.executor.backoffs", "why", "busy", 2);
            assertThat(dependency.requests).hasSize(1);

            stack.execute("UPDATE tailrace.internal_command SET claimed_until = now() WHERE id = '" + id + "'");
            shop.awaitStatus(next, "COMPLETED");
            assertThat(shop.row(id)).containsEntry("attempts", "0").containsEntry("claimed_until", null);
            assertThat(dependency.requests)
                    .map(StubHttpServer.Request::idempotencyKey)
                    .isEqualTo(ExecutorFixture.toStrings(id, id, next));
        }
    }

    @Test
    void permanentErrorStatusBecomesDeadLetterWithoutRetry(Stack stack) throws Exception {
        try (StubHttpServer dependency = new StubHttpServer(number -> exchange -> {
                    byte[] secret = "t0ps3cret".getBytes(UTF_8);
                    exchange.getResponseHeaders().set("Location", "/moved");
                    exchange.sendResponseHeaders(number == 1 ? 400 : 303, secret.length);
                    exchange.getResponseBody().write(secret);
                });
                ExecutorFixture shop = open(stack, hook(dependency.url(), true))) {
            UUID bad = shop.sendDue(NAME, "k");
            assertThat(shop.repliesTo(bad, 1).get(0))
                    .containsEntry("tailrace-kind", "dead")
                    .containsEntry("tailrace-reason", "rejected")
                    .containsEntry("tailrace-error-message", "localhost returned HTTP 400: [redacted]");
            UUID moved = shop.sendDue(NAME, "another");
            assertThat(shop.repliesTo(moved, 1).get(0))
                    .containsEntry("tailrace-reason", "rejected")
                    .containsEntry("tailrace-error-message", "localhost returned HTTP 303; redirects are not followed");
            assertThat(shop.row(bad).toString() + shop.row(moved) + shop.repliesTo(bad, 1))
                    .doesNotContain("t0ps3cret");
            assertThat(dependency.requests).hasSize(2);
        }
    }

    @Test
    void aPrivateAddressLetsItsRowWaitWithoutARequest(Stack stack) throws Exception {
        try (StubHttpServer dependency = new StubHttpServer(_ -> StubHttpServer.status(200));
                ExecutorFixture shop = open(stack, hook(dependency.url(), false))) {
            UUID id = shop.sendDue(NAME, "k");
            assertThat(shop.repliesTo(id, 1).get(0))
                    .containsEntry("tailrace-kind", "failed")
                    .containsEntry("tailrace-attempt", "0");
            assertThat(shop.row(id).get("last_error")).contains("is not public", "allow-private");
            assertThat(dependency.requests).isEmpty();
        }
    }

    @Test
    void refusesStartIfWebhookAndHandlerShareName(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(
                stack,
                ExecutorTestConfigs.executor(1)
                        .with(Duration.ofMinutes(1), Map.of(NAME, hook("https://hooks.example", false))))) {
            assertThatThrownBy(() -> shop.executor(EffectHandlers.succeeding(NAME)))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("executor.webhooks." + NAME);
        }
    }

    private static ExecutorFixture open(Stack stack, WebhookConfig hook) throws Exception {
        ExecutorFixture shop = ExecutorFixture.open(stack, executor(hook));
        shop.executor(shop.config, new SimpleMeterRegistry(), Handlers.none());
        return shop;
    }

    private static ExecutorConfig executor(WebhookConfig hook) {
        return ExecutorTestConfigs.settings(
                        4, Duration.ofSeconds(10), ExecutorConfig.MissingHandler.DEAD, Duration.ofMillis(300))
                .with(Duration.ofMinutes(1), Map.of(NAME, hook));
    }

    private static WebhookConfig withTimeout(String url, Duration timeout) {
        return ExecutorTestConfigs.webhook(
                Secret.of(url), timeout, Duration.ofMinutes(1), Duration.ofHours(1), true, Map.of());
    }

    private static WebhookConfig hook(String url, boolean allowPrivate) {
        return ExecutorTestConfigs.webhook(
                Secret.of(url),
                Duration.ofSeconds(5),
                Duration.ofSeconds(5),
                Duration.ofMillis(200),
                allowPrivate,
                Map.of("Authorization", Secret.of("Bearer t0ps3cret")));
    }
}

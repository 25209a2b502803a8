package io.tailrace.executor.webhook;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.standardwebhooks.Webhook;
import com.standardwebhooks.exceptions.WebhookVerificationException;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.Surroundings;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.endpoint.Endpoints;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.run.RequestFailed;
import io.tailrace.testkit.MutableClock;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.http.HttpHeaders;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a webhook from its configuration to a local receiver, without an executor. */
@Timeout(120)
class WebhookHandlerTest {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final String OLD = "whsec_" + "old/".repeat(8);
    private static final String NEW = "whsec_" + "new+".repeat(16);

    private record Request(HttpHeaders headers, String body) {}

    /** The library compares a signature's time with the system's. */
    private final MutableClock clock = MutableClock.at(Instant.now());

    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final TestRow row = new TestRow();
    private HttpServer server;
    private volatile HttpHandler answer = exchange -> exchange.sendResponseHeaders(204, -1);
    private String secretFile = OLD + "\n";

    @BeforeEach
    void startReceiver() throws IOException {
        WebhookClient.configureHttpClient();
        server = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
        server.setExecutor(threads);
        server.createContext("/", exchange -> {
            try (exchange) {
                requests.add(new Request(
                        HttpHeaders.of(exchange.getRequestHeaders(), (_, _) -> true),
                        new String(exchange.getRequestBody().readAllBytes(), UTF_8)));
                answer.handle(exchange);
            }
        });
        server.start();
    }

    @AfterEach
    void stopReceiver() {
        server.stop(0);
        threads.shutdownNow();
    }

    @Test
    void theLibraryOfStandardWebhooksVerifiesEachStepOfARotation() throws Exception {
        WebhookHandler hook = hook(Map.of("secret", "${file:/secret}"));
        assertThat(secretsThatVerify(hook)).containsExactly(OLD);

        secretFile = NEW + "\n" + OLD + "\n";
        assertThat(secretsThatVerify(hook)).as("before the file is read again").containsExactly(OLD);
        clock.advance(WebhookSigner.REREAD_INTERVAL);
        assertThat(secretsThatVerify(hook)).containsExactly(OLD, NEW);

        secretFile = "whsec_half";
        clock.advance(WebhookSigner.REREAD_INTERVAL);
        assertThat(secretsThatVerify(hook)).as("with an invalid file").containsExactly(OLD, NEW);

        secretFile = NEW;
        clock.advance(WebhookSigner.REREAD_INTERVAL);
        assertThat(secretsThatVerify(hook)).containsExactly(NEW);
        row.payload = Optional.empty();
        assertThat(secretsThatVerify(hook)).as("without a payload").containsExactly(NEW);

        Request first = requests.get(0);
        assertThat(first.headers().firstValue("webhook-id")).contains(TestRow.ID.toString());
        assertThat(verifies(OLD, new Request(first.headers(), first.body() + " ")))
                .isFalse();
    }

    private List<String> secretsThatVerify(WebhookHandler hook) throws Exception {
        assertThat(hook.call(row)).isEqualTo(Result.success());
        Request last = requests.get(requests.size() - 1);
        List<String> verifying = new ArrayList<>();
        for (String secret : List.of(OLD, NEW)) {
            if (verifies(secret, last)) {
                verifying.add(secret);
            }
        }
        return verifying;
    }

    private static boolean verifies(String secret, Request request) throws Exception {
        try {
            new Webhook(secret).verify(request.body(), request.headers().map());
            return true;
        } catch (WebhookVerificationException _) {
            return false;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"fail", "wait"})
    void onlyAReceiverThatHasRunTheJobCostsAnAttempt(String rule) throws Exception {
        Set<Integer> outage = Set.of(502, 503, 504, 521, 522, 523, 524, 525, 526, 529, 530);
        WebhookHandler hook = hook(Map.of("server-errors", rule));
        for (int status = 500; status < 600; status++) {
            answerWith(status, "");
            assertThat(hook.call(row))
                    .isEqualTo(
                            rule.equals("wait") || outage.contains(status)
                                    ? Result.unavailable("127.0.0.1 (HTTP " + status + ")", Duration.ofSeconds(10))
                                    : Result.failure("127.0.0.1 returned HTTP " + status));
        }
        assertThat(requests).hasSize(100);
    }

    @Test
    void aFailureAndAnOutageQuoteTheAnswerWithoutSecrets() throws Exception {
        WebhookHandler hook = hook(Map.of("secret", OLD));
        answerWith(422, "{\"error\": \"no address\"}");
        assertThat(hook.call(row)).isEqualTo(Result.rejected("127.0.0.1 returned HTTP 422: no address"));

        answer = exchange -> send(
                exchange, 409, OLD + " gives " + exchange.getRequestHeaders().getFirst("webhook-signature"));
        assertThat(hook.call(row))
                .isEqualTo(Result.failure("127.0.0.1 returned HTTP 409: whsec_[redacted] gives v1,[redacted]"));

        answerWith(503, "Zoë must wait for " + OLD);
        assertThatThrownBy(() -> hook.call(row)).isInstanceOfSatisfying(RequestFailed.class, outage -> {
            assertThat(outage.usesAttempt()).isFalse();
            assertThat(outage).hasMessage("127.0.0.1 (HTTP 503)");
            assertThat(outage.excerpt()).isEqualTo("Zoë must wait for whsec_[redacted]");
        });
    }

    @ParameterizedTest
    @CsvSource({"202, 30, PT30S", "200, 2.5, PT2.5S", "204, 0, PT1S", "202, 99999999999999999999, P7D"})
    void anAcceptedRequestCanAskForASnooze(int status, String seconds, Duration wait) throws Exception {
        answerWithHeader(status, "Tailrace-Snooze", seconds);
        assertThat(hook(Map.of()).call(row))
                .isEqualTo(Result.snooze(clock.instant().plus(wait)));
    }

    @Test
    void onlyAValidSnoozeHeaderSnoozes() throws Exception {
        WebhookHandler hook = hook(Map.of());
        answerWithHeader(202, "Retry-After", "30");
        assertThat(hook.call(row)).isEqualTo(Result.success());

        answerWithHeader(202, "Tailrace-Snooze", "30s");
        assertThat(hook.call(row))
                .isEqualTo(Result.failure(
                        "127.0.0.1 returned HTTP 202 with an invalid Tailrace-Snooze; give it a number of seconds"));
    }

    @ParameterizedTest
    @ValueSource(ints = {301, 302, 307, 308, 400, 401, 403, 404, 405, 407, 421})
    void whatMayBeTheFaultOfTheAddressWaitsUntilAnotherRowIsAccepted(int status) throws Exception {
        WebhookHandler hook = hook(Map.of());
        String page = "\n<!doctype html><html><h1>No</h1></html>";
        answerWith(status, page);
        for (int i = 0; i < 2; i++) {
            assertThat(hook.call(row))
                    .isInstanceOfSatisfying(
                            Result.Unavailable.class,
                            wait -> assertThat(wait.dependency()).contains("HTTP " + status, "executor.webhooks.a"));
        }

        TestRow other = new TestRow();
        other.id = new UUID(0, 2);
        answerWith(204, "");
        hook.call(other);
        answerWith(status, page);
        assertThat(hook.call(row))
                .isInstanceOfSatisfying(
                        Result.Failure.class,
                        failure -> assertThat(failure.retryable()).isTrue());
    }

    @Test
    void aFailureCanAskForALongerWait() {
        answerWithHeader(500, "Retry-After", "120");
        assertThatThrownBy(() -> hook(Map.of()).call(row)).isInstanceOfSatisfying(RequestFailed.class, failed -> {
            assertThat(failed.leastWait()).hasSeconds(120);
            assertThat(failed.isTimeout()).isFalse();
        });
    }

    @Test
    void onlyAPatternSendsAnEmptyObjectForAMissingPayload() throws Exception {
        row.payload = Optional.empty();
        hook(Map.of()).call(row);
        hook("a.*", Map.of()).call(row);

        assertThat(requests).map(Request::body).containsExactly("", "{}");
        assertThat(requests)
                .map(request -> request.headers().firstValue("Content-Type"))
                .containsExactly(Optional.empty(), Optional.of("application/json"));
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 500, 503})
    void anEndlessAnswerLosesItsConnection(int status) throws Exception {
        CountDownLatch closed = new CountDownLatch(1);
        answer = exchange -> {
            exchange.sendResponseHeaders(status, 0);
            writeUntilClosed(exchange.getResponseBody(), "x".repeat(1_000));
            closed.countDown();
        };
        String outcome;
        try {
            outcome = hook(Map.of("timeout", "1h")).call(row).toString();
        } catch (RequestFailed outage) {
            outcome = outage.excerpt();
        }

        closed.await();
        assertThat(outcome).hasSizeLessThan(2 * AnswerExcerpt.MAX_LENGTH);
        assertThat(outcome.equals(Result.success().toString())).isEqualTo(status == 200);
    }

    @Test
    void aStalledAnswerKeepsItsStatusAndWhatHasArrived() throws Exception {
        answer = exchange -> {
            exchange.sendResponseHeaders(500, 0);
            exchange.getResponseBody().write("disk full".getBytes(UTF_8));
            exchange.getResponseBody().flush();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException testHasEnded) {
                Thread.currentThread().interrupt();
            }
        };
        assertThat(hook(Map.of("timeout", "1h")).call(row))
                .isEqualTo(Result.failure("127.0.0.1 returned HTTP 500: disk full"));
    }

    @Test
    void onlySoManyBodiesDrainInTheBackground() {
        Semaphore drains = new Semaphore(1);
        AtomicInteger closed = new AtomicInteger();
        List<AnswerBody> bodies = List.of(drainingBody(drains, closed), drainingBody(drains, closed));
        assertThat(closed).hasValue(1);

        bodies.forEach(AnswerBody::onComplete);
        assertThat(drains.availablePermits()).isOne();
        assertThat(closed).hasValue(1);
    }

    private static AnswerBody drainingBody(Semaphore drains, AtomicInteger closed) {
        AnswerBody body = new AnswerBody(Duration.ofHours(1), drains);
        body.onSubscribe(new Flow.Subscription() {
            @Override
            public void request(long count) {}

            @Override
            public void cancel() {
                closed.incrementAndGet();
            }
        });
        body.discard();
        return body;
    }

    @Test
    void endlessHeadersAreAFailure() throws Exception {
        try (ServerSocket endless = new ServerSocket(0, 1, LOOPBACK)) {
            CompletableFuture<?> closed = CompletableFuture.runAsync(
                    () -> {
                        try (Socket socket = endless.accept()) {
                            socket.getOutputStream().write("HTTP/1.1 200 OK\r\n".getBytes(US_ASCII));
                            writeUntilClosed(socket.getOutputStream(), "a: " + "x".repeat(1_000) + "\r\n");
                        } catch (IOException e) {
                            throw new IllegalStateException(e);
                        }
                    },
                    threads);

            assertThat(hook(Map.of("url", urlOf(endless.getLocalPort()), "timeout", "1h"))
                            .call(row))
                    .isEqualTo(
                            Result.failure(
                                    "the request to 127.0.0.1 was sent but got no valid response (not HTTP, or too many headers)"));
            closed.get();
        }
    }

    @Test
    void aPortWithoutTlsIsAnOutage() throws Exception {
        try (ServerSocket plain = new ServerSocket(0, 1, LOOPBACK)) {
            threads.execute(() -> {
                while (!plain.isClosed()) {
                    try (Socket socket = plain.accept()) {
                        socket.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));
                        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
                    } catch (IOException closed) {
                        // By the client, or at the end of the test.
                    }
                }
            });

            assertThat(hook(Map.of("url", "https://127.0.0.1:" + plain.getLocalPort(), "retry-after", "7s"))
                            .call(row))
                    .isEqualTo(Result.unavailable("127.0.0.1 (its port does not speak TLS)", Duration.ofSeconds(7)));
        }
    }

    @Test
    void theOriginDoesNotOpenTheWayToAPrivateAddress() throws Exception {
        assertThat(hook(Map.of("allow-private", "false", "send-origin", "true")).call(row))
                .isEqualTo(Result.unavailable(
                        "127.0.0.1 (its address 127.0.0.1 is not public; to allow it, set"
                                + " executor.webhooks.a.allow-private: true)",
                        Duration.ofSeconds(10)));
        assertThat(requests).isEmpty();
    }

    @Test
    void anInterruptBeforeTheRequestAbandonsNothing() {
        WebhookHandler hook = hook(Map.of());
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> hook.call(row)).isExactlyInstanceOf(InterruptedException.class);
        assertThat(requests).isEmpty();
    }

    private static void writeUntilClosed(OutputStream out, String text) {
        try {
            while (true) {
                out.write(text.getBytes(US_ASCII));
            }
        } catch (IOException closed) {
            // That is what the caller waits for.
        }
    }

    private void answerWithHeader(int status, String name, String value) {
        answer = exchange -> {
            exchange.getResponseHeaders().set(name, value);
            exchange.sendResponseHeaders(status, -1);
        };
    }

    private void answerWith(int status, String body) {
        answer = exchange -> send(exchange, status, body);
    }

    private static void send(HttpExchange exchange, int status, String body) throws IOException {
        byte[] bytes = body.getBytes(UTF_8);
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        if (bytes.length > 0) {
            exchange.getResponseBody().write(bytes);
        }
    }

    private static String urlOf(int port) {
        return "http://127.0.0.1:" + port;
    }

    private WebhookHandler hook(Map<String, String> keys) {
        return hook("a", keys);
    }

    private WebhookHandler hook(String name, Map<String, String> keys) {
        Map<String, String> hook = new HashMap<>(
                Map.of("url", urlOf(server.getAddress().getPort()), "allow-private", "true", "timeout", "1m"));
        hook.putAll(keys);
        Map<String, Object> tree = Map.of(
                "namespace", "shop",
                "source", Map.of("database", "orders", "user", "app"),
                "kafka", Map.of("bootstrap-servers", "kafka.invalid:1"),
                "executor", Map.of("webhooks", Map.of(name, hook)));
        Surroundings files = new Surroundings() {
            @Override
            public Optional<String> variable(String name) {
                return Optional.empty();
            }

            @Override
            public String file(String path) {
                return secretFile;
            }
        };
        TailraceConfig config = ConfigReader.read(tree, Map.of(), files).match(valid -> valid, problems -> {
            throw new AssertionError(problems);
        });
        return WebhookHandler.of(
                name, config.executor().webhooks().values().iterator().next(), new Endpoints(), clock, null);
    }
}

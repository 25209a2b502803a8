package io.tailrace.executor.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.executor.endpoint.Endpoint;
import io.tailrace.executor.endpoint.Endpoints;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.run.LostRequest;
import io.tailrace.executor.run.RequestFailed;
import io.tailrace.testkit.MutableClock;
import java.io.IOException;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests the answers of proxies, without waiting for the late ones. It sends nothing. */
@Timeout(60)
class AnswerPolicyTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private static final String ENVOY = "upstream connect error or disconnect/reset before headers. ";

    private final WebhookConfig config = new WebhookConfig(
            "executor.webhooks.a",
            Secret.of("http://shop.invalid/hooks"),
            Duration.ofSeconds(10),
            Duration.ofSeconds(5),
            Duration.ofSeconds(10),
            false,
            Map.of(),
            Optional.empty(),
            false,
            WebhookConfig.ServerErrors.FAIL);
    private final MutableClock clock = MutableClock.at(Instant.EPOCH);
    private final Endpoint endpoint = new Endpoints().of(config.uri());
    private final TestRow row = new TestRow();
    private final AnswerPolicy policy = new AnswerPolicy(config, endpoint, clock, _ -> List.of());

    private String text = "";

    /** Before the first request is built, for the other tests of this JVM. */
    @BeforeAll
    static void configureHttpClient() {
        WebhookClient.configureHttpClient();
    }

    @ParameterizedTest
    @ValueSource(ints = {408, 499, 504, 520, 524})
    void aLateAnswerOfAProxyIsATimeout(int status) {
        assertThatThrownBy(() -> answerLate(status, Map.of(), Duration.ZERO))
                .isInstanceOfSatisfying(
                        RequestFailed.class,
                        failed -> assertThat(failed.isTimeout()).isTrue())
                .hasMessage("shop.invalid returned HTTP %d after 60 s; the request's outcome is unknown", status);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # status, body, is likely running, uses an attempt
            502, Bad Gateway,          false, false
            503, the database is down, false, false
            503, <!DOCTYPE html>,      true,  true
            504, <html>,               true,  true
            """)
    void aLateAnswerKeepsItsKeyButOnlyATimeoutItsWorker(
            int status, String body, boolean isLikelyRunning, boolean usesAttempt) {
        text = body;

        assertThatThrownBy(() -> answerLate(status, Map.of(), Duration.ofHours(1)))
                .isInstanceOfSatisfying(RequestFailed.class, failed -> {
                    assertThat(failed.lost().map(LostRequest::isLikelyRunning)).contains(isLikelyRunning);
                    assertThat(failed.usesAttempt()).isEqualTo(usesAttempt);
                    assertThat(failed.excerpt()).isEqualTo(usesAttempt ? "" : body);
                });
    }

    @Test
    void aRowThatIsCutOffAgainUsesAnAttempt() {
        assertThatThrownBy(() -> answerLate(502, Map.of(), Duration.ZERO))
                .hasMessage("shop.invalid (HTTP 502 after 60 s)");
        assertThatThrownBy(() -> answerLate(503, Map.of(), Duration.ZERO))
                .hasMessage("shop.invalid (HTTP 503 after 60 s)");

        assertThatThrownBy(() -> answerLate(502, Map.of(), Duration.ZERO))
                .isInstanceOfSatisfying(
                        RequestFailed.class,
                        failed -> assertThat(failed.isTimeout()).isTrue());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # the rest of Envoy's answer | seconds
            reset reason: connection termination                                           | 0
            reset reason: connection termination                                           | 60
            retried and the latest reset reason: connection termination                    | 0
            reset reason: connection termination, transport failure reason: QUIC_NO_ERROR  | 0
            reset reason: remote reset                                                     | 0
            retried and the latest reset reason: remote reset                              | 60
            """)
    void aRowThatEnvoyReportsAsCutOffAgainUsesAnAttempt(String reason, int seconds) {
        Duration taken = Duration.ofSeconds(seconds);

        assertThat(usesAttempt(ENVOY + reason, taken)).isFalse();
        assertThat(usesAttempt(ENVOY + "reset reason: remote connection failure", Duration.ZERO))
                .isFalse();
        assertThat(usesAttempt("no healthy upstream", Duration.ZERO)).isFalse();
        assertThat(usesAttempt(ENVOY + reason, taken)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ENVOY + "reset reason: overflow",
                ENVOY + "reset reason: connection failure",
                ENVOY + "reset reason: connection timeout",
                ENVOY + "reset reason: local reset",
                ENVOY + "reset reason: remote refused stream reset",
                ENVOY + "retried and the latest reset reason: remote connection failure,"
                        + " transport failure reason: delayed connect error: Connection refused",
                "the bank says: " + ENVOY + "reset reason: connection termination"
            })
    void any503ThatHasNotCutTheRowOffUsesNoAttempt(String body) {
        for (Duration taken : List.of(Duration.ZERO, Duration.ZERO, MINUTE, MINUTE)) {
            assertThat(usesAttempt(body, taken)).isFalse();
        }
    }

    @Test
    void aJobThatEnvoyReportsAsCutOffLateKeepsOnlyItsKey() {
        text = ENVOY + "reset reason: connection termination";

        assertThatThrownBy(() -> answerLate(503, Map.of("Retry-After", List.of("3")), Duration.ofHours(1)))
                .isInstanceOfSatisfying(
                        RequestFailed.class,
                        failed -> assertThat(failed.lost().map(LostRequest::isLikelyRunning))
                                .contains(false));
    }

    private boolean usesAttempt(String bodyOf503, Duration taken) {
        text = bodyOf503;
        try {
            return answer(503, Map.of(), new RequestTime(taken, Deadline.after(Duration.ZERO)))
                    instanceof Result.Failure;
        } catch (RequestFailed failed) {
            return failed.usesAttempt();
        }
    }

    @Test
    void aConnectionThatClosesLateKeepsOnlyItsKey() {
        Deadline limit = Deadline.after(Duration.ofHours(1));
        var closed = new WebhookClient.NoResponseException(new IOException(), new RequestTime(MINUTE, limit));

        assertThatThrownBy(() -> policy.onNoResponse(row, endpoint.begin(row.channelName(), row.name()), closed))
                .isInstanceOfSatisfying(
                        RequestFailed.class,
                        failed -> assertThat(failed.lost()).contains(new LostRequest(limit, false)));
    }

    @Test
    void aLateAnswerThatSaysNothingRunsHoldsNothing() throws Exception {
        Duration hour = Duration.ofHours(1);
        assertThat(answerLate(522, Map.of(), hour)).isInstanceOf(Result.Unavailable.class);
        assertThat(answerLate(503, Map.of("Retry-After", List.of("3")), hour)).isInstanceOf(Result.Unavailable.class);
        assertThat(answerLate(500, Map.of(), hour)).isInstanceOf(Result.Failure.class);
    }

    @Test
    void jobsThatOutlastTheirProxyTogetherUseAnAttemptEachTimeAndAreLoggedOnce() throws Exception {
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        Logger logger = (Logger) LoggerFactory.getLogger(WebhookHandler.class);
        logger.addAppender(lines);
        try {
            for (int i = 0; i < 10; i++) {
                row.id = new UUID(0, i % 5);
                assertThatThrownBy(() -> answerLate(504, Map.of(), Duration.ZERO))
                        .isInstanceOf(RequestFailed.class);
            }
        } finally {
            logger.detachAppender(lines);
        }
        assertThat(lines.list)
                .map(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.startsWith("shop.invalid"))
                .singleElement()
                .asString()
                .contains("HTTP 504 after 60 s", "executor.webhooks.a.timeout", "Tailrace-Snooze");
    }

    private Result answerLate(int status, Map<String, List<String>> headers, Duration untilLimit) throws Exception {
        return answer(status, headers, new RequestTime(MINUTE, Deadline.after(untilLimit)));
    }

    private Result answer(int status, Map<String, List<String>> headers, RequestTime time) throws RequestFailed {
        AnswerBody body = new AnswerBody(Duration.ZERO, new Semaphore(1));
        body.onNext(List.of(UTF_8.encode(text)));
        Answer answer = new Answer(
                status,
                HttpHeaders.of(headers, (_, _) -> true),
                body,
                HttpRequest.newBuilder(config.uri()).build(),
                time);
        return policy.onAnswer(row, endpoint.begin(row.channelName(), row.name()), answer);
    }
}

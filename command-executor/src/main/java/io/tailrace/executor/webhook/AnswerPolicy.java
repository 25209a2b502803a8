package io.tailrace.executor.webhook;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.executor.endpoint.Endpoint;
import io.tailrace.executor.endpoint.Endpoint.Outcome;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.run.LostRequest;
import io.tailrace.executor.run.RequestFailed;
import io.tailrace.executor.run.WebhookContext;
import java.io.IOException;
import java.net.http.HttpTimeoutException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what the answer to a webhook's request, or its absence, means for the row and for the endpoint. Thread-safe.
 *
 * <p>The texts of a failure are a stored format: the groups of dead letters and the history find the status in them.
 */
final class AnswerPolicy {

    private static final Logger LOG = LoggerFactory.getLogger(WebhookHandler.class);

    /** Not {@code Retry-After}, which some endpoints send with a 202 that is meant to complete the row. */
    static final String SNOOZE_HEADER = "Tailrace-Snooze";

    private static final Pattern SECONDS = Pattern.compile("[0-9]+(\\.[0-9]+)?");

    private static final Duration WARNING_INTERVAL = Duration.ofHours(1);

    private final WebhookConfig settings;
    private final String host;
    private final Clock clock;
    private final Function<Answer, List<String>> secrets;
    private final WebhookFailureTracker failures;

    /** When each of a few fixed pieces of advice was last logged. */
    private final Map<String, Instant> warned = new HashMap<>();

    /** @param secrets what an excerpt of the answer must not show, apart from the row's secrets */
    AnswerPolicy(WebhookConfig settings, Endpoint endpoint, Clock clock, Function<Answer, List<String>> secrets) {
        this.settings = settings;
        this.host = Objects.requireNonNull(settings.uri().getHost());
        this.clock = clock;
        this.secrets = secrets;
        this.failures = new WebhookFailureTracker(endpoint);
    }

    Result onAnswer(WebhookContext row, Endpoint.Request request, Answer answer) throws RequestFailed {
        if (HttpStatusKind.mayStillRun(answer)) {
            request.end(Outcome.TIMED_OUT);
            throw onLateAnswer(row, answer);
        }
        HttpStatusKind kind = HttpStatusKind.of(answer, settings.serverErrors());
        request.end(outcomeOf(kind, answer.statusCode()));
        return switch (kind) {
            case ACCEPTED -> onAccepted(row, request, answer);
            case BUSY, SERVER_ERROR, CUT_OFF -> usesAttempt(row, kind) ? failure(row, answer) : onOutage(row, answer);
            case MISDIRECTED -> usesAttempt(row, kind) ? failure(row, answer) : onMisdirected(row, answer);
            case RETRIABLE -> {
                failures.forget(row.id());
                yield failure(row, answer);
            }
            case REJECTED -> Result.rejected(describe(row, answer));
        };
    }

    private static Outcome outcomeOf(HttpStatusKind kind, int status) {
        return switch (kind) {
            case ACCEPTED -> Outcome.ACCEPTED;
            case BUSY -> Outcome.BUSY;
            case SERVER_ERROR, CUT_OFF -> status == 500 ? Outcome.ANSWERED : Outcome.UNREACHABLE;
            // The server is up, and may serve other webhooks.
            case MISDIRECTED, RETRIABLE, REJECTED -> Outcome.ANSWERED;
        };
    }

    /** Honours the header with any 2xx, because completing a job that is still working would lose its failure. */
    private Result onAccepted(WebhookContext row, Endpoint.Request request, Answer answer) {
        answer.body().discard();
        failures.accepted(row.id(), request);
        Optional<String> seconds = answer.header(SNOOZE_HEADER);
        if (seconds.isEmpty()) {
            return Result.success();
        }
        if (!SECONDS.matcher(seconds.get()).matches()) {
            return Result.failure("%s returned HTTP %d with an invalid %s; give it a number of seconds"
                    .formatted(host, answer.statusCode(), SNOOZE_HEADER));
        }
        double millis = Math.min(Double.parseDouble(seconds.get()) * 1000, (double) Result.LONGEST_SNOOZE.toMillis());
        return Result.snooze(clock.instant().plusMillis(Math.max((long) millis, RetryAfter.MIN_DELAY.toMillis())));
    }

    private Result onOutage(WebhookContext row, Answer answer) throws RequestFailed {
        String dependency = dependency("HTTP " + answer.statusCode());
        String excerpt = excerptOf(row, answer);
        if (!excerpt.isEmpty()) {
            throw RequestFailed.unavailable(dependency, excerpt, waitAfter(answer));
        }
        return Result.unavailable(dependency, waitAfter(answer));
    }

    private Result onMisdirected(WebhookContext row, Answer answer) {
        int status = answer.statusCode();
        String advice = switch (status) {
            case 400 -> "the server may not allow the host, or may expect https; check %s.url";
            case 401, 403, 407 -> "check the secret and the headers of %s";
            case 404, 405, 421 -> "check %s.url";
            default -> "redirects are not followed, so set %s.url to the final address";
        };
        String cause = "HTTP %d; %s".formatted(status, advice.formatted(settings.section()));
        warnOfAddress(row, cause);
        answer.body().discard();
        return Result.unavailable(dependency(cause), waitAfter(answer));
    }

    Result onNonPublicAddress(WebhookContext row, Endpoint.Request request, String address) {
        request.end(Outcome.UNREACHABLE);
        String advice = "is not public; to allow it, set %s.allow-private: true".formatted(settings.section());
        warnOfAddress(row, "its address " + advice);
        return unavailable("its address %s %s".formatted(address, advice));
    }

    Result onNoConnection(Endpoint.Request request, IOException failure) {
        request.end(Outcome.UNREACHABLE);
        return unavailable(NetworkFailure.describe(failure));
    }

    Result onNoResponse(WebhookContext row, Endpoint.Request request, WebhookClient.NoResponseException sent)
            throws RequestFailed {
        String problem = "the request to %s was sent but got no valid response (%s)".formatted(host, sent.getMessage());
        if (NetworkFailure.isInvalidAnswer(sent)) {
            return Result.failure(problem);
        }
        RequestTime time = sent.time();
        boolean isTimeout = sent.getCause() instanceof HttpTimeoutException;
        boolean usesAttempt = isTimeout || usesAttempt(row, HttpStatusKind.CUT_OFF);
        if (!isTimeout && !time.isLate()) {
            return usesAttempt ? Result.failure(problem) : unavailable(String.valueOf(sent.getMessage()));
        }
        request.end(Outcome.TIMED_OUT);
        if (!time.limit().isExpired()) {
            warnOfLostRequest(row, "closed the connection", time);
        }
        String cause = "%s after %d s".formatted(sent.getMessage(), time.taken().toSeconds());
        RequestFailed failed = usesAttempt
                ? RequestFailed.timeout(problem + "; its outcome is unknown")
                : RequestFailed.unavailable(dependency(cause), "", RetryAfter.MIN_DELAY);
        throw failed.after(new LostRequest(time.limit(), false));
    }

    /** Tells the endpoint nothing, because a job that is simply long is no sign of overload. */
    void onOverdue(WebhookContext row) {
        if (shouldWarn("overdue")) {
            LOG.warn(
                    "A request to {} has outlasted its timeout, and fails if it takes {} s in all. If its job is"
                            + " healthy, raise {}.timeout: rowId={} name={}",
                    host,
                    RequestTime.limitOf(settings.timeout()).toSeconds(),
                    settings.section(),
                    row.id(),
                    SafeText.of(row.name()));
        }
    }

    private RequestFailed onLateAnswer(WebhookContext row, Answer answer) {
        int status = answer.statusCode();
        String cause =
                "HTTP %d after %d s".formatted(status, answer.time().taken().toSeconds());
        warnOfLostRequest(row, "returned HTTP " + status, answer.time());
        // Heroku's timeout is a 503 with a page. Without one, an application may have waited for its database.
        boolean isPlain503 =
                status == 503 && !AnswerExcerpt.isHtmlPage(answer.body().await());
        // A proxy answers 502 when the server has closed the connection, which it does when it dies.
        LostRequest lost = new LostRequest(answer.time().limit(), status != 502 && !isPlain503);
        HttpStatusKind kind = isPlain503 && !HttpStatusKind.isEnvoysCutOff(answer)
                ? HttpStatusKind.SERVER_ERROR
                : HttpStatusKind.CUT_OFF;
        if (!lost.isLikelyRunning() && !usesAttempt(row, kind)) {
            return RequestFailed.unavailable(dependency(cause), excerptOf(row, answer), RetryAfter.MIN_DELAY)
                    .after(lost);
        }
        answer.body().discard();
        return RequestFailed.timeout("%s returned %s; the request's outcome is unknown".formatted(host, cause))
                .after(lost);
    }

    private boolean usesAttempt(WebhookContext row, HttpStatusKind kind) {
        return failures.usesAttempt(row.id(), kind, clock.instant());
    }

    private Result failure(WebhookContext row, Answer answer) throws RequestFailed {
        String error = describe(row, answer);
        Duration leastWait = RetryAfter.of(answer.header(RetryAfter.HEADER), clock.instant(), Duration.ZERO);
        if (!leastWait.isZero()) {
            throw RequestFailed.retryAfter(error, leastWait);
        }
        return Result.failure(error);
    }

    private Duration waitAfter(Answer answer) {
        return RetryAfter.of(answer.header(RetryAfter.HEADER), clock.instant(), settings.retryAfter());
    }

    private Result unavailable(String cause) {
        return Result.unavailable(dependency(cause), settings.retryAfter());
    }

    private String dependency(String cause) {
        return "%s (%s)".formatted(host, cause);
    }

    private String describe(WebhookContext row, Answer answer) {
        String head = "%s returned HTTP %d".formatted(host, answer.statusCode());
        if (answer.statusCode() / 100 == 3) {
            // The body of a redirect only repeats its target, which may hold a token.
            answer.body().discard();
            return head + "; redirects are not followed";
        }
        String excerpt = excerptOf(row, answer);
        return excerpt.isEmpty() ? head : head + ": " + excerpt;
    }

    private String excerptOf(WebhookContext row, Answer answer) {
        String type = answer.header("Content-Type").orElse("");
        return AnswerExcerpt.of(answer.body().await(), type, row.mask(), secrets.apply(answer));
    }

    private void warnOfAddress(WebhookContext row, String cause) {
        if (shouldWarn(cause)) {
            LOG.warn(
                    "Rows wait for {}, without using an attempt ({}): rowId={} name={}",
                    host,
                    cause,
                    row.id(),
                    SafeText.of(row.name()));
        }
    }

    private void warnOfLostRequest(WebhookContext row, String what, RequestTime time) {
        if (shouldWarn(what)) {
            LOG.warn(
                    "{} {} after {} s. The job may still run, so its key waits another {} s. If the job is healthy,"
                            + " raise the timeouts of the endpoint's server and proxy and {}.timeout, or answer 202 with"
                            + " {}: rowId={} name={}",
                    host,
                    what,
                    time.taken().toSeconds(),
                    time.limit().remaining().toSeconds(),
                    settings.section(),
                    SNOOZE_HEADER,
                    row.id(),
                    SafeText.of(row.name()));
        }
    }

    private synchronized boolean shouldWarn(String topic) {
        Instant now = clock.instant();
        if (now.isBefore(warned.getOrDefault(topic, Instant.MIN).plus(WARNING_INTERVAL))) {
            return false;
        }
        warned.put(topic, now);
        return true;
    }
}

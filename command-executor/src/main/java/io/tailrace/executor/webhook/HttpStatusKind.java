package io.tailrace.executor.webhook;

import io.tailrace.contract.config.WebhookConfig.ServerErrors;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Classifies a webhook's HTTP response status by its effect on the row. Documented in docs/reference/webhooks.md. */
enum HttpStatusKind {
    /** The row is done, unless the answer asks for a snooze. */
    ACCEPTED,
    /** The endpoint asks for a pause. */
    BUSY,
    /** Either an outage or a fault of this row; see {@link WebhookFailureTracker}. */
    SERVER_ERROR,
    /**
     * The server has closed the connection, which a proxy reports as a late 502, and Envoy as a 503. Either the server was
     * stopped, or this row has crashed it.
     */
    CUT_OFF,
    /** Either a wrong URL or credential, or a fault of this row. */
    MISDIRECTED,
    /** May succeed after a deployment or a conflicting request; the retry policy applies. */
    RETRIABLE,
    /** A permanent failure: a retry would get the same response. */
    REJECTED;

    /**
     * How Envoy's answer begins if the server has closed the connection, or has reset its HTTP/2 stream. Envoy's other reasons,
     * such as {@code overflow} and {@code remote connection failure}, do not say that the server has ended a request.
     */
    private static final Pattern ENVOYS_CUT_OFF =
            Pattern.compile("upstream connect error or disconnect/reset before headers\\. (retried and the latest )?"
                    + "reset reason: (connection termination|remote reset)");

    /** Returns the kind of an answer that has come early. Waits for the body of a 400 or 503. */
    static HttpStatusKind of(Answer answer, ServerErrors serverErrors) {
        int status = answer.statusCode();
        return switch (status) {
            case 429, 503 -> isEnvoysCutOff(answer) ? CUT_OFF : BUSY;
            case 400 -> AnswerExcerpt.isHtmlPage(answer.body().await()) ? MISDIRECTED : REJECTED;
            // A proxy has not reached the endpoint. Those above 520 are Cloudflare's, and 529 means overloaded.
            case 502, 504, 521, 522, 523, 524, 525, 526, 529, 530 -> SERVER_ERROR;
            case 401, 403, 404, 405, 407, 421 -> MISDIRECTED;
            case 408, 409, 423, 424, 425, 499 -> RETRIABLE;
            // The endpoint has handled the request, and points to its result.
            case 303 -> REJECTED;
            default ->
                switch (status / 100) {
                    case 2 -> ACCEPTED;
                    case 3 -> MISDIRECTED;
                    case 5 -> serverErrors == ServerErrors.WAIT ? SERVER_ERROR : RETRIABLE;
                    default -> REJECTED;
                };
        };
    }

    /** Whether the answer may come from a proxy that has lost sight of a running request. */
    static boolean mayStillRun(Answer answer) {
        return answer.time().isLate()
                && switch (answer.statusCode()) {
                    case 408, 499, 502, 504, 520, 524 -> true;
                    case 503 -> answer.header(RetryAfter.HEADER).isEmpty() || isEnvoysCutOff(answer);
                    default -> false;
                };
    }

    /** Looks only at the start of the body, because an application may quote what its own dependency has answered. */
    static boolean isEnvoysCutOff(Answer answer) {
        return answer.statusCode() == 503
                && ENVOYS_CUT_OFF
                        .matcher(new String(answer.body().await().bytes(), StandardCharsets.ISO_8859_1))
                        .lookingAt();
    }
}

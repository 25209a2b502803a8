package io.tailrace.executor.webhook;

/** Classifies a webhook's HTTP response status by its effect on the command. Documented in docs/use/external.md. */
enum HttpStatusKind {
    /** The command is done. */
    ACCEPTED,
    /** The receiver asks for a pause. */
    BUSY,
    /** Either an outage or a fault of this command; see {@link WebhookFailureTracker}. */
    SERVER_ERROR,
    /** May succeed after a deployment, a credential renewal or a conflicting request; the retry policy applies. */
    RETRIABLE,
    /** A permanent failure: a retry would get the same response. */
    REJECTED;

    static HttpStatusKind of(int status) {
        return switch (status) {
            case 429, 503 -> BUSY;
            case 302, 307, 401, 403, 404, 405, 407, 408, 409, 421, 423, 424, 425, 499 -> RETRIABLE;
            default ->
                switch (status / 100) {
                    case 2 -> ACCEPTED;
                    case 5 -> SERVER_ERROR;
                    default -> REJECTED;
                };
        };
    }
}

package io.tailrace.executor.webhook;

/** What an HTTP status means for a command. docs/use/external.md has the same table. */
enum StatusKind {
    /** The command is done. */
    ACCEPTED,
    /** The receiver asks for a pause. */
    BUSY,
    /** Either an outage or a fault of this command; see {@link FailingCommands}. */
    SERVER_ERROR,
    /** May pass with a deployment, a renewed credential or another request's end: retried on the policy. */
    MAY_PASS,
    /** The same request would get the same answer. */
    REJECTED;

    static StatusKind of(int status) {
        return switch (status) {
            case 429, 503 -> BUSY;
            case 302, 307, 401, 403, 404, 405, 407, 408, 409, 421, 423, 424, 425, 499 -> MAY_PASS;
            default ->
                switch (status / 100) {
                    case 2 -> ACCEPTED;
                    case 5 -> SERVER_ERROR;
                    default -> REJECTED;
                };
        };
    }
}

package io.tailrace.contract;

import java.util.List;

/**
 * Thrown when a part refuses to start because it would lose or duplicate data, or its setup is unusable. The message
 * gives the cause, any possible data loss, and the fix.
 */
public final class StartRefused extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public StartRefused(String problem) {
        super(problem);
    }

    /** Reports several problems, one per line. */
    public StartRefused(List<String> problems) {
        super(String.join(System.lineSeparator(), problems));
    }
}

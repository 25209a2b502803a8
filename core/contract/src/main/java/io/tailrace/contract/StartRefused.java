package io.tailrace.contract;

import java.util.List;

/**
 * Thrown when a part refuses to start because it would lose or duplicate data, or its setup is unusable. The message
 * gives the cause, any possible data loss, and the fix.
 */
public final class StartRefused extends RuntimeException {

    /** The fix for a schema that is missing or too old. */
    public static final String MIGRATION_ADVICE = "run tailrace db migrate, set tailrace.migrate=true in Spring Boot,"
            + " call migrate() on Tailrace.Builder, or add tailrace-migrations to Flyway or Liquibase";

    /** The fix for a copied database. It precedes any advice that would let a copy take the original's place. */
    public static final String COPY_ADVICE =
            "If this is a copy whose original is still in use, as on staging, give it a namespace"
                    + " of its own and run tailrace db migrate --adopt-copy, which discards its unfinished work";

    private static final long serialVersionUID = 1L;

    public StartRefused(String problem) {
        super(problem);
    }

    public StartRefused(String problem, Throwable cause) {
        super(problem, cause);
    }

    /** Reports several problems, one per line. */
    public StartRefused(List<String> problems) {
        super(String.join(System.lineSeparator(), problems));
    }
}

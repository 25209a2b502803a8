package io.tailrace.executor.claim;

import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import java.sql.SQLException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Classifies an error of a handler or its commit by whether it counts toward the retry limit. It builds on {@link
 * SqlStates}:
 *
 * <table>
 * <caption>Classification</caption>
 * <tr><th>Error</th><th>Result</th></tr>
 * <tr><td>Transient, session ended: 08xxx, 57Pxx, 53300</td><td>{@link #LOST}</td></tr>
 * <tr><td>Other transient: out of disk, memory or locks</td><td>{@link #OUTAGE}</td></tr>
 * <tr><td>25006, read-only: set by the handler, since the claim could write</td><td>{@link #ATTEMPT}</td></tr>
 * <tr><td>Serialization failure or deadlock</td><td>{@link #CONFLICT}</td></tr>
 * <tr><td>Timeout</td><td>{@link #TIMEOUT}</td></tr>
 * <tr><td>42501, missing privilege</td><td>No attempt; see {@link #missingGrant}</td></tr>
 * <tr><td>Any other SQLSTATE, or none</td><td>{@link #ATTEMPT}</td></tr>
 * </table>
 *
 * <p>The caller must itself recognize a cancellation (57014) that the executor's shutdown caused.
 */
public enum AttemptUse {
    /** Uses an attempt. */
    ATTEMPT,
    /** Uses an attempt: the run took too long. */
    TIMEOUT,
    /** Retried immediately without using an attempt, up to {@link #MOST_CONFLICTS} consecutive times. */
    CONFLICT,
    /**
     * Uses no attempt if another connection confirms the outage, up to {@link #MOST_CONFLICTS} consecutive times. The
     * limit catches a handler that itself exhausts locks or disk space on every run.
     */
    OUTAGE,
    /** The connection was lost. Uses no attempt; the next claim finds the row's state. */
    LOST;

    /** The number of consecutive conflicts or outages that use no attempt. */
    public static final int MOST_CONFLICTS = 3;

    private static final String READ_ONLY = "25006";

    public static AttemptUse of(@Nullable String sqlState) {
        if (sqlState == null) {
            return ATTEMPT;
        }
        return switch (SqlStates.kindOf(sqlState).orElse(FailureKind.ROW)) {
            case PASSING -> sqlState.equals(READ_ONLY) ? ATTEMPT : endsSession(sqlState) ? LOST : OUTAGE;
            case CONFLICT -> CONFLICT;
            case TIMEOUT -> TIMEOUT;
            case OPERATOR, ROW -> ATTEMPT;
        };
    }

    private static boolean endsSession(String passing) {
        return passing.startsWith("08") || passing.startsWith("57P") || passing.equals("53300");
    }

    /**
     * Classifies an exception by its first SQL cause that is not an ordinary failure. For {@link #LOST}, the caller
     * must check which connection was lost, because a handler may use other databases.
     */
    public static AttemptUse of(Throwable thrown) {
        return first(thrown, error -> of(error.getSQLState()) != ATTEMPT)
                .map(error -> of(error.getSQLState()))
                .orElse(ATTEMPT);
    }

    /**
     * Returns whether the next attempt needs a new connection. A session keeps failing with 0A000 after a migration
     * invalidates its cached plan.
     */
    public static boolean spoilsConnection(Throwable thrown) {
        return first(thrown, error -> "0A000".equals(error.getSQLState())).isPresent();
    }

    /**
     * Finds a cause that reports a missing privilege. Rejections by a row policy or trigger have the same SQLSTATE and
     * are excluded.
     */
    public static Optional<SQLException> missingGrant(Throwable thrown) {
        return first(thrown, error -> "42501".equals(error.getSQLState()))
                .filter(error -> first(error, AttemptUse::refusesRow).isEmpty());
    }

    /** Detects row-level security and PL/pgSQL RAISE by the server routine's name, which is not localized. */
    private static boolean refusesRow(SQLException error) {
        ServerErrorMessage said = error instanceof PSQLException server ? server.getServerErrorMessage() : null;
        String routine = said == null ? null : said.getRoutine();
        return "ExecWithCheckOptions".equals(routine) || "exec_stmt_raise".equals(routine);
    }

    private static Optional<SQLException> first(Throwable thrown, Predicate<SQLException> wanted) {
        // Guard against cyclic cause chains.
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        for (Throwable at = thrown; at != null && seen.add(at); at = at.getCause()) {
            if (at instanceof SQLException sql && wanted.test(sql)) {
                return Optional.of(sql);
            }
        }
        return Optional.empty();
    }
}

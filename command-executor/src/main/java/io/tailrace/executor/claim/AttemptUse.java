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
 * What an error uses of a row's attempts that its handler met, or its completion. What the error means is for {@link SqlStates} to say:
 *
 * <table>
 * <caption>kind to use</caption>
 * <tr><th>kind</th><th>use</th></tr>
 * <tr><td>passing, and the session is gone: 08xxx, 57Pxx, 53300</td><td>{@link #LOST}</td></tr>
 * <tr><td>passing otherwise: disk, memory or lock table exhausted</td><td>{@link #OUTAGE}</td></tr>
 * <tr><td>25006, read-only: the claim has written, so the handler has made its transaction so</td><td>{@link #ATTEMPT}</td></tr>
 * <tr><td>conflict</td><td>{@link #CONFLICT}</td></tr>
 * <tr><td>time-out</td><td>{@link #TIMEOUT}</td></tr>
 * <tr><td>42501, a missing grant</td><td>none, see {@link #missingGrant}</td></tr>
 * <tr><td>otherwise for an operator, the row's own, and no state at all</td><td>{@link #ATTEMPT}</td></tr>
 * </table>
 *
 * <p>A 57014 that our own stop caused is none of these: whoever cancelled knows it.
 */
public enum AttemptUse {
    /** Uses an attempt. */
    ATTEMPT,
    /** Uses an attempt: the run took too long. */
    TIMEOUT,
    /** Uses none, up to {@link #MOST_CONFLICTS} times in a row; the run is repeated at once. */
    CONFLICT,
    /**
     * Uses none if the outage shows outside of the row too, and that up to {@link #MOST_CONFLICTS} times in a row; else an attempt. A handler that
     * needs more locks or disk space than there are is the only one to meet that, or brings it about each time.
     */
    OUTAGE,
    /** Uses none: the database is to be asked again what became of the row. */
    LOST;

    /** Conflicts, or outages, in a row that use no attempt. */
    public static final int MOST_CONFLICTS = 3;

    private static final String READ_ONLY = "25006";

    /** The use of one SQLSTATE. */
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
     * The use of whatever a handler threw: the first error of a database among its causes that says something, else an attempt.
     * Whether {@link #LOST} is about our own connection is the caller's to find out: a handler may speak to other databases.
     */
    public static AttemptUse of(Throwable thrown) {
        return first(thrown, error -> of(error.getSQLState()) != ATTEMPT)
                .map(error -> of(error.getSQLState()))
                .orElse(ATTEMPT);
    }

    /**
     * Whether the next attempt needs another connection: 0A000 is also what a session says whose cached plan a migration has outdated, and says
     * every time.
     */
    public static boolean spoilsConnection(Throwable thrown) {
        return first(thrown, error -> "0A000".equals(error.getSQLState())).isPresent();
    }

    /** The cause which says that a role lacks a privilege. A row that a policy or a trigger refuses has the same SQLSTATE, and is not meant. */
    public static Optional<SQLException> missingGrant(Throwable thrown) {
        return first(thrown, error -> "42501".equals(error.getSQLState()))
                .filter(error -> first(error, AttemptUse::refusesRow).isEmpty());
    }

    /** The server's routine is the same in every language: the check of row-level security, or RAISE in PL/pgSQL. */
    private static boolean refusesRow(SQLException error) {
        ServerErrorMessage said = error instanceof PSQLException server ? server.getServerErrorMessage() : null;
        String routine = said == null ? null : said.getRoutine();
        return "ExecWithCheckOptions".equals(routine) || "exec_stmt_raise".equals(routine);
    }

    private static Optional<SQLException> first(Throwable thrown, Predicate<SQLException> wanted) {
        // A cause that is its own cause must not hold us for ever.
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        for (Throwable at = thrown; at != null && seen.add(at); at = at.getCause()) {
            if (at instanceof SQLException sql && wanted.test(sql)) {
                return Optional.of(sql);
            }
        }
        return Optional.empty();
    }
}

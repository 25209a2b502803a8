package io.tailrace.executor.connection;

import io.tailrace.contract.failure.FailureKind;
import io.tailrace.contract.failure.SqlStates;
import io.tailrace.kafka.client.FailureKinds;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.List;
import java.util.Optional;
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
 * <tr><td>Transient, session ended: 08xxx, 57Pxx, 53300</td><td>{@link #CONNECTION_LOST}</td></tr>
 * <tr><td>Other transient: out of disk, memory or locks</td><td>{@link #OUTAGE}</td></tr>
 * <tr><td>25006, read-only: set by the handler, since the claim could write</td><td>{@link #FAILURE}</td></tr>
 * <tr><td>Serialization failure or deadlock</td><td>{@link #CONFLICT}</td></tr>
 * <tr><td>Timeout</td><td>{@link #TIMEOUT}</td></tr>
 * <tr><td>42501, missing privilege</td><td>No attempt; see {@link #missingGrant}</td></tr>
 * <tr><td>Any other SQLSTATE, or none</td><td>{@link #FAILURE}</td></tr>
 * </table>
 *
 * <p>The caller must itself recognize a cancellation (57014) that the executor's shutdown caused.
 */
public enum HandlerErrorKind {
    /** Uses an attempt. */
    FAILURE,
    /** Uses an attempt: the run took too long. */
    TIMEOUT,
    /** Retried immediately without using an attempt, up to {@link #MAX_CONFLICTS} consecutive times. */
    CONFLICT,
    /**
     * Uses no attempt if another connection confirms the outage, up to {@link #MAX_CONFLICTS} consecutive times. The
     * limit catches a handler that itself exhausts locks or memory on every run. See also {@link #isDiskFull}.
     */
    OUTAGE,
    /** The connection was lost. Uses no attempt; the next claim finds the row's state. */
    CONNECTION_LOST;

    /** The number of consecutive conflicts or outages that use no attempt. */
    public static final int MAX_CONFLICTS = 3;

    private static final String READ_ONLY = "25006";

    private static final List<String> POOL_PACKAGES = List.of(
            "com.zaxxer.hikari.",
            "org.apache.tomcat.",
            "org.apache.commons.dbcp2.",
            "oracle.ucp.",
            "io.agroal.",
            "com.mchange.");

    public static HandlerErrorKind of(@Nullable String sqlState) {
        if (sqlState == null) {
            return FAILURE;
        }
        return switch (SqlStates.kindOf(sqlState).orElse(FailureKind.ROW)) {
            case TRANSIENT -> sqlState.equals(READ_ONLY) ? FAILURE : endsSession(sqlState) ? CONNECTION_LOST : OUTAGE;
            case CONFLICT -> CONFLICT;
            case TIMEOUT -> TIMEOUT;
            case OPERATOR, ROW -> FAILURE;
        };
    }

    private static boolean endsSession(String sqlState) {
        return sqlState.startsWith("08") || sqlState.startsWith("57P") || sqlState.equals("53300");
    }

    /**
     * Classifies an exception by its first SQL cause that is not an ordinary failure. For {@link #CONNECTION_LOST}, the caller
     * must check which connection was lost, because a handler may use other databases.
     */
    public static HandlerErrorKind of(Throwable thrown) {
        return findSqlCause(thrown, error -> of(error.getSQLState()) != FAILURE)
                .map(error -> of(error.getSQLState()))
                .orElse(FAILURE);
    }

    /**
     * Returns whether the next attempt needs a new connection. A session keeps failing with 0A000 after a migration
     * invalidates its cached plan.
     */
    public static boolean requiresNewConnection(Throwable thrown) {
        return findSqlCause(thrown, error -> "0A000".equals(error.getSQLState()))
                .isPresent();
    }

    /**
     * Returns whether a transaction could not begin or claim because of the server, the login or an exhausted pool, and not
     * because of one row's tenant.
     */
    public static boolean concernsAllRows(SQLException thrown) {
        return of(thrown) != FAILURE
                || findSqlCause(
                                thrown,
                                error -> error instanceof SQLTransientException
                                        || isFromPool(error)
                                        || String.valueOf(error.getSQLState()).matches(READ_ONLY + "|28..."))
                        .isPresent();
    }

    /** A pool that is exhausted or closed may throw a plain exception without a SQLSTATE. */
    private static boolean isFromPool(SQLException error) {
        StackTraceElement[] frames = error.getStackTrace();
        return frames.length > 0 && POOL_PACKAGES.stream().anyMatch(frames[0].getClassName()::startsWith);
    }

    /** Returns whether a disk is full. That may be a single tablespace, which a check on another connection misses. */
    public static boolean isDiskFull(Throwable thrown) {
        return findSqlCause(thrown, error -> "53100".equals(error.getSQLState()))
                .isPresent();
    }

    /**
     * Finds a cause that reports a missing privilege. Rejections by a row policy or trigger have the same SQLSTATE and
     * are excluded.
     */
    public static Optional<SQLException> missingGrant(Throwable thrown) {
        return findSqlCause(thrown, error -> "42501".equals(error.getSQLState()))
                .filter(error -> findSqlCause(error, HandlerErrorKind::isPolicyOrTriggerError)
                        .isEmpty());
    }

    /**
     * Whether the error is a missing privilege of the very statement that was sent, and not of a trigger or of a callback
     * that a transaction manager has run.
     */
    public static boolean lacksOwnGrant(SQLException error) {
        ServerErrorMessage server = error instanceof PSQLException driver ? driver.getServerErrorMessage() : null;
        return server != null
                && server.getWhere() == null
                && missingGrant(error).isPresent();
    }

    /** Detects row-level security and PL/pgSQL RAISE by the server routine's name, which is not localized. */
    private static boolean isPolicyOrTriggerError(SQLException error) {
        ServerErrorMessage serverError = error instanceof PSQLException server ? server.getServerErrorMessage() : null;
        String routine = serverError == null ? null : serverError.getRoutine();
        return "ExecWithCheckOptions".equals(routine) || "exec_stmt_raise".equals(routine);
    }

    static Optional<SQLException> findSqlCause(Throwable thrown, Predicate<SQLException> predicate) {
        return FailureKinds.causes(thrown)
                .filter(SQLException.class::isInstance)
                .map(SQLException.class::cast)
                .filter(predicate)
                .findFirst();
    }
}

package io.tailrace.executor.claim;

import java.sql.SQLException;

/**
 * The statements that stamp a claimed row as completed. Both take the same parameters.
 *
 * @param alone returns whether the claim still held
 * @param durable makes the commit wait for the WAL flush. It fails if the claim is lost, so that the server does not reach a
 *     COMMIT that is sent with it
 */
record Completion(String alone, String durable) {

    /** Takes back a handler's weaker level, because the row's offset advances after this commit. NULL gives the role's default. */
    static final String WAIT_FOR_FLUSH = """
            CASE WHEN pg_catalog.current_setting('synchronous_commit') IN ('off', 'local') THEN
                CASE pg_catalog.set_config('synchronous_commit', NULL, true)
                    WHEN 'off' THEN pg_catalog.set_config('synchronous_commit', 'local', true) END END""";

    /** The SQLSTATE of {@code width_bucket} with zero buckets. Plain SQL cannot raise a code of its own. */
    private static final String CONDITION_FAILED = "2201G";

    private static final String NO_SAVEPOINT = "3B001";

    /**
     * @param with the query's WITH clause; may be empty
     * @param isCompleted a condition that is false if the claim is lost
     */
    static Completion of(String with, String isCompleted) {
        return new Completion(
                with + " SELECT " + isCompleted,
                "%s SELECT %s AS fails_if_claim_is_lost, %s".formatted(with, failUnless(isCompleted), WAIT_FOR_FLUSH));
    }

    /** An expression that raises an error unless the condition is true. */
    static String failUnless(String condition) {
        return "pg_catalog.width_bucket(0, 0, 1, (%s IS TRUE)::int)".formatted(condition);
    }

    /** A handler that ended the transaction has also removed the savepoint. */
    static boolean meansClaimLost(SQLException error) {
        return NO_SAVEPOINT.equals(error.getSQLState()) || CONDITION_FAILED.equals(error.getSQLState());
    }
}

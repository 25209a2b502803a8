package io.tailrace.executor.claim;

import java.sql.SQLException;

/**
 * The statements that stamp a claimed row as completed. All take the same parameters.
 *
 * @param alone returns whether the claim still held
 * @param orFail releases the claim's savepoint first, and fails if the claim is lost, so that the server does not reach a
 *     COMMIT that is sent with it
 * @param andCommit the same, followed by a commit that waits for the WAL flush
 * @param andChain the same, followed by a commit that does not wait, and begins the next transaction in the same backend
 */
record Completion(String alone, String orFail, String andCommit, String andChain) {

    /** The number of statements in {@link #andChain}. */
    static final int CHAIN_STATEMENTS = 3;

    /** The SQLSTATE of {@code width_bucket} with zero buckets. Plain SQL cannot raise a code of its own. */
    private static final String CLAIM_LOST = "2201G";

    private static final String NO_SAVEPOINT = "3B001";

    /**
     * Takes back a handler's weaker level, because offsets advance after this commit, also those of earlier rows. NULL gives
     * the role's default.
     */
    private static final String WAIT_FOR_FLUSH = """
            CASE WHEN pg_catalog.current_setting('synchronous_commit') IN ('off', 'local') THEN
                CASE pg_catalog.set_config('synchronous_commit', NULL, true)
                    WHEN 'off' THEN pg_catalog.set_config('synchronous_commit', 'local', true) END END""";

    /**
     * @param with the query's WITH clause; may be empty
     * @param isCompleted a condition that is false if the claim is lost
     */
    static Completion of(String with, String isCompleted) {
        String start = "%s; %s SELECT pg_catalog.width_bucket(0, 0, 1, (%s IS TRUE)::int) AS fails_if_claim_is_lost, "
                .formatted(RowTable.RELEASE, with, isCompleted);
        return new Completion(
                with + " SELECT " + isCompleted,
                start + WAIT_FOR_FLUSH,
                start + WAIT_FOR_FLUSH + "; COMMIT",
                start + "pg_catalog.set_config('synchronous_commit', 'off', true); COMMIT AND CHAIN");
    }

    /** A handler that ended the transaction has also removed the savepoint. */
    static boolean meansClaimLost(SQLException error) {
        return NO_SAVEPOINT.equals(error.getSQLState()) || CLAIM_LOST.equals(error.getSQLState());
    }
}

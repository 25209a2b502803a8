package io.tailrace.testing;

import io.tailrace.contract.record.Origin;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Lets a framework supply the transactions of a test that has none of its own. While a step runs, the connection of
 * {@link TailraceTesting} must be in a transaction. By default, steps run in the test's.
 */
public interface TestTransactions {

    /** Runs a step that only uses Tailrace's tables. Calls may nest. */
    default <T> T access(Step<T> step) throws SQLException {
        return step.run();
    }

    /**
     * Runs a step that calls a handler. Its writes on the connection must be kept whatever the outcome, because the
     * step itself undoes a failed handler.
     */
    default Optional<Run> handle(Origin origin, Step<Optional<Run>> step) throws SQLException {
        return step.run();
    }

    /**
     * Work on the test's connection.
     *
     * @param <T> the result type
     */
    @FunctionalInterface
    interface Step<T> {
        T run() throws SQLException;
    }
}

package io.tailrace.operations.upkeep;

import io.tailrace.operations.StoppableSleep;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Runs the steps of one maintenance pass so that a failed step does not skip the others. Not thread-safe. */
final class IndependentSteps {

    interface Step {
        void run() throws SQLException;
    }

    private final StoppableSleep sleeper;
    private @Nullable Exception firstFailure;

    IndependentSteps(StoppableSleep sleeper) {
        this.sleeper = sleeper;
    }

    /** Runs the step, unless shutdown has begun. */
    void run(Step step) {
        try {
            if (sleeper.sleep(Duration.ZERO)) {
                step.run();
            }
        } catch (SQLException | RuntimeException e) {
            firstFailure = firstFailure == null ? e : firstFailure;
        }
    }

    void throwFirstFailure() throws SQLException {
        if (firstFailure instanceof SQLException sqlError) {
            throw sqlError;
        }
        if (firstFailure instanceof RuntimeException error) {
            throw error;
        }
    }
}

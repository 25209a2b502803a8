package io.tailrace.testing;

import io.tailrace.contract.record.Reason;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * The result of running a command's handler once in a test.
 *
 * @param id the command's id
 * @param name the name as scheduled
 * @param key the ordering key
 * @param attempt the attempt number, starting at 1
 * @param outcome how the run ended
 * @param error the error's class and message, if the run failed
 * @param reason the dead letter reason, if the command is dead
 * @param againAt the next due time, if the command is waiting
 */
public record Run(
        UUID id,
        String name,
        Optional<String> key,
        int attempt,
        Outcome outcome,
        Optional<String> error,
        Optional<Reason> reason,
        Optional<Instant> againAt)
        implements Named {

    /** How the run of a command ended. */
    public enum Outcome {
        /** The handler succeeded, and its writes are kept. */
        COMPLETED,
        /** The run counted as an attempt, and the command waits for a retry. */
        FAILED,
        /** The command became a dead letter and is not retried. */
        DEAD,
        /** The handler postponed the command. */
        SNOOZED,
        /** A dependency is unavailable. The command waits, and the run does not count as an attempt. */
        UNAVAILABLE
    }

    @Override
    public String toString() {
        return name + " " + outcome + key.map(k -> " key=" + k).orElse("") + " attempt=" + attempt
                + reason.map(why -> " reason=" + why.text()).orElse("")
                + error.map(text -> " error=" + text).orElse("")
                + againAt.map(at -> " againAt=" + at).orElse("") + " id=" + id;
    }
}

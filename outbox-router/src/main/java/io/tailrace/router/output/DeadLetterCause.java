package io.tailrace.router.output;

import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.router.decode.MalformedRecord;
import org.jspecify.annotations.Nullable;

/**
 * The reason, last error and attempt count that are recorded in a dead letter.
 *
 * @param stage the text of a {@link FailureStage}, which may be one of a newer release
 * @param seq the row's place in its raw topic, which a replay keeps; null if unreadable
 */
public record DeadLetterCause(
        Reason reason,
        int attempts,
        ErrorDetails error,
        String stage,
        @Nullable Place seq) {

    public DeadLetterCause with(ErrorDetails newError) {
        return new DeadLetterCause(reason, attempts, newError, stage, seq);
    }

    public static DeadLetterCause of(MalformedRecord malformed, int attempts) {
        return new DeadLetterCause(malformed.reason(), attempts, malformed.error(), malformed.stage(), malformed.seq());
    }
}

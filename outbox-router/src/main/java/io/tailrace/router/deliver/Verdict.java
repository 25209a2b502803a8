package io.tailrace.router.deliver;

import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.decode.Malformed;
import org.jspecify.annotations.Nullable;

/**
 * The reason, last error and attempt count that are recorded in a dead letter.
 *
 * @param stage the stage that failed, such as capture, decode, decide, timer or handler
 * @param seq the row's place in its raw topic, which a replay keeps; null if unreadable
 */
public record Verdict(
        Reason reason,
        int attempts,
        ErrorTrail error,
        String stage,
        @Nullable Place seq) {

    public Verdict with(ErrorTrail told) {
        return new Verdict(reason, attempts, told, stage, seq);
    }

    public static Verdict of(Malformed malformed, int attempts) {
        return new Verdict(malformed.reason(), attempts, malformed.error(), malformed.stage(), malformed.seq());
    }
}

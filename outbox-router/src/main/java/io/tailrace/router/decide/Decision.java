package io.tailrace.router.decide;

import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.deliver.Outgoing;
import java.util.List;

/** What is to become of a row. Nothing has happened yet. */
public sealed interface Decision {

    /**
     * Deliver these records, all in one transaction.
     *
     * @param records at least one
     * @param audited whether the audit feed gets a copy, in the same transaction
     */
    record Publish(List<Outgoing> records, boolean audited) implements Decision {
        public Publish {
            records = List.copyOf(records);
        }
    }

    /**
     * Try again, using no attempt.
     *
     * @param until milliseconds since the epoch
     * @param destination whose state is the cause
     * @param known whether the cause is known, or only not looked at yet
     */
    record Wait(long until, String destination, boolean known) implements Decision {}

    /**
     * The attempt failed; try again.
     *
     * @param at milliseconds since the epoch, jitter drawn
     * @param attempts used, this one included
     * @param cause why
     * @param error for the trail
     */
    record Retry(long at, int attempts, Reason cause, ErrorTrail error) implements Decision {}

    /**
     * Give the row up.
     *
     * @param reason why
     * @param attempts used, this one included
     * @param error for the trail
     */
    record DeadLetter(Reason reason, int attempts, ErrorTrail error) implements Decision {}
}

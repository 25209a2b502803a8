package io.tailrace.router.decide;

import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.deliver.Outgoing;
import java.util.List;

/** The outcome chosen for an event: publish, wait, retry or dead letter. The caller carries it out. */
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
     * Wait for a destination without using an attempt.
     *
     * @param until epoch milliseconds
     * @param known true if the destination is known to be unavailable, false if it is not checked yet
     */
    record Wait(long until, String destination, boolean known) implements Decision {}

    /**
     * Retry after a failed attempt.
     *
     * @param at epoch milliseconds, including jitter
     * @param attempts the attempts used, including this one
     */
    record Retry(long at, int attempts, Reason cause, ErrorTrail error) implements Decision {}

    /**
     * Write a dead letter.
     *
     * @param attempts the attempts used, including this one
     */
    record DeadLetter(Reason reason, int attempts, ErrorTrail error) implements Decision {}
}

package io.tailrace.router.routing;

import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.SchemaWait;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.router.output.OutgoingRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The outcome chosen for an event: publish, wait, retry or dead letter. The caller carries it out. */
public sealed interface RoutingDecision {

    /**
     * Deliver these records, all in one transaction.
     *
     * @param records at least one
     * @param addressed the copy for the subscriptions' stream; null if none takes the event, or the stream is its destination
     * @param audited whether the audit feed gets a copy, in the same transaction
     */
    record Publish(List<OutgoingRecord> records, @Nullable OutgoingRecord addressed, boolean audited)
            implements RoutingDecision {

        public Publish {
            records = List.copyOf(records);
        }
    }

    /**
     * Wait for a destination without using an attempt.
     *
     * @param until epoch milliseconds
     * @param destination what operators are told: a topic, or the text of a {@link SchemaWait}
     * @param isKnownDown true if the destination is known to be unavailable, false if it is not checked yet
     * @param lane equal for the rows whose waits end together
     */
    record Wait(long until, String destination, boolean isKnownDown, String lane) implements RoutingDecision {
        public Wait(long until, String topic, boolean isKnownDown) {
            this(until, topic, isKnownDown, topic);
        }
    }

    /**
     * Retry after a failed attempt.
     *
     * @param at epoch milliseconds, including jitter
     * @param attempts the attempts used, including this one
     */
    record Retry(long at, int attempts, Reason cause, ErrorDetails error) implements RoutingDecision {}

    /**
     * Write a dead letter.
     *
     * @param attempts the attempts used, including this one
     */
    record DeadLetter(Reason reason, int attempts, ErrorDetails error) implements RoutingDecision {}
}

package io.tailrace.operations.verify;

import io.tailrace.operations.verify.VerifyReport.Gap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The verdict on one row in one channel.
 *
 * @param verdict null for an event that is not the channel's concern, and is only mentioned
 * @param note completes both "1 row of billing: …" and "3 rows of billing: …"; empty if there is nothing to say
 * @param version of the table row on which a finding rests, so that two rounds can tell whether it has changed
 * @param unjudgedSince the time of a row that is unread or unknown, in epoch milliseconds; otherwise {@link
 *     Long#MAX_VALUE}
 */
record Outcome(
        String channel,
        @Nullable Verdict verdict,
        String note,
        @Nullable Gap gap,
        @Nullable Finding finding,
        long version,
        long unjudgedSince) {

    static Outcome of(String channel, Verdict verdict) {
        return noted(channel, verdict, "");
    }

    static Outcome noted(String channel, @Nullable Verdict verdict, String note) {
        return new Outcome(channel, verdict, note, null, null, 0, Long.MAX_VALUE);
    }

    /** @param reason completes "waiting …" */
    static Outcome waiting(String channel, String reason) {
        return noted(channel, Verdict.WAITING, "waiting " + reason);
    }

    static Outcome dead(String channel) {
        return noted(channel, Verdict.DEAD, "dead. For the reason, see: tailrace dlq list --channel " + channel);
    }

    /**
     * The row was given up for good.
     *
     * @param note for a row that has not expired
     */
    static Outcome cleared(String channel, List<Fact> facts, String note) {
        return Fact.select(facts, Fact.Kind.EXPIRED).stream()
                        .anyMatch(fact -> fact.channel().equals(channel))
                ? noted(channel, Verdict.EXPIRED, "expired after retention.dead, and never delivered")
                : noted(channel, Verdict.DISCARDED, note);
    }

    /** The row is in a record that its reader has not finished. */
    static Outcome unread(String channel, Fact record, long since) {
        return new Outcome(channel, Verdict.WAITING, "waiting to be read from " + record.topic(), null, null, 0, since);
    }

    /** The event may be among those that a subscription reads before its stream. */
    static Outcome beforeStream(String channel, long since) {
        return new Outcome(
                channel, Verdict.WAITING, "waiting until the subscription has caught up", null, null, 0, since);
    }

    /** The row may still be on its way through the WAL. */
    static Outcome beforeEngine(String channel, Gap gap, long since) {
        return new Outcome(channel, Verdict.WAITING, "", gap, null, 0, since);
    }

    static Outcome unknown(String channel, Gap gap, long since) {
        return new Outcome(channel, Verdict.UNKNOWN, "", gap, null, 0, since);
    }

    static Outcome wrong(Finding finding, long version) {
        return new Outcome(finding.channel(), finding.verdict(), "", null, finding, version, Long.MAX_VALUE);
    }
}

package io.tailrace.router.flow;

import io.tailrace.contract.OneLine;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.decode.Decoded;
import io.tailrace.router.decode.Malformed;
import io.tailrace.router.decode.RawRecord;
import io.tailrace.router.deliver.DeadLetters;
import io.tailrace.router.deliver.Redaction;
import io.tailrace.router.deliver.Verdict;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Plans the dead letters of one channel. Each is counted and logged once it is sent. */
final class Parking {

    private static final Logger LOG = LoggerFactory.getLogger(Parking.class);

    private final String channel;
    private final Surroundings task;
    private final DeadLetters letters;

    Parking(String channel, Surroundings task) {
        this.channel = channel;
        this.task = task;
        this.letters = new DeadLetters(task.topics.deadLetters(channel), task.rules.letters());
    }

    Deed letter(RawRecord record, String rowId, Verdict verdict) {
        Redaction redaction = task.rules.redaction();
        Verdict masked = verdict.with(redaction.forDeadLetter(channel, record, verdict.error()));
        RawRecord shown = withDestination(redaction.forDeadLetter(channel, record));
        return Deed.send(letters.compose(shown, rowId, masked, task.now()), () -> report(record, rowId, verdict));
    }

    Deed letter(Malformed row, int attempts) {
        return letter(row.record(), row.rowId(), Verdict.of(row, attempts));
    }

    /** Plans the dead letter of a control record whose action comes from a newer release. */
    Deed unknown(Decoded control) {
        String problem = "control action '%s' is not known to this release: upgrade the router and repeat the action"
                .formatted(OneLine.of(control.act()));
        return aboutRow(control.record(), Reason.MALFORMED, ErrorTrail.of("UnknownAct", problem), control.seq());
    }

    /**
     * Plans the dead letter of an unreadable control record or reply. The row is not retried immediately, because the
     * executor would repeat the reply in a tight loop.
     */
    Deed unreadable(Malformed message) {
        return aboutRow(message.record(), message.reason(), message.error(), message.seq());
    }

    /** Keyed by topic, partition and offset. Under the row's id it would replace the row's own dead letter. */
    private Deed aboutRow(RawRecord record, Reason reason, ErrorTrail error, @Nullable Place seq) {
        return letter(record, record.origin(), new Verdict(reason, 0, error, "control", seq));
    }

    /** Deletes the dead letter of a row. */
    Deed tombstone(Decoded row) {
        return Deed.send(letters.tombstone(row.rowId(), row.record().headers()));
    }

    /**
     * Adds the informational destination header. Errors are only logged, because the same routing bug may be the cause
     * of this dead letter.
     */
    private RawRecord withDestination(RawRecord record) {
        Headers headers = record.headers().without(HeaderName.DESTINATION);
        try {
            return record.with(destinationOf(headers)
                    .map(topic -> headers.with(HeaderName.DESTINATION, topic))
                    .orElse(headers));
        } catch (RuntimeException bug) {
            LOG.warn(
                    "Cannot determine the row's destination; its dead letter is written without it: {}",
                    bug.toString());
            return record.with(headers);
        }
    }

    private Optional<String> destinationOf(Headers headers) {
        return switch (channel) {
            case Topics.EVENTS -> task.decider.destinationOf(headers);
            case Topics.COMMANDS -> Optional.of(task.topics.commands());
            // The event of a subscription has reached its topic already.
            default -> Optional.empty();
        };
    }

    private void report(RawRecord record, String rowId, Verdict verdict) {
        task.metrics.deadLettered(channel, verdict.reason());
        Bytes key = record.key();
        LOG.error(
                "Dead letter: rowId={} key={} reason={} attempts={} name={} stage={} topic={}; it waits there until it is"
                        + " replayed or discarded",
                OneLine.of(rowId),
                OneLine.of(key == null ? "" : key.utf8()),
                verdict.reason(),
                verdict.attempts(),
                OneLine.of(record.text(HeaderName.CE_TYPE)),
                verdict.stage(),
                letters.topic());
    }
}

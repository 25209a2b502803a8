package io.tailrace.router.flow;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.redact.SecretMask;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.router.decode.DecodedRecord;
import io.tailrace.router.decode.MalformedRecord;
import io.tailrace.router.output.DeadLetterCause;
import io.tailrace.router.output.DeadLetterFactory;
import io.tailrace.router.output.RecordRedactor;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the {@link Plan} that writes a failed row to the dead letter topic of its channel. Each is counted and logged
 * once it is sent.
 */
final class DeadLetterPlanner {

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterPlanner.class);

    private final String channel;
    private final TaskView task;
    private final DeadLetterFactory factory;

    DeadLetterPlanner(String channel, TaskView task) {
        this.channel = channel;
        this.task = task;
        this.factory = new DeadLetterFactory(task.topics.deadLetters(channel), task.policies.deadLetterFormat());
    }

    Plan plan(RawRecord record, String rowId, DeadLetterCause cause) {
        RecordRedactor redactor = task.policies.redactor();
        DeadLetterCause masked = cause.with(redactor.forDeadLetter(channel, record, cause.error()));
        RawRecord redacted = withDestination(redactor.forDeadLetter(channel, record));
        if (!channel.equals(Topics.COMMANDS) && mayNeedEncryption(record)) {
            if (redacted.value() != null) {
                redacted = redacted.withoutValue(
                        redacted.headers().toBuilder().put(PayloadForm.OMITTED).build());
            }
            // A handler's error may quote any field. The inbox keeps the whole text.
            if (!channel.equals(Topics.EVENTS) && record.is(RecordKind.DEAD) && cause.reason() != Reason.ROW_GONE) {
                masked = cause.with(ErrorDetails.of(cause.error().errorClass(), SecretMask.REDACTED));
            }
        }
        return Plan.send(factory.create(redacted, rowId, masked, task.now()), () -> report(record, rowId, cause));
    }

    Plan plan(MalformedRecord row, int attempts) {
        return plan(row.record(), row.rowId(), DeadLetterCause.of(row, attempts));
    }

    /** Plans the dead letter of a control record whose action comes from a newer release. */
    Plan planUnknownAction(DecodedRecord control) {
        String problem = "control action '%s' is not known to this release: upgrade the router and repeat the action"
                .formatted(SafeText.of(control.record().text(HeaderName.CONTROL)));
        return planKeyedByOrigin(
                control.record(), Reason.MALFORMED, ErrorDetails.of("UnknownAct", problem), control.seq());
    }

    /**
     * Plans the dead letter of an unreadable control record or reply. The row is not retried immediately, because the
     * executor would repeat the reply in a tight loop.
     */
    Plan planUnreadable(MalformedRecord message) {
        return planKeyedByOrigin(message.record(), message.reason(), message.error(), message.seq());
    }

    /** Keyed by topic, partition and offset. Under the row's id it would replace the row's own dead letter. */
    private Plan planKeyedByOrigin(RawRecord record, Reason reason, ErrorDetails error, @Nullable Place seq) {
        return plan(record, record.origin(), new DeadLetterCause(reason, 0, error, FailureStage.CONTROL.text(), seq));
    }

    /** Deletes the dead letter of a row. */
    Plan planTombstone(DecodedRecord row) {
        return Plan.send(factory.tombstone(row.rowId(), row.record().headers()));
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
        } catch (RuntimeException e) {
            LOG.warn("Cannot determine the row's destination; its dead letter is written without it: {}", e.toString());
            return record.with(headers);
        }
    }

    private boolean mayNeedEncryption(RawRecord record) {
        try {
            return task.decider.mayNeedEncryption(record.headers());
        } catch (RuntimeException e) {
            LOG.warn(
                    "Cannot determine the row's schema; its dead letter is written without the payload: {}",
                    e.toString());
            return true;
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

    private void report(RawRecord record, String rowId, DeadLetterCause cause) {
        // A row that was announced before has been counted then.
        if (!(record.is(RecordKind.DEAD) && record.has(HeaderName.ANNOUNCED))) {
            task.metrics.recordDeadLetter(channel, record.text(HeaderName.CE_TYPE), cause.reason());
        }
        Bytes key = record.key();
        // An executor that gives a row up logs the error, with its cause.
        BiConsumer<String, Object[]> log = record.is(RecordKind.DEAD) ? LOG::warn : LOG::error;
        log.accept(
                "Dead letter: rowId={} key={} reason={} attempts={} name={} stage={} topic={}; the row"
                        + " stays in the dead letter queue until it is replayed or discarded",
                new Object[] {
                    SafeText.of(rowId),
                    SafeText.of(key == null ? "" : key.utf8()),
                    cause.reason(),
                    cause.attempts(),
                    SafeText.of(record.text(HeaderName.CE_TYPE)),
                    cause.stage(),
                    factory.topic()
                });
    }
}

package io.tailrace.operations.deadletter;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.SetAside;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.read.CompactedTopicReader.LatestRecord;
import io.tailrace.operations.OperatorDatabase;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/**
 * A record of a dead letter topic: an event or command that was given up, with the reason.
 *
 * @param channel {@code events}, {@code commands} or a subscription name
 * @param rowId several rows may share this id
 * @param headers both application and delivery headers
 * @param value the payload if {@link #payload()} is INLINE, otherwise empty
 * @param partition in the dead letter topic
 * @param offset in that partition
 * @param writtenAtMs the record timestamp, in epoch milliseconds
 * @param key the key for the tombstone: the row id, or the {@link #letterId()} once a later record has used the row id.
 *     Unique within one listing
 * @param payloadBytes the size of the value in the topic, also in a listing without payloads
 */
public record DeadLetter(
        String channel,
        String rowId,
        Headers headers,
        Bytes value,
        int partition,
        long offset,
        long writtenAtMs,
        String key,
        int payloadBytes)
        implements LetterFields {

    private static final int MAX_SUMMARY_LENGTH = 300;

    /**
     * Returns a stable id that is unique even if several rows share a row id. It consists of the row id and a digest
     * (see {@link DeadLetterIds}), and is accepted wherever a row id is.
     */
    @Override
    public String letterId() {
        return DeadLetterIds.of(channel, rowId, headers);
    }

    public DeadLetter withKey(String other) {
        return new DeadLetter(channel, rowId, headers, value, partition, offset, writtenAtMs, other, payloadBytes);
    }

    public DeadLetter with(Headers otherHeaders, Bytes otherValue) {
        return new DeadLetter(
                channel, rowId, otherHeaders, otherValue, partition, offset, writtenAtMs, key, payloadBytes);
    }

    /** Returns empty if the row id is not a UUID, in which case no table has the row. */
    public Optional<UUID> uuid() {
        return OperatorDatabase.parseUuid(rowId);
    }

    static DeadLetter of(String channel, LatestRecord live) {
        String key = live.key().utf8();
        return new DeadLetter(
                channel,
                DeadLetterIds.rowId(key),
                live.headers(),
                live.value(),
                live.partition(),
                live.offset(),
                live.timestampMs(),
                key,
                live.value().length());
    }

    /** Returns the event or command name, or an empty string if it was unreadable. */
    @Override
    public String name() {
        return text(HeaderName.CE_TYPE);
    }

    /** Returns the source database as {@code <namespace>/<database>}. */
    @Override
    public String source() {
        return text(HeaderName.CE_SOURCE);
    }

    @Override
    public Optional<String> orderingKey() {
        return headers.text(HeaderName.CE_PARTITIONKEY);
    }

    @Override
    public Optional<String> tenant() {
        return headers.text(HeaderName.CE_TENANTID);
    }

    /**
     * Returns the text of a {@link io.tailrace.contract.record.Reason}. A newer release may have written an unknown
     * one.
     */
    @Override
    public String reason() {
        return text(HeaderName.REASON);
    }

    public int attempts() {
        return headers.intValue(HeaderName.ATTEMPT).orElse(0);
    }

    public String errorClass() {
        return text(HeaderName.ERROR_CLASS);
    }

    public String errorMessage() {
        return text(HeaderName.ERROR_MESSAGE);
    }

    /** Returns the start of the error message's first line. Later lines often quote the row. */
    public String errorSummary() {
        return summarize(errorMessage());
    }

    /** Shortens any error text as {@link #errorSummary} does. */
    public static String summarize(String error) {
        String message = error.strip();
        int lineEnd = message.indexOf('\n');
        String line = lineEnd < 0 ? message : message.substring(0, lineEnd);
        return line.codePointCount(0, line.length()) > MAX_SUMMARY_LENGTH
                ? line.substring(0, line.offsetByCodePoints(0, MAX_SUMMARY_LENGTH)) + "…"
                : line;
    }

    @Override
    public String errorId() {
        return errorPattern().id();
    }

    public ErrorPattern errorPattern() {
        return ErrorPattern.of(rootCause());
    }

    @Override
    public String outermostErrorId() {
        return ErrorPattern.ofOutermost(this).id();
    }

    @Override
    public List<String> errorIdsWithoutStatus() {
        return ErrorPattern.idsWithoutStatus(this);
    }

    /** Is also known in a listing without stack traces. */
    public RootCause rootCause() {
        return RootCause.of(errorClass(), errorMessage(), text(HeaderName.ERROR_STACK));
    }

    /** Returns the root cause if another exception wraps it. */
    public Optional<RootCause> wrappedCause() {
        return Optional.of(rootCause()).filter(root -> !root.equals(new RootCause(errorClass(), errorSummary())));
    }

    @Override
    public String searchText() {
        // Without the root cause, so that a script or a stored replay selects what it always did.
        return String.join("\n", rowId, name(), orderingKey().orElse(""), reason(), errorClass(), errorSummary())
                .toLowerCase(Locale.ROOT);
    }

    @Override
    public Instant lastFailure() {
        return failedAt().orElseGet(() -> Instant.ofEpochMilli(writtenAtMs));
    }

    /** Returns the time of the last failed attempt. */
    public Optional<Instant> failedAt() {
        return instant(HeaderName.FAILED_AT);
    }

    public Optional<Instant> firstFailedAt() {
        return instant(HeaderName.FIRST_FAILED_AT);
    }

    /**
     * Returns the later of the failure time and the record timestamp, in epoch milliseconds. Retention counts from
     * here, because the row may have waited for weeks before it failed.
     */
    public long lastActivityMs() {
        return Math.max(
                writtenAtMs,
                failedAt().or(this::firstFailedAt).map(Instant::toEpochMilli).orElse(writtenAtMs));
    }

    public int replayCount() {
        return headers.intValue(HeaderName.REPLAY_COUNT).orElse(0);
    }

    /** An omitted payload remains in the table, and for a while in the raw topic. An unknown form counts as inline. */
    public PayloadForm payload() {
        return headers.payloadForm().orElse(PayloadForm.INLINE);
    }

    /** Whether a replay cannot help, by {@link Reason#isInvalidRow}. An event may be valid although a router could not decode its record. */
    public boolean isInvalidRow() {
        boolean isUndecoded = !channel.equals(Topics.COMMANDS)
                && reason().equals(Reason.MALFORMED.text())
                && !headers.failedAt(FailureStage.CAPTURE);
        return isControlRecord()
                || (Reason.of(reason()).filter(Reason::isInvalidRow).isPresent() && !isUndecoded);
    }

    /** Whether this is an action or reply that the router could not parse, rather than a row. */
    public boolean isControlRecord() {
        return headers.failedAt(FailureStage.CONTROL);
    }

    /** Whether even the headers were too large, so that only the identifying ones were kept. */
    public boolean hasTruncatedHeaders() {
        // A row with a payload always has a content type.
        return payload() == PayloadForm.OMITTED
                && headers.text(HeaderName.CONTENT_TYPE).isEmpty();
    }

    /** Whether the payload or the value of a secret header was omitted. */
    public boolean hasOmittedData() {
        return payload() == PayloadForm.OMITTED || headers.entries().stream().anyMatch(entry -> entry.value() == null);
    }

    /** Whether this is an event that was {@linkplain SetAside set aside}. */
    public boolean isSetAside() {
        return SetAside.isLetter(headers);
    }

    public boolean isFromSubscription() {
        return !channel.equals(Topics.EVENTS) && !channel.equals(Topics.COMMANDS);
    }

    /** Whether a replay must restore omitted data. A subscription's executor reads it from the raw topic itself. */
    public boolean needsRestore() {
        return hasOmittedData() && !isFromSubscription();
    }

    /** Returns the row's sequence number within its key. Events without a place header use the seq header. */
    public Optional<Place> place() {
        Optional<Place> place = headers.place(HeaderName.PLACE);
        return channel.equals(Topics.COMMANDS) || place.isPresent() ? place : headers.place(HeaderName.SEQ);
    }

    private String text(HeaderName name) {
        return headers.text(name).orElse("");
    }

    private Optional<Instant> instant(HeaderName name) {
        return headers.longValue(name).stream().mapToObj(Instant::ofEpochMilli).findFirst();
    }

    /** Omits the payload, which must not be logged. */
    @Override
    public String toString() {
        return "DeadLetter[" + channel + " " + rowId + " " + name() + " " + reason() + "]";
    }
}

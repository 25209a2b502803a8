package io.tailrace.router.decode;

import static io.tailrace.contract.header.HeaderName.CONTROL;
import static io.tailrace.contract.header.HeaderName.NOT_BEFORE;
import static io.tailrace.contract.header.HeaderName.PLACE;
import static io.tailrace.contract.header.HeaderName.TURN;
import static io.tailrace.contract.header.HeaderName.WAIT;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.store.RawRecord;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Validates the headers of a record and returns it as {@link DecodedRecord} or {@link MalformedRecord}. Never throws. Stateless.
 *
 * <p>Every record needs a key, id, name, source and sequence number. {@link #REQUIRED_HEADERS} lists the further headers that each
 * kind requires.
 */
public final class RecordDecoder {

    private static final Map<RecordKind, List<HeaderName>> REQUIRED_HEADERS = new EnumMap<>(Map.of(
            RecordKind.COMMAND, List.of(NOT_BEFORE),
            RecordKind.CONTROL, List.of(CONTROL, TURN),
            RecordKind.FAILED, List.of(TURN, PLACE, WAIT),
            RecordKind.BEHIND, List.of(TURN, PLACE),
            RecordKind.EARLY, List.of(WAIT),
            RecordKind.DONE, List.of(TURN),
            RecordKind.DEAD, List.of(TURN)));

    private static final List<HeaderName> IDENTITY_HEADERS =
            List.of(HeaderName.CE_ID, HeaderName.CE_TYPE, HeaderName.CE_SOURCE);

    private final Set<RecordKind> kinds;
    private final boolean isRaw;

    private RecordDecoder(Set<RecordKind> kinds, boolean isRaw) {
        this.kinds = EnumSet.copyOf(kinds);
        this.isRaw = isRaw;
    }

    /**
     * Creates a decoder for a raw topic. There, a reason header means that the engine could not map the row, so the
     * record is malformed.
     *
     * @param kinds the accepted kinds; any other is malformed
     */
    public static RecordDecoder ofRaw(RecordKind... kinds) {
        return new RecordDecoder(EnumSet.copyOf(List.of(kinds)), true);
    }

    /**
     * Creates a decoder for replies, replays and stored rows. Their reason header only describes the last failure,
     * unless the record is incomplete.
     *
     * @param kinds the accepted kinds; any other is malformed
     */
    public static RecordDecoder forRetryTopic(RecordKind... kinds) {
        return new RecordDecoder(EnumSet.copyOf(List.of(kinds)), false);
    }

    public DecodeResult decode(RawRecord record) {
        Headers headers = record.headers();
        RecordKind kind = headers.kind().orElse(null);
        if (kind == null || !kinds.contains(kind)) {
            return malformed(
                    record, "record kind '%s' is not expected on this topic".formatted(record.text(HeaderName.KIND)));
        }
        if (headers.has(HeaderName.REASON) && (isRaw || isIncomplete(record, kind))) {
            return rejectedEarlier(record, kind);
        }
        String rowId = record.text(HeaderName.CE_ID);
        Optional<String> problem = validate(record, kind, rowId);
        if (problem.isPresent()) {
            return malformed(record, problem.get());
        }
        Optional<Place> seq = seqOf(record, kind);
        if (seq.isEmpty()) {
            return malformed(record, "header tailrace-seq is missing or invalid");
        }
        return new DecodedRecord(
                record,
                kind,
                rowId,
                record.text(HeaderName.CE_TYPE),
                record.text(HeaderName.CE_SOURCE),
                headers.textOrNull(HeaderName.CE_PARTITIONKEY),
                seq.get());
    }

    /** Wraps a record whose processing hit a bug, so that it becomes a dead letter. */
    public static MalformedRecord internalError(RawRecord record, ErrorDetails bug) {
        return new MalformedRecord(
                record, rowIdOf(record), Reason.TIMER_ERROR, bug, FailureStage.ROUTE.text(), readableSeq(record));
    }

    private static Optional<String> validate(RawRecord record, RecordKind kind, String rowId) {
        Headers headers = record.headers();
        if (record.key() == null) {
            return Optional.of("the record has no key");
        }
        for (HeaderName name : IDENTITY_HEADERS) {
            if (!headers.has(name)) {
                return Optional.of("header " + name.key() + " is missing");
            }
        }
        if (rowId.isEmpty()) {
            return Optional.of("the row id is empty");
        }
        for (HeaderName name : REQUIRED_HEADERS.getOrDefault(kind, List.of())) {
            if (!isReadable(headers, name)) {
                return Optional.of(
                        "header %s is missing or unreadable on a record of kind '%s'".formatted(name.key(), kind));
            }
        }
        return Optional.empty();
    }

    private static boolean isReadable(Headers headers, HeaderName name) {
        return switch (name) {
            case PLACE -> headers.place(name).isPresent();
            case CONTROL -> headers.has(name);
            default -> headers.longValue(name).isPresent();
        };
    }

    /**
     * In a raw topic the header holds only the epoch, and the record's offset completes it. Elsewhere the header holds
     * both.
     */
    private static Optional<Place> seqOf(RawRecord record, RecordKind kind) {
        String text = record.text(HeaderName.SEQ);
        if (text.indexOf(':') >= 0 || !isRawKind(kind)) {
            return Place.parse(text);
        }
        try {
            return Place.ifInRange(Integer.parseInt(text), record.offset());
        } catch (NumberFormatException _) {
            return Optional.empty();
        }
    }

    private static boolean isRawKind(RecordKind kind) {
        return kind == RecordKind.EVENT || kind == RecordKind.COMMAND || kind == RecordKind.CONTROL;
    }

    /**
     * Whether the record lost data at capture or to the size limit. Replaying or delivering it would publish less than
     * was committed. Executors load an omitted payload themselves.
     */
    private boolean isIncomplete(RawRecord record, RecordKind kind) {
        boolean isForExecutors = kinds.contains(RecordKind.DEAD);
        boolean isTruncated = record.headers().failedAt(FailureStage.CAPTURE)
                || (!isForExecutors
                        && record.headers()
                                .reason()
                                .filter(Reason.TOO_LARGE::equals)
                                .isPresent()
                        && record.headers().has(PayloadForm.OMITTED));
        return (kind == RecordKind.REPLAY || kind == RecordKind.EVENT) && isTruncated;
    }

    private static MalformedRecord rejectedEarlier(RawRecord record, RecordKind kind) {
        Headers headers = record.headers();
        return new MalformedRecord(
                record,
                rowIdOf(record),
                headers.reason().orElse(Reason.MALFORMED),
                ErrorDetails.of(record.text(HeaderName.ERROR_CLASS), record.text(HeaderName.ERROR_MESSAGE)),
                headers.text(HeaderName.STAGE).orElse(FailureStage.CAPTURE.text()),
                seqOf(record, kind).orElse(null));
    }

    private static MalformedRecord malformed(RawRecord record, String problem) {
        return new MalformedRecord(
                record,
                rowIdOf(record),
                Reason.MALFORMED,
                ErrorDetails.of("Malformed", problem),
                FailureStage.DECODE.text(),
                readableSeq(record));
    }

    private static String rowIdOf(RawRecord record) {
        return record.headers()
                .text(HeaderName.CE_ID)
                .filter(id -> !id.isEmpty())
                .orElseGet(record::origin);
    }

    private static @Nullable Place readableSeq(RawRecord record) {
        return record.headers().kind().flatMap(kind -> seqOf(record, kind)).orElse(null);
    }
}

package io.tailrace.operations.replay;

import io.tailrace.contract.header.Received;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.work.RowActions;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The request and result types for replaying, skipping and discarding dead letters. */
public final class Replay {

    private Replay() {}

    /**
     * The options and audit details of an operator's action.
     *
     * @param id unique for each run; written to replayed records and audit records
     * @param operator the operator's name, written to the same records; truncated to 64 characters
     * @param dryRun whether to report the outcomes without writing anything
     * @param strict whether to refuse a row if newer rows of its key were delivered
     * @param why the operator's reason, for the audit record; may be empty; truncated to 200 characters
     */
    public record OperatorRequest(String id, String operator, boolean dryRun, boolean strict, String why) {
        private static final int MAX_OPERATOR_LENGTH = 64;
        private static final int MAX_REASON_LENGTH = 200;

        public OperatorRequest {
            Objects.requireNonNull(id, "id");
            operator = operator.length() > MAX_OPERATOR_LENGTH ? operator.substring(0, MAX_OPERATOR_LENGTH) : operator;
            why = why.length() > MAX_REASON_LENGTH ? why.substring(0, MAX_REASON_LENGTH) : why;
        }

        public OperatorRequest(String id, String operator, boolean dryRun, boolean strict) {
            this(id, operator, dryRun, strict, "");
        }

        public OperatorRequest because(String reason) {
            return new OperatorRequest(id, operator, dryRun, strict, reason);
        }

        /** Creates a non-strict request. */
        public OperatorRequest(String id, String operator, boolean dryRun) {
            this(id, operator, dryRun, false);
        }
    }

    /**
     * What a step of a replay job adds to a filter.
     *
     * @param includes for events, tested after other operators are fenced
     * @param countsNewer whether to count newer rows, which takes a scan; a strict replay needs it
     * @param failures by letter id, the {@link DeadLetterRows.Result#failure} that a command must still have
     */
    public record Conditions(Predicate<DeadLetter> includes, boolean countsNewer, Map<String, Long> failures) {
        static final Conditions NONE = new Conditions(_ -> true, true, Map.of());

        List<DeadLetter> select(List<DeadLetter> letters) {
            return letters.stream().filter(includes).toList();
        }
    }

    /** The outcome of an action for one dead letter. */
    public enum Outcome {
        /** Dry run: the row would be replayed. */
        WOULD_REPLAY(true),
        /** The row was submitted again with its attempts reset. It may still fail. */
        REPLAYED(true),
        /** Unchanged: the command is already pending, and the router will remove the dead letter. */
        ALREADY_REQUEUED(true),
        /** Dry run: the dead letter would be removed, because it is discarded or its row can no longer run. */
        WOULD_CLEAR(true),
        /** The dead letter was removed. */
        CLEARED(true),
        /** Dry run: the key would be unblocked. */
        WOULD_SKIP(true),
        /** The router was asked to unblock the key. The dead letter is kept. */
        SKIPPED(true),
        /** Unchanged: the row to skip does not stop its key. */
        NOT_HALTED(false),
        /** Unchanged: the command is locked, usually by a worker. */
        RUNNING(false),
        /** Unchanged: the command's status changed concurrently. */
        NOT_DEAD(false),
        /** Unchanged: the row is in no configured database. */
        NOT_FOUND(false),
        /** Unchanged: a pending command has the same dedup key, and does not wait behind the dead one. */
        DUPLICATE(false),
        /** Unchanged: the payload was omitted, for its size or its secrets, and cannot be restored. */
        PAYLOAD_OMITTED(false),
        /** Unchanged: the omitted payload still exceeds the size limit. */
        STILL_TOO_LARGE(false),
        /** Unchanged: the replay is strict, and newer rows of the key were or may have been delivered. */
        NEWER_DELIVERED(false),
        /** Unchanged: the engine captured only part of the row, so a replay would deliver altered data. */
        MALFORMED(false);

        private final boolean isDone;

        Outcome(boolean isDone) {
            this.isDone = isDone;
        }

        /** Whether the row needs no further action from the operator. */
        public boolean isDone() {
            return isDone;
        }

        /** Returns the name in lower case with hyphens. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * The number of newer rows of a key that were delivered while an older row was a dead letter.
     *
     * @param isComplete false if the count is a lower bound, because raw records have expired or stayed on an earlier
     *     cluster, or the scan timed out
     */
    public record NewerCount(long rows, boolean isComplete) {

        public static final NewerCount NONE = new NewerCount(0, true);

        /** Returns the count, followed by a plus sign if it is a lower bound. */
        public String text() {
            return isComplete ? Long.toString(rows) : rows + "+";
        }

        Optional<String> strictRefusal() {
            if (rows > 0) {
                return Optional.of("%s newer rows of its key were delivered".formatted(text()));
            }
            return isComplete
                    ? Optional.empty()
                    : Optional.of("cannot determine whether newer rows of its key were delivered");
        }
    }

    /**
     * A dead letter and the outcome of an action on it.
     *
     * @param because an explanation for the operator; may be empty
     * @param newer empty if newer rows were not counted
     * @param isOfDiscard whether the action was a discard, because a replay can clear a dead letter too
     */
    public record LetterResult(
            DeadLetter letter, Outcome outcome, String because, Optional<NewerCount> newer, boolean isOfDiscard) {

        LetterResult(DeadLetter letter, Outcome outcome, String because, Optional<NewerCount> newer) {
            this(letter, outcome, because, newer, false);
        }

        LetterResult(DeadLetter letter, Outcome outcome, String because) {
            this(letter, outcome, because, Optional.empty());
        }

        LetterResult(DeadLetter letter, Outcome outcome) {
            this(letter, outcome, "");
        }

        private LetterResult withNewer(NewerCount count) {
            return new LetterResult(letter, outcome, because, Optional.of(count));
        }

        /** Adds the count of newer rows. In a strict replay, refuses a row that would be delivered out of order. */
        LetterResult checkOrdering(NewerCount count, OperatorRequest request) {
            Optional<String> strictRefusal = request.strict() ? count.strictRefusal() : Optional.empty();
            return outcome != Outcome.WOULD_REPLAY || strictRefusal.isEmpty()
                    ? withNewer(count)
                    : new LetterResult(letter, Outcome.NEWER_DELIVERED, strictRefusal.get()).withNewer(count);
        }

        LetterResult withOutcome(Outcome other) {
            return new LetterResult(letter, other, because, newer);
        }

        LetterResult asDuplicateOf(Optional<UUID> pending) {
            return new LetterResult(
                    letter, Outcome.DUPLICATE, RowActions.explainDuplicate(letter.rowId(), pending), newer);
        }

        static LetterResult unknownSource(DeadLetter letter) {
            String why = "source %s is not configured".formatted(letter.source());
            return new LetterResult(letter, Outcome.NOT_FOUND, why);
        }

        static LetterResult malformed(DeadLetter letter) {
            return new LetterResult(
                    letter,
                    Outcome.MALFORMED,
                    letter.isControlRecord()
                            ? "a control record, not a row: if it was an operator's action, repeat that; then discard this letter"
                            : letter.name().equals(Received.UNREADABLE_NAME)
                                    ? "correct the inbound and seek back, or discard this letter"
                                    : "insert a corrected row");
        }

        /** The outcome's word for people. JSON has {@link #text}, which is released. */
        public String label() {
            return switch (outcome) {
                case NOT_HALTED -> "not-stopped";
                case CLEARED -> isOfDiscard ? "discarded" : outcome.text();
                case WOULD_CLEAR -> isOfDiscard ? "would-discard" : outcome.text();
                default -> outcome.text();
            };
        }

        /** Returns the outcome and its explanation for display. */
        public String text() {
            return because.isEmpty() ? outcome.text() : outcome.text() + ": " + because;
        }
    }

    /** Whether an action ran to its end, was fenced or failed. */
    public enum Completion {
        /** Every selected row was processed. */
        COMPLETE,
        /**
         * Another operator started an action on the same channel. Rows missing from the report were left to that
         * operator.
         */
        FENCED,
        /**
         * Kafka or the database failed part-way. The outcome of rows missing from the report is unknown; repeat the
         * action.
         */
        FAILED
    }

    /**
     * The result of a replay, skip or discard.
     *
     * @param rows the confirmed outcomes, in processing order
     * @param remaining the number of selected rows that were not processed
     * @param because the failure message; may be empty
     */
    public record ActionReport(
            OperatorRequest request, List<LetterResult> rows, int remaining, Completion completion, String because) {
        public ActionReport {
            rows = List.copyOf(rows);
        }

        ActionReport(OperatorRequest request, List<LetterResult> rows, int remaining, Completion completion) {
            this(request, rows, remaining, completion, "");
        }

        static ActionReport complete(OperatorRequest request, List<LetterResult> rows) {
            return new ActionReport(request, rows, 0, Completion.COMPLETE);
        }

        /** Returns a partial report, or throws the failure if no row was processed. */
        static ActionReport failed(
                OperatorRequest request, List<LetterResult> rows, int remaining, RuntimeException failure) {
            if (rows.isEmpty()) {
                throw failure;
            }
            return new ActionReport(request, rows, remaining, Completion.FAILED, String.valueOf(failure.getMessage()));
        }

        ActionReport ofDiscard() {
            List<LetterResult> marked = rows.stream()
                    .map(row -> new LetterResult(row.letter(), row.outcome(), row.because(), row.newer(), true))
                    .toList();
            return new ActionReport(request, marked, remaining, completion, because);
        }

        public long count(Outcome outcome) {
            return rows.stream().filter(row -> row.outcome() == outcome).count();
        }

        /** Returns the counts by outcome, such as {@code 2 replayed, 1 malformed}. */
        public String counts() {
            return rows.stream()
                    .collect(Collectors.groupingBy(LetterResult::outcome, TreeMap::new, Collectors.toList()))
                    .values()
                    .stream()
                    .map(alike -> alike.size() + " " + alike.getFirst().label())
                    .collect(Collectors.joining(", "));
        }

        /** Returns the counts and, if the action did not complete, the cause. */
        public String summary() {
            return switch (completion) {
                case COMPLETE -> rows.isEmpty() ? "no dead letter matched" : counts();
                case FENCED ->
                    "%s (%s left to another operator, who took over)"
                            .formatted(counts(), remaining)
                            .strip();
                case FAILED -> "%s (%s left after a failure: %s)".formatted(counts(), remaining, because);
            };
        }

        /** Whether the action completed and no selected row needs further action. */
        public boolean isDone() {
            return completion == Completion.COMPLETE
                    && remaining == 0
                    && rows.stream().allMatch(row -> row.outcome().isDone());
        }
    }
}

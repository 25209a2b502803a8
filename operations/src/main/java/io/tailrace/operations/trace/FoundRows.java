package io.tailrace.operations.trace;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.Remedy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/** The events and commands that have one id, while a lookup gathers their facts. Not thread-safe. */
final class FoundRows {

    private static final Set<RowState> LEFT_BY_A_LETTER = Set.of(RowState.UNKNOWN, RowState.PASSED, RowState.CANCELLED);

    final String id;
    final Optional<UUID> uuid;
    final List<RowFacts> rows = new ArrayList<>();

    /** If events share the id, only those with these ordering keys are wanted; empty for all. */
    final Set<String> keys = new HashSet<>();

    /** The source and the subscription of each inbox row. */
    private final Set<List<String>> inboxRows = new HashSet<>();

    FoundRows(String text) {
        uuid = OperatorDatabase.parseUuid(text);
        id = uuid.map(UUID::toString).orElse(text);
    }

    boolean areCommands() {
        return !rows.isEmpty() && rows.stream().allMatch(row -> row.kind.equals(Topics.COMMANDS));
    }

    void addWaiting(WaitingKey.Head waiting, WaitingKey queue) {
        Headers.Builder headers = Headers.builder().put(HeaderName.CE_TYPE, waiting.name());
        queue.key().ifPresent(key -> headers.put(HeaderName.CE_PARTITIONKEY, key));
        RowFacts row = event(queue.source(), headers.build());
        if (row.channel(Topics.EVENTS).queue.isPresent()) {
            return;
        }
        row.copies.add(new StoredEvent(headers.build(), null));
        RowFacts.Channel facts = row.channel(Topics.EVENTS);
        boolean isBehind =
                waiting.progress().state() == RowState.DUE && !queue.head().id().equals(id);
        facts.progress = isBehind ? waiting.progress().with(RowState.BLOCKED, "") : waiting.progress();
        if (facts.progress.state() == RowState.RETRYING) {
            facts.failures(Optional.of(waiting.since()), Optional.empty());
        }
        facts.queue = Optional.of(queue);
    }

    void addLetter(DeadLetter letter, boolean isWhole) {
        RowFacts row = letter.channel().equals(Topics.COMMANDS)
                ? row(letter.source(), Topics.COMMANDS)
                : event(letter.source(), letter.headers());
        row.copies.add(new StoredEvent(
                letter.headers(), isWhole && letter.payload() == PayloadForm.INLINE ? letter.value() : null));
        RowFacts.Channel facts = row.channel(letter.channel());
        RowState state = facts.progress.state() == RowState.UNKNOWN ? RowState.DEAD : facts.progress.state();
        // The letter of a replayed command remains until the router removes it.
        if (state.isDead()) {
            String stack = letter.headers().text(HeaderName.ERROR_STACK).orElse("");
            String error = (letter.errorClass().isEmpty() ? "" : letter.errorClass() + ": ") + letter.errorMessage();
            String whole = stack.startsWith(error) ? stack : (error + "\n" + stack).strip();
            facts.progress = new RowProgress(state, letter.reason(), Optional.empty(), letter.attempts(), whole)
                    .withRuns(facts.progress.runs());
            facts.rootCause =
                    isWhole ? Optional.empty() : Optional.of(letter.rootCause().text());
            facts.letterId = Optional.of(letter.letterId());
            facts.remedy = Optional.of(Remedy.of(letter));
            facts.failures(letter.firstFailedAt(), letter.failedAt());
        }
        Optional<Instant> diedAt = Optional.of(Instant.ofEpochMilli(letter.writtenAtMs()));
        if (letter.replayCount() == 0) {
            facts.step("Became a dead letter", diedAt);
        } else {
            facts.step(
                    RowTrace.Step.Kind.DIED_AGAIN,
                    "Became a dead letter again, after replay " + letter.replayCount(),
                    diedAt);
        }
    }

    /** Whether a discarded or expired dead letter could be the reason for a row's state. */
    boolean mayHaveHadLetter() {
        return rows.stream()
                .flatMap(row -> row.channels.values().stream())
                .anyMatch(facts -> LEFT_BY_A_LETTER.contains(facts.progress.state()));
    }

    /** @param defaultSource for the record of an older release */
    void addEnd(LetterEnd end, String defaultSource) {
        String source = end.headers().text(HeaderName.CE_SOURCE).orElse(defaultSource);
        String kind = end.channel().equals(Topics.COMMANDS) ? Topics.COMMANDS : Topics.EVENTS;
        // Adds the row if nothing else is left of it.
        var _ = row(source, kind);
        for (RowFacts row : rows) {
            if (row.source.equals(source) && row.kind.equals(kind) && mayBeOf(end, row)) {
                RowFacts.Channel facts = row.channel(end.channel());
                if (LEFT_BY_A_LETTER.contains(facts.progress.state())) {
                    facts.end(end);
                }
            }
        }
    }

    /** Another event with the id has another key, or was committed after the dead letter had gone. */
    private static boolean mayBeOf(LetterEnd end, RowFacts row) {
        Optional<String> key = row.header(HeaderName.CE_PARTITIONKEY);
        Optional<String> letterKey =
                end.headers().text(HeaderName.CE_PARTITIONKEY).filter(text -> !text.isEmpty());
        return (key.isEmpty() || letterKey.isEmpty() || key.equals(letterKey))
                && committed(row) <= end.at().toEpochMilli();
    }

    /** Returns 0 if the time is not known. */
    private static long committed(RowFacts row) {
        return row.copies.stream()
                .flatMapToLong(copy -> CommitTime.of(copy.headers()).stream())
                .findFirst()
                .orElse(0);
    }

    /**
     * @param enrollments gives that of a subscription for the row's source. Without one, the configured patterns count.
     * @param state for a subscription whose inbox lacks the id
     */
    void addSubscriptions(
            TailraceConfig config, Function<String, Optional<Enrollment>> enrollments, RowFacts row, RowState state) {
        OptionalInt declared = row.copies.stream()
                .flatMapToInt(copy -> copy.headers().intValue(HeaderName.CE_EVENTVERSION).stream())
                .findFirst();
        row.header(HeaderName.CE_TYPE)
                .flatMap(name -> RowName.event(name).name())
                .ifPresent(name -> {
                    int version = name.version(declared).orElse(1);
                    for (SubscriptionConfig each : config.subscriptions()) {
                        if (!row.channels.containsKey(each.name())
                                && row.copies.stream().noneMatch(copy -> each.skipsAsHistory(copy.headers()))
                                && enrollments
                                        .apply(each.name())
                                        .map(enrollment -> takes(enrollment, RoutePattern.matching(name, version), row))
                                        .orElseGet(() -> each.takes(name, version))) {
                            boolean isSkipped = inboxRows.contains(List.of(row.source, each.name()))
                                    && !row.channel(row.kind).progress.state().isDead();
                            row.channel(each.name()).progress = RowProgress.of(isSkipped ? RowState.SKIPPED : state);
                        }
                    }
                });
    }

    /** Whether a matching pattern ended after the event's commit, and began before its delivery. An unknown time fits. */
    private static boolean takes(Enrollment enrollment, List<String> matching, RowFacts row) {
        long committed = committed(row);
        Instant delivered = row.channel(row.kind).steps.values().stream()
                .filter(step -> step.kind() == RowTrace.Step.Kind.DELIVERED)
                .map(RowTrace.Step::at)
                .findFirst()
                .orElse(Instant.MAX);
        return matching.stream()
                .flatMap(pattern -> enrollment.spansOf(pattern).stream())
                .filter(span ->
                        committed <= span.until().map(Instant::toEpochMilli).orElse(Long.MAX_VALUE))
                .anyMatch(span -> span.fromEarliest()
                        || span.since().filter(delivered::isBefore).isEmpty());
    }

    RowFacts row(String source, String kind) {
        for (RowFacts row : rows) {
            if (row.source.equals(source) && row.kind.equals(kind)) {
                return row;
            }
        }
        rows.add(new RowFacts(id, source, kind));
        return rows.getLast();
    }

    /** Returns the event with the name and key of these headers, and adds it if it is new. */
    RowFacts event(String source, Headers headers) {
        return findEvent(source, headers).orElseGet(() -> {
            rows.add(new RowFacts(id, source, Topics.EVENTS));
            return rows.getLast();
        });
    }

    /**
     * Notes an inbox row, and returns its event. Empty if the outbox has given only other events with this id. The row's
     * own event is then not added, because it may have been erased.
     */
    Optional<RowFacts> eventOfInboxRow(String source, String subscription, Headers headers) {
        inboxRows.add(List.of(source, subscription));
        boolean hasStoredEvent = events(source).anyMatch(row -> row.tableRows > 0);
        return hasStoredEvent ? findEvent(source, headers) : Optional.of(event(source, headers));
    }

    private Optional<RowFacts> findEvent(String source, Headers headers) {
        return events(source).filter(row -> !row.isOtherEvent(headers)).findFirst();
    }

    private Stream<RowFacts> events(String source) {
        return rows.stream().filter(row -> row.source.equals(source) && row.kind.equals(Topics.EVENTS));
    }

    /** Returns the copies of all rows of the same source and kind. */
    List<StoredEvent> copiesLike(RowFacts row) {
        return rows.stream()
                .filter(each -> each.source.equals(row.source) && each.kind.equals(row.kind))
                .flatMap(each -> each.copies.stream())
                .toList();
    }

    boolean isRow(Headers headers) {
        return headers.text(HeaderName.CE_ID).equals(Optional.of(id))
                && headers.text(HeaderName.CONTROL).isEmpty();
    }
}

package io.tailrace.operations.trace;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DiscardLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;

/** The events and commands that have one id, while a lookup gathers their facts. Not thread-safe. */
final class FoundRows {

    private static final Set<RowState> LEFT_BY_EXPIRY = Set.of(RowState.UNKNOWN, RowState.PASSED, RowState.CANCELLED);

    final String id;
    final Optional<UUID> uuid;
    final List<RowFacts> rows = new ArrayList<>();

    FoundRows(String text) {
        uuid = OperatorDatabase.parseUuid(text);
        id = uuid.map(UUID::toString).orElse(text);
    }

    boolean areCommands() {
        return !rows.isEmpty() && rows.stream().allMatch(row -> row.kind.equals(Topics.COMMANDS));
    }

    void addWaiting(WaitingKey.Head waiting, WaitingKey queue) {
        RowFacts row = row(queue.source(), Topics.EVENTS);
        if (row.channel(Topics.EVENTS).queue.isPresent()) {
            return;
        }
        Headers.Builder headers = Headers.builder().put(HeaderName.CE_TYPE, waiting.name());
        queue.key().ifPresent(key -> headers.put(HeaderName.CE_PARTITIONKEY, key));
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
        RowFacts row = row(letter.source(), letter.channel().equals(Topics.COMMANDS) ? Topics.COMMANDS : Topics.EVENTS);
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

    /** Whether an expired dead letter could be the reason for a row's state. */
    boolean mayHaveExpired() {
        return rows.stream()
                .flatMap(row -> row.channels.values().stream())
                .anyMatch(facts -> LEFT_BY_EXPIRY.contains(facts.progress.state()));
    }

    /** @param defaultSource for the record of an older release */
    void addExpiry(DiscardLog.Expiry expiry, String defaultSource) {
        RowFacts row = row(
                expiry.headers().text(HeaderName.CE_SOURCE).orElse(defaultSource),
                expiry.channel().equals(Topics.COMMANDS) ? Topics.COMMANDS : Topics.EVENTS);
        RowFacts.Channel facts = row.channel(expiry.channel());
        if (LEFT_BY_EXPIRY.contains(facts.progress.state())) {
            facts.progress = facts.progress.with(RowState.EXPIRED, "");
            facts.step("Its dead letter expired after retention.dead", Optional.of(expiry.at()));
        }
    }

    static void addSubscriptions(TailraceConfig config, RowFacts row, RowState state) {
        OptionalInt version = row.copies.stream()
                .flatMapToInt(copy -> copy.headers().intValue(HeaderName.CE_EVENTVERSION).stream())
                .findFirst();
        row.header(HeaderName.CE_TYPE)
                .flatMap(name -> RowName.event(name).name())
                .ifPresent(name -> {
                    for (SubscriptionConfig each : config.subscriptions()) {
                        if (!row.channels.containsKey(each.name())
                                && row.copies.stream().noneMatch(copy -> each.skipsAsHistory(copy.headers()))
                                && each.takes(name, name.version(version).orElse(1))) {
                            row.channel(each.name()).progress = RowProgress.of(state);
                        }
                    }
                });
    }

    RowFacts row(String source, String kind) {
        for (RowFacts row : rows) {
            if (row.source.equals(source) && row.kind.equals(kind)) {
                return row;
            }
        }
        rows.add(new RowFacts(id, source, kind));
        return rows.get(rows.size() - 1);
    }

    boolean isRow(Headers headers) {
        return headers.text(HeaderName.CE_ID).equals(Optional.of(id))
                && headers.text(HeaderName.CONTROL).isEmpty();
    }
}

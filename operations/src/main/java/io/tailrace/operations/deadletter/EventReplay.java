package io.tailrace.operations.deadletter;

import io.tailrace.broker.CompactedTopic.Live;
import io.tailrace.broker.RecordsByOffset;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.deadletter.LetterTransactions.Step;
import io.tailrace.operations.deadletter.Replay.Newer;
import io.tailrace.operations.deadletter.Replay.Order;
import io.tailrace.operations.deadletter.Replay.Outcome;
import io.tailrace.operations.deadletter.Replay.Report;
import io.tailrace.operations.deadletter.Replay.Row;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Replays dead letters of events or of a subscription. One Kafka transaction writes a row to the retry topic and
 * removes its dead letter, so no other state records the progress. One instance per replay. Not thread-safe.
 */
final class EventReplay implements AutoCloseable {

    private static final String SUPERSEDED = "the row failed again and has a newer dead letter: replay that one";

    private static final String CHANGED = "the row changed during the replay, or has unreadable headers";

    private final TailraceConfig config;
    private final String x;
    private final Order order;
    private final ClaimChecks checks;
    private final RecordsByOffset topic;
    private final ReplayRecords records;

    /** By {@link DeadLetter#key()}. */
    private Map<String, Newer> newer = Map.of();

    EventReplay(TailraceConfig config, String x, Order order) {
        this.config = config;
        this.x = x;
        this.order = order;
        this.checks = new ClaimChecks(config);
        this.topic = new RecordsByOffset(config.kafka(), config.topicNames().deadLetters(x));
        this.records = new ReplayRecords(config, order);
    }

    Report run(Selection selection, int batchRows) {
        if (order.dryRun()) {
            return Report.complete(
                    order, read(selection).stream().map(this::judged).toList());
        }
        return new LetterTransactions(config, x, order, batchRows, checks::weight)
                .run(() -> read(selection), this::steps);
    }

    private List<DeadLetter> read(Selection selection) {
        LetterTopic.Snapshot letters = new LetterTopic(config, x).snapshot(selection);
        newer = new NewerRows(config).look(letters.selected(), letters.letterIds());
        checks.look(letters.selected());
        return letters.selected();
    }

    private Row judged(DeadLetter letter) {
        Row row = letter.isMalformedRow() ? Row.malformed(letter) : checks.judged(letter);
        // The count is unknown for a subscription, because its inbox is not read.
        boolean isUnknown = letter.isOfSubscription() && letter.orderingKey().isPresent();
        return row.judgedBy(isUnknown ? new Newer(0, false) : newer.getOrDefault(letter.key(), Newer.NONE), order);
    }

    /** Reads the payloads of one batch. */
    private List<Step> steps(List<DeadLetter> batch) {
        Map<Integer, SortedSet<Long>> offsets = new HashMap<>();
        batch.forEach(head -> offsets.computeIfAbsent(head.partition(), partition -> new TreeSet<>())
                .add(head.offset()));
        Map<String, DeadLetter> whole = offsets.entrySet().stream()
                .flatMap(partition -> topic.at(partition.getKey(), partition.getValue()).stream())
                .map(record -> DeadLetter.of(x, Live.of(record)))
                .collect(Collectors.toMap(DeadLetter::letterId, letter -> letter));
        return batch.stream()
                .map(head -> step(head, whole.get(head.letterId())))
                .toList();
    }

    private Step step(DeadLetter head, @Nullable DeadLetter whole) {
        if (whole == null) {
            return new Step(new Row(head, Outcome.PAYLOAD_OMITTED, SUPERSEDED));
        }
        Row row = judged(head);
        if (row.outcome() != Outcome.WOULD_REPLAY) {
            return new Step(row);
        }
        return checks.redeemed(whole.withKey(head.key()))
                .map(letter -> new Step(row.as(Outcome.REPLAYED), records.of(letter)))
                .orElseGet(() -> new Step(new Row(head, Outcome.PAYLOAD_OMITTED, CHANGED)));
    }

    @Override
    public void close() {
        try (topic) {
            checks.close();
        }
    }
}

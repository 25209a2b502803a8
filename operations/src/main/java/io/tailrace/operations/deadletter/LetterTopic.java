package io.tailrace.operations.deadletter;

import io.tailrace.broker.CompactedTopic;
import io.tailrace.broker.LetterIds;
import io.tailrace.broker.LetterLog;
import io.tailrace.contract.config.TailraceConfig;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reads the current dead letters of one channel from its Kafka topic. The rows of a key are returned in order. Each
 * call reads the whole topic.
 */
public record LetterTopic(CompactedTopic topic, String x, Duration patience) {

    /** Longer than a writer's transaction may stay open. */
    private static final Duration PATIENCE = Duration.ofSeconds(75);

    /** The limit for one retention pass. The next pass expires the rest. */
    private static final int MOST_EXPIRED = 50_000;

    public LetterTopic(TailraceConfig config, String x) {
        this(new CompactedTopic(config.kafka(), config.topicNames().deadLetters(x)), x, PATIENCE);
    }

    List<DeadLetter> list(Selection selection) {
        return sorted(
                read(letter -> Optional.of(letter).filter(selection::takes)).live(DeadLetter::withKey), selection);
    }

    /** Like {@link #list}, but drops payloads and stack traces to save memory. */
    public List<DeadLetter> withoutPayloads(Selection selection) {
        return sorted(read(letter -> head(letter, selection)).live(DeadLetter::withKey), selection);
    }

    /** The selected dead letters without payloads, and the letter ids of the whole topic. */
    record Snapshot(List<DeadLetter> selected, Set<String> letterIds) {}

    Snapshot snapshot(Selection selection) {
        record Kept(String id, Optional<DeadLetter> head) {}
        LetterLog<Kept> all = read(letter -> Optional.of(new Kept(letter.letterId(), head(letter, selection))));
        List<Optional<DeadLetter>> heads = all.live((kept, key) -> kept.head().map(head -> head.withKey(key)));
        return new Snapshot(
                sorted(heads.stream().flatMap(Optional::stream).toList(), selection),
                Set.copyOf(all.live((kept, key) -> kept.id())));
    }

    Set<String> rowIds() {
        return Set.copyOf(read(letter -> Optional.of(true)).live((any, key) -> LetterIds.rowId(key)));
    }

    /** Returns the selected dead letters whose last failure and record timestamp are both before the given time. */
    List<DeadLetter> olderThan(Instant before, Selection selection) {
        Predicate<DeadLetter> isOld =
                letter -> selection.takes(letter) && letter.lastMomentMs() < before.toEpochMilli();
        LetterLog<String> old = read(letter -> Optional.of(letter).filter(isOld).map(DeadLetter::letterId));
        // The limit applies after the read: letters that were removed stay in the topic until it is compacted.
        Set<String> ids = old.live((id, key) -> id).stream().limit(MOST_EXPIRED).collect(Collectors.toSet());
        return ids.isEmpty()
                ? List.of()
                : withoutPayloads(Selection.ofRows(ids)).stream().filter(isOld).toList();
    }

    private <T> LetterLog<T> read(Function<DeadLetter, Optional<T>> keep) {
        return LetterLog.read(topic, x, patience, live -> keep.apply(DeadLetter.of(x, live)));
    }

    private static Optional<DeadLetter> head(DeadLetter letter, Selection selection) {
        return Optional.of(letter).filter(selection::takes).map(DeadLetter::withoutPayload);
    }

    private static List<DeadLetter> sorted(List<DeadLetter> letters, Selection selection) {
        return letters.stream()
                .sorted(DeadLetter.IN_ORDER)
                .limit(selection.limit())
                .toList();
    }
}

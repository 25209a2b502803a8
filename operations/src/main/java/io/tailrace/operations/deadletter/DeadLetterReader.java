package io.tailrace.operations.deadletter;

import io.tailrace.broker.CompactedTopicReader;
import io.tailrace.broker.DeadLetterIds;
import io.tailrace.broker.DeadLetterLog;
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
public record DeadLetterReader(CompactedTopicReader topic, String channel, Duration timeout) {

    /** Longer than a writer's transaction may stay open. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(75);

    /** The limit for one retention pass. The next pass expires the rest. */
    private static final int MAX_EXPIRED = 50_000;

    public DeadLetterReader(TailraceConfig config, String channel) {
        this(new CompactedTopicReader(config.kafka(), config.topicNames().deadLetters(channel)), channel, READ_TIMEOUT);
    }

    List<DeadLetter> list(DeadLetterFilter filter) {
        return sorted(
                read(letter -> Optional.of(letter).filter(filter::matches)).live(DeadLetter::withKey), filter);
    }

    /** Like {@link #list}, but drops payloads and stack traces to save memory. */
    public List<DeadLetter> listWithoutPayloads(DeadLetterFilter filter) {
        return sorted(read(letter -> summary(letter, filter)).live(DeadLetter::withKey), filter);
    }

    /** The selected dead letters without payloads, and the letter ids of the whole topic. */
    record Snapshot(List<DeadLetter> selected, Set<String> letterIds) {}

    Snapshot snapshot(DeadLetterFilter filter) {
        record Entry(String id, Optional<DeadLetter> summary) {}
        DeadLetterLog<Entry> all = read(letter -> Optional.of(new Entry(letter.letterId(), summary(letter, filter))));
        List<Optional<DeadLetter>> summaries =
                all.live((entry, key) -> entry.summary().map(summary -> summary.withKey(key)));
        return new Snapshot(
                sorted(summaries.stream().flatMap(Optional::stream).toList(), filter),
                Set.copyOf(all.live((entry, key) -> entry.id())));
    }

    Set<String> rowIds() {
        return Set.copyOf(read(letter -> Optional.of(true)).live((any, key) -> DeadLetterIds.rowId(key)));
    }

    /** Returns the selected dead letters whose last failure and record timestamp are both before the given time. */
    List<DeadLetter> olderThan(Instant before, DeadLetterFilter filter) {
        Predicate<DeadLetter> isOld =
                letter -> filter.matches(letter) && letter.lastActivityMs() < before.toEpochMilli();
        DeadLetterLog<String> old =
                read(letter -> Optional.of(letter).filter(isOld).map(DeadLetter::letterId));
        // The limit applies after the read: letters that were removed stay in the topic until it is compacted.
        Set<String> ids = old.live((id, key) -> id).stream().limit(MAX_EXPIRED).collect(Collectors.toSet());
        return ids.isEmpty()
                ? List.of()
                : listWithoutPayloads(DeadLetterFilter.ofRows(ids)).stream()
                        .filter(isOld)
                        .toList();
    }

    private <T> DeadLetterLog<T> read(Function<DeadLetter, Optional<T>> keep) {
        return DeadLetterLog.read(topic, channel, timeout, live -> keep.apply(DeadLetter.of(channel, live)));
    }

    private static Optional<DeadLetter> summary(DeadLetter letter, DeadLetterFilter filter) {
        return Optional.of(letter).filter(filter::matches).map(DeadLetter::withoutPayload);
    }

    private static List<DeadLetter> sorted(List<DeadLetter> letters, DeadLetterFilter filter) {
        return letters.stream()
                .sorted(DeadLetter.REPLAY_ORDER)
                .limit(filter.limit())
                .toList();
    }
}

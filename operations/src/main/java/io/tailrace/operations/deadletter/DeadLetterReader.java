package io.tailrace.operations.deadletter;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.CompactedTopicReader.LatestRecord;
import io.tailrace.kafka.read.RecordFetcher;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reads the current dead letters of one channel from its Kafka topic. The rows of a key are returned in order. Without
 * a usable index, each call reads the whole topic and keeps only the selected letters in memory. Thread-safe.
 */
public final class DeadLetterReader {

    /** The limit for one retention pass. The next pass expires the rest. */
    private static final int MAX_EXPIRED = 50_000;

    private final CompactedTopicReader topic;
    private final String channel;
    private final Optional<DeadLetterIndex> index;

    public DeadLetterReader(TailraceConfig config, String channel) {
        this(config, channel, Optional.empty());
    }

    public DeadLetterReader(TailraceConfig config, String channel, Optional<DeadLetterIndex> index) {
        this.topic =
                new CompactedTopicReader(config.kafka(), config.topicNames().deadLetters(channel));
        this.channel = channel;
        this.index = index;
    }

    public String channel() {
        return channel;
    }

    /** Returns the selected dead letters without payloads and stack traces. */
    public List<DeadLetter> listWithoutPayloads(DeadLetterFilter filter) {
        return select(indexed().orElseGet(() -> scan(filter)), filter);
    }

    /** Groups the selected dead letters, largest group first. */
    public List<Group> groups(DeadLetterFilter filter) {
        // A limit selects by the replay order, which needs all dead letters in memory.
        Optional<List<DeadLetter>> letters =
                filter.limit() < Integer.MAX_VALUE ? Optional.of(listWithoutPayloads(filter)) : indexed();
        return letters.map(all ->
                        DeadLetterCatalog.EMPTY.updatedTo(select(all, filter)).groups(DeadLetterFilter.ALL))
                .orElseGet(() -> scanGroups(filter));
    }

    /** Reads the topic twice, so that a dead letter takes no more memory than its id and its position. */
    private List<Group> scanGroups(DeadLetterFilter filter) {
        record Position(int partition, long offset) {}
        Predicate<DeadLetter> matcher = filter.matcher();
        Set<Position> selected =
                new HashSet<>(read(letter -> Optional.of(new Position(letter.partition(), letter.offset()))
                                .filter(_ -> matcher.test(letter)))
                        .live((position, _) -> position));
        DeadLetterSummarizer summarizer = new DeadLetterSummarizer();
        DeadLetterGroups groups = new DeadLetterGroups();
        topic.scan(_ -> true, TopicScanner.READ_TIMEOUT, record -> {
            if (selected.contains(new Position(record.partition(), record.offset()))) {
                DeadLetter letter = summarizer.summarize(DeadLetter.of(channel, LatestRecord.of(record)));
                groups.add(letter, letter);
            }
        });
        return groups.largestFirst();
    }

    /** Fetches the complete records, by letter id. Omits those that compaction has removed since the listing. */
    public Map<String, DeadLetter> fetch(RecordFetcher fetcher, List<DeadLetter> summaries) {
        Map<Integer, SortedSet<Long>> offsets = new HashMap<>();
        summaries.forEach(summary -> offsets.computeIfAbsent(summary.partition(), _ -> new TreeSet<>())
                .add(summary.offset()));
        return offsets.entrySet().stream()
                .flatMap(partition -> fetcher.fetch(partition.getKey(), partition.getValue()).stream())
                .map(record -> DeadLetter.of(channel, LatestRecord.of(record)))
                .collect(Collectors.toMap(DeadLetter::letterId, letter -> letter));
    }

    /** The selected dead letters without payloads, and the letter ids of the whole topic. */
    public record Snapshot(List<DeadLetter> selected, Set<String> letterIds) {}

    public Snapshot snapshot(DeadLetterFilter filter) {
        return indexed()
                .map(all -> new Snapshot(
                        select(all, filter),
                        all.stream().map(DeadLetter::letterId).collect(Collectors.toSet())))
                .orElseGet(() -> new Snapshot(
                        select(scan(filter), filter),
                        Set.copyOf(
                                read(letter -> Optional.of(letter.letterId())).live((id, _) -> id))));
    }

    public Set<String> rowIds() {
        return Set.copyOf(read(_ -> Optional.of(true)).live((_, key) -> DeadLetterIds.rowId(key)));
    }

    /**
     * Returns the selected dead letters whose last failure and record timestamp are both before the given time. Leaves out
     * the events that were set aside, because they never expire.
     */
    public List<DeadLetter> olderThan(Instant before, DeadLetterFilter filter) {
        Predicate<DeadLetter> isOld =
                filter.matcher().and(letter -> letter.lastActivityMs() < before.toEpochMilli() && !letter.isSetAside());
        DeadLetterLog<String> old =
                read(letter -> Optional.of(letter).filter(isOld).map(DeadLetter::letterId));
        // The limit applies after the read: letters that were removed stay in the topic until it is compacted.
        Set<String> ids = old.live((id, _) -> id).stream().limit(MAX_EXPIRED).collect(Collectors.toSet());
        return ids.isEmpty()
                ? List.of()
                : listWithoutPayloads(DeadLetterFilter.ofRows(ids)).stream()
                        .filter(isOld)
                        .toList();
    }

    private <T> DeadLetterLog<T> read(Function<DeadLetter, Optional<T>> keep) {
        return DeadLetterLog.read(
                topic, channel, TopicScanner.READ_TIMEOUT, live -> keep.apply(DeadLetter.of(channel, live)));
    }

    public Optional<List<DeadLetter>> indexed() {
        return index.flatMap(letters -> letters.current(TopicScanner.READ_TIMEOUT));
    }

    private List<DeadLetter> scan(DeadLetterFilter filter) {
        Predicate<DeadLetter> matcher = filter.matcher();
        DeadLetterSummarizer summarizer = new DeadLetterSummarizer();
        return SortableLetter.inReplayOrder(read(letter ->
                Optional.of(letter).filter(matcher).map(summarizer::summarize).map(SortableLetter::of)));
    }

    private static List<DeadLetter> select(List<DeadLetter> letters, DeadLetterFilter filter) {
        return letters.stream().filter(filter.matcher()).limit(filter.limit()).toList();
    }
}

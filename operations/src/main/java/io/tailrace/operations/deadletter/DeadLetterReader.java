package io.tailrace.operations.deadletter;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.CompactedTopicReader.LatestRecord;
import io.tailrace.kafka.read.RecordFetcher;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.operations.deadletter.DeadLetterGroups.Cause;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Reads the current dead letters of one channel from its Kafka topic. The rows of a key are returned in order. Without
 * a usable index, each call reads the whole topic and keeps only the selected letters in memory. Thread-safe.
 */
public final class DeadLetterReader {

    /** The limit for one retention pass. The next pass expires the rest. */
    private static final int MAX_EXPIRED = 50_000;

    /** That many dead letters are in memory with their payloads, while groups are made. */
    private static final int MAX_FETCHED = 100;

    private final CompactedTopicReader topic;
    private final Supplier<RecordFetcher> newFetcher;
    private final String channel;
    private final Optional<DeadLetterIndex> index;

    public DeadLetterReader(TailraceConfig config, String channel) {
        this(config, channel, Optional.empty());
    }

    public DeadLetterReader(TailraceConfig config, String channel, Optional<DeadLetterIndex> index) {
        this.topic =
                new CompactedTopicReader(config.kafka(), config.topicNames().deadLetters(channel));
        this.newFetcher =
                () -> new RecordFetcher(config.kafka(), config.topicNames().deadLetters(channel));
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
        return filter.limit() < Integer.MAX_VALUE
                ? DeadLetterCatalog.EMPTY.updatedTo(listWithoutPayloads(filter)).groups(DeadLetterFilter.ALL)
                : scanGroups(filter);
    }

    private record Position(int partition, long offset) {
        static final Comparator<Position> ORDER =
                Comparator.comparingInt(Position::partition).thenComparingLong(Position::offset);

        static Position of(DeadLetter letter) {
            return new Position(letter.partition(), letter.offset());
        }
    }

    /** Keeps only what a group counts of each dead letter, and then fetches the latest one of each group. */
    private List<Group> scanGroups(DeadLetterFilter filter) {
        record Counted(Position position, Cause cause, Optional<String> tenant, Instant failure) {}
        Predicate<DeadLetter> matcher = filter.matcher();
        SharedFields shared = new SharedFields();
        DeadLetterGroups<Position> groups = new DeadLetterGroups<>();
        DeadLetterLog<Counted> log = read(letter -> Optional.of(letter)
                .filter(matcher)
                .map(_ -> new Counted(
                        Position.of(letter), shared.causeOf(letter), shared.tenantOf(letter), letter.lastFailure())));
        // The order breaks ties, and the partitions are read in any.
        log.stream()
                .sorted(Comparator.comparing(Counted::position, Position.ORDER))
                .forEach(each -> groups.add(each.position(), each.cause(), each.tenant(), each.failure()));
        Map<Position, DeadLetter> latest = summariesAt(groups.latest());
        // One that is missing was removed meanwhile, and compacted.
        return latest.keySet().containsAll(groups.latest())
                ? groups.largestFirst(position -> Objects.requireNonNull(latest.get(position)))
                : scanGroups(filter);
    }

    private Map<Position, DeadLetter> summariesAt(List<Position> positions) {
        DeadLetterSummarizer summarizer = new DeadLetterSummarizer();
        try (RecordFetcher fetcher = newFetcher.get()) {
            return positions.stream()
                    .sorted(Position.ORDER)
                    .gather(Gatherers.windowFixed(MAX_FETCHED))
                    .flatMap(some -> fetchAt(fetcher, some))
                    .collect(Collectors.toMap(Position::of, summarizer::summarize));
        }
    }

    /** Fetches the complete records, by letter id. Omits those that compaction has removed since the listing. */
    public Map<String, DeadLetter> fetch(RecordFetcher fetcher, List<DeadLetter> summaries) {
        return fetchAt(fetcher, summaries.stream().map(Position::of).toList())
                .collect(Collectors.toMap(DeadLetter::letterId, letter -> letter));
    }

    private Stream<DeadLetter> fetchAt(RecordFetcher fetcher, List<Position> positions) {
        Map<Integer, SortedSet<Long>> offsets = new HashMap<>();
        positions.forEach(each ->
                offsets.computeIfAbsent(each.partition(), _ -> new TreeSet<>()).add(each.offset()));
        return offsets.entrySet().stream()
                .flatMap(partition -> fetcher.fetch(partition.getKey(), partition.getValue()).stream())
                .map(record -> DeadLetter.of(channel, LatestRecord.of(record)));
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

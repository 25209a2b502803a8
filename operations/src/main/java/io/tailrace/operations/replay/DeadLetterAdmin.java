package io.tailrace.operations.replay;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.read.RecordFetcher;
import io.tailrace.operations.CopyGuard;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterCatalog;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import io.tailrace.operations.deadletter.DeadLetterIndex;
import io.tailrace.operations.deadletter.DeadLetterReader;
import io.tailrace.operations.deadletter.PageCursor;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;

/**
 * Lists, replays, skips, discards and expires the dead letters of a namespace. A channel is {@code events}, {@code
 * commands} or a subscription name.
 *
 * <p>The first call for a channel reads its topic into an index without payloads, and later calls read only new
 * records. A channel whose index does not fit the heap is read in full at each call. Retention ({@link #expire}) builds no
 * index, because it shares its heap with handlers.
 *
 * <p>Opens its clients for each call. Thread-safe.
 */
public final class DeadLetterAdmin {

    /** The share of the heap for all indexes. A dead letter takes about 1.2 kB. */
    private static final double INDEX_HEAP_SHARE = 0.4;

    private final TailraceConfig config;
    private final AtomicLong freeIndexBytes;
    private final Map<String, DeadLetterReader> readers = new ConcurrentHashMap<>();
    private final Map<String, DeadLetterCatalog> catalogs = new ConcurrentHashMap<>();

    /** Spares each step of a paced replay the check. */
    private volatile boolean knownAsOriginal;

    public DeadLetterAdmin(TailraceConfig config) {
        this(config, (long) (Runtime.getRuntime().maxMemory() * INDEX_HEAP_SHARE));
    }

    public DeadLetterAdmin(TailraceConfig config, long maxIndexBytes) {
        this.config = config;
        this.freeIndexBytes = new AtomicLong(maxIndexBytes);
    }

    private DeadLetterReader reader(String channel) {
        return readers.computeIfAbsent(
                channel,
                _ -> new DeadLetterReader(
                        config, channel, Optional.of(new DeadLetterIndex(config, channel, freeIndexBytes))));
    }

    /**
     * Returns the selected dead letters, with the rows of each key in order.
     *
     * @throws org.apache.kafka.common.errors.UnknownTopicOrPartitionException if the channel has no dead letter topic
     */
    public List<DeadLetter> list(String channel, DeadLetterFilter filter) {
        List<DeadLetter> summaries = listWithoutPayloads(channel, filter);
        try (RecordFetcher fetcher =
                new RecordFetcher(config.kafka(), config.topicNames().deadLetters(channel))) {
            Map<String, DeadLetter> complete = reader(channel).fetch(fetcher, summaries);
            return summaries.stream()
                    .flatMap(summary -> Stream.ofNullable(complete.get(summary.letterId()))
                            .map(letter -> letter.withKey(summary.key())))
                    .toList();
        }
    }

    /** Whether the channel is a subscription whose topics no part has created yet. One that lacks only some has lost them. */
    public boolean isUnstartedSubscription(String channel) {
        if (channel.equals(Topics.EVENTS) || channel.equals(Topics.COMMANDS)) {
            return false;
        }
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            Topics topics = config.topicNames();
            List<String> own = List.of(topics.deadLetters(channel), topics.retry(channel), topics.redelivery(channel));
            return AdminCalls.describeExisting(admin, own).isEmpty();
        }
    }

    /** Like {@link #list}, but without payloads and stack traces. */
    public List<DeadLetter> listWithoutPayloads(String channel, DeadLetterFilter filter) {
        return reader(channel).listWithoutPayloads(filter);
    }

    /** Groups the selected dead letters, largest group first. */
    public List<Group> groups(String channel, DeadLetterFilter filter) {
        return reader(channel).groups(filter);
    }

    /**
     * Returns all current dead letters for repeated searches, at about 0.4 kB each in addition to the index.
     *
     * @throws OperationFailedException if the index does not fit the heap
     */
    public DeadLetterCatalog catalog(String channel) {
        DeadLetterCatalog previous = catalogs.getOrDefault(channel, DeadLetterCatalog.EMPTY);
        catalogs.remove(channel);
        DeadLetterCatalog current = previous.updatedTo(reader(channel)
                .indexed()
                .orElseThrow(() -> new OperationFailedException(
                        "the dead letters of %s do not fit in memory: raise -Xmx, or use 'tailrace dlq' with a filter"
                                .formatted(channel))));
        catalogs.put(channel, current);
        return current;
    }

    /** Returns the ids of all rows that have a dead letter. */
    public Set<String> rowIds(String channel) {
        return new DeadLetterReader(config, channel).rowIds();
    }

    /**
     * A page of dead letters without payloads.
     *
     * @param next the cursor of the next page; empty on the last page
     */
    public record Page(List<DeadLetter> letters, Optional<String> next) {}

    /**
     * Returns one page of the selected dead letters, in order and without payloads.
     *
     * @param after {@link Page#next} of the previous page, or empty for the first page; stays valid when dead letters
     *     are removed
     * @param size the maximum page size, at least 1
     * @throws IllegalArgumentException if {@code after} is not a valid cursor
     */
    public Page page(String channel, DeadLetterFilter filter, Optional<String> after, int size) {
        if (size < 1) {
            throw new IllegalArgumentException("page size must be at least 1, but is " + size);
        }
        Optional<PageCursor> cursor = after.map(PageCursor::parse);
        List<DeadLetter> selected = listWithoutPayloads(channel, filter);
        List<DeadLetter> rest = cursor.map(last -> last.remainderOf(selected)).orElse(selected);
        return rest.size() <= size
                ? new Page(rest, Optional.empty())
                : new Page(
                        rest.subList(0, size),
                        Optional.of(PageCursor.of(rest.get(size - 1)).encode()));
    }

    /**
     * Removes old dead letters and cancels their rows, as {@link #discard} does. Keeps a dead letter if it stops or may
     * stop its key, if its command is pending, or if its row is in no configured database.
     *
     * @param before both the last failure and the record timestamp must be earlier
     * @throws KafkaException if Kafka fails; batches already committed stay in effect
     * @throws OperationFailedException if the database is unreachable
     */
    public ActionReport expire(String channel, DeadLetterFilter filter, Instant before, OperatorRequest request) {
        return new DeadLetterActions(config, new DeadLetterReader(config, channel), request).expire(filter, before);
    }

    /** Finds a dead letter by row id or letter id. Returns the latest if several share the row id. */
    public Optional<DeadLetter> find(String channel, String rowId) {
        return list(channel, DeadLetterFilter.ofRows(Set.of(rowId))).stream()
                .max(Comparator.comparingLong(DeadLetter::offset));
    }

    /**
     * Delivers the selected dead letters again, with their attempts reset.
     *
     * @throws KafkaException if Kafka fails; batches already committed stay in effect
     * @throws OperationFailedException if the database of the commands is unreachable
     */
    public ActionReport replay(String channel, DeadLetterFilter filter, OperatorRequest request) {
        return replay(channel, filter, request, DeadLetterTransactions.BATCH_ROWS, Replay.Conditions.NONE);
    }

    public ActionReport replay(
            String channel,
            DeadLetterFilter filter,
            OperatorRequest request,
            int batchRows,
            Replay.Conditions conditions) {
        requireOriginal(channel, request);
        if (channel.equals(Topics.COMMANDS)) {
            List<DeadLetter> letters = conditions.select(listWithoutPayloads(channel, filter));
            return CommandDeadLetters.bySource(
                    config, reader(channel), request, letters, (source, own) -> source.replay(own, conditions));
        }
        try (EventReplay replay = new EventReplay(config, reader(channel), request)) {
            return request.dryRun()
                    ? replay.dryRun(filter, conditions)
                    : new DeadLetterTransactions(config, channel, request, batchRows, replay::payloadBytes)
                            .run(() -> replay.read(filter, conditions), replay::planBatch);
        }
    }

    /**
     * Deletes dead letters permanently, and unblocks the keys that they stop.
     *
     * <p>A dead command is cancelled first, so that it cannot be requeued; a pending command keeps its dead letter. A
     * dead inbox row is cancelled afterwards. A dead letter whose row is in no configured database is kept, with {@link
     * Outcome#NOT_FOUND}.
     *
     * @param filter must have criteria; ids without a dead letter are omitted from the report
     * @throws KafkaException if Kafka fails; batches already committed stay in effect
     * @throws OperationFailedException if the database is unreachable
     */
    public ActionReport discard(String channel, DeadLetterFilter filter, OperatorRequest request) {
        requireCriteria(filter, "discard");
        requireOriginal(channel, request);
        return new DeadLetterActions(config, reader(channel), request)
                .discard(filter)
                .ofDiscard();
    }

    /**
     * Lets stopped keys ({@code halt-key}) continue past their dead letters. The dead letters are kept and can be
     * replayed later, out of order.
     *
     * <p>A skip has no effect if the row is no longer the head of its key. The report shows this for commands, the
     * router's log for events. A row in no configured database yields {@link Outcome#NOT_FOUND}.
     *
     * @param filter must have criteria; ids without a dead letter are omitted from the report
     * @throws KafkaException if Kafka fails; batches already committed stay in effect
     * @throws OperationFailedException if the database is unreachable
     */
    public ActionReport skip(String channel, DeadLetterFilter filter, OperatorRequest request) {
        requireCriteria(filter, "skip");
        requireOriginal(channel, request);
        return new DeadLetterActions(config, reader(channel), request).skip(filter);
    }

    /** The router's own dead letters have no row, and can be changed without a database. */
    private void requireOriginal(String channel, OperatorRequest request) {
        if (!knownAsOriginal && !request.dryRun() && !channel.equals(Topics.EVENTS)) {
            CopyGuard.requireOriginal(config);
            knownAsOriginal = true;
        }
    }

    private static void requireCriteria(DeadLetterFilter filter, String action) {
        if (!filter.hasCriteria()) {
            throw new IllegalArgumentException(
                    "name the rows to " + action + ": an empty selection would match all dead letters");
        }
    }

    /**
     * Finds which dead letters, all of one channel, stop their key. The result is incomplete if a database is
     * unreachable.
     */
    public StoppedKeys findStoppedKeys(List<DeadLetter> letters) {
        return new StoppedKeyFinder(config).find(letters);
    }

    /** Deletes all letters of a removed subscription. */
    public ActionReport forget(String channel, OperatorRequest request) {
        return new DeadLetterActions(config, reader(channel), request).forget();
    }
}

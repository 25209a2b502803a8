package io.tailrace.operations.deadletter;

import io.tailrace.broker.CompactedTopic;
import io.tailrace.broker.CompactedTopic.Live;
import io.tailrace.broker.LetterIds;
import io.tailrace.broker.LetterLog;
import io.tailrace.broker.RecordsByOffset;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.deadletter.LetterTransactions.Plan;
import io.tailrace.operations.deadletter.LetterTransactions.Step;
import io.tailrace.operations.deadletter.Replay.Ending;
import io.tailrace.operations.deadletter.Replay.Newer;
import io.tailrace.operations.deadletter.Replay.Order;
import io.tailrace.operations.deadletter.Replay.Outcome;
import io.tailrace.operations.deadletter.Replay.Report;
import io.tailrace.operations.deadletter.Replay.Row;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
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
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;

/**
 * The dead letters of a namespace: what is parked, why, and the way back.
 *
 * <p><b>Events and subscriptions.</b> The live set of the topic ({@link LetterLog}) is the set of dead letters. A replay writes, in one Kafka
 * transaction per batch, the replay records to the retry topic and the tombstones to the dead letter topic. All replays of one
 * topic share one transactional id, and the live set is read only <em>after</em> {@code initTransactions()}: by then the
 * transactions of every operator before have ended and none of them can commit another. So
 * <ul>
 *   <li>killed before a commit: the batch is aborted, its rows are still dead letters, the next run replays them;
 *   <li>killed after a commit: its rows have tombstones, the next run does not see them;
 *   <li>two operators: the second fences the first, whose open batch is aborted, and sees the tombstones of the batches before.
 * </ul>
 *
 * <p>A letter that holds no payload because its row is too large is a claim check: the payload is read from the outbox, within the same
 * transaction, when it fits by now. The row is only read; the letter alone says whether it was replayed.
 *
 * <p><b>Commands.</b> The row is the authority: {@code requeue_command} is the whole act, guarded by the row's status, and the router
 * writes the tombstone when it hears of it through the WAL. Only when nothing is left to requeue is the tombstone written here, like that of
 * an event.
 *
 * <p>Opens a client for each call. Thread-safe.
 */
public final class DeadLetters {

    /** Rows of one transaction: small enough to be over long before its timeout, whatever the payloads. */
    static final int BATCH_ROWS = 500;

    /** Of one pass over a topic; the next pass takes the rest. */
    private static final int MOST_EXPIRED = 50_000;

    /** Longer than the transactions of those who write dead letters may stay open. */
    static final Duration PATIENCE = Duration.ofSeconds(75);

    private static final String SUPERSEDED =
            "its row died again meanwhile, and the newer dead letter stays: replay that one";

    private final TailraceConfig config;
    private final Topics topics;
    private final KafkaConfig kafka;
    private final LetterTransactions transactions;
    private final LettersBySource commands;
    private final Skips skips;
    private final Discards discards;

    public DeadLetters(TailraceConfig config) {
        this.config = config;
        this.topics = config.topicNames();
        this.kafka = Objects.requireNonNull(config.kafka());
        this.transactions = new LetterTransactions(config);
        DeliveryRows deliveries = new DeliveryRows(config);
        this.commands = new LettersBySource(
                config, transactions, rows -> withoutPayloads(Topics.COMMANDS, Selection.ofRows(rows)));
        this.skips = new Skips(config, transactions, commands, deliveries, this::withoutPayloads);
        this.discards = new Discards(config, transactions, commands, deliveries, this::withoutPayloads);
    }

    /**
     * The dead letters of {@code x} that are selected: rows of a key in order.
     *
     * @throws org.apache.kafka.common.errors.UnknownTopicOrPartitionException when {@code x} has no dead letter topic
     */
    public List<DeadLetter> list(String x, Selection selection) {
        return read(x, live -> Optional.of(DeadLetter.of(x, live)).filter(selection::takes))
                .live(DeadLetter::withKey)
                .stream()
                .sorted(DeadLetter.IN_ORDER)
                .limit(selection.limit())
                .toList();
    }

    private <T> LetterLog<T> read(String x, Function<Live, Optional<T>> keep) {
        return LetterLog.read(new CompactedTopic(kafka, topics.deadLetters(x)), x, PATIENCE, keep);
    }

    /**
     * A dead letter without its payload.
     *
     * @param letter has neither payload nor stack
     * @param payloadBytes what the value takes in the topic
     */
    public record Head(DeadLetter letter, int payloadBytes) {

        static Head of(String x, Live live) {
            return new Head(DeadLetter.headOf(x, live), live.value().length());
        }

        Head withKey(String key) {
            return new Head(letter.withKey(key), payloadBytes);
        }
    }

    /** As {@link #list}, without payloads: what it takes in memory does not depend on them. */
    public List<Head> heads(String x, Selection selection) {
        return sorted(
                read(x, live -> Optional.of(Head.of(x, live)).filter(head -> selection.takes(head.letter())))
                        .live(Head::withKey),
                selection);
    }

    private static List<Head> sorted(Collection<Head> heads, Selection selection) {
        return heads.stream()
                .sorted(Comparator.comparing(Head::letter, DeadLetter.IN_ORDER))
                .limit(selection.limit())
                .toList();
    }

    private List<DeadLetter> withoutPayloads(String x, Selection selection) {
        return heads(x, selection).stream().map(Head::letter).toList();
    }

    /** The ids of all rows that have a dead letter. */
    public Set<String> rowIds(String x) {
        return Set.copyOf(read(x, live -> Optional.of(true)).live((any, key) -> LetterIds.rowId(key)));
    }

    /**
     * A page of {@link #heads}.
     *
     * @param next where the next one begins; empty when this is the last
     */
    public record Page(List<Head> heads, Optional<String> next) {}

    /**
     * Some of the dead letters that are selected, in order and without payloads.
     *
     * @param after {@link Page#next} of the page before, also when the letter at its end has gone since; empty for the first
     * @param size at most so many, 1 or more
     * @throws IllegalArgumentException when {@code after} is of no page
     */
    public Page page(String x, Selection selection, Optional<String> after, int size) {
        return PageMark.page(heads(x, selection), after.map(PageMark::parse), size);
    }

    /**
     * Takes letters away whose time is over, each as {@link #discard} would: a command that is dead is cancelled first, a delivery after
     * that. A letter at which a key stops, or may stop as far as can be seen, stays, and so does one whose row is pending, or in none of these
     * databases.
     *
     * @param before failed last, and written, before that
     * @throws KafkaException when Kafka cannot be reached or refuses; batches committed before it are done
     * @throws OperationFailed when the database of the commands cannot be reached
     */
    public Report expire(String x, Selection selection, Instant before, Order order) {
        return discards.expire(
                x, rows -> expired(x, rows.isEmpty() ? selection : Selection.ofRows(rows), before), order);
    }

    private List<DeadLetter> expired(String x, Selection selection, Instant before) {
        // The limit applies after the read: letters that were removed stay in the topic until it is compacted.
        Predicate<DeadLetter> isOld =
                letter -> selection.takes(letter) && letter.lastMomentMs() < before.toEpochMilli();
        Set<String> ids = read(
                        x,
                        live -> Optional.of(DeadLetter.of(x, live))
                                .filter(isOld)
                                .map(DeadLetter::letterId))
                .live((id, key) -> id)
                .stream()
                .limit(MOST_EXPIRED)
                .collect(Collectors.toSet());
        return ids.isEmpty()
                ? List.of()
                : withoutPayloads(x, Selection.ofRows(ids)).stream()
                        .filter(isOld)
                        .toList();
    }

    /** One dead letter, by row id or letter id; the last one written if several share the row id. */
    public Optional<DeadLetter> find(String x, String rowId) {
        return list(x, Selection.ofRows(Set.of(rowId))).stream().max(Comparator.comparing(DeadLetter::offset));
    }

    /**
     * Brings the selected rows back, each with a full new budget.
     *
     * @throws KafkaException when Kafka cannot be reached or refuses; batches committed before it are done
     * @throws OperationFailed when the database of the commands cannot be reached
     */
    public Report replay(String x, Selection selection, Order order) {
        return replay(x, selection, order, BATCH_ROWS);
    }

    Report replay(String x, Selection selection, Order order, int batchRows) {
        if (x.equals(Topics.COMMANDS)) {
            List<DeadLetter> letters = withoutPayloads(x, selection);
            return order.dryRun() ? commands.dryRun(letters, order) : commands.replay(letters, order, batchRows);
        }
        try (ClaimChecks checks = new ClaimChecks(config);
                RecordsByOffset records = new RecordsByOffset(kafka, topics.deadLetters(x))) {
            return replay(x, selection, order, batchRows, checks, records);
        }
    }

    private Report replay(
            String x, Selection selection, Order order, int batchRows, ClaimChecks checks, RecordsByOffset letters) {
        Looked looked = new Looked(new HashMap<>(), new HashMap<>());
        if (order.dryRun()) {
            List<Row> rows = checks.look(live(x, selection, looked)).stream()
                    .map(letter -> judged(letter, checks, order, looked.newerThan(letter)))
                    .toList();
            return new Report(order, rows, 0, Ending.COMPLETE);
        }
        ReplayRecords records = new ReplayRecords(config, order);
        return transactions.run(x, order, batchRows, () -> checks.look(live(x, selection, looked)), new Plan() {
            @Override
            public List<Step> of(List<DeadLetter> batch) {
                Map<String, DeadLetter> whole = whole(x, batch, letters);
                return batch.stream()
                        .map(head -> Optional.ofNullable(whole.get(head.letterId()))
                                .map(letter -> letter.withKey(head.key()))
                                .map(letter -> step(
                                        letter,
                                        checks,
                                        records,
                                        judged(letter, checks, order, looked.newerThan(letter))))
                                .orElseGet(
                                        () -> new Step(new Row(head, Outcome.PAYLOAD_OMITTED, SUPERSEDED), List.of())))
                        .toList();
            }

            @Override
            public long weight(DeadLetter letter) {
                return checks.weight(letter) + looked.payloadBytes().getOrDefault(letter.key(), 0);
            }
        });
    }

    /**
     * Takes letters away for good. A command that is dead is cancelled first, so that nothing can requeue it any more; one that is pending
     * keeps its letter. A delivery that is dead is cancelled when its letter has gone. If a key stops at the row, it goes on. A letter whose row is
     * in no database of the configuration stays: {@link Outcome#NOT_FOUND}.
     *
     * @param selection names rows; those that have no letter are not in the report
     * @throws KafkaException when Kafka cannot be reached or refuses; batches committed before it are done
     * @throws OperationFailed when the database of the rows cannot be reached
     */
    public Report discard(String x, Selection selection, Order order) {
        return discards.discard(x, naming(selection, "discard"), order);
    }

    /** The same of these rows. */
    public Report discard(String x, Set<String> rowIds, Order order) {
        return discard(x, Selection.ofRows(rowIds), order);
    }

    /**
     * Lets keys go on that stop at a dead letter ({@code halt-key}). The letters stay, and can be replayed later, behind what has gone on.
     * If a row is no more the head of its key by then, nothing happens: its table says so of a command, the router's log of any other. Nothing
     * is written either about a row that is in no database of the configuration: {@link Outcome#NOT_FOUND}.
     *
     * @param selection names rows; those that have no letter are not in the report
     * @throws KafkaException when Kafka cannot be reached or refuses; batches committed before it are done
     * @throws OperationFailed when the database of the rows cannot be reached
     */
    public Report skip(String x, Selection selection, Order order) {
        return skips.skip(x, naming(selection, "skip"), order);
    }

    /** The same of these rows. */
    public Report skip(String x, Set<String> rowIds, Order order) {
        return skip(x, Selection.ofRows(rowIds), order);
    }

    /** {@link #skip(String, Set, Order)} of events. */
    public Report skip(Set<String> rowIds, Order order) {
        return skip(Topics.EVENTS, rowIds, order);
    }

    private static Selection naming(Selection selection, String act) {
        if (selection.rowIds().isEmpty()) {
            throw new IllegalArgumentException("name the rows to " + act + ": none would select all");
        }
        return selection;
    }

    /** Those of these letters, all of one {@code x}, at which a key stops. While a database cannot be reached, it is not complete. */
    public Halts halts(List<DeadLetter> letters) {
        return new HaltedKeys(config).look(letters);
    }

    /** These letters with payload and stack, by letter id; without those that have a newer one meanwhile. */
    private static Map<String, DeadLetter> whole(String x, List<DeadLetter> heads, RecordsByOffset letters) {
        Map<Integer, SortedSet<Long>> offsets = new HashMap<>();
        heads.forEach(head -> offsets.computeIfAbsent(head.partition(), partition -> new TreeSet<>())
                .add(head.offset()));
        return offsets.entrySet().stream()
                .flatMap(partition -> letters.at(partition.getKey(), partition.getValue()).stream())
                .map(record -> DeadLetter.of(x, Live.of(record)))
                .collect(Collectors.toMap(DeadLetter::letterId, letter -> letter));
    }

    /**
     * What was looked up of the letters that are meant, by {@link DeadLetter#key()}.
     *
     * @param newer rows of its key that went before it
     * @param payloadBytes what its payload takes
     */
    private record Looked(Map<String, Newer> newer, Map<String, Integer> payloadBytes) {

        Newer newerThan(DeadLetter letter) {
            return newer.getOrDefault(letter.key(), Newer.NONE);
        }
    }

    /** The letters that are meant, without payloads, and of each its size and how many newer rows went before it. */
    private List<DeadLetter> live(String x, Selection selection, Looked looked) {
        // Of letters that are not selected only the id is kept.
        record Kept(String id, Optional<Head> head) {}
        LetterLog<Kept> all = read(x, live -> {
            Head head = Head.of(x, live);
            return Optional.of(new Kept(
                    head.letter().letterId(), Optional.of(head).filter(any -> selection.takes(head.letter()))));
        });
        List<Optional<Head>> selected = all.live((kept, key) -> kept.head().map(head -> head.withKey(key)));
        List<Head> heads = sorted(selected.stream().flatMap(Optional::stream).toList(), selection);
        List<DeadLetter> meant = heads.stream().map(Head::letter).toList();
        looked.payloadBytes().clear();
        heads.forEach(head -> looked.payloadBytes().put(head.letter().key(), head.payloadBytes()));
        looked.newer().clear();
        looked.newer().putAll(new NewerRows(config).look(meant, Set.copyOf(all.live((kept, key) -> kept.id()))));
        // What a subscription has handled since stands in its inbox, which is not looked at.
        meant.stream()
                .filter(letter ->
                        letter.isOfSubscription() && letter.orderingKey().isPresent())
                .forEach(letter -> looked.newer().put(letter.key(), new Newer(0, false)));
        return meant;
    }

    private static Row judged(DeadLetter letter, ClaimChecks checks, Order order, Newer newer) {
        return judged(letter, checks).judgedBy(newer, order);
    }

    private static Row judged(DeadLetter letter, ClaimChecks checks) {
        if (letter.isMalformedRow()) {
            return Row.malformed(letter);
        }
        return letter.needsItsRow() ? checks.judged(letter) : new Row(letter, Outcome.WOULD_REPLAY);
    }

    private static Step step(DeadLetter letter, ClaimChecks checks, ReplayRecords records, Row row) {
        if (row.outcome() != Outcome.WOULD_REPLAY) {
            return new Step(row, List.of());
        }
        Optional<DeadLetter> whole = letter.needsItsRow() ? checks.redeemed(letter) : Optional.of(letter);
        return whole.map(each -> new Step(new Row(letter, Outcome.REPLAYED, "", row.newer()), records.of(each)))
                .orElseGet(() -> new Step(
                        new Row(
                                letter,
                                Outcome.PAYLOAD_OMITTED,
                                "its row changed while it was looked at, or has headers that cannot be read"),
                        List.of()));
    }

    /** Deletes all letters of a removed subscription. */
    public Report forget(String x, Order order) {
        return discards.forget(x, order);
    }
}

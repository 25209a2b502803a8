package io.tailrace.operations.deadletter;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.deadletter.Replay.Order;
import io.tailrace.operations.deadletter.Replay.Outcome;
import io.tailrace.operations.deadletter.Replay.Report;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.KafkaException;

/**
 * Lists, replays, skips, discards and expires the dead letters of a namespace. A channel is {@code events}, {@code
 * commands} or a subscription name.
 *
 * <p>Opens its clients for each call. Thread-safe.
 */
public final class DeadLetters {

    private final TailraceConfig config;

    public DeadLetters(TailraceConfig config) {
        this.config = config;
    }

    /**
     * Returns the selected dead letters, with the rows of each key in order.
     *
     * @throws org.apache.kafka.common.errors.UnknownTopicOrPartitionException if the channel has no dead letter topic
     */
    public List<DeadLetter> list(String x, Selection selection) {
        return new LetterTopic(config, x).list(selection);
    }

    /** Returns the ids of all rows that have a dead letter. */
    public Set<String> rowIds(String x) {
        return new LetterTopic(config, x).rowIds();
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
    public Page page(String x, Selection selection, Optional<String> after, int size) {
        if (size < 1) {
            throw new IllegalArgumentException("page size must be at least 1, but is " + size);
        }
        Optional<PageMark> mark = after.map(PageMark::parse);
        List<DeadLetter> rest = new ArrayList<>(new LetterTopic(config, x).withoutPayloads(selection));
        rest.removeIf(letter -> mark.isPresent() && !mark.get().isBefore(letter));
        return rest.size() <= size
                ? new Page(rest, Optional.empty())
                : new Page(
                        rest.subList(0, size),
                        Optional.of(PageMark.of(rest.get(size - 1)).text()));
    }

    /**
     * Removes old dead letters and cancels their rows, as {@link #discard} does. Keeps a dead letter if it stops or may
     * stop its key, if its command is pending, or if its row is in no configured database.
     *
     * @param before both the last failure and the record timestamp must be earlier
     * @throws KafkaException if Kafka fails; batches already committed stay in effect
     * @throws OperationFailed if the database is unreachable
     */
    public Report expire(String x, Selection selection, Instant before, Order order) {
        return new LetterActions(config, x, order).expire(selection, before);
    }

    /** Finds a dead letter by row id or letter id. Returns the latest if several share the row id. */
    public Optional<DeadLetter> find(String x, String rowId) {
        return list(x, Selection.ofRows(Set.of(rowId))).stream().max(Comparator.comparing(DeadLetter::offset));
    }

    /**
     * Delivers the selected dead letters again, with their attempts reset.
     *
     * @throws KafkaException if Kafka fails; batches already committed stay in effect
     * @throws OperationFailed if the database of the commands is unreachable
     */
    public Report replay(String x, Selection selection, Order order) {
        return replay(x, selection, order, LetterTransactions.BATCH_ROWS);
    }

    Report replay(String x, Selection selection, Order order, int batchRows) {
        if (x.equals(Topics.COMMANDS)) {
            List<DeadLetter> letters = new LetterTopic(config, x).withoutPayloads(selection);
            return CommandLetters.bySource(config, order, letters, CommandLetters::replay);
        }
        try (EventReplay replay = new EventReplay(config, x, order)) {
            return replay.run(selection, batchRows);
        }
    }

    /**
     * Deletes dead letters permanently, and unblocks the keys that they stop.
     *
     * <p>A dead command is cancelled first, so that it cannot be requeued; a pending command keeps its dead letter. A
     * dead inbox row is cancelled afterwards. A dead letter whose row is in no configured database is kept, with {@link
     * Outcome#NOT_FOUND}.
     *
     * @param selection must contain ids; ids without a dead letter are omitted from the report
     * @throws KafkaException if Kafka fails; batches already committed stay in effect
     * @throws OperationFailed if the database is unreachable
     */
    public Report discard(String x, Selection selection, Order order) {
        return new LetterActions(config, x, order).discard(naming(selection, "discard"));
    }

    public Report discard(String x, Set<String> rowIds, Order order) {
        return discard(x, Selection.ofRows(rowIds), order);
    }

    /**
     * Lets stopped keys ({@code halt-key}) continue past their dead letters. The dead letters are kept and can be
     * replayed later, out of order.
     *
     * <p>A skip has no effect if the row is no longer the head of its key. The report shows this for commands, the
     * router's log for events. A row in no configured database yields {@link Outcome#NOT_FOUND}.
     *
     * @param selection must contain ids; ids without a dead letter are omitted from the report
     * @throws KafkaException if Kafka fails; batches already committed stay in effect
     * @throws OperationFailed if the database is unreachable
     */
    public Report skip(String x, Selection selection, Order order) {
        return new LetterActions(config, x, order).skip(naming(selection, "skip"));
    }

    public Report skip(String x, Set<String> rowIds, Order order) {
        return skip(x, Selection.ofRows(rowIds), order);
    }

    private static Selection naming(Selection selection, String act) {
        if (selection.rowIds().isEmpty()) {
            throw new IllegalArgumentException(
                    "name the rows to " + act + ": an empty selection would match all dead letters");
        }
        return selection;
    }

    /**
     * Finds which dead letters, all of one channel, stop their key. The result is incomplete if a database is
     * unreachable.
     */
    public Halts halts(List<DeadLetter> letters) {
        return new HaltedKeys(config).look(letters);
    }

    /** Deletes all letters of a removed subscription. */
    public Report forget(String x, Order order) {
        return new LetterActions(config, x, order).forget();
    }
}

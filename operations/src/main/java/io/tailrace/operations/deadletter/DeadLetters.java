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
 * The dead letters of a namespace: what is parked, why, and the way back.
 *
 * <p>Opens a client for each call. Thread-safe.
 */
public final class DeadLetters {

    private final TailraceConfig config;

    public DeadLetters(TailraceConfig config) {
        this.config = config;
    }

    /**
     * The dead letters of {@code x} that are selected: rows of a key in order.
     *
     * @throws org.apache.kafka.common.errors.UnknownTopicOrPartitionException when {@code x} has no dead letter topic
     */
    public List<DeadLetter> list(String x, Selection selection) {
        return new LetterTopic(config, x).list(selection);
    }

    /** The ids of all rows that have a dead letter. */
    public Set<String> rowIds(String x) {
        return new LetterTopic(config, x).rowIds();
    }

    /**
     * A page of letters without payloads.
     *
     * @param next where the next one begins; empty when this is the last
     */
    public record Page(List<DeadLetter> letters, Optional<String> next) {}

    /**
     * Some of the dead letters that are selected, in order and without payloads.
     *
     * @param after {@link Page#next} of the page before, also when the letter at its end has gone since; empty for the first
     * @param size at most so many, 1 or more
     * @throws IllegalArgumentException when {@code after} is of no page
     */
    public Page page(String x, Selection selection, Optional<String> after, int size) {
        if (size < 1) {
            throw new IllegalArgumentException("a page has 1 letter or more, not " + size);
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
     * Takes letters away whose time is over, each as {@link #discard} would: a command that is dead is cancelled first, a delivery after
     * that. A letter at which a key stops, or may stop as far as can be seen, stays, and so does one whose row is pending, or in none of these
     * databases.
     *
     * @param before failed last, and written, before that
     * @throws KafkaException when Kafka cannot be reached or refuses; batches committed before it are done
     * @throws OperationFailed when the database of the commands cannot be reached
     */
    public Report expire(String x, Selection selection, Instant before, Order order) {
        return new LetterActions(config, x, order).expire(selection, before);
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
     * Takes letters away for good. A command that is dead is cancelled first, so that nothing can requeue it any more; one that is pending
     * keeps its letter. A delivery that is dead is cancelled when its letter has gone. If a key stops at the row, it goes on. A letter whose row is
     * in no database of the configuration stays: {@link Outcome#NOT_FOUND}.
     *
     * @param selection names rows; those that have no letter are not in the report
     * @throws KafkaException when Kafka cannot be reached or refuses; batches committed before it are done
     * @throws OperationFailed when the database of the rows cannot be reached
     */
    public Report discard(String x, Selection selection, Order order) {
        return new LetterActions(config, x, order).discard(naming(selection, "discard"));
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
        return new LetterActions(config, x, order).skip(naming(selection, "skip"));
    }

    /** The same of these rows. */
    public Report skip(String x, Set<String> rowIds, Order order) {
        return skip(x, Selection.ofRows(rowIds), order);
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

    /** Deletes all letters of a removed subscription. */
    public Report forget(String x, Order order) {
        return new LetterActions(config, x, order).forget();
    }
}

package io.tailrace.operations.deadletter;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.Sender;
import io.tailrace.operations.command.Commands;
import io.tailrace.operations.deadletter.LetterTransactions.Step;
import io.tailrace.operations.deadletter.Replay.Ending;
import io.tailrace.operations.deadletter.Replay.Newer;
import io.tailrace.operations.deadletter.Replay.Order;
import io.tailrace.operations.deadletter.Replay.Outcome;
import io.tailrace.operations.deadletter.Replay.Report;
import io.tailrace.operations.deadletter.Replay.Row;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;

/**
 * Replays, skips and discards the dead letters of commands in one source. The command's row determines the outcome, not
 * the dead letter. A dry run only reads the rows; a replay then calls {@code requeue_command}, which locks the row and
 * checks it again.
 *
 * <p>A deleted, completed or cancelled row never runs again, so the router would never remove its dead letter. This
 * class writes that tombstone. It never does so for a pending row: the row may fail again, and the tombstone would
 * remove the new dead letter.
 */
final class CommandLetters {

    private final CommandRows rows;
    private final Commands commands;
    private final TailraceConfig config;
    private final Order order;
    private final ReplayRecords records;
    private final Function<Selection, List<DeadLetter>> live;

    /** @param config restricted to one source */
    CommandLetters(TailraceConfig config, Order order, Function<Selection, List<DeadLetter>> live) {
        this.rows = new CommandRows(config.source());
        this.commands = new Commands(config.source());
        this.config = config;
        this.order = order;
        this.records = new ReplayRecords(config, order);
        this.live = live;
    }

    /**
     * Applies an action to the dead letters of each source in turn. Stops at a failure, or when fenced by another
     * operator.
     */
    static Report bySource(
            TailraceConfig config,
            Order order,
            List<DeadLetter> letters,
            BiFunction<CommandLetters, List<DeadLetter>, Report> work) {
        LetterTopic topic = new LetterTopic(config, Topics.COMMANDS);
        Map<String, CommandLetters> sources = new HashMap<>();
        config.eachSource()
                .forEach(one -> sources.put(one.ceSource(), new CommandLetters(one, order, topic::withoutPayloads)));
        // A single source takes every letter, because its database may have been renamed.
        Function<DeadLetter, String> sourceOf = letter -> sources.size() == 1 ? config.ceSource() : letter.source();
        var groups = letters.stream().collect(Collectors.groupingBy(sourceOf, TreeMap::new, Collectors.toList()));
        List<Row> done = new ArrayList<>();
        int remaining = letters.size();
        try {
            for (List<DeadLetter> own : groups.values()) {
                CommandLetters source = sources.get(sourceOf.apply(own.get(0)));
                Report report = source == null
                        ? Report.complete(order, own.stream().map(Row::foreign).toList())
                        : work.apply(source, own);
                done.addAll(report.rows());
                remaining -= own.size() - report.remaining();
                if (report.ending() != Ending.COMPLETE) {
                    return new Report(order, done, remaining, report.ending(), report.because());
                }
            }
            return new Report(order, done, remaining, Ending.COMPLETE);
        } catch (KafkaException | OperationFailed failed) {
            return Report.failed(order, done, remaining, failed);
        }
    }

    Report replay(List<DeadLetter> letters) {
        if (order.dryRun()) {
            return Report.complete(order, counted(judged(letters)));
        }
        Map<String, Row> outcomes = new LinkedHashMap<>();
        try (Sender notes = new Sender(config)) {
            for (int from = 0; from < letters.size(); from += LetterTransactions.BATCH_ROWS) {
                int to = Math.min(letters.size(), from + LetterTransactions.BATCH_ROWS);
                List<Row> judged = counted(judged(letters.subList(from, to)));
                // Write the audit records first, so that a crash cannot leave an unaudited requeue.
                notes.write(toRequeue(judged).map(records::requeue).toList());
                judged.forEach(row -> outcomes.put(row.letter().letterId(), requeued(row)));
            }
            return cleared(outcomes);
        } catch (KafkaException | OperationFailed failed) {
            List<Row> done = settled(outcomes);
            return Report.failed(order, done, letters.size() - done.size(), failed);
        }
    }

    /** Removes the dead letters whose rows can no longer run. */
    private Report cleared(Map<String, Row> outcomes) {
        List<DeadLetter> toClear = outcomes.values().stream()
                .filter(row -> row.outcome() == Outcome.WOULD_CLEAR)
                .map(Row::letter)
                .toList();
        if (toClear.isEmpty()) {
            return new Report(order, List.copyOf(outcomes.values()), 0, Ending.COMPLETE);
        }
        Report cleared = change(toClear, this::step);
        cleared.rows().forEach(row -> outcomes.put(row.letter().letterId(), row));
        if (cleared.ending() == Ending.COMPLETE) {
            // Another operator removed the remaining dead letters before they were read again.
            outcomes.replaceAll((id, row) -> row.outcome() == Outcome.WOULD_CLEAR ? row.as(Outcome.CLEARED) : row);
        }
        List<Row> done = settled(outcomes);
        return new Report(order, done, outcomes.size() - done.size(), cleared.ending(), cleared.because());
    }

    private static List<Row> settled(Map<String, Row> outcomes) {
        return outcomes.values().stream()
                .filter(row -> row.outcome() != Outcome.WOULD_CLEAR)
                .toList();
    }

    /**
     * Cancels dead rows and removes their dead letters.
     *
     * @param releasesKeys if false, a row that stops its key is kept, with its dead letter
     */
    Report discard(List<DeadLetter> letters, boolean releasesKeys) {
        if (order.dryRun()) {
            return Report.complete(
                    order,
                    judged(letters).stream().map(CommandLetters::toGiveUp).toList());
        }
        return change(letters, judged -> {
            Row row = givenUp(judged, releasesKeys);
            return row.outcome() == Outcome.RUNNING ? new Step(row) : step(row);
        });
    }

    /** Reads letters and rows again after other operators are fenced. */
    private Report change(List<DeadLetter> letters, Function<Row, Step> step) {
        return new LetterTransactions(config, Topics.COMMANDS, order)
                .run(
                        () -> live.apply(Selection.of(letters)),
                        batch -> judged(batch).stream().map(step).toList());
    }

    private static Row toGiveUp(Row judged) {
        if (judged.letter().isOrder()) {
            return clearable(judged.letter(), "a control record, not a row");
        }
        return isDead(judged) && judged.outcome() != Outcome.RUNNING
                ? clearable(judged.letter(), "row dead, it is cancelled first")
                : judged;
    }

    private static boolean isDead(Row judged) {
        return !judged.letter().isOrder() && (mayBeRequeued(judged) || judged.outcome() == Outcome.MALFORMED);
    }

    /**
     * Cancels the row before its dead letter is removed. After a crash in between, the next run removes the dead
     * letter. The reverse order would leave a dead row that no listing of dead letters shows.
     */
    private Row givenUp(Row judged, boolean releasesKey) {
        if (!isDead(judged)) {
            return toGiveUp(judged);
        }
        return switch (commands.giveUp(judged.letter().uuid().orElseThrow(), releasesKey)) {
            case OK -> clearable(judged.letter(), "row dead, cancelled");
            case RUNNING -> new Row(judged.letter(), Outcome.RUNNING);
            // The row has changed since it was read.
            default -> judged(List.of(judged.letter())).get(0);
        };
    }

    /** Calls {@code skip_command}, which unblocks the key and notifies the router. */
    Report skip(List<DeadLetter> letters) {
        List<Row> done = new ArrayList<>();
        try (Sender notes = new Sender(config)) {

            // Write the audit records first, as for a requeue.
            notes.write(letters.stream().map(records::skipNote).toList());
            letters.forEach(letter -> done.add(skipped(letter)));
            return new Report(order, done, 0, Ending.COMPLETE);
        } catch (KafkaException | OperationFailed failed) {
            return Report.failed(order, done, letters.size() - done.size(), failed);
        }
    }

    private Row skipped(DeadLetter letter) {
        return switch (letter.uuid().map(commands::skip).orElse(Commands.Answer.NOT_FOUND)) {
            case OK -> new Row(letter, Outcome.SKIPPED);
            case RUNNING -> new Row(letter, Outcome.RUNNING);
            case NOT_FOUND -> new Row(letter, Outcome.NOT_FOUND);
            case NOT_DEAD, NOT_PENDING, DUPLICATE -> new Row(letter, Outcome.NOT_DEAD);
            case NOT_HALTED -> new Row(letter, Outcome.NOT_HALTED, "the row has no ordering key");
            case NOT_HEAD -> new Row(letter, Outcome.NOT_HALTED, "the key has an earlier row");
        };
    }

    /** Adds the number of newer completed rows of each key. A strict replay refuses rows that would run out of order. */
    private List<Row> counted(List<Row> judged) {
        Map<UUID, Newer> newer = rows.newer(toRequeue(judged));
        return judged.stream()
                .map(row -> mayBeRequeued(row)
                        ? row.judgedBy(row.letter().uuid().map(newer::get).orElse(Newer.NONE), order)
                        : row)
                .toList();
    }

    private static Stream<DeadLetter> toRequeue(List<Row> judged) {
        return judged.stream().filter(CommandLetters::mayBeRequeued).map(Row::letter);
    }

    private Row requeued(Row judged) {
        if (!mayBeRequeued(judged)) {
            return judged;
        }
        return switch (commands.requeue(judged.letter().uuid().orElseThrow())) {
            case OK -> judged.as(Outcome.REPLAYED);
            case RUNNING -> judged.as(Outcome.RUNNING);
            case DUPLICATE -> judged.as(Outcome.DUPLICATE);
            // The row has changed since it was read.
            default -> settled(judged(List.of(judged.letter())).get(0));
        };
    }

    private static boolean mayBeRequeued(Row judged) {
        return switch (judged.outcome()) {
            case WOULD_REPLAY, RUNNING, DUPLICATE -> true;
            default -> false;
        };
    }

    /** Reports a row as changed if it became replayable after the requeue step. The next replay picks it up. */
    private static Row settled(Row judged) {
        return mayBeRequeued(judged) ? new Row(judged.letter(), Outcome.NOT_DEAD) : judged;
    }

    private Step step(Row judged) {
        return judged.outcome() == Outcome.WOULD_CLEAR
                ? new Step(judged.as(Outcome.CLEARED), records.clear(judged.letter(), judged.because()))
                : new Step(settled(judged));
    }

    private List<Row> judged(List<DeadLetter> letters) {
        Map<UUID, Standing> standings = rows.standings(letters);
        return letters.stream()
                .map(letter -> judged(letter, letter.uuid().map(standings::get).orElse(Standing.GONE)))
                .toList();
    }

    private Row judged(DeadLetter letter, Standing standing) {
        if (letter.isOrder()) {
            return Row.malformed(letter);
        }
        return switch (standing) {
            // A missing row proves nothing if the dead letter comes from another database.
            case GONE ->
                letter.source().equals(config.ceSource())
                        ? clearable(letter, "row gone")
                        : new Row(letter, Outcome.NOT_FOUND);
            case COMPLETED -> clearable(letter, "row completed");
            case CANCELLED -> clearable(letter, "row cancelled");
            case PENDING -> new Row(letter, Outcome.ALREADY_REQUEUED);
            case DEAD -> requeuable(letter, Outcome.WOULD_REPLAY);
            case DEAD_AND_TAKEN -> requeuable(letter, Outcome.RUNNING);
            case DEAD_AND_FOLLOWED -> requeuable(letter, Outcome.DUPLICATE);
        };
    }

    private static Row requeuable(DeadLetter letter, Outcome outcome) {
        return letter.isMalformedRow() ? Row.malformed(letter) : new Row(letter, outcome);
    }

    private static Row clearable(DeadLetter letter, String because) {
        return new Row(letter, Outcome.WOULD_CLEAR, because);
    }
}

package io.tailrace.operations.replay;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.SyncProducer;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterReader;
import io.tailrace.operations.replay.DeadCommandReader.RowStatus;
import io.tailrace.operations.replay.DeadLetterTransactions.PlannedWrite;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.Completion;
import io.tailrace.operations.replay.Replay.LetterResult;
import io.tailrace.operations.replay.Replay.NewerCount;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.operations.work.RowActions;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Replays, skips and discards the dead letters of commands in one source. The command's row determines the outcome, not
 * the dead letter. A dry run only reads the rows; a replay then calls {@code requeue_command}, which locks the row and
 * checks it again.
 *
 * <p>A deleted, completed or cancelled row never runs again, so the router would never remove its dead letter. This
 * class writes that tombstone. It never does so for a pending row: the row may fail again, and the tombstone would
 * remove the new dead letter.
 */
final class CommandDeadLetters {

    /** Compares under the row lock. Returns no row if the command is locked. */
    private static final String REQUEUE_IF_UNCHANGED = """
            SELECT CASE WHEN c.failure = ? THEN %s(c.id) ELSE 'NOT_DEAD' END
            FROM (SELECT id, %s AS failure FROM %s WHERE id = ? FOR UPDATE SKIP LOCKED) c""";

    private final DeadCommandReader rows;
    private final OverlookedCommands overlooked;
    private final TailraceConfig config;
    private final OperatorRequest request;
    private final DeadLetterActionRecords records;
    private final Function<DeadLetterFilter, List<DeadLetter>> letterReader;

    /** @param config restricted to one source */
    CommandDeadLetters(
            TailraceConfig config, OperatorRequest request, Function<DeadLetterFilter, List<DeadLetter>> letterReader) {
        this.rows = new DeadCommandReader(config.source());
        this.overlooked = new OverlookedCommands(config.source());
        this.config = config;
        this.request = request;
        this.records = new DeadLetterActionRecords(config, request);
        this.letterReader = letterReader;
    }

    /**
     * Applies an action to the dead letters of each source in turn. Stops at a failure, or when fenced by another
     * operator.
     */
    static ActionReport bySource(
            TailraceConfig config,
            DeadLetterReader topic,
            OperatorRequest request,
            List<DeadLetter> letters,
            BiFunction<CommandDeadLetters, List<DeadLetter>, ActionReport> action) {
        Map<String, CommandDeadLetters> sources = new HashMap<>();
        config.eachSource()
                .forEach(sourceConfig -> sources.put(
                        sourceConfig.ceSource(),
                        new CommandDeadLetters(sourceConfig, request, topic::listWithoutPayloads)));
        // A single source takes every letter, because its database may have been renamed.
        Function<DeadLetter, String> sourceOf = letter -> sources.size() == 1 ? config.ceSource() : letter.source();
        var groups = letters.stream().collect(Collectors.groupingBy(sourceOf, TreeMap::new, Collectors.toList()));
        List<LetterResult> done = new ArrayList<>();
        int remaining = letters.size();
        try {
            for (List<DeadLetter> sourceLetters : groups.values()) {
                CommandDeadLetters source = sources.get(sourceOf.apply(sourceLetters.getFirst()));
                ActionReport report = source == null
                        ? ActionReport.complete(
                                request,
                                sourceLetters.stream()
                                        .map(LetterResult::unknownSource)
                                        .toList())
                        : action.apply(source, sourceLetters);
                done.addAll(report.rows());
                remaining -= sourceLetters.size() - report.remaining();
                if (report.completion() != Completion.COMPLETE) {
                    return new ActionReport(request, done, remaining, report.completion(), report.because());
                }
            }
            return new ActionReport(request, done, remaining, Completion.COMPLETE);
        } catch (KafkaException | OperationFailedException e) {
            return ActionReport.failed(request, done, remaining, e);
        }
    }

    ActionReport replay(List<DeadLetter> letters, Replay.Conditions conditions) {
        // A count scans the table, so all batches share one. A strict replay acts on its counts, and needs fresh ones.
        Map<UUID, NewerCount> shared =
                conditions.countsNewer() && !request.strict() ? rows.countNewer(letters.stream()) : Map.of();
        Function<List<DeadLetter>, List<LetterResult>> plan = batch -> {
            List<LetterResult> evaluated = overlooked.plan(evaluate(batch));
            return conditions.countsNewer()
                    ? withNewer(evaluated, request.strict() ? rows.countNewer(toRequeue(evaluated)) : shared)
                    : evaluated;
        };
        if (request.dryRun()) {
            return ActionReport.complete(request, plan.apply(letters));
        }
        Map<String, LetterResult> outcomes = new LinkedHashMap<>();
        Set<String> lockedKeys = new HashSet<>();
        try (SyncProducer auditProducer = new SyncProducer(config)) {
            for (List<DeadLetter> batch : letters.stream()
                    .gather(Gatherers.windowFixed(DeadLetterTransactions.BATCH_ROWS))
                    .toList()) {
                List<LetterResult> evaluated = plan.apply(batch);
                // Write the audit records first, so that a crash cannot leave an unaudited requeue.
                auditProducer.write(
                        toRequeue(evaluated).map(records::requeueAudit).toList());
                new OperatorDatabase(config.source()).call("requeue_command", connection -> {
                    for (LetterResult row : evaluated) {
                        String id = row.letter().letterId();
                        Optional<String> key = row.letter().orderingKey();
                        LetterResult result = row.outcome() == Outcome.WOULD_REPLAY
                                        && key.filter(lockedKeys::contains).isPresent()
                                ? new LetterResult(
                                        row.letter(), Outcome.RUNNING, "an earlier command of its key is locked")
                                : requeue(connection, row, conditions.failures().get(id));
                        if (result.outcome() == Outcome.RUNNING) {
                            key.ifPresent(lockedKeys::add);
                        }
                        outcomes.put(id, result);
                    }
                    return outcomes;
                });
            }
            return clearFinished(outcomes);
        } catch (KafkaException | OperationFailedException e) {
            List<LetterResult> done = finish(outcomes);
            return ActionReport.failed(request, done, letters.size() - done.size(), e);
        }
    }

    /** Removes the dead letters whose rows can no longer run. */
    private ActionReport clearFinished(Map<String, LetterResult> outcomes) {
        List<DeadLetter> toClear = outcomes.values().stream()
                .filter(row -> row.outcome() == Outcome.WOULD_CLEAR)
                .map(LetterResult::letter)
                .toList();
        if (toClear.isEmpty()) {
            return new ActionReport(request, List.copyOf(outcomes.values()), 0, Completion.COMPLETE);
        }
        ActionReport cleared = applyInTransactions(
                toClear, batch -> batch.stream().map(this::step).toList());
        cleared.rows().forEach(row -> outcomes.put(row.letter().letterId(), row));
        if (cleared.completion() == Completion.COMPLETE) {
            // Another operator removed the remaining dead letters before they were read again.
            outcomes.replaceAll(
                    (_, row) -> row.outcome() == Outcome.WOULD_CLEAR ? row.withOutcome(Outcome.CLEARED) : row);
        }
        List<LetterResult> done = finish(outcomes);
        return new ActionReport(request, done, outcomes.size() - done.size(), cleared.completion(), cleared.because());
    }

    private static List<LetterResult> finish(Map<String, LetterResult> outcomes) {
        return outcomes.values().stream()
                .filter(row -> row.outcome() != Outcome.WOULD_CLEAR)
                .toList();
    }

    /**
     * Cancels dead rows and removes their dead letters.
     *
     * @param unblockKeys if false, a row that stops its key is kept, with its dead letter
     */
    ActionReport discard(List<DeadLetter> letters, boolean unblockKeys) {
        if (request.dryRun()) {
            return ActionReport.complete(
                    request,
                    evaluate(letters).stream()
                            .map(CommandDeadLetters::planDiscard)
                            .toList());
        }
        return applyInTransactions(
                letters,
                batch -> cancelDead(batch, unblockKeys).stream()
                        .map(row -> row.outcome() == Outcome.RUNNING ? new PlannedWrite(row) : step(row))
                        .toList());
    }

    /** Reads letters and rows again after other operators are fenced. */
    private ActionReport applyInTransactions(
            List<DeadLetter> letters, Function<List<LetterResult>, List<PlannedWrite>> plan) {
        return new DeadLetterTransactions(config, Topics.COMMANDS, request)
                .run(() -> letterReader.apply(DeadLetterFilter.of(letters)), batch -> plan.apply(evaluate(batch)));
    }

    private static LetterResult planDiscard(LetterResult evaluated) {
        if (evaluated.letter().isControlRecord()) {
            return clearable(evaluated.letter(), "a control record, not a row");
        }
        return isDead(evaluated) && evaluated.outcome() != Outcome.RUNNING
                ? clearable(evaluated.letter(), "row dead, it is cancelled first")
                : evaluated;
    }

    private static boolean isDead(LetterResult evaluated) {
        return !evaluated.letter().isControlRecord()
                && (mayBeRequeued(evaluated) || evaluated.outcome() == Outcome.MALFORMED);
    }

    /**
     * Cancels the rows before their dead letters are removed. After a crash in between, the next run removes the dead
     * letters. The reverse order would leave dead rows that no listing of dead letters shows.
     */
    private List<LetterResult> cancelDead(List<LetterResult> evaluated, boolean unblockKeys) {
        List<UUID> dead = evaluated.stream()
                .filter(CommandDeadLetters::isDead)
                .flatMap(row -> row.letter().uuid().stream())
                .toList();
        Set<UUID> cancelled = dead.isEmpty()
                ? Set.of()
                : RowActions.run(config.source(), false, actions -> actions.cancelDead(dead, unblockKeys));
        return evaluated.stream()
                .map(row -> {
                    if (!isDead(row)) {
                        return planDiscard(row);
                    }
                    // The row is locked, stops its key, or has changed since it was read. The next run looks again.
                    return cancelled.contains(row.letter().uuid().orElseThrow())
                            ? clearable(row.letter(), "row dead, cancelled")
                            : new LetterResult(row.letter(), Outcome.RUNNING);
                })
                .toList();
    }

    /** Calls {@code skip_command}, which unblocks the key and notifies the router. */
    ActionReport skip(List<DeadLetter> letters) {
        List<LetterResult> done = new ArrayList<>();
        try (SyncProducer auditProducer = new SyncProducer(config)) {

            // Write the audit records first, as for a requeue.
            auditProducer.write(letters.stream().map(records::skipAudit).toList());
            return RowActions.run(config.source(), false, actions -> {
                for (DeadLetter letter : letters) {
                    done.add(skipRow(actions, letter));
                }
                return new ActionReport(request, done, 0, Completion.COMPLETE);
            });
        } catch (KafkaException | OperationFailedException e) {
            return ActionReport.failed(request, done, letters.size() - done.size(), e);
        }
    }

    private static LetterResult skipRow(RowActions actions, DeadLetter letter) throws SQLException {
        Optional<UUID> id = letter.uuid();
        return switch (id.isPresent() ? actions.skip(id.get()) : RowActions.ActionResult.NOT_FOUND) {
            case OK -> new LetterResult(letter, Outcome.SKIPPED);
            case RUNNING -> new LetterResult(letter, Outcome.RUNNING);
            case NOT_FOUND -> new LetterResult(letter, Outcome.NOT_FOUND);
            case NOT_DEAD, NOT_PENDING, DUPLICATE -> new LetterResult(letter, Outcome.NOT_DEAD);
            case NOT_HALTED -> new LetterResult(letter, Outcome.NOT_HALTED, "the row has no ordering key");
            case NOT_HEAD -> new LetterResult(letter, Outcome.NOT_HALTED, "the key has an earlier row");
        };
    }

    /** Adds the number of newer completed rows of each key. A strict replay refuses rows that would run out of order. */
    private List<LetterResult> withNewer(List<LetterResult> evaluated, Map<UUID, NewerCount> newer) {
        return evaluated.stream()
                .map(row -> mayBeRequeued(row)
                        ? row.checkOrdering(row.letter().uuid().map(newer::get).orElse(NewerCount.NONE), request)
                        : row)
                .toList();
    }

    private static Stream<DeadLetter> toRequeue(List<LetterResult> evaluated) {
        return evaluated.stream().filter(CommandDeadLetters::mayBeRequeued).map(LetterResult::letter);
    }

    private LetterResult requeue(Connection connection, LetterResult evaluated, @Nullable Long failure)
            throws SQLException {
        if (!mayBeRequeued(evaluated)) {
            return evaluated;
        }
        if (overlooked.requeue(connection, evaluated.letter())) {
            return evaluated.withOutcome(Outcome.REPLAYED);
        }
        UUID id = evaluated.letter().uuid().orElseThrow();
        TableNames tables = config.source().tables();
        String function = tables.qualified("requeue_command");
        String conditional = REQUEUE_IF_UNCHANGED.formatted(
                function, DeadLetterRows.FAILURE, tables.qualified(tables.internalCommand()));
        String result = failure == null
                ? Sql.one(connection, "SELECT " + function + "(?)", row -> row.getString(1), id)
                : Sql.first(connection, conditional, row -> row.getString(1), failure, id)
                        .orElse("RUNNING");
        return switch (RowActions.ActionResult.valueOf(result)) {
            case OK -> new LetterResult(evaluated.letter(), Outcome.REPLAYED, "", evaluated.newer());
            case RUNNING -> new LetterResult(evaluated.letter(), Outcome.RUNNING, "", evaluated.newer());
            case DUPLICATE -> evaluated.asDuplicateOf(rows.duplicateOf(connection, id));
            // The row has changed since it was read.
            default -> finish(evaluate(List.of(evaluated.letter())).getFirst());
        };
    }

    private static boolean mayBeRequeued(LetterResult evaluated) {
        return switch (evaluated.outcome()) {
            case WOULD_REPLAY, RUNNING, DUPLICATE -> true;
            default -> false;
        };
    }

    /** Reports a row as changed if it became replayable after the requeue step. The next replay picks it up. */
    private static LetterResult finish(LetterResult evaluated) {
        return mayBeRequeued(evaluated) ? new LetterResult(evaluated.letter(), Outcome.NOT_DEAD) : evaluated;
    }

    private PlannedWrite step(LetterResult evaluated) {
        return evaluated.outcome() == Outcome.WOULD_CLEAR
                ? new PlannedWrite(
                        evaluated.withOutcome(Outcome.CLEARED), records.clear(evaluated.letter(), evaluated.because()))
                : new PlannedWrite(finish(evaluated));
    }

    private List<LetterResult> evaluate(List<DeadLetter> letters) {
        Map<UUID, RowStatus> statuses = rows.statuses(letters);
        Set<String> validByNow = rows.validByNow(letters);
        return letters.stream()
                .map(letter -> evaluate(letter, letter.uuid().map(statuses::get).orElse(RowStatus.GONE)))
                .map(row -> mayBeRequeued(row)
                                && row.letter().isInvalidRow()
                                && !validByNow.contains(row.letter().letterId())
                        ? LetterResult.malformed(row.letter())
                        : row)
                .toList();
    }

    private LetterResult evaluate(DeadLetter letter, RowStatus row) {
        if (letter.isControlRecord()) {
            return LetterResult.malformed(letter);
        }
        return switch (row.status()) {
            // A missing row proves nothing if the dead letter comes from another database.
            case GONE ->
                letter.source().equals(config.ceSource())
                        ? clearable(letter, "row gone")
                        : new LetterResult(letter, Outcome.NOT_FOUND);
            case COMPLETED -> clearable(letter, "row completed");
            case CANCELLED -> clearable(letter, "row cancelled");
            case PENDING -> new LetterResult(letter, Outcome.ALREADY_REQUEUED);
            case DEAD ->
                row.duplicate().isPresent()
                        ? new LetterResult(letter, Outcome.DUPLICATE).asDuplicateOf(row.duplicate())
                        : new LetterResult(letter, Outcome.WOULD_REPLAY);
            case DEAD_AND_TAKEN -> new LetterResult(letter, Outcome.RUNNING);
        };
    }

    private static LetterResult clearable(DeadLetter letter, String detail) {
        return new LetterResult(letter, Outcome.WOULD_CLEAR, detail);
    }
}

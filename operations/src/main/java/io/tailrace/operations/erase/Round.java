package io.tailrace.operations.erase;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.erase.ErasureReport.Counts;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import io.tailrace.postgres.CorrectionTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Erases what a survey has found. Each step commits in batches, and leaves what leads to the rest, so a later survey
 * finds that after a crash. Single use.
 *
 * <ol>
 *   <li>The marks of the events, after which no subscription begins to handle one.
 *   <li>Commands and inbox rows that could still run.
 *   <li>Dead letters. Their discard frees stopped keys, and may need the rows.
 *   <li>Dead and finished rows.
 *   <li>Corrected payloads, and the outbox, whose events lead to the inbox rows.
 * </ol>
 */
final class Round {

    private final Survey survey;
    private final Eraser.Request request;
    private final DeadLetterAdmin deadLetters;
    private final Progress progress;

    /** By channel, the row ids of the target's dead letters that are still there. */
    private final Map<String, Set<String>> keptLetters = new HashMap<>();

    private final List<String> causes = new ArrayList<>();
    private final ErasureCounts counts = new ErasureCounts();

    /** @param causes why some of the survey's findings are still there */
    record Result(ErasureCounts counts, List<String> causes) {}

    private interface Step {
        void run(Connection connection, ChannelErasure channel) throws SQLException;
    }

    Round(Survey survey, Eraser.Request request, DeadLetterAdmin deadLetters, Progress progress) {
        this.survey = survey;
        this.request = request;
        this.deadLetters = deadLetters;
        this.progress = progress;
    }

    Result run() {
        survey.sources.forEach(this::markEvents);
        forEachChannel((connection, channel) -> channel.eraseLive(connection));
        survey.letters.forEach(this::discard);
        forEachChannel((connection, channel) -> {
            Set<String> kept = keptLetters.getOrDefault(channel.channel(), Set.of());
            channel.eraseRest(connection, id -> kept.contains(id.toString()));
        });
        survey.sources.forEach(this::deleteCorrections);
        finish();

        long busy = channels().stream().mapToLong(ChannelErasure::busy).sum();
        if (busy > 0) {
            causes.add("A handler or an open transaction still holds %s.".formatted(ErasureReport.count(busy, "row")));
        }
        long lost = channels().stream().mapToLong(ChannelErasure::withoutLetter).sum();
        if (lost > 0) {
            causes.add("No dead letter was found for %s of a stopped key. To write it again: tailrace reconcile"
                    .formatted(ErasureReport.count(lost, "inbox row")));
        }
        return new Result(counts, causes);
    }

    /** Erases from the survey of a slice, which lacks other rows of the same keys. So it frees no key. */
    ErasureCounts runUnordered() {
        survey.sources.forEach(this::markEvents);
        forEachChannel((connection, channel) -> {
            Set<String> lettered = survey.letters.getOrDefault(channel.channel(), List.of()).stream()
                    .map(DeadLetter::rowId)
                    .collect(Collectors.toSet());
            channel.eraseUnordered(connection, id -> lettered.contains(id.toString()));
        });
        finish();
        return counts;
    }

    /** The ids of the rows that this round has left as they were. */
    Set<UUID> left() {
        return channels().stream().flatMap(channel -> channel.left().stream()).collect(Collectors.toSet());
    }

    private void markEvents(Survey.Source source) {
        counts.addAll(new OperatorDatabase(source.config().source())
                .call("marking events", connection -> source.marks().write(connection, progress)));
    }

    private void finish() {
        survey.sources.forEach(this::deleteEvents);
        channels().forEach(channel -> counts.addAll(channel.erased()));
    }

    private void deleteCorrections(Survey.Source source) {
        SourceConfig database = source.config().source();
        new OperatorDatabase(database).call("erasing corrected payloads", connection -> {
            new CorrectionTable(database.tables())
                    .erase(
                            connection,
                            request.target().condition("event_name"),
                            request.target().parameters());
            return true;
        });
    }

    private List<ChannelErasure> channels() {
        return survey.sources.stream()
                .flatMap(source -> source.channels().stream())
                .toList();
    }

    private void forEachChannel(Step step) {
        for (Survey.Source source : survey.sources) {
            new OperatorDatabase(source.config().source()).call("erasing rows", connection -> {
                for (ChannelErasure channel : source.channels()) {
                    step.run(connection, channel);
                }
                return true;
            });
        }
    }

    private void discard(String channel, List<DeadLetter> letters) {
        List<ChannelErasure> tables = channels().stream()
                .filter(each -> each.channel().equals(channel))
                .toList();
        List<DeadLetter> ready = letters.stream()
                .filter(letter -> tables.stream().noneMatch(table -> holdsBack(table, letter)))
                .toList();
        Set<String> cleared = new HashSet<>();
        if (!ready.isEmpty()) {
            progress.begin("discarding dead letters of " + channel);
            Replay.ActionReport report = deadLetters.discard(channel, DeadLetterFilter.of(ready), request.operator());
            report.rows().stream()
                    .filter(row -> row.outcome() == Replay.Outcome.CLEARED)
                    .forEach(row -> cleared.add(row.letter().letterId()));
            if (cleared.size() < ready.size()) {
                causes.add("Not all dead letters of %s were discarded: %s.".formatted(channel, report.summary()));
            }
        }
        ready.stream()
                .filter(letter -> cleared.contains(letter.letterId()))
                .forEach(letter -> counts.add(letter.name(), Counts.DEAD_LETTER));
        letters.stream()
                .filter(letter -> !cleared.contains(letter.letterId()))
                .forEach(letter -> keptLetters
                        .computeIfAbsent(channel, _ -> new HashSet<>())
                        .add(letter.rowId()));
    }

    private static boolean holdsBack(ChannelErasure table, DeadLetter letter) {
        return letter.uuid()
                .filter(id -> table.holdsBack(id, letter.orderingKey().orElse(null)))
                .isPresent();
    }

    private void deleteEvents(Survey.Source source) {
        Set<UUID> needed = new HashSet<>();
        source.channels().stream()
                .filter(channel -> !channel.channel().equals(Topics.COMMANDS))
                .forEach(channel -> needed.addAll(channel.left()));
        List<UUID> ids = source.outbox().stream()
                .map(Event::id)
                .filter(id -> !needed.contains(id))
                .toList();
        OutboxRows outbox = new OutboxRows(source.config(), request.target());
        String operator = request.operator().operator();
        ErasureCounts deleted = new OperatorDatabase(source.config().source())
                .call("erasing events", connection -> outbox.delete(connection, ids, operator, progress));
        counts.addAll(deleted);
    }
}

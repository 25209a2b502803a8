package io.tailrace.console.pages;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.Menu.Count;
import io.tailrace.console.web.Ui.Tone;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.RowState;
import io.tailrace.operations.deadletter.DeadLetterSurvey;
import io.tailrace.operations.status.Reading;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Supplies the counts on the menu's tabs, from the snapshots that the pages behind them use. Serves one visit. */
public record TabCounts(Backend backend, RowPages rows, Visit visit) {

    /** Returns empty for a page whose tab has no count. */
    public Optional<Count> of(String path) {
        return switch (path) {
            case "dead-letters" -> Optional.of(deadLetters());
            case "schedules" -> Optional.of(schedules());
            case "names" -> Optional.of(pauses());
            case "commands" -> Optional.of(commands());
            case "keys" -> Optional.of(keys());
            default -> Optional.empty();
        };
    }

    private Count deadLetters() {
        TailraceConfig config = backend.config();
        Function<DeadLetterSurvey, Total> total = survey -> Total.of(
                config.channels().stream()
                        .map(channel -> Reading.of(survey).attempt(all -> all.of(channel)))
                        .toList(),
                Total::ofDeadLetters);
        return count(
                "dead letters",
                Stream.of(backend.letterCounts(config)),
                total,
                survey -> total.apply(survey).value() == 0 ? Tone.MUTED : Tone.BAD);
    }

    private Count schedules() {
        return count(
                "schedules",
                sources().map(source -> SchedulePages.all(backend, source)),
                all -> new Total(all.size(), all.size() < SchedulePages.MAX_SCHEDULES),
                all -> worst(all.stream()
                        .map(schedule ->
                                SchedulePages.tone(schedule, backend.clock().instant()))));
    }

    private Count pauses() {
        return count(
                "paused names",
                sources().map(source -> NamesPage.pauses(backend, source)),
                all -> Total.exact(all.size()),
                all -> worst(all.stream().map(NamesPage.PausedName::tone)));
    }

    private Count commands() {
        return count(
                "pending commands",
                sources().map(source -> CommandPages.counts(backend, source)),
                scan -> Total.ofCommands(scan, RowState.PENDING),
                _ -> Tone.MUTED);
    }

    private Count keys() {
        return count(
                "waiting keys",
                rows.allKeys().stream(),
                listing -> new Total(listing.keys().size(), listing.gaps().isEmpty()),
                listing -> listing.keys().stream()
                                .anyMatch(key -> key.head().progress().state() == RowState.STOPPED)
                        ? Tone.BAD
                        : Tone.MUTED);
    }

    private Stream<SourceConfig> sources() {
        return backend.config().sources().stream();
    }

    private <T> Count count(
            String meaning, Stream<Snapshot<T>> snapshots, Function<T, Total> size, Function<T, Tone> tone) {
        List<Snapshot<T>> all = snapshots.toList();
        // Starts all reads before waiting for the first.
        all.forEach(snapshot -> snapshot.get(Deadline.after(Duration.ZERO)));
        List<Reading<T>> readings = all.stream().map(visit::glance).toList();
        Total total = Total.of(readings, size);
        return new Count(
                total.shortText(),
                worst(readings.stream()
                        .flatMap(reading -> reading.value().stream())
                        .map(tone)),
                meaning + ": " + (total.isUnknown() ? "not known" : total.text()),
                readings.stream()
                        .anyMatch(reading ->
                                reading.value().isEmpty() && reading.error().isEmpty()));
    }

    /** A count has a colour only if something behind it needs an operator. */
    private static Tone worst(Stream<Tone> tones) {
        List<Tone> all = tones.toList();
        return Stream.of(Tone.BAD, Tone.WARN).filter(all::contains).findFirst().orElse(Tone.MUTED);
    }
}

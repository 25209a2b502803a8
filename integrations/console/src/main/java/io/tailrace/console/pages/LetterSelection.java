package io.tailrace.console.pages;

import static j2html.TagCreator.a;
import static j2html.TagCreator.div;
import static j2html.TagCreator.p;
import static j2html.TagCreator.text;

import io.tailrace.console.data.Backend;
import io.tailrace.console.data.Snapshot;
import io.tailrace.console.web.TimeFields;
import io.tailrace.console.web.Ui;
import io.tailrace.console.web.Visit;
import io.tailrace.contract.Deadline;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterCatalog;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import j2html.tags.DomContent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The dead letters that match the query parameters of a console page's URL.
 *
 * @param catalogs only the ticked dead letters, if the query has ticks
 * @param isComplete false while a selected channel has not been read
 */
record LetterSelection(
        LetterQuery query, DeadLetterFilter filter, List<DeadLetterCatalog> catalogs, boolean isComplete) {

    /** For an action, which takes a key or tenant exactly. */
    static LetterSelection read(Backend backend, Visit visit, TimeFields times) {
        return read(backend, visit, times, UnaryOperator.identity());
    }

    /**
     * For a list, which also finds a key or tenant without its outer blanks. The result has the stored spelling, so that
     * the list's actions select what it shows.
     */
    static LetterSelection search(Backend backend, Visit visit, TimeFields times) {
        return read(backend, visit, times, DeadLetterFilter::asSearch)
                .withStored("tenant", DeadLetter::tenant)
                .withStored("key", DeadLetter::orderingKey)
                .exact();
    }

    private LetterSelection withStored(String name, Function<DeadLetter, Optional<String>> field) {
        Optional<String> typed =
                query.get(name).filter(text -> TypedText.spellings(text).size() > 1);
        if (typed.isEmpty()) {
            return this;
        }
        LetterQuery stored = query.with(
                name,
                TypedText.stored(typed.get(), letters().stream().flatMap(letter -> field.apply(letter).stream())));
        return new LetterSelection(stored, stored.filter(filter.failed()).asSearch(), catalogs, isComplete);
    }

    private LetterSelection exact() {
        return new LetterSelection(query, query.filter(filter.failed()), catalogs, isComplete);
    }

    /** Returns why an action is refused, if nothing has the name, key or tenant as it was typed. */
    Optional<String> objection() {
        return filter.objection()
                .filter(_ -> query.ticks().isEmpty() && isComplete && letters().isEmpty());
    }

    private static LetterSelection read(
            Backend backend, Visit visit, TimeFields times, UnaryOperator<DeadLetterFilter> adjust) {
        LetterQuery query = LetterQuery.of(visit.request());
        DeadLetterFilter filter = adjust.apply(query.filter(times.requireWindow()));
        List<Snapshot<DeadLetterCatalog>> snapshots =
                query.channels(backend).stream().map(backend::letters).toList();
        // Starts all reads before waiting for the first.
        snapshots.forEach(snapshot -> snapshot.get(Deadline.after(Duration.ZERO)));
        List<DeadLetterCatalog> known = snapshots.stream()
                .flatMap(snapshot -> visit.read(snapshot).stream())
                .map(all -> query.ticks()
                        .map(ticks -> DeadLetterCatalog.EMPTY.updatedTo(ticks.among(all.list(filter))))
                        .orElse(all))
                .toList();
        return new LetterSelection(query, filter, known, known.size() == snapshots.size());
    }

    List<DeadLetter> letters() {
        List<DeadLetter> letters = new ArrayList<>();
        catalogs.forEach(catalog -> letters.addAll(catalog.list(filter)));
        return letters;
    }

    /** Returns the dead letters of each channel that has some. */
    Map<String, List<DeadLetter>> byChannel() {
        return letters().stream()
                .collect(Collectors.groupingBy(DeadLetter::channel, LinkedHashMap::new, Collectors.toList()));
    }

    /**
     * Returns the calls of {@code tailrace} that select the same dead letters. Ticks need one for each channel, because
     * an id may also have a dead letter in another channel.
     */
    List<List<String>> commands(TimeFields times, String... verb) {
        return query.ticks().isEmpty()
                ? List.of(query.command(times, verb))
                : byChannel().values().stream()
                        .map(letters -> LetterQuery.of(letters).command(verb))
                        .toList();
    }

    /** Warns if only some of the ticked dead letters were found. */
    DomContent missingTicks() {
        int ticked = query.ticks().map(ticks -> ticks.digests().size()).orElse(0);
        int missing = ticked == 0 ? 0 : ticked - letters().size();
        String warning = "%s of the %s selected dead letters %s %s."
                .formatted(
                        missing,
                        ticked,
                        missing == 1 ? "is" : "are",
                        isComplete ? "no longer in the list" : "not known at present");
        return div(Ui.when(missing > 0, Ui.notice(Ui.Tone.WARN, text(warning))));
    }

    /** Whether the operator means certain rows: ticked ones, those of an id, or the only one that matches. */
    boolean isOfChosenRows() {
        int count = groups().stream().mapToInt(Group::count).sum();
        return count == 1
                || (count > 1 && (query.ticks().isPresent() || query.get("id").isPresent()));
    }

    static DomContent backToList(String address) {
        return p(a("Back to the list").withHref(address));
    }

    List<Group> groups() {
        return catalogs.stream()
                .flatMap(catalog -> catalog.groups(filter).stream())
                .sorted(Comparator.comparingInt(Group::count).reversed())
                .toList();
    }

    String emptyMessage() {
        if (query.ticks().filter(ticks -> ticks.digests().isEmpty()).isPresent()) {
            return "No dead letter is selected. Tick some in the list.";
        }
        if (!isComplete) {
            return "Not known yet.";
        }
        if (query.ticks().isPresent()) {
            return "None of the selected dead letters is in the list any more.";
        }
        if (query.get("text").isPresent()) {
            return "No dead letters match. Of a wrapped error, only the outermost exception is searched.";
        }
        return query.parameters().isEmpty()
                ? "No dead letters. A row appears here when Tailrace gives it up."
                : "No dead letters match.";
    }

    String describeCount(int count) {
        return (isComplete ? "" : "At least ") + Ui.number(count) + (count == 1 ? " dead letter" : " dead letters");
    }
}

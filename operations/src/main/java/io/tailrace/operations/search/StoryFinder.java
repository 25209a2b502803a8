package io.tailrace.operations.search;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.trace.Gaps;
import io.tailrace.operations.trace.RowLookup;
import io.tailrace.operations.trace.RowTrace;
import io.tailrace.operations.trace.RowTracer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Gathers the rows of one {@link Story}: those that match, then their effects generation by generation, and last their
 * causes and the rows that they wait behind. Where there are too many, the stuck ones are kept. Single-use.
 */
final class StoryFinder {

    static final int MAX_MATCHES = 50;
    static final int MAX_ROWS = 200;

    private static final int MAX_SIMILAR_KEYS = 10;

    /** A handler's rows commit with its last step, but a consumer of a destination topic may lag. */
    static final Duration EFFECT_DELAY = Duration.ofDays(1);

    /** An effect can seem older than its cause if another database wrote it. */
    private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

    private static final Duration USUAL_RUN = Duration.ofSeconds(10);

    private final RowTracer tracer;
    private final TailraceConfig config;
    private final RowLookup lookup;
    private final Instant now;
    private final Deadline deadline;
    private final List<TableSearch> tables;

    /** By id, also for ids that turned out to have no row. */
    private final Map<String, RowTrace> traces = new LinkedHashMap<>();

    /** The ordering keys under which the tables have listed an id; empty for a row without one. */
    private final Map<String, Set<String>> keysById = new HashMap<>();

    private final Set<String> cuts = new LinkedHashSet<>();

    StoryFinder(RowTracer tracer, RowLookup lookup, Instant now, Deadline deadline) {
        this.tracer = tracer;
        this.config = tracer.config();
        this.lookup = lookup;
        this.now = now;
        this.deadline = deadline;
        this.tables = TableSearch.all(tracer, RowList.KINDS, now, deadline, lookup.gaps());
    }

    Story find(SearchText text, TimeWindow window, boolean withPayload) {
        Optional<RowTrace> row = Optional.of(text.text)
                .filter(this::mayBeId)
                .map(id -> lookup.trace(id, withPayload, deadline))
                .filter(trace -> !trace.rows().isEmpty());
        row.ifPresent(trace -> traces.put(trace.id(), trace));
        // Applications also use a row's id as the key or correlation id of that row and of later ones.
        boolean isOnlyId =
                row.isPresent() && rows(traces.values()).noneMatch(each -> text.matches(name -> header(each, name)));

        TimeWindow span = isOnlyId
                ? windows(traces.values(), StoryFinder::whenEffectsMayBe).stream()
                        .findFirst()
                        .orElse(window)
                : window;
        EmittedEvents emitted = new EmittedEvents(text, span, MAX_ROWS + 1, lookup.gaps());
        Optional<String> key = isOnlyId ? Optional.empty() : Optional.of(text.text);
        List<String> stuck = stuckMatches(text);
        List<ListedRow> stored = isOnlyId ? List.of() : search(window, text.condition(), MAX_ROWS + 1);
        lookup.gaps().attempt(Gaps.KAFKA, () -> emitted.read(config, tables, key, share()));
        Matches matches = isOnlyId ? Matches.NONE : Matches.newest(stored, emitted.withoutRow(tables));
        matches.cut()
                .ifPresent(_ -> cuts.add("More than %s rows match, so the story begins later than was asked for."
                        .formatted(MAX_MATCHES)));
        Stream<String> waiting = isOnlyId ? Stream.of() : unfinished(stored, text, window);
        add(Stream.of(stuck.stream(), waiting, matches.ids().stream()).flatMap(ids -> ids), emitted, MAX_ROWS);
        // Rows that name the id in another column are found in the same pass as its effects.
        Condition related = isOnlyId ? text.condition() : Condition.of("false");
        addEffects(related, emitted);
        follow(List.copyOf(traces.values()), generation -> {
            List<RowTrace> causes = add(causes(generation), emitted, MAX_ROWS + MAX_MATCHES);
            return matches.cut().isPresent() ? withoutOlderMatches(causes, text) : causes;
        });

        List<Story.Line> lines = StoryTree.lines(traces.values());
        Story.AsTenant asTenant = lines.isEmpty() ? asTenant(text.text, window) : Story.AsTenant.NOTHING;
        List<String> similar = lines.isEmpty() ? similarKeys(text, window) : List.of();
        Story.Coverage coverage = new Story.Coverage(
                isOnlyId
                        ? Optional.empty()
                        : Optional.of(new TimeWindow(matches.cut().orElse(window.since()), window.until())),
                matches.cut().isPresent(),
                Stream.of(RowSearch.purgeNote(config, span, now), emitted.note())
                        .flatMap(Optional::stream)
                        .toList(),
                List.copyOf(cuts),
                lookup.gaps().list(),
                Stream.concat(
                                Stream.of(Gaps.KAFKA),
                                config.eachSource().stream().map(TailraceConfig::ceSource))
                        .anyMatch(lookup.gaps()::hasFailed));
        return new Story(text.text, now, row, lines, StuckRow.among(lines, config, now), similar, asTenant, coverage);
    }

    /** The dead letter of a malformed record can have any text as its id. */
    private boolean mayBeId(String text) {
        String id = DeadLetterIds.rowId(text);
        return SearchText.uuid(id).isPresent()
                || lookup.deadLetters().stream()
                        .anyMatch(letter -> letter.rowId().equals(id));
    }

    /** A row that is stuck explains the present, however old it is. */
    private List<String> stuckMatches(SearchText text) {
        return Stream.concat(
                        text.spellings.stream().flatMap(key -> lookup.heads(key).stream()),
                        deadLetters(headers ->
                                text.matches(name -> headers.text(name).orElse(""))))
                .toList();
    }

    /** For a read that can be far slower than the others, and must leave time for the steps after it. */
    private Deadline share() {
        return Deadline.after(deadline.remaining().dividedBy(3));
    }

    /** A command that is scheduled for later is in no index of keys, so the older ones take a scan of the table. */
    private Stream<String> unfinished(List<ListedRow> inWindow, SearchText text, TimeWindow window) {
        List<ListedRow> found = new ArrayList<>(inWindow);
        TableSearch.all(tracer, List.of(Topics.COMMANDS), now, share(), lookup.gaps())
                .forEach(table ->
                        found.addAll(table.unfinishedBefore(window.since(), text.condition(), MAX_MATCHES + 1)));
        List<String> ids = found.stream()
                .filter(ListedRow::isUnfinished)
                .map(ListedRow::id)
                .distinct()
                .toList();
        if (ids.size() > MAX_MATCHES) {
            cuts.add("Of more than %s commands that wait or are dead, older ones may be left out."
                    .formatted(MAX_MATCHES));
        }
        return ids.stream().limit(MAX_MATCHES);
    }

    /** Follows the generations in the moments in which effects usually are, so that one long pass can serve them all. */
    private void addEffects(Condition related, EmittedEvents emitted) {
        follow(List.copyOf(traces.values()), first -> {
            List<RowTrace> all = follow(
                    first,
                    generation ->
                            add(effects(generation, StoryFinder::aroundLastStep, related, emitted), emitted, MAX_ROWS));
            return add(effects(all, StoryFinder::whenEffectsMayBe, related, emitted), emitted, MAX_ROWS);
        });
    }

    private Stream<String> effects(
            Collection<RowTrace> causes,
            BiFunction<Instant, Instant, TimeWindow> when,
            Condition related,
            EmittedEvents emitted) {
        Set<UUID> ids = causes.stream()
                .flatMap(trace -> SearchText.uuid(trace.id()).stream())
                .collect(Collectors.toSet());
        Set<String> texts = causes.stream().map(RowTrace::id).collect(Collectors.toSet());
        List<String> found = new ArrayList<>();
        deadLetters(headers ->
                        texts.contains(headers.text(HeaderName.CE_CAUSATIONID).orElse("")))
                .forEach(found::add);
        for (TimeWindow window : windows(causes, when)) {
            search(window, Condition.oneOf("causation_id", ids).or(related), MAX_ROWS + 1)
                    .forEach(row -> found.add(row.id()));
        }
        return Stream.concat(found.stream(), emitted.causedBy(texts));
    }

    /** A finished cause from before the cut would stand in a time whose other rows are missing. Returns the others. */
    private List<RowTrace> withoutOlderMatches(List<RowTrace> causes, SearchText text) {
        for (RowTrace cause : causes) {
            if (cause.rows().stream().anyMatch(row -> text.matches(name -> header(row, name)))
                    && StoryTree.lines(List.of(cause)).stream()
                            .noneMatch(line -> line.isUnderWay() || line.state().isDead())) {
                traces.remove(cause.id());
            }
        }
        return causes.stream().filter(cause -> traces.containsKey(cause.id())).toList();
    }

    /** The other effects of a cause are left out: one nightly job may have written to every customer. */
    private static Stream<String> causes(Collection<RowTrace> effects) {
        return Stream.concat(
                rows(effects)
                        .flatMap(row -> row.deliveries().stream())
                        .flatMap(delivery -> delivery.queue().stream())
                        .map(queue -> queue.head().id()),
                rows(effects)
                        .flatMap(row -> SearchText.uuid(header(row, HeaderName.CE_CAUSATIONID)).stream())
                        .map(UUID::toString));
    }

    private static TimeWindow aroundLastStep(Instant start, Instant lastStep) {
        return new TimeWindow(Collections.max(List.of(start, lastStep.minus(USUAL_RUN))), lastStep.plus(USUAL_RUN));
    }

    private static TimeWindow whenEffectsMayBe(Instant start, Instant lastStep) {
        return new TimeWindow(start.minus(CLOCK_SKEW), lastStep.plus(EFFECT_DELAY));
    }

    /** Returns a time for each row's start and last step, merged where they overlap, oldest first. */
    private static List<TimeWindow> windows(
            Collection<RowTrace> causes, BiFunction<Instant, Instant, TimeWindow> when) {
        Deque<TimeWindow> merged = new ArrayDeque<>();
        StoryTree.lines(causes).stream()
                .flatMap(line -> line.start().stream()
                        .map(start -> when.apply(start, line.lastStep().orElse(start))))
                .sorted(Comparator.comparing(TimeWindow::since))
                .forEachOrdered(next -> {
                    TimeWindow last =
                            !merged.isEmpty() && merged.getLast().contains(next.since()) ? merged.removeLast() : next;
                    merged.add(new TimeWindow(last.since(), Collections.max(List.of(last.until(), next.until()))));
                });
        return List.copyOf(merged);
    }

    /** Applies a step to the rows, and then to those that it adds, until the story is whole or full. Returns them all. */
    private static List<RowTrace> follow(List<RowTrace> first, UnaryOperator<List<RowTrace>> step) {
        List<RowTrace> all = new ArrayList<>();
        for (List<RowTrace> generation = first; !generation.isEmpty(); generation = step.apply(generation)) {
            all.addAll(generation);
        }
        return all;
    }

    /** Traces the ids that are new, the first ones first, until the story has this size. */
    private List<RowTrace> add(Stream<String> ids, EmittedEvents emitted, int maxSize) {
        List<String> fresh =
                ids.filter(id -> !traces.containsKey(id)).distinct().toList();
        int count = Math.min(fresh.size(), maxSize - traces.size());
        if (count < fresh.size()) {
            cuts.add(
                    "The story has more than %s rows, and some are left out. Search for one of its ids to see that part."
                            .formatted(MAX_ROWS));
        }
        List<RowTrace> added = count <= 0
                ? List.of()
                : lookup.traceAll(fresh.subList(0, count), emitted.records(), keysById, deadline);
        added.forEach(trace -> traces.put(trace.id(), trace));
        return added;
    }

    /** Returns the newest rows. If they reach the limit, unfinished commands of any time in the window come before them. */
    private List<ListedRow> search(TimeWindow window, Condition condition, int limit) {
        List<ListedRow> found = new ArrayList<>(TableSearch.newest(tables, window, condition, limit));
        if (found.size() == limit) {
            found.addAll(0, TableSearch.newest(tables, window, condition.and(Condition.UNFINISHED), MAX_MATCHES));
        }
        found.forEach(row -> keysById.computeIfAbsent(row.id(), _ -> new HashSet<>())
                .add(row.key().orElse("")));
        return found;
    }

    private Stream<String> deadLetters(Predicate<Headers> isWanted) {
        List<DeadLetter> found = lookup.deadLetters().stream()
                .filter(letter -> isWanted.test(letter.headers()))
                .toList();
        if (found.size() > MAX_MATCHES) {
            cuts.add("Of more than %s dead letters, older ones may be left out.".formatted(MAX_MATCHES));
        }
        return found.stream()
                .sorted(Comparator.comparingLong(DeadLetter::writtenAtMs).reversed())
                .limit(MAX_MATCHES)
                .map(DeadLetter::rowId);
    }

    private Story.AsTenant asTenant(String id, TimeWindow window) {
        return new Story.AsTenant(
                !deadline.isExpired()
                        && !TableSearch.newest(tables, window, Condition.of("tenant_id = ?", id), 1)
                                .isEmpty(),
                lookup.deadLetters().stream().anyMatch(letter -> letter.tenant().equals(Optional.of(id))));
    }

    private List<String> similarKeys(SearchText text, TimeWindow window) {
        if (deadline.isExpired()) {
            return List.of();
        }
        return TableSearch.newest(tables, window, text.similarKeys(), 5 * MAX_ROWS).stream()
                .flatMap(row -> row.key().stream())
                .distinct()
                .sorted(Comparator.comparingInt(String::length))
                .limit(MAX_SIMILAR_KEYS)
                .toList();
    }

    private static Stream<RowTrace.Row> rows(Collection<RowTrace> traces) {
        return traces.stream().flatMap(trace -> trace.rows().stream());
    }

    private static String header(RowTrace.Row row, HeaderName name) {
        return row.headers().getOrDefault(name.key(), "");
    }
}

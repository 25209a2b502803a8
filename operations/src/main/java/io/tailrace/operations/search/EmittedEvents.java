package io.tailrace.operations.search;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.trace.Gaps;
import io.tailrace.operations.trace.RawEvents;
import io.tailrace.operations.trace.RawEvents.Seen;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The part of a search that finds events without a row in the outbox. It reads the newest records of each raw partition.
 * If some of them have no row, it reads the whole window. Otherwise it reads only the partition that the text names as a
 * key, because reading all would take far longer than the tables do. Not thread-safe.
 */
final class EmittedEvents {

    /** About 30 MB. */
    private static final int MAX_EFFECTS = 100_000;

    private final SearchText text;
    private final TimeWindow window;
    private final int limit;
    private final Gaps gaps;
    private final NavigableSet<Seen> matches =
            new TreeSet<>(Comparator.comparing(Seen::capturedAt).thenComparing(Seen::id));

    /** The events that have a cause, and at last the matches too, by id. */
    private final Map<String, Seen> records = new HashMap<>();

    private boolean isEmitUsed;
    private boolean isByKeyOnly;

    EmittedEvents(SearchText text, TimeWindow window, int limit, Gaps gaps) {
        this.window = window;
        this.text = text;
        this.limit = limit;
        this.gaps = gaps;
    }

    /** @param key whose partition is read in any case */
    void read(TailraceConfig config, List<TableSearch> tables, Optional<String> key, Deadline deadline) {
        try (RawEvents topic = new RawEvents(config, deadline)) {
            Set<String> sources =
                    config.eachSource().stream().map(TailraceConfig::ceSource).collect(Collectors.toSet());
            Set<UUID> sample = new HashSet<>();
            Instant end = window.until().equals(Instant.MAX) || key.isEmpty()
                    ? window.until()
                    : window.until().plus(StoryFinder.EFFECT_DELAY);
            boolean hasNewest = topic.readNewest(new TimeWindow(window.since(), end), event -> {
                if (sources.contains(event.header(HeaderName.CE_SOURCE))) {
                    SearchText.uuid(event.header(HeaderName.CE_ID)).ifPresent(sample::add);
                }
                add(event);
            });
            if (!hasNewest) {
                gaps.add("The time ran out before Kafka had returned the newest events. Try again.");
                return;
            }
            tables.forEach(table -> table.removeStored(sample));
            isEmitUsed = !sample.isEmpty() || config.outbox().mode() == OutboxMode.MESSAGE;
            boolean isInTime = (key.isEmpty() || topic.readRest(key, () -> matches.size() == limit, this::add))
                    && (!isEmitUsed || topic.readRest(Optional.empty(), () -> false, this::add));
            isByKeyOnly = !isEmitUsed && !topic.isComplete();
            if (!isInTime || (isEmitUsed && records.size() == MAX_EFFECTS)) {
                gaps.add("There were too many events to search all that have no row in the outbox. Search"
                        + " a shorter time range.");
            }
        } finally {
            matches.forEach(match -> records.put(match.id(), match));
        }
    }

    Map<String, Seen> records() {
        return records;
    }

    /** Returns the newest matching events that no table has. The others count by their rows, which may be far older. */
    List<Seen> withoutRow(List<TableSearch> tables) {
        Set<UUID> unstored = new HashSet<>();
        matches.forEach(match -> SearchText.uuid(match.id()).ifPresent(unstored::add));
        if (!unstored.isEmpty()) {
            tables.forEach(table -> table.removeStored(unstored));
        }
        return matches.stream()
                .filter(match ->
                        SearchText.uuid(match.id()).map(unstored::contains).orElse(true))
                .toList();
    }

    Stream<String> causedBy(Set<String> causes) {
        return records.values().stream()
                .filter(event -> causes.contains(event.cause()))
                .map(Seen::id);
    }

    Optional<String> note() {
        if (isEmitUsed) {
            return Optional.of("An event that was written with emit is found only once the engine has captured it.");
        }
        return isByKeyOnly
                ? Optional.of(
                        "This search can miss older events that were written with emit. To find those, search for their key or id.")
                : Optional.empty();
    }

    private void add(RawEvents.Event event) {
        boolean isMatch =
                text.matches(event::header) || event.header(HeaderName.CE_ID).equalsIgnoreCase(text.text);
        if (isMatch && window.contains(event.seen().capturedAt())) {
            matches.add(event.seen());
            if (matches.size() > limit) {
                matches.pollFirst();
            }
        }
        if (records.size() < MAX_EFFECTS
                && !event.header(HeaderName.CE_CAUSATIONID).isEmpty()) {
            Seen effect = event.seen();
            records.put(effect.id(), effect);
        }
    }
}

package io.tailrace.operations.search;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.trace.Gaps;
import io.tailrace.operations.trace.RowLookup;
import io.tailrace.operations.trace.RowTracer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Searches and lists events and commands, for the console and the command line. Thread-safe. */
public final class RowSearch {

    /** How far a search looks back unless it is told otherwise. */
    private static final Duration DEFAULT_SPAN = Duration.ofDays(1);

    private final RowTracer tracer;
    private final Clock clock;
    private final Duration timeLimit;

    /** @param timeLimit after it, a search starts no further scan, and says what it has left out */
    public RowSearch(RowTracer tracer, Clock clock, Duration timeLimit) {
        this.tracer = tracer;
        this.clock = clock;
        this.timeLimit = timeLimit;
    }

    /**
     * @param text a row id, letter id, ordering key, correlation id, causation id, trace id or {@code traceparent}
     * @param window without a start, the day before its end
     * @param withPayload whether {@link Story#row} includes payload, header values and whole errors
     */
    public Story find(String text, TimeWindow window, boolean withPayload) {
        SearchText wanted = new SearchText(text);
        try (RowLookup lookup = tracer.open()) {
            // The first read of many dead letters is slow, and must not use up the time for the tables.
            var _ = lookup.deadLetters();
            return new StoryFinder(tracer, lookup, clock.instant(), Deadline.after(timeLimit))
                    .find(wanted, bounded(window), withPayload);
        }
    }

    /** @param window without a start, the day before its end */
    public RowList list(RowList.Filter filter, TimeWindow window, int limit) {
        Gaps gaps = new Gaps(tracer.config().kafka());
        List<String> kinds = filter.status().isPresent()
                ? List.of(Topics.COMMANDS)
                : filter.kind().map(List::of).orElse(RowList.KINDS);
        List<TableSearch> tables = TableSearch.all(tracer, kinds, clock.instant(), Deadline.after(timeLimit), gaps);
        TimeWindow searched = bounded(window);
        List<ListedRow> found = TableSearch.newest(tables, filter.rest(searched), filter.condition(), limit + 1);
        return RowList.of(found, limit, searched, purgeNote(tracer.config(), searched, clock.instant()), gaps.list());
    }

    /** Returns a warning if the window begins so early that finished rows of it may have been purged. */
    static Optional<String> purgeNote(TailraceConfig config, TimeWindow window, Instant now) {
        Duration kept = config.retention().done();
        // The minute spares a search of exactly that time the warning.
        return kept.isZero() || window.since().isAfter(now.minus(kept).minusSeconds(60))
                ? Optional.empty()
                : Optional.of("That is further back than retention.done, after which finished rows are purged.");
    }

    private TimeWindow bounded(TimeWindow window) {
        Instant end = Collections.min(List.of(window.until(), clock.instant()));
        return window.since().equals(Instant.MIN) ? new TimeWindow(end.minus(DEFAULT_SPAN), window.until()) : window;
    }
}

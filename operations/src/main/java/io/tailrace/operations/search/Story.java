package io.tailrace.operations.search;

import io.tailrace.contract.Plural;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TimeText;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.trace.RowTrace;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The answer to a search: the rows that match, what caused them and what they caused. Contains no secrets.
 *
 * @param row the details of the row whose id was searched for
 * @param lines the tree, each line after that of its cause
 * @param troubles the lines that are stuck, worst first
 * @param similarKeys keys that contain the text, if nothing equals it
 * @param asTenant what there is of a tenant with the text as its id, if nothing else equals it
 */
public record Story(
        String text,
        Instant readAt,
        Optional<RowTrace> row,
        List<Line> lines,
        List<StuckRow> troubles,
        List<String> similarKeys,
        AsTenant asTenant,
        Coverage coverage) {

    private static final int MAX_MAIN_TROUBLES = 3;

    /**
     * A tenant has too many rows for one story, so a search only says which lists have them.
     *
     * @param hasRows whether a table has one in the searched time
     */
    public record AsTenant(boolean hasRows, boolean hasDeadLetters) {

        public static final AsTenant NOTHING = new AsTenant(false, false);
    }

    /**
     * What a search has looked at.
     *
     * @param window empty for a row id, which is found at any age
     * @param hasOlder whether so many rows match that the window begins later than was asked for
     * @param notes what the window does not include
     * @param cuts what was found, but is too much to show
     * @param gaps what could not be read, and why
     * @param lacksServer whether a database or Kafka failed
     */
    public record Coverage(
            Optional<TimeWindow> window,
            boolean hasOlder,
            List<String> notes,
            List<String> cuts,
            List<String> gaps,
            boolean lacksServer) {

        public boolean isWhole() {
            return cuts.isEmpty() && gaps.isEmpty();
        }

        /** Returns the end of the search that finds the rows for which this one had no room. */
        public Optional<Instant> olderUntil() {
            return window.filter(_ -> hasOlder).map(TimeWindow::since);
        }

        /** Says in sentences how far back the search looked. */
        public String describe(ZoneId zone) {
            String scope = window.map(
                            searched -> ("Searched the rows written %s. Of older rows, the search finds dead letters,"
                                            + " waiting commands and the row that blocks the key, but no other waiting events.")
                                    .formatted(span(searched, zone, hasOlder)))
                    .orElse("Searched for this row, its causes, and what it caused up to a day after its last step.");
            return Stream.concat(Stream.of(scope), notes.stream()).collect(Collectors.joining(" "));
        }

        /**
         * Returns a phrase such as "since 2030-01-01 09:00:00 UTC".
         *
         * @param beginsAtRow whether the start lies between two rows, so that its milliseconds matter
         */
        static String span(TimeWindow window, ZoneId zone, boolean beginsAtRow) {
            String since =
                    beginsAtRow ? TimeText.formatExactly(window.since(), zone) : TimeText.format(window.since(), zone);
            return window.until().equals(Instant.MAX)
                    ? "since " + since
                    : "from %s until %s".formatted(since, TimeText.formatExactly(window.until(), zone));
        }
    }

    /**
     * One row in one channel: an event on its way to its topic, an event in a subscription, or a command.
     *
     * @param depth 0 for a row whose cause is unknown
     * @param start when the row was written
     */
    public record Line(int depth, String id, RowTrace.Row row, RowTrace.Delivery delivery, Optional<Instant> start) {

        public RowState state() {
            return delivery.progress().state();
        }

        public boolean isSubscription() {
            return !RowList.KINDS.contains(delivery.channel());
        }

        /** Returns {@code event}, {@code command} or {@code subscription}. */
        public String kind() {
            return isSubscription() ? "subscription" : delivery.channel().equals(Topics.EVENTS) ? "event" : "command";
        }

        /** Returns the name of the row, or that of the subscription. */
        public String title() {
            return isSubscription() ? delivery.channel() : row.name();
        }

        /** Describes the state, with an event's topics and the runs that did not succeed. */
        public String outcome() {
            boolean cameBack = state().isDead()
                    && delivery.steps().stream().anyMatch(step -> step.kind() == RowTrace.Step.Kind.DIED_AGAIN);
            String runs = delivery.progress().runs().summary();
            return delivery.steps().stream()
                            .filter(step -> step.kind() == RowTrace.Step.Kind.DELIVERED)
                            .map(RowTrace.Step::text)
                            .findAny()
                            .orElse(delivery.progress().summary())
                    + (runs.isEmpty() ? "" : " after " + runs)
                    + (cameBack ? "; a replay has failed too" : "");
        }

        /** Is never before the start. */
        public Optional<Instant> lastStep() {
            Stream<Instant> steps = delivery.steps().stream()
                    .filter(step -> step.kind() != RowTrace.Step.Kind.WRITTEN)
                    .map(RowTrace.Step::at);
            return Stream.concat(start.stream(), steps).max(Comparator.naturalOrder());
        }

        public boolean isUnderWay() {
            return state().isPending() || state() == RowState.UNROUTED;
        }

        /** Returns the time from the insert to the end, or to now while the row is under way; empty if it is not known. */
        public Optional<Duration> duration(Instant now) {
            if (Set.of(RowState.UNKNOWN, RowState.UNRECORDED, RowState.UNSENT, RowState.SKIPPED, RowState.PASSED)
                    .contains(state())) {
                return Optional.empty();
            }
            return start.flatMap(first ->
                    lastStep().map(last -> Duration.between(first, isUnderWay() && now.isAfter(last) ? now : last)));
        }
    }

    /** Returns the answer in one sentence. It claims nothing about rows that could not be read. */
    public String verdict() {
        if (lines.isEmpty()) {
            return coverage.gaps.isEmpty()
                    ? "No row has this id, ordering key, correlation id or trace id in the time that was searched."
                    : "The search could not look everywhere, so such rows may exist.";
        }
        String rows =
                Plural.of(lines.stream().filter(line -> !line.isSubscription()).count(), "row");
        if (!troubles.isEmpty()) {
            return "%s, %s stuck."
                    .formatted(
                            rows,
                            troubles.stream()
                                    .map(each -> each.line().id())
                                    .distinct()
                                    .count());
        }
        if (!coverage.isWhole()) {
            return rows + ", none known to be stuck, but the story is incomplete.";
        }
        String found = coverage.window.isPresent() ? rows + " in the searched time" : rows;
        return isAllDone() ? found + ", all done." : "%s, none stuck: %s.".formatted(found, openEnds());
    }

    /** Returns the worst few troubles, without repeats of one cause and without rows that only wait behind a stuck one. */
    public List<StuckRow> mainTroubles() {
        Set<String> stuck = troubles.stream().map(each -> each.line().id()).collect(Collectors.toSet());
        Map<List<?>, StuckRow> byCause = new LinkedHashMap<>();
        for (StuckRow each : troubles) {
            boolean isEffect = each.line().state() == RowState.BLOCKED
                    && each.line()
                            .delivery()
                            .queue()
                            .filter(queue -> stuck.contains(queue.head().id()))
                            .isPresent();
            if (!isEffect) {
                byCause.putIfAbsent(List.of(each.subject(), each.line().state()), each);
            }
        }
        return byCause.values().stream().limit(MAX_MAIN_TROUBLES).toList();
    }

    public boolean isStuck(Line line) {
        return troubles.stream()
                .anyMatch(each ->
                        each.line().id().equals(line.id()) && each.line().equals(line));
    }

    /** Returns the ordering key of a row, unless it is the text that was searched for. */
    public Optional<String> otherKey(Line line) {
        return line.row().key().filter(key -> !line.isSubscription() && !key.equals(text));
    }

    /** Returns when the first row was written, which is where the time axis begins. */
    public Instant start() {
        return lines.stream()
                .flatMap(line -> line.start().stream())
                .min(Comparator.naturalOrder())
                .orElse(readAt);
    }

    /** Whether every row is known to have been delivered or completed. */
    public boolean isAllDone() {
        return !lines.isEmpty() && coverage.isWhole() && openEnds().isEmpty();
    }

    private String openEnds() {
        Map<String, Integer> counts = new TreeMap<>();
        for (Line line : lines) {
            switch (line.state()) {
                // The event's own line says why a subscription was not sent it.
                case DELIVERED, COMPLETED, UNSENT -> {}
                case CANCELLED, DISCARDED, EXPIRED, SKIPPED, SCHEDULED ->
                    counts.merge(
                            line.delivery().progress().mayHaveHadEffect()
                                    ? "cancelled after a run that may have had an effect in another system"
                                    : line.state().text(),
                            1,
                            Integer::sum);
                default -> counts.merge(line.isUnderWay() ? "under way" : "not confirmed", 1, Integer::sum);
            }
        }
        return counts.entrySet().stream()
                .map(each -> each.getValue() + " " + each.getKey())
                .collect(Collectors.joining(", "));
    }
}

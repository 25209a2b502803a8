package io.tailrace.cli.verbs.inspect;

import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.TextWidth;
import io.tailrace.contract.Plural;
import io.tailrace.contract.history.Reporter;
import io.tailrace.operations.TimeText;
import io.tailrace.operations.history.History;
import io.tailrace.operations.history.History.Interval;
import io.tailrace.operations.history.HistoryText;
import io.tailrace.operations.history.IncidentEntry;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Gatherers;

/** Prints a history for people: its course, the incidents in their order, the names, and last the sums. */
record HistoryPrinter(ResultPrinter output, History history, ZoneId zone) {

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("EEE d HH:mm", Locale.ENGLISH);
    private static final String BARS = "_▁▂▃▄▅▆▇█";
    private static final String NOT_RECORDED = "·";
    private static final int LABEL_WIDTH = 11;
    private static final int MAX_BARS = 64;
    private static final int MAX_INCIDENTS = 20;
    private static final int MAX_NAMES = 10;

    private static final Table<History.Name> NAMES = new Table<History.Name>()
            .name("name", each -> each.subject().name())
            .whole("channel", each -> each.subject().channel())
            .whole("done", each -> each.tally().rows())
            .whole("failures", each -> each.tally().failed())
            .whole("dead", each -> each.tally().dead())
            .whole("max late", each -> each.tally().lateness().max().map(HistoryText::duration))
            .optional()
            .whole("max run", each -> each.tally().duration().max().map(HistoryText::duration))
            .optional()
            .whole("mean run", each -> each.tally().duration().mean().map(HistoryText::duration))
            .optional();

    void print() {
        printCourse();
        output.out().println();
        printIncidents();
        output.out().println();
        if (!history.names().isEmpty()) {
            output.printTable(history.names(), NAMES, MAX_NAMES);
            output.out().println();
        }
        output.printWrapped("", sums());
    }

    private void printCourse() {
        List<Interval> all = history.intervals();
        int room = Math.max(1, Math.min(MAX_BARS, output.width() - LABEL_WIDTH));
        int perBar = Math.max(1, Math.ceilDiv(all.size(), room));
        List<List<Interval>> bars =
                all.stream().gather(Gatherers.windowFixed(perBar)).toList();
        Instant end = Collections.min(List.of(history.window().until(), history.readAt()));
        output.printWrapped(
                "", "From %s to %s (%s)".formatted(time(history.window().since()), time(end), zone.getId()));
        printBars(
                "delivered",
                bars,
                each -> each.has(Reporter.ROUTER),
                each -> each.events().rows());
        printBars(
                "completed",
                bars,
                each -> each.has(Reporter.EXECUTOR),
                each -> each.handlers().rows());
        printBars(
                "failures",
                bars,
                history.recordedBy(Reporter.COUNTING_PARTS),
                each -> each.total().failed());
        output.printWrapped(
                " ".repeat(LABEL_WIDTH),
                "one bar per %s; _ none, %s not recorded"
                        .formatted(HistoryText.step(history.step().multipliedBy(perBar)), NOT_RECORDED));
    }

    private void printBars(
            String label, List<List<Interval>> bars, Predicate<Interval> isRecorded, ToLongFunction<Interval> value) {
        ToLongFunction<List<Interval>> sum =
                bar -> bar.stream().mapToLong(value).sum();
        long peak = Math.max(1, bars.stream().mapToLong(sum).max().orElse(0));
        StringBuilder line = new StringBuilder(TextWidth.pad(label, LABEL_WIDTH));
        for (List<Interval> bar : bars) {
            int height = (int) Math.ceil((BARS.length() - 1.0) * sum.applyAsLong(bar) / peak);
            line.append(
                    height > 0 || bar.stream().anyMatch(isRecorded)
                            ? BARS.substring(height, height + 1)
                            : NOT_RECORDED);
        }
        output.out().println(line);
    }

    /** If a terminal cannot take all, starts and stops give way to trouble. */
    private void printIncidents() {
        List<IncidentEntry> all = history.incidents();
        List<IncidentEntry> shown = all.stream()
                .sorted(Comparator.comparing(IncidentEntry::isTrouble).reversed())
                .limit(output.isFitted() ? MAX_INCIDENTS : all.size())
                .sorted(Comparator.comparing(IncidentEntry::since))
                .toList();
        for (IncidentEntry incident : shown) {
            String when = output.isFitted() ? time(incident.since()) : TimeText.format(incident.since(), zone);
            output.printWrapped(
                    when + (incident.isTrouble() ? " ! " : "   "),
                    incident.text() + (incident.length().isEmpty() ? "" : " (" + incident.length() + ")"));
        }
        if (all.isEmpty()) {
            output.printWrapped("", HistoryText.NO_INCIDENTS);
        } else if (shown.size() < all.size()) {
            output.printSummary(
                    "Not shown: " + Plural.of(all.size() - shown.size(), "more incident") + ". Use --full to see all.");
        }
        if (history.omitsIncidents()) {
            output.printSummary(HistoryText.OMITTED_INCIDENTS);
        }
    }

    private String sums() {
        List<String> sums = new ArrayList<>();
        if (history.hasReportsOf(Reporter.ROUTER)) {
            sums.add(Plural.of(history.sum(Interval::events).rows(), "event") + " delivered");
        }
        if (history.hasReportsOf(Reporter.EXECUTOR)) {
            sums.add(Plural.of(history.sum(Interval::handlers).rows(), "row") + " completed");
            sums.add(Plural.of(history.total().failed(), "failure"));
        }
        if (history.hasReportsOf(Reporter.ROUTER)) {
            sums.add(Plural.of(history.total().dead(), "new dead letter"));
        }
        return sums.isEmpty() ? "Deliveries and runs were not recorded." : String.join(", ", sums) + ".";
    }

    private String time(Instant instant) {
        return TIME.format(instant.atZone(zone));
    }
}

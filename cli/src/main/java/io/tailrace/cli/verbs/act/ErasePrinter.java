package io.tailrace.cli.verbs.act;

import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.operations.erase.ErasureReport;
import io.tailrace.operations.erase.ErasureReport.Counts;
import io.tailrace.operations.erase.ErasureReport.Outcome;
import io.tailrace.operations.erase.RemainingCopies;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Prints the result of {@code erase}. Topics with the same bound share a line. */
record ErasePrinter(ResultPrinter output, boolean receivesEvents) {

    private static final Table<Map.Entry<String, Counts>> BY_NAME = new Table<Map.Entry<String, Counts>>()
            .whole("name", Map.Entry::getKey)
            .whole("commands", each -> each.getValue().commands())
            .whole("events", each -> each.getValue().events())
            .whole("inbox rows", each -> each.getValue().inboxRows())
            .whole(
                    "unfinished",
                    each -> each.getValue().unfinishedCommands()
                            + each.getValue().unfinishedInboxRows())
            .whole("dead letters", each -> each.getValue().deadLetters())
            .whole("marked", each -> each.getValue().markedEvents());

    void print(ErasureReport report) {
        if (output.isJson()) {
            output.printJson(json(report));
            return;
        }
        line((report.outcome() == Outcome.WOULD_ERASE ? "Would erase " : "Erased ")
                + report.counts().text() + ".");
        if (!report.byName().isEmpty()) {
            output.printTable(List.copyOf(report.byName().entrySet()), BY_NAME, Integer.MAX_VALUE);
        }
        if (report.outcome() == Outcome.INCOMPLETE) {
            line("The erasure is incomplete. Repeat it when these causes have ended:");
        } else if (!report.causes().isEmpty()) {
            line("But this would stand in the way:");
        }
        report.causes().forEach(cause -> output.printWrapped("  ", ProgramName.inMessage(cause)));
        if (report.undelivered() > 0) {
            line("The router will still deliver %s. Its changelogs keep an event for as long as it waits."
                    .formatted(ErasureReport.count(report.undelivered(), "waiting event")));
        }
        if (report.sharedIds() > 0) {
            line("The inbox rows of %s stay as they are, because another tenant or key has the same id."
                    .formatted(ErasureReport.count(report.sharedIds(), "event")));
        }
        if (report.outcome() != Outcome.INCOMPLETE) {
            printRemains(report);
        }
    }

    private void printRemains(ErasureReport report) {
        output.out().println();
        printTopics("Payloads can remain in Kafka:", report.remains(), true);
        printTopics("Keys, the tenant's name and errors can also remain:", report.remains(), false);
        output.out().println();
        report.ignoredUntil()
                .ifPresent(_ -> line("All subscriptions ignore the events, including those that you add later."));
        report.notes().forEach(note -> line(ProgramName.inMessage(note)));
        if (receivesEvents) {
            line("Erase in the sending services too. Their events that are still unread will arrive here.");
        }
        line("The verb trace and the console still find the copies, but hide their payloads.");
        line("Your own tables, backups, the WAL and logs are not erased.");
    }

    private void printTopics(String heading, List<RemainingCopies> all, boolean withPayloads) {
        Map<String, String> byBound = all.stream()
                .filter(each -> each.hasPayloads() == withPayloads)
                .sorted(Comparator.comparing(RemainingCopies::bound).thenComparing(ErasePrinter::bound))
                .collect(Collectors.groupingBy(
                        ErasePrinter::bound,
                        LinkedHashMap::new,
                        Collectors.mapping(RemainingCopies::topic, Collectors.joining(", "))));
        if (!byBound.isEmpty()) {
            line(heading);
        }
        byBound.forEach((bound, topics) -> output.printWrapped("  %-22s".formatted(bound), topics));
    }

    private static String bound(RemainingCopies remains) {
        return switch (remains.bound()) {
            case DATE -> "until " + date(remains.until().orElseThrow());
            case TRIMMED -> "a day, once all read";
            case NONE -> "no deadline";
            case UNKNOWN -> "settings unreadable";
        };
    }

    private static LocalDate date(Instant instant) {
        return LocalDate.ofInstant(instant, ZoneOffset.UTC);
    }

    private void line(String text) {
        output.printWrapped("", text);
    }

    private static OutputRow withCounts(OutputRow row, Counts counts) {
        return row.with("commands", counts.commands())
                .with("unfinishedCommands", counts.unfinishedCommands())
                .with("events", counts.events())
                .with("inboxRows", counts.inboxRows())
                .with("unfinishedInboxRows", counts.unfinishedInboxRows())
                .with("deadLetters", counts.deadLetters())
                .with("markedEvents", counts.markedEvents());
    }

    private static OutputRow json(ErasureReport report) {
        return withCounts(new OutputRow().with("outcome", report.outcome().text()), report.counts())
                .with(
                        "names",
                        report.byName().entrySet().stream()
                                .map(each -> withCounts(new OutputRow().with("name", each.getKey()), each.getValue()))
                                .toList())
                .with("notes", report.notes())
                .with("causes", report.causes())
                .with("undeliveredEvents", report.undelivered())
                .with("sharedIds", report.sharedIds())
                .with("ignoredUntil", report.ignoredUntil())
                .with(
                        "remains",
                        report.remains().stream()
                                .map(each -> new OutputRow()
                                        .with("topic", each.topic())
                                        .with("payloads", each.hasPayloads())
                                        .with("bound", each.bound().name().toLowerCase(Locale.ROOT))
                                        .with("until", each.until()))
                                .toList());
    }
}

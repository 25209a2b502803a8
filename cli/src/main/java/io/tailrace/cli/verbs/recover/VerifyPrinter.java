package io.tailrace.cli.verbs.recover;

import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.contract.Plural;
import io.tailrace.contract.SafeText;
import io.tailrace.operations.verify.Finding;
import io.tailrace.operations.verify.Finding.Fault;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.VerifyReport;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Prints the reports of {@code verify}, with a remedy for each kind of wrong row.
 *
 * @param namesSource whether commands need {@code --source}
 * @param window the options that select the same rows again
 */
record VerifyPrinter(ResultPrinter output, boolean namesSource, String window) {

    private static final int MAX_FINDINGS_ON_TERMINAL = 20;

    /** Many installations never have such rows. */
    private static final Set<Verdict> SHOWN_IF_ANY = Set.of(Verdict.CANCELLED, Verdict.EXPIRED);

    /** A command that mends rows, and what to know before running it. */
    private record Remedy(String advice, String command) {}

    /** The findings that one command mends. Only skipped events need one for each subscription. */
    private record Group(Fault fault, String subscription) {
        static Group of(Finding finding) {
            return new Group(finding.fault(), finding.fault() == Fault.SKIPPED ? finding.channel() : "");
        }
    }

    void print(List<VerifyReport> reports) {
        if (output.isJson()) {
            output.printJson(new OutputRow()
                    .with("result", result(reports))
                    .with("sources", reports.stream().map(this::json).toList()));
            return;
        }
        output.printTable(
                reports.stream()
                        .flatMap(report -> report.counts().keySet().stream().map(channel -> tableRow(report, channel)))
                        .toList(),
                countsTable(reports),
                Integer.MAX_VALUE);
        reports.forEach(this::printDetails);
        long missing = reports.stream()
                .mapToLong(report -> report.count(Verdict.MISSING))
                .sum();
        long doubled = reports.stream()
                .mapToLong(report -> report.count(Verdict.DOUBLED))
                .sum();
        output.out().println();
        output.printWrapped(
                "",
                switch (result(reports)) {
                    case "wrong" -> "WRONG: %,d missing, %,d doubled.".formatted(missing, doubled) + share(reports);
                    case "incomplete" ->
                        "Incomplete: no wrong row was found, but not all could be checked." + share(reports);
                    default -> "Clean: no row is missing or doubled." + unread(reports) + unsearched(reports);
                });
    }

    /** A verification that could count nothing has no numbers, because zeros would say that there are no rows. */
    private static OutputRow tableRow(VerifyReport report, String channel) {
        OutputRow row = new OutputRow().with("source", report.source());
        boolean isBlind =
                report.hasPassingGap() && Stream.of(Verdict.values()).allMatch(each -> report.count(each) == 0);
        return isBlind ? row.with("channel", channel) : withCounts(row, report, channel);
    }

    private Table<OutputRow> countsTable(List<VerifyReport> reports) {
        Table<OutputRow> table = new Table<OutputRow>()
                .name("source", row -> namesSource || !output.isFitted() ? row.get("source") : null)
                .name("channel", row -> row.get("channel"));
        for (Verdict verdict : Verdict.values()) {
            if (!SHOWN_IF_ANY.contains(verdict) || reports.stream().anyMatch(report -> report.count(verdict) > 0)) {
                table = table.whole(verdict.text(), row -> row.get(verdict.text()));
            }
        }
        return table;
    }

    private static String share(List<VerifyReport> reports) {
        long all = reports.stream()
                .flatMapToLong(report -> Stream.of(Verdict.values()).mapToLong(report::count))
                .sum();
        long judged = all
                - reports.stream()
                        .mapToLong(report ->
                                report.count(Verdict.UNKNOWN) + report.reach().unreadRows())
                        .sum();
        return judged == all
                ? ""
                : " Checked to the end: %,d of %s (%d %%)."
                        .formatted(judged, Plural.of(all, "row"), 100 * judged / all);
    }

    private static String unread(List<VerifyReport> reports) {
        long rows = reports.stream()
                .mapToLong(report -> report.reach().unreadRows())
                .sum();
        return rows == 0
                ? ""
                : " Not read by a part yet, and so not checked to the end: %s.".formatted(Plural.of(rows, "row"));
    }

    private static String unsearched(List<VerifyReport> reports) {
        return reports.stream().allMatch(report -> report.reach().hasAllCommands())
                ? ""
                : " Only part of the command table was searched; --scan reads it all.";
    }

    private static String result(List<VerifyReport> reports) {
        if (reports.stream().anyMatch(report -> !report.findings().isEmpty())) {
            return "wrong";
        }
        return reports.stream().allMatch(VerifyReport::isClean) ? "clean" : "incomplete";
    }

    private void printDetails(VerifyReport report) {
        List<String> rows = new ArrayList<>();
        int shown = output.isFitted() ? MAX_FINDINGS_ON_TERMINAL : Integer.MAX_VALUE;
        for (Finding each : report.findings().stream().limit(shown).toList()) {
            rows.add("%s %s %s %s%s"
                    .formatted(
                            each.verdict().text(),
                            each.channel(),
                            each.id(),
                            output.text(each.name()),
                            each.key().isEmpty() ? "" : " key=" + output.text(each.key())));
            rows.add("  " + each.evidence());
        }
        if (report.findings().size() > shown) {
            rows.add("and %,d more; --full lists them all"
                    .formatted(report.findings().size() - shown));
        }
        section("Wrong rows", report, rows);
        section(
                "To mend them",
                report,
                remedies(report).values().stream()
                        .distinct()
                        .flatMap(remedy -> Stream.of(
                                output.isFitted() ? remedy.advice().replace('\n', ' ') : remedy.advice(),
                                "  " + remedy.command()))
                        .toList());
        section(
                "Could not look",
                report,
                report.gaps().stream().map(VerifyReport.Gap::text).toList());
        section("Notes", report, report.notes());
    }

    private void section(String title, VerifyReport report, List<String> lines) {
        if (!lines.isEmpty()) {
            output.out().println();
            output.out().println(title + (namesSource ? " (" + report.source() + "):" : ":"));
            lines.stream().map(ProgramName::inMessage).forEach(this::printLine);
        }
    }

    /** An indented line is a command or evidence, which stays whole so that it can be copied. */
    private void printLine(String line) {
        if (line.startsWith(" ")) {
            output.out().println("  " + SafeText.multiLine(line));
        } else {
            output.printWrapped("  ", line);
        }
    }

    private Map<Group, Remedy> remedies(VerifyReport report) {
        Map<Group, Remedy> remedies =
                new TreeMap<>(Comparator.comparing(Group::fault).thenComparing(Group::subscription));
        report.findings().stream()
                .collect(Collectors.groupingBy(Group::of))
                .forEach((group, findings) -> remedies.put(group, remedy(group, findings, report)));
        return remedies;
    }

    /** @param findings sorted by time */
    private Remedy remedy(Group group, List<Finding> findings, VerifyReport report) {
        String source = namesSource ? " --source " + report.source() : "";
        Instant first = findings.getFirst().since().minusSeconds(1).truncatedTo(ChronoUnit.SECONDS);
        Instant end = findings.getLast().since().plusSeconds(2).truncatedTo(ChronoUnit.SECONDS);
        return switch (group.fault()) {
            case NOT_CAPTURED -> new Remedy("""
                    Stop the engines, publish the rows from the outbox, and start the engines again. This sends every row
                    since that time that the raw topic lacks, even if it was delivered before its raw record was deleted.""", "tailrace engine recover --from-table --since " + first + source);
            case NOT_DELIVERED -> new Remedy("""
                    Deliver the events again. They keep their ce_id, and arrive after newer events of their keys. A consumer
                    that had read one before it was lost receives it twice, and so does the other topic of a route with two.""", "tailrace verify " + window + source + " --resend");
            case NOT_DISPATCHED, NO_DEAD_LETTER -> new Remedy("""
                    Send the unfinished rows again. Each still takes effect once. A pending event that is still missing afterwards
                    blocks its key. If it has a dead letter, run tailrace dlq replay <id> --channel <subscription>.
                    Otherwise give it up with tailrace commands cancel <id> --channel <subscription>%s.""".formatted(source), "tailrace reconcile" + source);
            case SKIPPED ->
                new Remedy(
                        """
                    Send the subscription all its events of this time that have no inbox row, even those from before it had
                    their pattern; --dry-run counts them. For an event of emit, which has no outbox row either, stop the
                    executors and reset their group to the offset above instead; the inbox drops what was handled. If the
                    stream has no record of such an event, emit it again with its id.""",
                        "tailrace reconcile --subscription %s --since %s --until %s%s"
                                .formatted(group.subscription(), first, end, source));
            case SHARED_ID -> new Remedy("""
                    A subscription handles each id once, so make the application give each event its own id. Insert the skipped
                    events again with new ids; every consumer of their topics then receives them again. Then accept the
                    skipped ones. This accepts all missing rows, so mend any others first:""", "tailrace verify " + window + source + " --accept missing");
            case NO_PAYLOAD -> new Remedy("""
                    Only the outbox has these payloads. Insert the events again with new ids, because consumers drop an id
                    that they know. Then accept the empty ones. This accepts all missing rows, so mend any others first:""", "tailrace verify " + window + source + " --accept missing");
            case RAW_DELETED -> new Remedy("""
                    Raw records of later events were deleted, so a recovery would send those a second time. Insert the missing
                    events again with their ids instead. Then accept the lost ones. This accepts all missing rows, so mend any
                    others first:""", "tailrace verify " + window + source + " --accept missing");
            case DOUBLED -> new Remedy("""
                    A copy cannot be taken back. Subscriptions drop it; tell other consumers to drop it by its ce_id. Keep the
                    brokers' logs, to find the cause. Then accept the copies:""", "tailrace verify " + window + source + " --accept doubled");
        };
    }

    private static OutputRow withCounts(OutputRow row, VerifyReport report, String channel) {
        row.with("channel", channel);
        report.counts().getOrDefault(channel, Map.of()).forEach((verdict, count) -> row.with(verdict.text(), count));
        return row;
    }

    /** The released field {@code discarded} includes the cancelled rows. */
    private static OutputRow jsonCounts(VerifyReport report, String channel) {
        Map<Verdict, Long> counts = report.counts().getOrDefault(channel, Map.of());
        OutputRow row = withCounts(new OutputRow(), report, channel);
        row.remove(Verdict.CANCELLED.text());
        return row.with(
                Verdict.DISCARDED.text(),
                counts.getOrDefault(Verdict.DISCARDED, 0L) + counts.getOrDefault(Verdict.CANCELLED, 0L));
    }

    private OutputRow json(VerifyReport report) {
        Map<Group, Remedy> remedies = remedies(report);
        return new OutputRow()
                .with("source", report.source())
                .with("since", report.window().since().toString())
                .with(
                        "until",
                        Optional.of(report.window().until())
                                .filter(end -> !end.equals(Instant.MAX))
                                .map(Instant::toString))
                .with(
                        "counts",
                        report.counts().keySet().stream()
                                .map(channel -> jsonCounts(report, channel))
                                .toList())
                .with(
                        "findings",
                        report.findings().stream()
                                .map(each -> new OutputRow()
                                        .with("verdict", each.verdict().text())
                                        .with("channel", each.channel())
                                        .with("id", each.id().toString())
                                        .with("name", each.name())
                                        .with("key", each.key().isEmpty() ? null : each.key())
                                        .with("fault", each.fault().text())
                                        .with("evidence", each.evidence())
                                        .with(
                                                "remedy",
                                                Optional.ofNullable(remedies.get(Group.of(each)))
                                                        .map(Remedy::command)))
                                .toList())
                .with("gaps", report.gaps().stream().map(VerifyReport.Gap::text).toList())
                .with("notes", report.notes())
                .with("recordsRead", report.recordsRead());
    }
}

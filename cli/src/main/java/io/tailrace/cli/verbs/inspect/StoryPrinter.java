package io.tailrace.cli.verbs.inspect;

import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.TextWidth;
import io.tailrace.contract.Plural;
import io.tailrace.contract.SafeText;
import io.tailrace.operations.DurationText;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.search.Story;
import io.tailrace.operations.search.StuckRow;
import io.tailrace.operations.trace.PayloadText;
import io.tailrace.operations.trace.RowProgress;
import io.tailrace.operations.trace.RowTrace;
import io.tailrace.operations.work.Runs;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints a story for people: the verdict, what is stuck, the tree, and the details of a row that was found by its id. */
final class StoryPrinter {

    private static final int MAX_DEPTH = 6;
    private static final int MIN_NAME_WIDTH = 20;

    /** A terminal gets about this many lines of the tree, besides the branches that have a stuck row. */
    private static final int MAX_LINES = 30;

    private final ResultPrinter output;
    private final Story story;

    StoryPrinter(ResultPrinter output, Story story) {
        this.output = output;
        this.story = story;
    }

    void print() {
        output.printWrapped("", SafeText.of(story.text()) + ": " + story.verdict());
        story.mainTroubles().forEach(this::printTrouble);
        output.out().println();
        List<Story.Line> shown = output.isFitted() ? shortened() : story.lines();
        output.printTable(shown, tree(), shown.size());
        story.row().ifPresent(trace -> trace.rows().forEach(this::printDetails));

        List<String> notes = new ArrayList<>(story.coverage().cuts());
        if (shown.size() < story.lines().size()) {
            notes.add("Not shown: %s. Use --full to see all."
                    .formatted(Plural.of(story.lines().size() - shown.size(), "older line")));
        }
        notes.add(story.coverage().describe(ZoneId.systemDefault()));
        output.printSummary(String.join(" ", notes));
    }

    private void printTrouble(StuckRow trouble) {
        Story.Line line = trouble.line();
        output.out().println();
        output.printWrapped("", SafeText.whole(trouble.subject()));
        output.printWrapped("  id      ", SafeText.singleLine(line.id()));
        output.printWrapped(
                "  state   ",
                SafeText.singleLine(line.outcome())
                        + line.delivery()
                                .progress()
                                .until()
                                .map(at -> "; next try " + output.text(at))
                                .orElse(""));
        trouble.deadSince().ifPresent(at -> output.printWrapped("  died    ", output.text(at)));
        if (!trouble.error().isEmpty()) {
            output.printWrapped("  error   ", SafeText.singleLine(trouble.error()));
        }
        output.printWrapped("  remedy  ", trouble.remedy());
        // Not wrapped, so that it can be copied.
        output.out()
                .println("          "
                        + SafeText.singleLine(ShellText.commandLine(ProgramName.get(), trouble.command())));
    }

    /** Keeps whole branches: the newest, and those with a stuck row. */
    private List<Story.Line> shortened() {
        List<Story.Line> shown = new ArrayList<>();
        int end = story.lines().size();
        for (int start = end - 1; start >= 0; start--) {
            if (story.lines().get(start).depth() == 0) {
                List<Story.Line> branch = story.lines().subList(start, end);
                if (shown.size() < MAX_LINES
                        || story.mainTroubles().stream().anyMatch(each -> branch.contains(each.line()))) {
                    shown.addAll(0, branch);
                }
                end = start;
            }
        }
        return shown;
    }

    private Table<Story.Line> tree() {
        return new Table<Story.Line>()
                .whole("written", this::written)
                .whole("row", this::title)
                .whole("state", line -> output.isFitted() ? line.state().text() : line.outcome())
                .whole("took", line -> line.duration(story.readAt()))
                .whole(
                        "failures",
                        line -> Optional.of(line.delivery().progress().attempts())
                                .filter(count -> count > 0))
                .optional()
                .whole("runs", line -> runsBeyondFailures(line.delivery().progress()))
                .optional()
                .whole("id", line -> line.isSubscription() ? "" : line.id())
                .optional()
                .name("key", story::otherKey)
                .optional();
    }

    /** Empty if the failures and the state tell the number of runs. */
    private static Optional<Long> runsBeyondFailures(RowProgress progress) {
        Runs runs = progress.runs();
        return Optional.of(runs.count())
                .filter(_ -> runs.failed() + runs.unavailable() + runs.snoozed() > progress.attempts());
    }

    /** The first row of a branch has a time, and the others their distance from it. */
    private Optional<?> written(Story.Line line) {
        int root = story.lines().indexOf(line);
        while (story.lines().get(root).depth() > 0) {
            root--;
        }
        Optional<Instant> start = story.lines().get(root).start();
        if (line.depth() == 0) {
            return start;
        }
        return line.start()
                .filter(_ -> !line.isSubscription())
                .flatMap(own -> start.map(first -> "+" + DurationText.of(Duration.between(first, own))));
    }

    /** Cuts only a very long name, and never the drawing of the tree. */
    private String title(Story.Line line) {
        String start = branch(line.depth()) + line.kind() + " ";
        return start + TextWidth.cutMiddle(line.title(), Math.max(MIN_NAME_WIDTH, output.width() / 2 - start.length()));
    }

    private static String branch(int depth) {
        return depth == 0 ? "" : "│ ".repeat(Math.min(depth, MAX_DEPTH) - 1) + "└ ";
    }

    private void printDetails(RowTrace.Row row) {
        output.out().println();
        output.printRow(new OutputRow()
                .with("source", row.source())
                .with("name", row.name())
                .with("key", row.key())
                .with("headers", lines(row.headers().entrySet().stream()))
                .with(
                        "payload",
                        row.payload()
                                .map(text -> output.isFitted()
                                        ? PayloadText.indent(text).orElse(text)
                                        : text)
                                .orElse("[hidden; --payload shows it]")));
        for (RowTrace.Delivery delivery : row.deliveries()) {
            OutputRow facts = KeysVerb.withProgress(
                            new OutputRow().with("channel", delivery.channel()), delivery.progress())
                    .with("until", delivery.progress().until())
                    .with("head", delivery.queue().map(key -> key.head().id()))
                    .with(
                            "headReason",
                            delivery.queue().map(key -> key.head().progress().summary()))
                    .with("steps", lines(delivery.steps().stream().map(step -> time(step.at()) + "  " + step.text())));
            facts.values().removeIf(value -> value == null || value.equals(""));
            output.out().println();
            output.printRow(facts);
        }
    }

    private String time(Instant at) {
        return output.isFitted()
                ? DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS", Locale.ROOT)
                        .format(at.atZone(ZoneId.systemDefault()))
                : at.toString();
    }

    private static String lines(Stream<?> items) {
        return items.map(Object::toString).collect(Collectors.joining("\n"));
    }
}

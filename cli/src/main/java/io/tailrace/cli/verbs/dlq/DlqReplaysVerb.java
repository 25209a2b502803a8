package io.tailrace.cli.verbs.dlq;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.job.ReplayJob;
import io.tailrace.operations.replay.job.ReplayJobs;
import io.tailrace.operations.replay.job.ReplayPreview;
import io.tailrace.operations.replay.job.ReplaySelection;
import io.tailrace.operations.replay.job.ReturnedRow;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code dlq replays} verb, which lists, stops and continues background replays of dead letters. It also does the
 * work of {@code dlq replay --steps}.
 */
@Command(
        name = "replays",
        description = "List, stop or continue the replays of `dlq replay --steps` and of the console.",
        footer = {
            "  tailrace dlq replays",
            "",
            "A replay whose process was killed is listed as interrupted after a minute."
        })
final class DlqReplaysVerb extends Verb.WithOutput {

    private static final Table<ReplayJob> JOBS = new Table<ReplayJob>()
            .whole("id", ReplayJob::id)
            .whole("state", job -> job.state().text())
            .whole("started", ReplayJob::startedAt)
            .name("by", job -> job.request().operator())
            .note("rows", job -> job.progress().summary())
            .note("selection", job -> describe(job.selection()))
            .note("detail", ReplayJob::detail);

    private static final Table<ReplayPreview> PREVIEWS = new Table<ReplayPreview>()
            .name("channel", preview -> preview.selection().channel())
            .whole("in place", ReplayPreview::inPlace)
            .whole("late", ReplayPreview::late)
            .whole("may be late", ReplayPreview::maybeLate)
            .whole("finished", ReplayPreview::finished)
            .whole("overtaking", ReplayPreview::overtaking)
            .note("left out", preview -> String.join("; ", leftOut(preview.leftOut())));

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Mixin
    final WatchOption watch = new WatchOption();

    @Option(names = "--stop", paramLabel = "<id>", description = "Stop this replay. Rows already replayed still run.")
    private @Nullable String stop;

    @Option(
            names = "--continue",
            paramLabel = "<id>",
            description = "Continue this replay in this process, and wait until it ends.")
    private @Nullable String resume;

    @Option(
            names = "--retry",
            paramLabel = "<id>",
            description = "Retry the rows that failed again in this replay, at most the last ten, and wait for"
                    + " their results.")
    private @Nullable String retry;

    @Mixin
    private final OperatorOptions operator = new OperatorOptions();

    @Override
    public Integer call() throws InterruptedException {
        if (Stream.of("--stop", "--continue", "--retry", "--watch")
                        .filter(spec.commandLine().getParseResult()::hasMatchedOption)
                        .count()
                > 1) {
            throw new UsageError("give only one of --stop, --continue, --retry and --watch");
        }
        try (ReplayJobs jobs = open(config.readAndDiscover(ServerProbe.KAFKA))) {
            if (resume != null) {
                return report(jobs, List.of(follow(jobs, jobs.resume(resume, operator.by), output)), output);
            }
            if (retry != null) {
                int exitCode = report(jobs, List.of(follow(jobs, jobs.retry(retry, operator.by), output)), output);
                printHowToContinue(jobs.get(retry), output);
                return exitCode;
            }
            output.printList(
                    stop == null ? jobs.list() : List.of(jobs.stop(stop, operator.by)),
                    DlqReplaysVerb::row,
                    JOBS,
                    "no replays");
            return ExitCodes.OK;
        }
    }

    /** Runs one job for each channel, until one halts. A dry run prints the previews. */
    static int replayInSteps(
            TailraceConfig config,
            List<String> channels,
            DeadLetterFilter filter,
            OperatorRequest request,
            ResultPrinter output)
            throws InterruptedException {
        try (ReplayJobs jobs = open(config)) {
            List<ReplayPreview> previews = jobs.preview(channels, filter);
            if (request.dryRun()) {
                output.printList(previews, DlqReplaysVerb::previewRow, PREVIEWS, "no dead letters to replay");
                previews.forEach(preview -> output.printSummary("Would replay " + describe(preview.selection())));
                return ExitCodes.OK;
            }
            List<ReplayJob> ended = new ArrayList<>();
            for (ReplayPreview preview : previews) {
                if (ended.stream().allMatch(job -> job.state() == ReplayJob.State.DONE)) {
                    ended.add(follow(
                            jobs,
                            jobs.start(preview.selection(), request.strict(), request.operator(), request.why()),
                            output));
                } else {
                    output.err()
                            .println(
                                    preview.selection().channel() + ": not replayed, because an earlier replay halted");
                }
            }
            return report(jobs, ended, output);
        }
    }

    private static ReplayJobs open(TailraceConfig config) {
        return new ReplayJobs(config, new DeadLetterAdmin(config), Clock.systemUTC());
    }

    private static ReplayJob follow(ReplayJobs jobs, ReplayJob job, ResultPrinter output) throws InterruptedException {
        Thread hook = new Thread(jobs::close, "tailrace-replay-shutdown");
        Runtime.getRuntime().addShutdownHook(hook);
        String printed = "";
        do {
            String line = "replay %s of %s: %s"
                    .formatted(
                            job.id(),
                            job.channel(),
                            jobs.get(job.id()).progress().summary());
            if (!line.equals(printed)) {
                output.err().println(line);
                printed = line;
            }
        } while (!jobs.awaitIdle(Duration.ofSeconds(2)));
        return jobs.get(job.id());
    }

    private static int report(ReplayJobs jobs, List<ReplayJob> ended, ResultPrinter output) {
        output.printList(ended, DlqReplaysVerb::row, JOBS, "no dead letters to replay");
        for (ReplayJob job : ended) {
            leftOut(job.progress().leftOut()).forEach(output.err()::println);
            printReturnedRows(jobs, job, output);
            printHowToContinue(job, output);
        }
        return ended.stream()
                        .allMatch(job ->
                                job.progress().succeeded() == job.progress().total())
                ? ExitCodes.OK
                : ExitCodes.FAILED;
    }

    private static void printHowToContinue(ReplayJob job, ResultPrinter output) {
        if (job.state().canContinue()) {
            output.err().println("To go on: tailrace dlq replays --continue " + job.id());
        }
    }

    private static void printReturnedRows(ReplayJobs jobs, ReplayJob job, ResultPrinter output) {
        List<ReturnedRow> rows = jobs.returnedRows(job);
        for (ReturnedRow row : rows) {
            output.err()
                    .println(SafeText.singleLine("came back: %s (%s) %s"
                            .formatted(row.id(), row.state().text(), row.error())));
        }
        if (rows.stream()
                .map(ReturnedRow::state)
                .anyMatch(EnumSet.of(ReturnedRow.State.DEAD, ReturnedRow.State.AWAITS_LETTER)::contains)) {
            output.err().println("To try again: tailrace dlq replays --retry " + job.id());
        }
    }

    private static List<String> leftOut(Map<String, Integer> counts) {
        return counts.entrySet().stream()
                .map(each -> each.getValue() + " left out: " + each.getKey())
                .toList();
    }

    private static String describe(ReplaySelection selection) {
        return selection.describe(ZoneId.systemDefault());
    }

    private static OutputRow previewRow(ReplayPreview preview) {
        return new OutputRow()
                .with("channel", preview.selection().channel())
                .with("in-place", preview.inPlace())
                .with("late", preview.late())
                .with("maybe-late", preview.maybeLate())
                .with("finished", preview.finished())
                .with("overtaking", preview.overtaking())
                .with("left-out", preview.leftOut());
    }

    private static OutputRow row(ReplayJob job) {
        ReplayJob.Progress rows = job.progress();
        return new OutputRow()
                .with("id", job.id())
                .with("selection", job.selection().summary())
                .with("state", job.state().text())
                .with("succeeded", rows.succeeded())
                .with("came-back", rows.cameBack())
                .with("waiting", rows.waiting())
                .with("unconfirmed", rows.unconfirmed())
                .with("left-out", rows.leftOutCount())
                .with("remaining", rows.remaining())
                .with("by", job.request().operator())
                .with("detail", job.detail());
    }
}

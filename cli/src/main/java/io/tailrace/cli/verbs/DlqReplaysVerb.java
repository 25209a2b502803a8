package io.tailrace.cli.verbs;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.job.ReplayJob;
import io.tailrace.operations.replay.job.ReplayJobs;
import io.tailrace.operations.replay.job.ReplayPreview;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Option(names = "--stop", paramLabel = "<id>", description = "Stop this replay. Rows already replayed still run.")
    private @Nullable String stop;

    @Option(names = "--continue", paramLabel = "<id>", description = "Continue this replay here, and wait for its end.")
    private @Nullable String resume;

    @Mixin
    private final OperatorOptions operator = new OperatorOptions();

    @Override
    public Integer call() throws InterruptedException {
        if (stop != null && resume != null) {
            throw new UsageError("give either --stop or --continue");
        }
        try (ReplayJobs jobs = open(config.readAndDiscover(ServerProbe.KAFKA))) {
            if (resume != null) {
                return report(List.of(follow(jobs, jobs.resume(resume, operator.by), output)), output);
            }
            output.printList(
                    stop == null ? jobs.list() : List.of(jobs.stop(stop, operator.by)),
                    DlqReplaysVerb::row,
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
            List<ReplayPreview> previews = channels.stream()
                    .map(channel -> jobs.preview(channel, filter))
                    .filter(preview -> !preview.isEmpty())
                    .toList();
            if (request.dryRun()) {
                output.printList(previews, DlqReplaysVerb::previewRow, "no dead letters to replay");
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
            return report(ended, output);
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

    private static int report(List<ReplayJob> ended, ResultPrinter output) {
        output.printList(ended, DlqReplaysVerb::row, "no dead letters to replay");
        for (ReplayJob job : ended) {
            job.progress().leftOut().forEach((why, rows) -> output.err().println(rows + " left out: " + why));
            job.progress().cameBackIds().forEach(id -> output.err().println("came back: " + SafeText.singleLine(id)));
            if (job.state().canContinue()) {
                output.err().println("To go on: tailrace dlq replays --continue " + job.id());
            }
        }
        return ended.stream()
                        .allMatch(job ->
                                job.progress().succeeded() == job.progress().total())
                ? ExitCodes.OK
                : ExitCodes.FAILED;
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

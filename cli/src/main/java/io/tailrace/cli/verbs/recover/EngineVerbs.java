package io.tailrace.cli.verbs.recover;

import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.cli.verbs.db.MovedTableVerbs;
import io.tailrace.contract.Plural;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.EngineOperations;
import io.tailrace.engine.recovery.RecoveryReport;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.kafka.client.ReplicationCheck;
import io.tailrace.kafka.client.ReplicationCheck.TooFewBrokers;
import io.tailrace.kafka.topic.TopicDefaults;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code engine} verbs, which check whether the CDC engine can start and recover it after a gap in capture. */
@Command(
        name = "engine",
        description = "Check that the engine can start, or close a gap in capture.",
        subcommands = {EngineVerbs.CheckVerb.class, EngineVerbs.RecoverVerb.class})
@SuppressWarnings("NullAway.Init") // by picocli
public final class EngineVerbs extends Verb.Group {

    @Command(
            name = "check",
            description = {
                "Report problems with the replication slot, position, publication or server that would"
                        + " keep the engine from starting,",
                "and tables from `db move-in` that are not published.",
                "Changes nothing, and is safe while an engine runs."
            })
    static final class CheckVerb extends Verb.OnOneSource {

        @Override
        public Integer call() throws SQLException {
            TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.POSTGRES_LOGIN, ServerProbe.KAFKA);
            List<String> refusals =
                    new ArrayList<>(new EngineOperations(TopicDefaults.fitted(loadedConfig)).refusals());
            refusals.addAll(MovedTableVerbs.problems(loadedConfig.source()));
            Optional<TooFewBrokers> tooFew = ReplicationCheck.find(loadedConfig.kafka());
            tooFew.ifPresent(found -> {
                if (found.isCertain()) {
                    refusals.add(found.text());
                } else {
                    err().println("warning: " + found.text());
                }
            });
            if (output.isJson()) {
                output.printList(
                        refusals.stream()
                                .map(refusal -> new OutputRow().with("refusal", refusal))
                                .toList(),
                        "");
            } else if (refusals.isEmpty() && tooFew.isEmpty()) {
                err().println("an engine would start");
            } else {
                refusals.forEach(refusal -> out().println(ProgramName.inMessage(refusal)));
            }
            return refusals.isEmpty() ? ExitCodes.OK : ExitCodes.FAILED;
        }
    }

    @Command(
            name = "recover",
            description = {
                "Repair the replication slot and the stored position after an engine refused to start"
                        + " because rows may not have been captured.",
                "First stop all engines of the slot, unless they already refuse to start.",
                "Safe to interrupt and repeat: no row is published twice."
            },
            footer = {
                "  tailrace engine recover --from-table --dry-run    count the rows missing from the raw topics",
                "  tailrace engine recover --from-table              publish them",
                "  tailrace engine recover --accept-gap --why 'test data, INC-4711'",
                "",
                "--from-table advances or recreates the slot and compares the raw topics by id with the tables at that point.",
                "It publishes the missing rows: events in insert order, then pending commands in the order in which they fall due.",
                "The slot captures all later commits. Both modes are recorded in the operations topic."
            })
    static final class RecoverVerb extends Verb.OnOneSource {

        @ArgGroup(multiplicity = "1")
        private ModeOptions mode;

        /** The two mutually exclusive recovery modes. */
        static final class ModeOptions {
            @Option(
                    names = "--from-table",
                    required = true,
                    description =
                            "Publish the table rows that are missing from the raw topics, compared by id and count per id.")
            private boolean fromTable;

            @Option(
                    names = "--accept-gap",
                    required = true,
                    description =
                            "Publish nothing. Rows of the gap that are missing from the raw topics are never published.")
            @SuppressWarnings("UnusedVariable") // the alternative to fromTable
            private boolean acceptGap;
        }

        @Option(
                names = "--dry-run",
                description = "Count the rows to publish, without writing anything or changing the slot.")
        private boolean dryRun;

        @Option(
                names = "--since",
                paramLabel = "<time>",
                converter = TimeWindowOptions.TimeConverter.class,
                description =
                        "Skip events inserted before this time, such as 2h or 2030-01-01T09:00:00+01:00 (default: as far back as the"
                                + " raw topic retains records).")
        private @Nullable Instant since;

        @Option(names = "--why", paramLabel = "<text>", description = "The reason to record in the operations topic.")
        private String note = "";

        @Mixin
        private final OperatorOptions operator = new OperatorOptions();

        @Override
        public Integer call() throws SQLException {
            TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.POSTGRES_LOGIN, ServerProbe.KAFKA);
            Optional<Instant> from = Optional.ofNullable(since);
            RecoveryRequest request = new RecoveryRequest(
                    mode.fromTable ? RecoveryRequest.RecoveryMode.FROM_TABLE : RecoveryRequest.RecoveryMode.ACCEPT_GAP,
                    dryRun,
                    from,
                    operator.by,
                    note);
            try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
                RecoveryReport report = new EngineOperations(TopicDefaults.fitted(loadedConfig))
                        .recover(request, Clock.systemUTC(), line -> err().println(line));
                log.complete(published(report));
                printReport(output, report);
            }
            return ExitCodes.OK;
        }
    }

    private static void printReport(ResultPrinter output, RecoveryReport report) {
        if (output.isJson()) {
            output.printJson(json(report));
            return;
        }
        OutputRow row =
                new OutputRow().with("slot", report.slot()).with("gap", report.gapFrom() + " to " + report.gapTo());
        report.compared().ifPresent(comparison -> addComparison(row, comparison));
        boolean publishes = report.request().mode() == RecoveryRequest.RecoveryMode.FROM_TABLE;
        if (report.request().dryRun()) {
            row.with("done", "nothing, this is a dry run");
        } else {
            row.with(
                    "done",
                    publishes
                            ? published(report)
                            : "nothing was published; the gap is recorded in the operations topic");
            row.with("next", "start the engines");
        }
        output.printRow(row);
        report.notes().forEach(note -> output.err().println("note: " + ProgramName.inMessage(note)));
        if (report.publishedActions() > 0) {
            output.err()
                    .println(
                            "note: the router was also reminded of %s, in case it has missed a change. No command runs twice"
                                    .formatted(Plural.of(report.publishedActions(), "waiting command")));
        }
    }

    private static String published(RecoveryReport report) {
        return "published %s and %s"
                .formatted(
                        Plural.of(report.publishedEvents(), "event"), Plural.of(report.publishedCommands(), "command"));
    }

    private static void addComparison(OutputRow row, RecoveryReport.ComparisonSummary comparison) {
        row.with(
                "events",
                counts(
                        "row",
                        comparison.events().inTable(),
                        comparison.rawEvents(),
                        comparison.events().missing()));
        row.with(
                "commands",
                counts(
                        "pending row",
                        comparison.commands().pending(),
                        comparison.rawCommands(),
                        comparison.commands().missing()));
    }

    private static String counts(String noun, long rows, long records, long missing) {
        return "%s, %s in the raw topic, %s without a record"
                .formatted(Plural.of(rows, noun), Plural.of(records, "record"), Plural.of(missing, noun));
    }

    private static OutputRow json(RecoveryReport report) {
        OutputRow json = new OutputRow();
        json.with("way", report.request().mode().text());
        json.with("dryRun", report.request().dryRun());
        json.with("slot", report.slot());
        json.with("fromLsn", report.gapFrom());
        json.with("toLsn", report.gapTo());
        json.with("reasons", report.refusals());
        json.with("events", report.compared().map(EngineVerbs::eventCounts));
        json.with("commands", report.compared().map(EngineVerbs::commandCounts));
        json.with(
                "idsInDoubt",
                report.compared()
                        .filter(_ -> report.request().dryRun())
                        .map(each -> each.withheld().idsInDoubt().stream()
                                .map(Object::toString)
                                .toList()));
        json.with("publishedEvents", report.publishedEvents());
        json.with("publishedCommands", report.publishedCommands());
        json.with("publishedActs", report.publishedActions());
        json.with("epochBefore", report.epochBefore());
        json.with("epoch", report.epoch());
        json.with("position", report.position());
        json.with("notes", report.notes());
        return json;
    }

    private static OutputRow eventCounts(RecoveryReport.ComparisonSummary comparison) {
        return new OutputRow()
                .with("inTable", comparison.events().inTable())
                .with("inTopic", comparison.rawEvents())
                .with("lacking", comparison.events().missing())
                .with("older", comparison.events().older())
                .with("withheld", comparison.withheld().count());
    }

    private static OutputRow commandCounts(RecoveryReport.ComparisonSummary comparison) {
        return new OutputRow()
                .with("pending", comparison.commands().pending())
                .with("inTopic", comparison.rawCommands())
                .with("lacking", comparison.commands().missing())
                .with("underWay", comparison.commands().inProgress())
                .with("settled", comparison.commands().finished());
    }
}

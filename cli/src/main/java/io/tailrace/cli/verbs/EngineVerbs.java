package io.tailrace.cli.verbs;

import io.tailrace.cli.config.Server;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.Output;
import io.tailrace.cli.output.Output.Row;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.EngineOperations;
import io.tailrace.engine.recover.Order;
import io.tailrace.engine.recover.Report;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.time.OffsetDateTime;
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
        description = "Check whether the engine can start, or recover from a gap in capture.",
        subcommands = {EngineVerbs.CheckVerb.class, EngineVerbs.RecoverVerb.class})
@SuppressWarnings("NullAway.Init") // by picocli
public final class EngineVerbs extends Verb.Group {

    @Command(
            name = "check",
            description = {
                "Report problems of slot, position, publication or server that would prevent an engine start.",
                "Changes nothing, and is safe while an engine runs."
            })
    static final class CheckVerb extends Verb.OnOneSource {

        @Override
        public Integer call() throws SQLException {
            List<String> refusals = new EngineOperations(config.readReaching(Server.POSTGRES, Server.KAFKA)).refusals();
            if (output.isJson()) {
                output.list(
                        refusals.stream()
                                .map(refusal -> new Row().with("refusal", refusal))
                                .toList(),
                        "");
            } else if (refusals.isEmpty()) {
                err().println("an engine would start");
            } else {
                refusals.forEach(out()::println);
            }
            return refusals.isEmpty() ? Exit.DONE : Exit.FAILED;
        }
    }

    @Command(
            name = "recover",
            description = {
                "Repair slot and position after an engine refused to start because rows may not have been captured.",
                "First stop all engines of the slot, unless they already refuse to start.",
                "Safe to interrupt and repeat: no row is published twice."
            },
            footer = {
                "  tailrace engine recover --from-table --dry-run    count the rows missing from the raw topics",
                "  tailrace engine recover --from-table              publish them",
                "  tailrace engine recover --accept-gap --note 'test data, INC-4711'",
                "",
                "--from-table creates a new slot and compares the raw topics by id with the tables as of the slot's creation.",
                "It publishes the missing rows: events in insert order, then pending commands by created_at and id.",
                "The slot captures all later commits. Both modes are recorded in the operations topic."
            })
    static final class RecoverVerb extends Verb.OnOneSource {

        @ArgGroup(multiplicity = "1")
        private Way way;

        /** The two mutually exclusive recovery modes. */
        static final class Way {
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
            private boolean acceptGap;
        }

        @Option(
                names = "--dry-run",
                description = "Count the rows to publish, without writing anything or changing the slot.")
        private boolean dryRun;

        @Option(
                names = "--since",
                paramLabel = "<instant>",
                description =
                        "Skip events inserted before this instant, such as 2030-01-01T09:00:00+01:00 (default: as far back as the"
                                + " raw topic retains records).")
        private @Nullable OffsetDateTime since;

        @Option(names = "--note", paramLabel = "<text>", description = "The reason to record in the operations topic.")
        private String note = "";

        @Mixin
        private final OperatorOptions operator = new OperatorOptions();

        @Override
        public Integer call() throws SQLException {
            TailraceConfig read = config.readReaching(Server.POSTGRES, Server.KAFKA);
            Optional<Instant> from = Optional.ofNullable(since).map(OffsetDateTime::toInstant);
            Order order = new Order(
                    way.fromTable ? Order.Way.FROM_TABLE : Order.Way.ACCEPT_GAP, dryRun, from, operator.by, note);
            Report report = new EngineOperations(read).recover(order, Clock.systemUTC(), line -> err().println(line));
            tell(output, report);
            return Exit.DONE;
        }
    }

    private static void tell(Output output, Report report) {
        if (output.isJson()) {
            output.json(json(report));
            return;
        }
        Row row = new Row().with("slot", report.slot()).with("gap", report.gapFrom() + " to " + report.gapTo());
        report.compared().ifPresent(both -> compared(row, both));
        if (report.order().dryRun()) {
            row.with("done", "nothing, this is a dry run");
        } else {
            boolean published = report.order().way() == Order.Way.FROM_TABLE;
            row.with(
                    "done",
                    published
                            ? "published %,d events and %,d commands, and notified the router of %,d waiting commands"
                                    .formatted(
                                            report.publishedEvents(),
                                            report.publishedCommands(),
                                            report.publishedActs())
                            : "nothing was published; the gap is recorded in the operations topic");
            row.with("position", report.position()).with("next", "start the engines");
        }
        output.one(row);
        report.notes().forEach(note -> output.err().println("note: " + note));
    }

    private static void compared(Row row, Report.Compared both) {
        row.with(
                "events",
                "%,d rows, %,d records in the raw topic, %,d rows without a record"
                        .formatted(
                                both.events().inTable(),
                                both.rawEvents(),
                                both.events().lacking()));
        row.with(
                "commands",
                "%,d rows pending, %,d records in the raw topic, %,d pending rows without a record"
                        .formatted(
                                both.commands().pending(),
                                both.rawCommands(),
                                both.commands().lacking()));
    }

    private static Row json(Report report) {
        Row json = new Row();
        json.with("way", report.order().way().text());
        json.with("dryRun", report.order().dryRun());
        json.with("slot", report.slot());
        json.with("fromLsn", report.gapFrom());
        json.with("toLsn", report.gapTo());
        json.with("reasons", report.refusals());
        json.with("events", report.compared().map(EngineVerbs::events));
        json.with("commands", report.compared().map(EngineVerbs::commands));
        json.with("publishedEvents", report.publishedEvents());
        json.with("publishedCommands", report.publishedCommands());
        json.with("publishedActs", report.publishedActs());
        json.with("epochBefore", report.epochBefore());
        json.with("epoch", report.epoch());
        json.with("position", report.position());
        json.with("notes", report.notes());
        return json;
    }

    private static Row events(Report.Compared both) {
        return new Row()
                .with("inTable", both.events().inTable())
                .with("inTopic", both.rawEvents())
                .with("lacking", both.events().lacking())
                .with("older", both.events().older());
    }

    private static Row commands(Report.Compared both) {
        return new Row()
                .with("pending", both.commands().pending())
                .with("inTopic", both.rawCommands())
                .with("lacking", both.commands().lacking())
                .with("underWay", both.commands().underWay())
                .with("settled", both.commands().settled());
    }
}

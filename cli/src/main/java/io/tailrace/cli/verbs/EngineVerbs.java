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

/** {@code engine}: what stands in the way of an engine, and the way out. */
@Command(
        name = "engine",
        description = "The engine: whether it would start, and the way out when it would not.",
        subcommands = {EngineVerbs.CheckVerb.class, EngineVerbs.RecoverVerb.class})
@SuppressWarnings("NullAway.Init") // by picocli
public final class EngineVerbs extends Verb.Group {

    @Command(
            name = "check",
            description = {
                "Say what an engine would be refused for, if it were started now: slot, position, publication, server.",
                "Changes nothing; can be asked while an engine runs."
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
                "Bring slot and position to where an engine can start again, after a start was refused because rows may have been",
                "captured by nobody. Stop all engines of the slot first, or let them be refused. May be killed and run again: no row is",
                "published twice."
            },
            footer = {
                "  tailrace engine recover --from-table --dry-run         how many rows the raw topics lack",
                "  tailrace engine recover --from-table                   publish them",
                "  tailrace engine recover --accept-gap --note 'test data, INC-4711'",
                "",
                "--from-table makes a new slot, reads the raw topics to their end, compares them by id with the tables as they were when the",
                "slot began, and publishes what lacks: events in insert order, then pending commands by created_at and id. What",
                "commits later comes out of the slot. Both ways leave a line in the operations topic."
            })
    static final class RecoverVerb extends Verb.OnOneSource {

        @ArgGroup(multiplicity = "1")
        private Way way;

        /** One of both. */
        static final class Way {
            @Option(
                    names = "--from-table",
                    required = true,
                    description =
                            "Publish from the tables what the raw topics lack, by id and number of rows with that id.")
            private boolean fromTable;

            @Option(
                    names = "--accept-gap",
                    required = true,
                    description =
                            "Publish nothing: what was committed in the gap and is not in the raw topics never will be.")
            private boolean acceptGap;
        }

        @Option(
                names = "--dry-run",
                description = "Say what would be published; nothing at all is written, the slot stays as it is.")
        private boolean dryRun;

        @Option(
                names = "--since",
                paramLabel = "<instant>",
                description = "Leave out events inserted before, as 2030-01-01T09:00:00+01:00"
                        + " (default: as far back as the raw topic remembers).")
        private @Nullable OffsetDateTime since;

        @Option(names = "--note", paramLabel = "<text>", description = "Why, to be kept in the operations topic.")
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
                            ? "published %,d events and %,d commands, and told of %,d commands that wait"
                                    .formatted(
                                            report.publishedEvents(),
                                            report.publishedCommands(),
                                            report.publishedActs())
                            : "nothing was published; the gap is noted in the operations topic");
            row.with("position", report.position()).with("next", "start the engines");
        }
        output.one(row);
        report.notes().forEach(note -> output.err().println("note: " + note));
    }

    private static void compared(Row row, Report.Compared both) {
        row.with(
                "events",
                "%,d rows, %,d records in the raw topic, %,d rows lack one"
                        .formatted(
                                both.events().inTable(),
                                both.rawEvents(),
                                both.events().lacking()));
        row.with(
                "commands",
                "%,d rows pending, %,d records in the raw topic, %,d pending rows lack one"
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

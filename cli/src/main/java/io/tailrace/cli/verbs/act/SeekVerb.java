package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.Plural;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.inbound.InboundSeek;
import io.tailrace.operations.inbound.InboundSeek.Move;
import io.tailrace.operations.inbound.InboundSeek.Risk;
import io.tailrace.operations.inbound.SeekTarget;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** The verb {@code subscriptions seek}, which sets where another service's topics are received from. */
@Command(
        name = "seek",
        description = {
            "Set the position from which the receiver reads another service's topics.",
            "Also resumes topics that the receiver refused to read. Works before the first start, and"
                    + " while executors run."
        },
        footer = {
            "  tailrace subscriptions seek shop --to earliest --dry-run",
            "  tailrace subscriptions seek shop --to 2h --why 'event-name corrected'",
            "  tailrace subscriptions seek shop --to group:billing",
            "",
            "The result counts offsets, which include transaction markers:",
            "  skipped   never received, including what Kafka has deleted",
            "  repeated  read again; handled events take no effect, unless a note says so",
            "  unread    read for the first time, although the position had passed them"
        })
@SuppressWarnings("NullAway.Init") // by picocli
final class SeekVerb extends Verb.OnOneSource {

    @Parameters(
            paramLabel = "<inbound>",
            converter = NameConverter.class,
            description = "The name of an entry under inbound.")
    private String name;

    @Option(
            names = "--to",
            required = true,
            paramLabel = "<position>",
            converter = TargetConverter.class,
            description = "earliest, latest, a time of the records' timestamps, such as 2h or 2030-01-31 02:00,"
                    + " or group:<id> for the committed offsets of a consumer group that has stopped.")
    private SeekTarget to;

    @Option(
            names = "--accept-repeats",
            description = "Also go back over records that were never received, or that the inbox has forgotten."
                    + " They may take effect twice, and after newer events.")
    private boolean acceptsRepeats;

    @Option(
            names = "--topic",
            paramLabel = "<topic>",
            converter = NameConverter.class,
            description = "Only this topic (default: all topics of the inbound).")
    private @Nullable String topic;

    @Option(names = "--dry-run", description = "Show the new positions; nothing is written.")
    private boolean dryRun;

    @Mixin
    final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

    static final class TargetConverter implements ITypeConverter<SeekTarget> {
        private static final String GROUP = "group:";

        @Override
        public SeekTarget convert(String text) {
            if (text.equals(GROUP)) {
                throw new TypeConversionException("the group's id is missing; write it as in group:billing");
            }
            return text.startsWith(GROUP)
                    ? new SeekTarget.Group(text.substring(GROUP.length()))
                    : new SeekTarget.Time(timeOf(text));
        }

        private static Instant timeOf(String text) {
            return switch (text.strip().toLowerCase(Locale.ROOT)) {
                case "earliest" -> InboundSeek.EARLIEST;
                case "latest" -> InboundSeek.LATEST;
                default -> new TimeWindowOptions.TimeConverter().convert(text);
            };
        }
    }

    @Override
    public Integer call() {
        TailraceConfig loadedConfig = config.readAndProbe(ServerProbe.KAFKA, ServerProbe.POSTGRES);
        Clock clock = Clock.systemUTC();
        InboundSeek seek = new InboundSeek(loadedConfig, name, clock);
        List<Move> moves;
        try (LoggedAction log = new LoggedAction(spec, loadedConfig)) {
            moves = seek.run(new InboundSeek.Request(to, Optional.ofNullable(topic), acceptsRepeats, dryRun));
            log.complete("%d offsets skipped, %d repeated"
                    .formatted(
                            moves.stream().mapToLong(Move::skipped).sum(),
                            moves.stream().mapToLong(Move::repeated).sum()));
        }

        output.printList(moves, SeekVerb::toRow, "the topics have no partitions");
        explain(
                moves,
                loadedConfig.retention().oldestDeduplicated(clock.instant()).truncatedTo(ChronoUnit.SECONDS));
        if (dryRun) {
            err().println("nothing was written");
        }
        return ExitCodes.OK;
    }

    private void explain(List<Move> moves, Instant remembered) {
        Risk withheld = moves.stream().map(Move::withheld).reduce(Risk.NONE, Risk::plus);
        printRisk("limited", withheld, remembered);
        if (!withheld.isNone()) {
            err().println("to read them nevertheless, add --accept-repeats");
        }
        printRisk("included", moves.stream().map(Move::taken).reduce(Risk.NONE, Risk::plus), remembered);
        if (moves.stream().anyMatch(move -> move.repeated() > 0 && !move.isBeginningKnown())) {
            err().println("unknown: an earlier release did not store where reading began, so records that a seek has"
                    + " skipped count as repeated, and will take effect");
        }
        moves.stream()
                .flatMap(move -> move.copiesUntil().stream()
                        .map(until -> ("unknown: %s has a new id, so only its records from before %s count as repeated."
                                        + " A copy without an id takes effect again, also if a mirror gives it a later"
                                        + " timestamp or has yet to write it")
                                .formatted(move.topic(), until)))
                .distinct()
                .forEach(err()::println);
        if (to instanceof SeekTarget.Group && moves.stream().anyMatch(move -> move.repeated() > 0)) {
            err().println(
                            "overlap: the receiver has already read past the group, so both may have handled some records");
        }
        long kept = moves.stream().mapToLong(Move::kept).sum();
        if (to instanceof SeekTarget.Group && kept > 0) {
            err().println(("received: this service already has %s that the group has read. A subscription that you"
                            + " add now handles those events again. With from: latest it skips them, but also all later"
                            + " events that are received before its first start")
                    .formatted(Plural.of(kept, "offset")));
        }
    }

    private void printRisk(String label, Risk risk, Instant remembered) {
        if (risk.unread() > 0) {
            err().println("%s: %s that this service never received, and that another consumer may have handled"
                    .formatted(label, Plural.of(risk.unread(), "offset")));
        }
        if (risk.forgotten() > 0) {
            err().println("%s: %s from before %s could be handled twice, because retention removes old inbox rows"
                    .formatted(label, Plural.of(risk.forgotten(), "offset"), remembered));
        }
    }

    private static OutputRow toRow(Move move) {
        return new OutputRow()
                .with("topic", move.topic())
                .with("partition", move.partition())
                .with("from", move.from())
                .with("to", move.to())
                .with("skipped", move.skipped())
                .with("repeated", move.repeated())
                .with("limited", move.isLimited())
                .with("unread", move.taken().unread());
    }
}

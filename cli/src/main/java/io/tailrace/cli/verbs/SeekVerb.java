package io.tailrace.cli.verbs;

import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.inbound.InboundSeek;
import io.tailrace.operations.inbound.InboundSeek.Move;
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

/** The verb {@code subscriptions seek}, which sets where another service's topics are received from. */
@Command(
        name = "seek",
        description = {
            "Set where the topics of another service are received from.",
            "Also ends their refusal. Works before the first start, and while executors run."
        },
        footer = {
            "  tailrace subscriptions seek shop --to earliest --dry-run",
            "  tailrace subscriptions seek shop --to 2h --why 'event-name corrected'",
            "",
            "The result counts offsets, which include transaction markers:",
            "  skipped   never received, including what Kafka has deleted",
            "  repeated  read again; events that were handled take no effect"
        })
@SuppressWarnings("NullAway.Init") // by picocli
final class SeekVerb extends Verb.OnOneSource {

    @Parameters(paramLabel = "<inbound>", description = "The name of an entry under inbound.")
    private String name;

    @Option(
            names = "--to",
            required = true,
            paramLabel = "<position>",
            converter = TargetConverter.class,
            description = "earliest, latest, or a time of the records' timestamps, such as 2h or 2030-01-31 02:00.")
    private Instant to;

    @Option(names = "--topic", paramLabel = "<topic>", description = "Only this topic (default: all of the inbound).")
    private @Nullable String topic;

    @Option(names = "--dry-run", description = "Show the new positions; nothing is written.")
    private boolean dryRun;

    @Mixin
    final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

    static final class TargetConverter implements ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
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
            moves = seek.run(to, Optional.ofNullable(topic), dryRun);
            log.complete("%d offsets skipped, %d repeated"
                    .formatted(
                            moves.stream().mapToLong(Move::skipped).sum(),
                            moves.stream().mapToLong(Move::repeated).sum()));
        }

        output.printList(moves, SeekVerb::toRow, "the topics have no partitions");
        if (moves.stream().anyMatch(Move::isLimited)) {
            err().println("limited: events before %s could be handled twice, because retention removes their inbox rows"
                    .formatted(loadedConfig
                            .retention()
                            .oldestDeduplicated(clock.instant())
                            .truncatedTo(ChronoUnit.SECONDS)));
        }
        if (dryRun) {
            err().println("nothing was written");
        }
        return ExitCodes.OK;
    }

    private static OutputRow toRow(Move move) {
        return new OutputRow()
                .with("topic", move.topic())
                .with("partition", move.partition())
                .with("from", move.from())
                .with("to", move.to())
                .with("skipped", move.skipped())
                .with("repeated", move.repeated())
                .with("limited", move.isLimited());
    }
}

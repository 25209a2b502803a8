package io.tailrace.cli.verbs;

import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.SingleSourceOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.topic.Horizon;
import io.tailrace.operations.CopyGuard;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** Base class of the command line's subcommands (verbs). {@link #call} returns an {@link ExitCodes} code. */
@Command(mixinStandardHelpOptions = true)
public abstract class Verb implements Callable<Integer> {

    @Spec
    @SuppressWarnings("NullAway.Init") // by picocli
    protected CommandSpec spec;

    protected final PrintWriter out() {
        return spec.commandLine().getOut();
    }

    protected final PrintWriter err() {
        return spec.commandLine().getErr();
    }

    /** A verb that prints a table or JSON. */
    public abstract static class WithOutput extends Verb {
        @Mixin
        protected final ResultPrinter output = new ResultPrinter();
    }

    /** A verb that works on one database. */
    public abstract static class OnOneSource extends WithOutput {
        @Mixin
        protected final SingleSourceOption config = new SingleSourceOption();

        /** Reads the selected source and checks that its database responds. */
        protected final SourceConfig source() {
            return config.readAndProbe(ServerProbe.POSTGRES).source();
        }
    }

    /** A verb that only groups other verbs. */
    public abstract static class Group extends Verb {
        @Override
        public Integer call() {
            throw new UsageError("specify a verb: "
                    + spec.subcommands().values().stream()
                            .map(CommandLine::getCommandName)
                            .distinct()
                            .collect(Collectors.joining(", ")));
        }
    }

    /** For a verb that looks for past events in the raw topic, and so finds none from before a move. */
    protected final void warnIfBeforeHorizon(TailraceConfig config, Instant since) {
        config.eachSource().stream()
                .flatMap(source -> Horizon.read(source).stream())
                .map(Horizon::time)
                .filter(since::isBefore)
                .forEach(time -> err().println(
                                "events from before %s are left out, because they went to an earlier raw topic"
                                        .formatted(time)));
    }

    /** Guards a verb that changes the topics according to the tables. */
    protected static void refuseCopy(TailraceConfig config) {
        CopyGuard.doubt(config).ifPresent(reason -> {
            throw new StartRefused(reason);
        });
    }
}

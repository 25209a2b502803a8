package io.tailrace.cli.verbs.act;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.verbs.LoggedAction;
import io.tailrace.cli.verbs.OperatorOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.ForgetRequests;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code commands release} verb, which ends the routers' wait for the engine of a source. */
@Command(
        name = "release",
        description = {
            "Stop waiting for the engine of a source that is gone.",
            "The routers then dispatch that source's scheduled commands at their times, until its engine runs again."
                    + " Such a command can overtake a command of its key that the engine has not captured."
        },
        footer = {"  tailrace commands release books --why 'the database was retired'"})
@SuppressWarnings("NullAway.Init") // by picocli
final class ReleaseVerb extends Verb.WithOutput {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Parameters(
            paramLabel = "<source>",
            converter = NameConverter.class,
            description = "The name of the source, as status gives it. It need not be configured any more.")
    private String source;

    @Mixin
    final OperatorOptions.WithReason operator = new OperatorOptions.WithReason();

    @Override
    public Integer call() {
        TailraceConfig loaded = config.readAndProbe(ServerProbe.KAFKA);
        try (LoggedAction log = new LoggedAction(spec, loaded)) {
            ForgetRequests.sendForSource(loaded, source);
            log.complete("released");
        }
        output.printRow(new OutputRow().with("source", source).with("outcome", "released"));
        return ExitCodes.OK;
    }
}

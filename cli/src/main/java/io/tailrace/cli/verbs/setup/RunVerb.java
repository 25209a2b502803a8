package io.tailrace.cli.verbs.setup;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.runtime.GracefulShutdown;
import io.tailrace.cli.runtime.HandlerJars;
import io.tailrace.cli.runtime.RunningConsole;
import io.tailrace.cli.runtime.TailraceService;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.parts.PartType;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code run} verb, which runs engine, router and executor against an external PostgreSQL and Kafka. */
@Command(
        name = "run",
        description = {
            "Run parts of Tailrace against your PostgreSQL and Kafka, until Ctrl-C or SIGTERM.",
            "Handlers are loaded with ServiceLoader from the jars in $TAILRACE_CLASSPATH."
        },
        footer = {
            "  tailrace db migrate --config tailrace.yml    once, before the first run",
            "  tailrace run --config tailrace.yml           all parts in one process",
            "  tailrace run router --config tailrace.yml    one of them",
            "  TAILRACE_CLASSPATH='handlers.jar:lib/*' tailrace run executor --config tailrace.yml"
        })
public final class RunVerb extends Verb {

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Parameters(
            paramLabel = "<part>",
            arity = "0..*",
            description = "The parts to run in this process: engine, router, executor or all (default).")
    private List<String> parts = List.of();

    @Override
    public Integer call() throws InterruptedException {
        Set<PartType> partTypes = TailraceService.parseParts(parts);
        try (GracefulShutdown shutdown = GracefulShutdown.install()) {
            HandlerJars handlers =
                    partTypes.contains(PartType.EXECUTOR) ? HandlerJars.fromClassPath() : HandlerJars.NONE;
            TailraceConfig settings = config.read();
            RunningConsole.requireUsers(settings);
            RunningConsole.requireOwnPort(settings);
            try (RunningConsole console = settings.console().enabled() ? RunningConsole.start(settings) : null) {
                return new TailraceService(settings, partTypes, handlers, config).run(shutdown, err(), () -> {});
            }
        }
    }
}

package io.tailrace.cli;

import io.tailrace.broker.KafkaCheck;
import io.tailrace.cli.Output.Row;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.TailraceConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code config check}: reads a file and names everything that is wrong with it; connects to nothing. */
@Command(
        name = "check",
        description =
                "Name everything in a configuration that a start on this machine would refuse. Connects to nothing.",
        mixinStandardHelpOptions = true,
        footer = {"", "Example:", "  tailrace config check --config tailrace.yml"})
final class ConfigCheckVerb implements Callable<Integer> {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Mixin
    private final Output output = new Output();

    @Parameters(paramLabel = "<part>", arity = "0..*", description = "engine, router, executor or all (default).")
    private List<String> parts = List.of();

    @Option(
            names = "--file-only",
            description = "Leave out certificates, state directory and handler jars: the file is for another machine.")
    private boolean fileOnly;

    @Spec
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    @Override
    public Integer call() {
        Path file = config.file();
        try {
            StartChecks checks = new StartChecks(file);
            TailraceConfig read = checks.config();
            List<String> warnings = new ArrayList<>(
                    checks.require(PartName.named(parts, spec), !fileOnly).warnings());
            warnings.addAll(KafkaCheck.warnings(read.kafka()));
            warnings.forEach(warning -> spec.commandLine().getErr().println("warning: " + warning));
            if (output.isJson()) {
                output.json(List.of());
            } else {
                output.out()
                        .println("%s is good: namespace %s, %s"
                                .formatted(
                                        file,
                                        read.namespace(),
                                        read.eachSource().stream()
                                                .map(one -> "source %s, slot and publication %s"
                                                        .formatted(one.ceSource(), one.slot()))
                                                .collect(Collectors.joining("; "))));
                output.out().flush();
            }
            return Exit.DONE;
        } catch (ConfigRefused refused) {
            if (!output.isJson() || refused.problems().isEmpty()) {
                throw refused;
            }
            output.list(refused.problems().stream().map(ConfigCheckVerb::row).toList(), "");
            return Exit.REFUSED;
        }
    }

    private static Row row(Problem problem) {
        return new Row()
                .with("key", problem.key())
                .with("line", problem.line().isPresent() ? problem.line().getAsInt() : null)
                .with("message", problem.message());
    }
}

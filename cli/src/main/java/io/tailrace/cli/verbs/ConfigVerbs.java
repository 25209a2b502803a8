package io.tailrace.cli.verbs;

import io.tailrace.broker.KafkaCheck;
import io.tailrace.cli.config.ConfigOption;
import io.tailrace.cli.config.ConfigRefused;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.Output.Row;
import io.tailrace.cli.runtime.PartName;
import io.tailrace.cli.runtime.StartChecks;
import io.tailrace.contract.config.ConfigReference;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.TailraceConfig;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code config} verbs, which validate a configuration file and print the reference of its keys. */
@Command(
        name = "config",
        description = "Check a configuration file, or print the reference of its keys.",
        subcommands = {ConfigVerbs.CheckVerb.class, ConfigVerbs.ReferenceVerb.class})
public final class ConfigVerbs extends Verb.Group {

    @Command(
            name = "check",
            description =
                    "Report the configuration problems that would prevent a start on this machine. Opens no connections, and "
                            + "does not test http.port or libraries that a handler loads later.",
            footer = {"  tailrace config check --config tailrace.yml"})
    static final class CheckVerb extends Verb.WithOutput {

        @Mixin
        private final ConfigOption config = new ConfigOption();

        @Parameters(paramLabel = "<part>", arity = "0..*", description = "engine, router, executor or all (default).")
        private List<String> parts = List.of();

        @Option(
                names = "--file-only",
                description =
                        "Skip certificates, state directory and handler jars, to check a file for another machine.")
        private boolean fileOnly;

        @Override
        public Integer call() {
            Path file = config.file();
            try {
                StartChecks checks = new StartChecks(file);
                TailraceConfig read = checks.config();
                List<String> warnings = new ArrayList<>(
                        checks.require(PartName.named(parts), !fileOnly).warnings());
                warnings.addAll(KafkaCheck.warnings(read.kafka()));
                warnings.forEach(warning -> err().println("warning: " + warning));
                if (output.isJson()) {
                    output.json(List.of());
                } else {
                    out().println("%s is good: namespace %s, %s"
                            .formatted(
                                    file,
                                    read.namespace(),
                                    read.eachSource().stream()
                                            .map(one -> "source %s, slot and publication %s"
                                                    .formatted(one.ceSource(), one.slot()))
                                            .collect(Collectors.joining("; "))));
                }
                return Exit.DONE;
            } catch (ConfigRefused refused) {
                if (!output.isJson() || refused.problems().isEmpty()) {
                    throw refused;
                }
                output.list(refused.problems().stream().map(CheckVerb::row).toList(), "");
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

    @Command(
            name = "reference",
            description = "Print every key with its form, range, default and meaning, as Markdown.")
    static final class ReferenceVerb extends Verb {

        @Override
        public Integer call() {
            PrintWriter out = out();
            out.print(ConfigReference.markdown());
            return Exit.DONE;
        }
    }
}

package io.tailrace.cli.verbs.setup;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.runtime.HandlerJars;
import io.tailrace.cli.runtime.OfflineStartChecks;
import io.tailrace.cli.runtime.TailraceService;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.ConfigReference;
import io.tailrace.contract.config.IneffectiveSettings;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.ExecutorChecks;
import io.tailrace.kafka.client.ClusterCheck;
import io.tailrace.kafka.client.KafkaPropertiesValidator;
import io.tailrace.kafka.client.ReplicationCheck;
import io.tailrace.kafka.client.ReplicationCheck.TooFewBrokers;
import io.tailrace.runtime.config.InvalidConfigException;
import java.io.PrintWriter;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code config} verbs, which validate and show a configuration, and print the reference of its keys. */
@Command(
        name = "config",
        description = "Check or show the configuration, or print setup scripts for it.",
        subcommands = {
            ConfigVerbs.CheckVerb.class,
            ConfigShowVerb.class,
            ConfigPrintVerb.class,
            ConfigVerbs.ReferenceVerb.class
        })
public final class ConfigVerbs extends Verb.Group {

    @Command(
            name = "check",
            description =
                    "Report the configuration problems that would prevent a start on this machine. Connects only to ask Kafka for its version and broker settings, and "
                            + "does not test ports or libraries that a handler loads later.",
            footer = {"  tailrace config check --config tailrace.yml"})
    static final class CheckVerb extends Verb.WithOutput {

        @Mixin
        private final ConfigOption config = new ConfigOption();

        @Parameters(
                paramLabel = "<part>",
                arity = "0..*",
                description = "The parts to check for: engine, router, executor or all (default).")
        private List<String> parts = List.of();

        @Option(
                names = "--file-only",
                description =
                        "Skip certificates, state directory, handler jars and Kafka, to check a file for another machine.")
        private boolean fileOnly;

        @Override
        public Integer call() {
            Path file = config.file();
            try {
                OfflineStartChecks checks = new OfflineStartChecks(file).forRun();
                TailraceConfig loadedConfig = checks.config();
                HandlerJars jars = checks.verify(TailraceService.parseParts(parts), !fileOnly);
                List<String> warnings = new ArrayList<>(jars.warnings());
                warnings.addAll(
                        IneffectiveSettings.find(loadedConfig, jars.handlers().names()));
                warnings.addAll(ExecutorChecks.warnings(loadedConfig));
                warnings.addAll(KafkaPropertiesValidator.warnings(loadedConfig.kafka()));
                KafkaPropertiesValidator.destinationCodecWarning(loadedConfig.kafka())
                        .ifPresent(warnings::add);
                loadedConfig
                        .eachSource()
                        .forEach(source -> ceSourceWarning(source).ifPresent(warnings::add));
                Optional<TooFewBrokers> tooFew = Optional.empty();
                if (!fileOnly) {
                    warnings.addAll(ClusterCheck.warnings(loadedConfig.kafka()));
                    tooFew = ReplicationCheck.find(loadedConfig.kafka());
                    tooFew.filter(found -> !found.isCertain()).ifPresent(found -> warnings.add(found.text()));
                }
                warnings.forEach(warning -> err().println("warning: " + warning));
                tooFew.filter(TooFewBrokers::isCertain).ifPresent(found -> {
                    throw new InvalidConfigException(
                            file.toString(),
                            List.of(new Problem("kafka.bootstrap-servers", OptionalInt.empty(), found.text())));
                });
                if (output.isJson()) {
                    output.printJson(List.of());
                } else {
                    out().println("%s is good: namespace %s, %s"
                            .formatted(
                                    file,
                                    loadedConfig.namespace(),
                                    loadedConfig.eachSource().stream()
                                            .map(singleSource -> "source %s, slot and publication %s"
                                                    .formatted(singleSource.ceSource(), singleSource.slot()))
                                            .collect(Collectors.joining("; "))));
                }
                return ExitCodes.OK;
            } catch (InvalidConfigException e) {
                if (!output.isJson() || e.problems().isEmpty()) {
                    throw e;
                }
                output.printList(e.problems().stream().map(CheckVerb::row).toList(), "");
                return ExitCodes.REFUSED;
            }
        }

        /** The name is not encoded, because stored rows and consumers already know the source by it. */
        private static Optional<String> ceSourceWarning(TailraceConfig source) {
            try {
                if (new URI(source.ceSource()).toASCIIString().equals(source.ceSource())) {
                    return Optional.empty();
                }
            } catch (URISyntaxException _) {
                // Reported below, like a name that is not ASCII.
            }
            return Optional.of(("ce_source '%s' is not a URI reference, so consumers that parse CloudEvents"
                            + " will reject every event. Set source.name before the first db migrate; it"
                            + " cannot be changed afterwards")
                    .formatted(source.ceSource()));
        }

        private static OutputRow row(Problem problem) {
            return new OutputRow()
                    .with("key", problem.key())
                    .with("line", problem.line().isPresent() ? problem.line().getAsInt() : null)
                    .with("message", problem.message());
        }
    }

    @Command(
            name = "reference",
            description = "Print every setting with its type, range, default and meaning, as Markdown.")
    static final class ReferenceVerb extends Verb {

        @Override
        public Integer call() {
            PrintWriter out = out();
            out.print(ConfigReference.markdown());
            return ExitCodes.OK;
        }
    }
}

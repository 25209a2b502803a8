package io.tailrace.cli.options;

import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --config} and {@code --source} options of verbs that work on one database. {@code --source} is required if
 * several sources are configured.
 */
public final class SingleSourceOption extends ConfigOption {

    @Option(
            names = "--source",
            paramLabel = "<name>",
            converter = NameConverter.class,
            description = "The name of the source, if there are several. A source's name defaults to the name"
                    + " of its database.")
    private @Nullable String name;

    @Override
    List<SourceConfig> selectSources(TailraceConfig all) {
        if (name != null) {
            return List.of(findSource(name, all));
        }
        if (all.sources().size() > 1) {
            throw new UsageError(
                    "there are several sources: select one with --source (%s)".formatted(sourceNames(all)));
        }
        return all.sources();
    }

    /** @throws UsageError if no source has this name */
    static SourceConfig findSource(String name, TailraceConfig all) {
        return all.sources().stream()
                .filter(source -> source.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new UsageError("there is no source '%s' (%s)".formatted(name, sourceNames(all))));
    }

    private static String sourceNames(TailraceConfig all) {
        return all.sources().stream().map(SourceConfig::name).collect(Collectors.joining(", "));
    }
}

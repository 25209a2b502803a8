package io.tailrace.cli.options;

import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** The {@code --config} and {@code --source} options of verbs that work on all sources by default. */
public final class MultiSourceOption extends ConfigOption {

    @Option(
            names = "--source",
            paramLabel = "<name>",
            description = "Only these sources; comma-separated or repeated (default: all).")
    private List<String> names = List.of();

    /** Returns the {@code ce_source} values of the selected sources, or an empty set without {@code --source}. */
    public Set<String> sourceFilter(TailraceConfig config) {
        return names.isEmpty()
                ? Set.of()
                : config.eachSource().stream().map(TailraceConfig::ceSource).collect(Collectors.toSet());
    }

    @Override
    List<SourceConfig> selectSources(TailraceConfig all) {
        if (names.isEmpty()) {
            return all.sources();
        }
        List<String> selected = splitList(String.join(",", names));
        if (selected.isEmpty()) {
            throw new UsageError("--source is empty; give the name of a configured source, or omit the option");
        }
        return selected.stream()
                .map(name -> SingleSourceOption.findSource(name, all))
                .toList();
    }
}

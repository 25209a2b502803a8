package io.tailrace.cli.config;

import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** {@code --config}, and {@code --source} for verbs that work on all sources unless told otherwise. */
public final class SomeSourcesOption extends ConfigOption {

    @Option(
            names = "--source",
            paramLabel = "<name>",
            description = "Of several sources these; comma-separated, or given more than once (default: all).")
    private List<String> names = List.of();

    /** {@code ce_source} of those that were named; none when none was. */
    public Set<String> limitedTo(TailraceConfig chosen) {
        return names.isEmpty()
                ? Set.of()
                : chosen.eachSource().stream().map(TailraceConfig::ceSource).collect(Collectors.toSet());
    }

    @Override
    List<SourceConfig> choose(TailraceConfig all) {
        if (names.isEmpty()) {
            return all.sources();
        }
        List<String> wanted = items(String.join(",", names));
        if (wanted.isEmpty()) {
            throw new UsageError("--source names none");
        }
        return wanted.stream().map(name -> OneSourceOption.named(name, all)).toList();
    }
}

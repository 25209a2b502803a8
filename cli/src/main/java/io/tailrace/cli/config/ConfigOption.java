package io.tailrace.cli.config;

import io.tailrace.cli.output.Called;
import io.tailrace.cli.output.VerbFailed;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code --config}, and where the file is looked for without it. With all sources that it has, unless a subclass lets one choose. */
public class ConfigOption {

    /** The default data directory of {@code dev}. */
    public static final Path DEV_DIRECTORY = Path.of(".tailrace", "dev");

    /** In this order, from the working directory. */
    static final List<Path> PLACES = List.of(Path.of("tailrace.yml"), DEV_DIRECTORY.resolve("tailrace.yml"));

    private static final String VARIABLE = "TAILRACE_CONFIG";

    @Option(
            names = {"-c", "--config"},
            paramLabel = "<file>",
            description = "Configuration; without it $TAILRACE_CONFIG, tailrace.yml, .tailrace/dev/tailrace.yml.")
    private @Nullable Path file;

    private boolean hasSeveralSources;

    /** As if this file had been named on the command line. */
    public static ConfigOption of(Path file) {
        ConfigOption option = new ConfigOption();
        option.file = file;
        return option;
    }

    /** The file that is meant, whether or not it can be read. */
    public final Path file() {
        if (file == null) {
            file = find();
        }
        return file;
    }

    private static Path find() {
        String named = System.getenv(VARIABLE);
        if (named != null && !named.isEmpty()) {
            return Path.of(named);
        }
        String places = PLACES.stream().map(Path::toString).collect(Collectors.joining(" or "));
        return PLACES.stream()
                .filter(Files::isRegularFile)
                .findFirst()
                .orElseThrow(() -> new ConfigRefused(
                        "no configuration: give one with --config or in $%s, or have %s; `%s dev` makes the last one"
                                .formatted(VARIABLE, places, Called.name())));
    }

    /** The sources that are meant of those that there are. */
    List<SourceConfig> choose(TailraceConfig all) {
        return all.sources();
    }

    /**
     * Reads it, with the sources that are meant.
     *
     * @throws ConfigRefused naming all that is wrong
     */
    public final TailraceConfig read() {
        TailraceConfig all = ConfigFile.read(file());
        hasSeveralSources = all.sources().size() > 1;
        return all.of(choose(all));
    }

    /**
     * Reads it, and asks the servers that are needed whether they are there.
     *
     * @throws ConfigRefused naming all that is wrong
     * @throws VerbFailed naming each server that cannot be used, with its address and its keys
     */
    public final TailraceConfig readReaching(Server... needed) {
        TailraceConfig config = read();
        List<String> problems = new ArrayList<>();
        for (Server server : needed) {
            for (TailraceConfig one : server == Server.POSTGRES ? config.eachSource() : List.of(config)) {
                problem(server, one).ifPresent(problems::add);
            }
        }
        if (!problems.isEmpty()) {
            throw new VerbFailed(String.join(System.lineSeparator(), problems));
        }
        return config;
    }

    /** Reads a changed text of the file, with the chosen sources. */
    public final TailraceConfig reread(String text) {
        TailraceConfig all = ConfigFile.read(file().toString(), text);
        return all.of(choose(all));
    }

    /** Says why a server of the file that was {@link #read} cannot be used, with its address and keys. Empty if it answers. */
    public final Optional<String> problem(Server server, TailraceConfig config) {
        return server.ask(config).map(why -> address(server, config) + why);
    }

    private String address(Server server, TailraceConfig config) {
        if (server == Server.KAFKA) {
            return "Kafka at %s (kafka.bootstrap-servers in %s)"
                    .formatted(config.kafka().bootstrapServers(), file());
        }
        SourceConfig source = config.source();
        String keys = hasSeveralSources ? "host, port of source " + source.name() : "source.host, source.port";
        return "PostgreSQL at %s:%d (%s in %s)".formatted(source.host(), source.port(), keys, file());
    }

    /** Splits a comma-separated option value, without blank and repeated items. */
    public static List<String> items(String list) {
        return Arrays.stream(list.split(","))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .distinct()
                .toList();
    }
}

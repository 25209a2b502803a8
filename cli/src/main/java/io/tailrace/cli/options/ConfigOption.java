package io.tailrace.cli.options;

import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.ReloadingCredentials;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.TypedText;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.config.InvalidConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --config} option, which locates and reads the configuration file. All sources are selected unless a
 * subclass adds {@code --source}.
 */
public class ConfigOption {

    /** The default data directory of {@code dev}. */
    public static final Path DEV_DIRECTORY = Path.of(".tailrace", "dev");

    /** Searched in order, relative to the working directory. */
    static final List<Path> DEFAULT_PATHS = List.of(Path.of("tailrace.yml"), DEV_DIRECTORY.resolve("tailrace.yml"));

    private static final String ENVIRONMENT_VARIABLE = "TAILRACE_CONFIG";

    @Option(
            names = {"-c", "--config"},
            paramLabel = "<file>",
            description = "Configuration file (default: $TAILRACE_CONFIG, tailrace.yml, .tailrace/dev/tailrace.yml).")
    private @Nullable Path file;

    private boolean hasSeveralSources;

    /** Creates the option as if the file had been given on the command line. */
    public static ConfigOption of(Path file) {
        ConfigOption option = new ConfigOption();
        option.file = file;
        return option;
    }

    /** Returns the given or default path. The file may not be readable. */
    public final Path file() {
        if (file == null) {
            file = findDefault();
        }
        return file;
    }

    /** Whether a verb in this directory reads that file without {@code --config}, whichever terminal it runs in. */
    public static boolean isFoundByDefault(Path file) {
        String fromEnvironment = System.getenv(ENVIRONMENT_VARIABLE);
        return (fromEnvironment == null || fromEnvironment.isEmpty())
                && DEFAULT_PATHS.stream()
                        .filter(Files::isRegularFile)
                        .findFirst()
                        .filter(found -> found.toAbsolutePath().equals(file))
                        .isPresent();
    }

    /** Whether no file is named, and none is found in the default places. */
    public final boolean isAbsent() {
        String fromEnvironment = System.getenv(ENVIRONMENT_VARIABLE);
        return file == null
                && (fromEnvironment == null || fromEnvironment.isEmpty())
                && DEFAULT_PATHS.stream().noneMatch(Files::isRegularFile);
    }

    private static Path findDefault() {
        String fromEnvironment = System.getenv(ENVIRONMENT_VARIABLE);
        if (fromEnvironment != null && !fromEnvironment.isEmpty()) {
            return Path.of(fromEnvironment);
        }
        String defaultPaths = DEFAULT_PATHS.stream().map(Path::toString).collect(Collectors.joining(" or "));
        return DEFAULT_PATHS.stream()
                .filter(Files::isRegularFile)
                .findFirst()
                .orElseThrow(() -> new InvalidConfigException(
                        "no configuration file found: use --config, set $%s, or create %s; `%s dev` creates the last one"
                                .formatted(ENVIRONMENT_VARIABLE, defaultPaths, ProgramName.get())));
    }

    List<SourceConfig> selectSources(TailraceConfig all) {
        return all.sources();
    }

    /**
     * Reads the configuration, limited to the selected sources.
     *
     * @throws InvalidConfigException with all problems found
     */
    public final TailraceConfig read() {
        return select(ConfigFile.read(file()));
    }

    /**
     * Like {@link #read}, for a verb that brings its own contracts, shows no payload and does not use the registry.
     *
     * @param directory stands in for the configured one; without it, no topic counts as encoded
     */
    public final TailraceConfig readWithContracts(Optional<Path> directory) {
        String text = ConfigFile.readText(file());
        TailraceConfig all = ConfigFile.read(file().toString(), text, root -> replaceContracts(root, directory));
        ReloadingCredentials.allowConfiguredOAuth(all.kafka());
        return select(all);
    }

    /** Keeps only the rounding and the encoded topics, because a build may lack the registry's address and credentials. */
    private static void replaceContracts(Map<String, Object> root, Optional<Path> directory) {
        Object section = root.remove("contracts");
        Object registry = section instanceof Map<?, ?> contracts ? contracts.get("registry") : null;
        Object topics = registry instanceof Map<?, ?> keys ? keys.get("topics") : null;
        Map<String, Object> kept = new HashMap<>();
        if (section instanceof Map<?, ?> stated && stated.get("rounding") != null) {
            kept.put("rounding", stated.get("rounding"));
        }
        root.put("contracts", kept);
        if (topics != null && directory.isPresent()) {
            String path = directory.get().toAbsolutePath().toString().replace("${", "$${");
            Map<String, Object> unused = Map.of("url", "https://unused.invalid", "topics", topics);
            kept.putAll(Map.of("directory", path, "registry", unused));
        }
    }

    private TailraceConfig select(TailraceConfig all) {
        hasSeveralSources = all.sources().size() > 1;
        return all.of(selectSources(all));
    }

    /**
     * Reads the configuration and checks that the given servers respond.
     *
     * @throws InvalidConfigException with all problems found
     * @throws VerbFailedException with the address and configuration keys of each unusable server
     */
    public final TailraceConfig readAndProbe(ServerProbe... servers) {
        TailraceConfig config = read();
        List<String> problems = new ArrayList<>();
        for (ServerProbe server : servers) {
            for (TailraceConfig singleSource : server == ServerProbe.KAFKA ? List.of(config) : config.eachSource()) {
                probe(server, singleSource).ifPresent(problems::add);
            }
        }
        if (!problems.isEmpty()) {
            throw new VerbFailedException(String.join(System.lineSeparator(), problems));
        }
        return config;
    }

    /** Like {@link #readAndProbe}, and adds the subscriptions that only applications declare. */
    public final TailraceConfig readAndDiscover(ServerProbe... servers) {
        return Discovery.RECORDED.completeForVerb(readAndProbe(servers));
    }

    /**
     * Reads the configuration for a verb that reports what it can while a server is down. Kafka gets long timeouts if
     * it answers, and the readers' short ones if not.
     */
    public final TailraceConfig readForPartialResults() {
        TailraceConfig config = read();
        return ServerProbe.KAFKA.probe(config).isEmpty()
                ? Discovery.RECORDED.tryToComplete(config.with(ClientSettings.withPatience(config.kafka())))
                : config;
    }

    /** Whether the file has several sources, however many are selected. Call {@link #read} first. */
    public final boolean hasSeveralSources() {
        return hasSeveralSources;
    }

    /** Parses new content of the file, limited to the selected sources. */
    public final TailraceConfig reread(String text) {
        TailraceConfig all = ConfigFile.read(file().toString(), text);
        return all.of(selectSources(all));
    }

    /**
     * Returns why a server is unusable, with its address and configuration keys, or empty if it responds. Call {@link
     * #read} first.
     */
    public final Optional<String> probe(ServerProbe server, TailraceConfig config) {
        return server.probe(config).map(reason -> address(server, config) + reason);
    }

    private String address(ServerProbe server, TailraceConfig config) {
        if (server == ServerProbe.KAFKA) {
            return "Kafka at %s (kafka.bootstrap-servers in %s)"
                    .formatted(config.kafka().bootstrapServers(), file());
        }
        SourceConfig source = config.source();
        String keys = hasSeveralSources ? "host, port of source " + source.name() : "source.host, source.port";
        return "PostgreSQL at %s:%d (%s in %s)".formatted(source.host(), source.port(), keys, file());
    }

    /** Splits a comma-separated option value, without blank and repeated items. */
    public static List<String> splitList(String list) {
        return Arrays.stream(list.split(","))
                .map(TypedText::trim)
                .filter(item -> !item.isEmpty())
                .distinct()
                .toList();
    }
}

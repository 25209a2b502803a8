package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command-line options that all benchmarks share. */
public final class BenchmarkOptions {

    /** The values of {@code -o}. */
    public enum Format {
        TABLE,
        JSON
    }

    @Option(names = "--heap", defaultValue = "512m", description = "Heap of each contender's JVM, as in -Xms and -Xmx.")
    private String heap = "";

    @Option(
            names = "--java",
            paramLabel = "OPTION",
            description = "An extra option for each contender's JVM, such as --java=-XX:+UseSerialGC.")
    private List<String> java = new ArrayList<>();

    @Option(
            names = "--tailrace",
            paramLabel = "KEY=VALUE",
            description = "Overrides a Tailrace setting, such as router.commit-interval=10ms. Shown in the report.")
    private Map<String, String> tailrace = new LinkedHashMap<>();

    @Option(
            names = "--peer",
            paramLabel = "KEY=VALUE",
            description =
                    "Overrides a peer's setting: a Debezium property such as max.queue.size=16384, or a scheduler's threads "
                            + "or poll-ms. Shown in the report.")
    private Map<String, String> peer = new LinkedHashMap<>();

    @Option(
            names = "--broker",
            paramLabel = "KEY=VALUE",
            description = "Overrides a broker setting for all contenders. Shown in the report.")
    private Map<String, String> broker = new LinkedHashMap<>();

    @Option(
            names = "--broker-directory",
            paramLabel = "DIRECTORY",
            description =
                    "Keeps the broker's files below this directory, off the database's disk. Shown in the report.")
    private @Nullable Path brokerDirectory;

    @Option(
            names = "--jfr",
            description = "Directory for flight recordings. Recorded runs are not comparable with others.")
    private @Nullable Path recordings;

    @Option(
            names = {"-o", "--output"},
            defaultValue = "table",
            description = "${COMPLETION-CANDIDATES}.")
    private Format output = Format.TABLE;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    /** Reports a usage error if these options are invalid. */
    public void check() {
        require(
                brokerDirectory == null || (Files.isDirectory(brokerDirectory) && Files.isWritable(brokerDirectory)),
                "--broker-directory must be an existing, writable directory");
    }

    /** Reports a usage error if the command line has one of these options. */
    public void refuse(String... names) {
        for (String name : names) {
            boolean isGiven =
                    Objects.requireNonNull(spec).commandLine().getParseResult().hasMatchedOption(name);
            require(!isGiven, name + " does not apply to " + benchmark());
        }
    }

    /** Reports a usage error unless the condition holds. */
    public void require(boolean condition, String message) {
        if (!condition) {
            throw new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
        }
    }

    public void requireRange(String option, int value, int min, int max) {
        require(value >= min && value <= max, option + " must be " + min + " to " + max);
    }

    public String benchmark() {
        return Objects.requireNonNull(spec).name();
    }

    public String heap() {
        return heap;
    }

    public List<String> java() {
        return java;
    }

    public boolean isJson() {
        return output == Format.JSON;
    }

    Map<String, String> broker() {
        return broker;
    }

    Optional<Path> brokerDirectory() {
        return Optional.ofNullable(brokerDirectory);
    }

    Optional<Path> recordings() {
        return Optional.ofNullable(recordings);
    }

    /** The overrides of a contender's settings. */
    public Map<String, String> settingsOf(Contender contender) {
        return contender.isTailrace() ? tailrace : peer;
    }

    /** The settings that differ from the defaults, by {@code tailrace}, {@code peer} and {@code broker}. */
    public Map<String, Map<String, String>> overrides() {
        Map<String, Map<String, String>> overrides = new TreeMap<>(Map.of("tailrace", tailrace, "peer", peer));
        Map<String, String> ofBroker = new LinkedHashMap<>(broker);
        brokerDirectory().ifPresent(directory -> ofBroker.put("directory", directory.toString()));
        overrides.put("broker", ofBroker);
        overrides.values().removeIf(Map::isEmpty);
        return overrides;
    }
}

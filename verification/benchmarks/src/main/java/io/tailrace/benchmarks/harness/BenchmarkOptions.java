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

    private static final int MIN_WARM_ROWS = 1000;

    /** The values of {@code -o}. */
    public enum Format {
        TABLE,
        JSON
    }

    @Option(names = "--warm-up", description = "Rows that each contender first drains from a warm-up database.")
    private @Nullable Integer warmUp;

    @Option(names = "--runs", defaultValue = "3", description = "Measurements per contender; medians are reported.")
    private int runs;

    @Option(names = "--contenders", split = ",", description = "Contenders to measure, separated by commas.")
    private @Nullable List<String> contenders;

    @Option(names = "--heap", defaultValue = "512m", description = "Heap of each contender's JVM, as in -Xmx.")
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

    private List<Contender> chosen = List.of();
    private int warmRows;

    /** Applies a benchmark's defaults and checks these options. */
    public void resolve(List<Contender> defaultContenders, int defaultWarmUp) {
        try {
            chosen = contenders == null
                    ? defaultContenders
                    : contenders.stream().map(Contender::of).toList();
        } catch (IllegalArgumentException e) {
            require(false, String.valueOf(e.getMessage()));
        }
        warmRows = warmUp == null ? defaultWarmUp : warmUp;
        require(!chosen.isEmpty(), "--contenders must not be empty");
        requireRange("--warm-up", warmRows, MIN_WARM_ROWS, 10_000_000);
        requireRange("--runs", runs, 1, 100);
        require(
                brokerDirectory == null || (Files.isDirectory(brokerDirectory) && Files.isWritable(brokerDirectory)),
                "--broker-directory must be an existing, writable directory");
    }

    /** Checks these options for a benchmark that chooses its contenders itself, and starts them without a warm-up. */
    public void resolveCold(List<Contender> fixedContenders) {
        refuse("--warm-up", "--contenders");
        resolve(fixedContenders, MIN_WARM_ROWS);
        warmRows = 0;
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

    public void requireAmong(List<Contender> allowed) {
        require(allowed.containsAll(chosen), "--contenders must be among " + Contender.texts(allowed));
    }

    public void requireRows(int rows, TransactionSize shape) {
        requireRange("--rows", rows, 1000, 10_000_000);
        int perTransaction = shape.rowsPerTransaction();
        require(
                rows % perTransaction == 0 && warmRows % perTransaction == 0,
                "--rows and --warm-up must be multiples of 100");
    }

    public String benchmark() {
        return Objects.requireNonNull(spec).name();
    }

    public List<Contender> contenders() {
        return chosen;
    }

    public int warmRows() {
        return warmRows;
    }

    public int runs() {
        return runs;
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

    /** Adds a setting as {@code --tailrace} does. */
    public void tailrace(String key, String value) {
        tailrace.put(key, value);
    }

    /** The settings that differ from the defaults, by contender name or {@code broker}. */
    public Map<String, Map<String, String>> overrides() {
        Map<String, Map<String, String>> overrides = new TreeMap<>();
        for (Contender contender : chosen) {
            if (contender.isTailrace() || contender == Contender.LIMIT_TWO_HOPS) {
                overrides.put(contender.text(), tailrace);
            } else if (contender == Contender.PEER_EVENTROUTER || contender.runsCommands()) {
                overrides.put(contender.text(), peer);
            }
        }
        Map<String, String> ofBroker = new LinkedHashMap<>(broker);
        brokerDirectory().ifPresent(directory -> ofBroker.put("directory", directory.toString()));
        overrides.put("broker", ofBroker);
        overrides.values().removeIf(Map::isEmpty);
        return overrides;
    }
}

package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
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

/** The options of every benchmark. */
public final class RunOptions {

    private enum Format {
        TABLE,
        JSON
    }

    @Option(names = "--warm-up", description = "Rows that each drains before, from another database.")
    private @Nullable Integer warmUp;

    @Option(names = "--runs", defaultValue = "3", description = "Times that each is measured; medians are reported.")
    private int runs;

    @Option(names = "--contenders", split = ",", description = "Only these, separated by commas.")
    private @Nullable List<String> contenders;

    @Option(names = "--heap", defaultValue = "512m", description = "Heap of each contender's JVM, as in -Xmx.")
    private String heap = "";

    @Option(
            names = "--java",
            paramLabel = "OPTION",
            description = "A further option of each contender's JVM to try, such as --java=-XX:+UseSerialGC.")
    private List<String> java = new ArrayList<>();

    @Option(
            names = "--tailrace",
            paramLabel = "KEY=VALUE",
            description = "A setting of Tailrace to try, such as router.commit-interval=10ms; shown in the report.")
    private Map<String, String> tailrace = new LinkedHashMap<>();

    @Option(
            names = "--peer",
            paramLabel = "KEY=VALUE",
            description =
                    "A setting of the peer to try: of its Debezium, such as max.queue.size=16384; threads or poll-ms of those that run"
                            + " commands. Shown in the report.")
    private Map<String, String> peer = new LinkedHashMap<>();

    @Option(names = "--jfr", description = "A directory that takes a flight recording of each contender.")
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
        } catch (IllegalArgumentException unknown) {
            require(false, String.valueOf(unknown.getMessage()));
        }
        warmRows = warmUp == null ? defaultWarmUp : warmUp;
        require(!chosen.isEmpty(), "--contenders must name one");
        requireRange("--warm-up", warmRows, 1000, 10_000_000);
        requireRange("--runs", runs, 1, 100);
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
        require(allowed.containsAll(chosen), "--contenders must be of " + Contender.texts(allowed));
    }

    public void requireRows(int rows, Shape shape) {
        requireRange("--rows", rows, 1000, 10_000_000);
        int each = shape.rowsPerTransaction();
        require(rows % each == 0 && warmRows % each == 0, "--rows and --warm-up must be whole hundreds");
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

    Optional<Path> recordings() {
        return Optional.ofNullable(recordings);
    }

    /** Adds a setting as {@code --tailrace} does. */
    public void tailrace(String key, String value) {
        tailrace.put(key, value);
    }

    /** The settings that differ from the defaults, by contender name. */
    public Map<String, Map<String, String>> unusual() {
        Map<String, Map<String, String>> unusual = new TreeMap<>();
        for (Contender contender : Contender.values()) {
            if (contender.isTailrace()) {
                unusual.put(contender.text(), tailrace);
            } else if (contender == Contender.PEER_EVENTROUTER || contender.runsCommands()) {
                unusual.put(contender.text(), peer);
            }
        }
        unusual.values().removeIf(Map::isEmpty);
        return unusual;
    }
}

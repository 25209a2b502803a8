package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.harness.BenchmarkOptions;
import io.tailrace.benchmarks.harness.Figure;
import io.tailrace.benchmarks.harness.Turn;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.ResourceBundle;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Base class of the benchmarks: checks the options, measures and prints a report. Single use. */
@Command(sortOptions = false, showDefaultValues = true, mixinStandardHelpOptions = true)
abstract class Benchmark implements Callable<Integer> {

    @Mixin
    BenchmarkOptions options = new BenchmarkOptions();

    /** Whether a part of the benchmark has failed. The report then has the others, and the exit code is 1. */
    boolean hasFailed;

    /** Checks the options. */
    abstract void prepare();

    /** @throws IllegalStateException if a contender fails or breaks its delivery guarantee, and nothing can be reported */
    abstract void measure() throws Exception;

    /** Writes the settings that are specific to this benchmark. */
    abstract void putSettings(ObjectNode settings);

    abstract void putResults(BenchmarkReport report);

    @Override
    public Integer call() throws Exception {
        prepare();
        options.check();
        try {
            measure();
        } catch (IllegalStateException e) {
            System.err.println("The run failed: " + e.getMessage());
            return 1;
        }
        BenchmarkReport report = report();
        System.out.println(options.isJson() ? report.json.toPrettyString() : report.text());
        return hasFailed ? 1 : 0;
    }

    BenchmarkReport report() {
        BenchmarkReport report = new BenchmarkReport();
        ObjectNode settings = report.json.put("benchmark", options.benchmark()).putObject("settings");
        putSettings(settings);
        settings.put("heapOfContender", options.heap())
                .putPOJO("javaOfContender", options.java())
                .putPOJO("unusual", options.overrides());
        Machine machine = Machine.current();
        report.json.putPOJO("machine", machine);
        Map<String, String> versions = versions();
        report.json.putPOJO("versions", versions);
        putResults(report);
        options.overrides()
                .forEach((contender, overrides) -> report.line(contender + " with non-default settings: " + overrides));
        if (!options.java().isEmpty()) {
            report.line("Extra JVM options: " + options.java());
        }
        report.line(machine.text() + ", shared by contender, broker and database; " + versions);
        return report;
    }

    private static Map<String, String> versions() {
        ResourceBundle built = ResourceBundle.getBundle("io.tailrace.benchmarks.versions");
        Map<String, String> versions = new LinkedHashMap<>();
        // The script run sets this property, and appends -dirty if tracked files differ from the commit.
        versions.put("commit", System.getProperty("benchmarks.commit", "unknown"));
        for (String name : List.of("tailrace", "debezium", "kafka", "pgjdbc", "spring-boot", "postgresql")) {
            versions.put(name, built.getString(name));
        }
        versions.put("java", System.getProperty("java.runtime.version", "unknown"));
        return versions;
    }

    /** Leaves out the turns of inserts, which are too many. */
    static void progress(Subject subject, Turn turn) {
        if (!turn.figures().containsKey(Figure.MICROS_PER_ROW)) {
            progress(turn.figures().entrySet().stream()
                    .map(each -> each.getKey().key + "=" + each.getKey().text(each.getValue()))
                    .collect(Collectors.joining(" ", "  " + subject + ": ", "")));
        }
    }

    /** The time tells which part of a profile belongs to which line. */
    static void progress(String text) {
        System.err.printf("%tT %s%n", LocalTime.now(ZoneId.systemDefault()), text);
    }
}

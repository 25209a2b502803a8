package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.BenchmarkOptions;
import io.tailrace.benchmarks.harness.Checkout;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.ResourceBundle;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Base class of the benchmarks: checks the options, starts the servers, measures and prints a report. A missed goal
 * does not fail the run. Single use.
 */
@Command(sortOptions = false, showDefaultValues = true, mixinStandardHelpOptions = true)
abstract class Benchmark implements Callable<Integer> {

    @Mixin
    BenchmarkOptions options = new BenchmarkOptions();

    /** Checks the options and fills in this benchmark's defaults. */
    abstract void prepare();

    /**
     * Measures one contender at a time.
     *
     * @throws IllegalStateException if a contender fails or breaks its delivery guarantee
     */
    abstract void measure(BenchmarkEnvironment environment) throws Exception;

    /** Writes the settings that are specific to this benchmark. */
    abstract void putSettings(ObjectNode settings);

    abstract void putResults(BenchmarkReport report);

    @Override
    public Integer call() throws Exception {
        prepare();
        String postgres = "";
        try (BenchmarkEnvironment environment = new BenchmarkEnvironment(options)) {
            for (Contender contender : options.contenders()) {
                postgres = environment.postgres(contender).version();
            }
            measure(environment);
        } catch (IllegalStateException e) {
            System.err.println("The run failed: " + e.getMessage());
            return 1;
        }
        BenchmarkReport report = report(postgres);
        System.out.println(options.isJson() ? report.json.toPrettyString() : report.text());
        return 0;
    }

    /** Measures one subject in one run. Runs count from 1. */
    interface Measurement<T> {
        void take(T subject, int run) throws Exception;
    }

    <T> void inEachRun(List<T> subjects, Measurement<T> measurement) throws Exception {
        for (int run = 1; run <= options.runs(); run++) {
            for (T subject : inOrderOf(run, subjects)) {
                measurement.take(subject, run);
            }
        }
    }

    /** Each run starts with another subject, so that none is always first. */
    static <T> List<T> inOrderOf(int run, List<T> subjects) {
        List<T> rotated = new ArrayList<>(subjects);
        Collections.rotate(rotated, 1 - run);
        return rotated;
    }

    void progress(String subject, int run, String figures) {
        System.err.printf("%s, run %d of %d: %s%n", subject, run, options.runs(), figures);
    }

    /** The end of a table's title. */
    String runsAndHeap() {
        return " warm-up rows, median of %d, heap %s".formatted(options.runs(), options.heap());
    }

    void putWarmUpAndRuns(ObjectNode settings) {
        settings.put("warmUpRows", options.warmRows()).put("runs", options.runs());
    }

    BenchmarkReport report(String postgres) {
        BenchmarkReport report = new BenchmarkReport();
        ObjectNode settings = report.json.put("benchmark", options.benchmark()).putObject("settings");
        putSettings(settings);
        settings.put("heapOfContender", options.heap())
                .putPOJO("javaOfContender", options.java())
                .putPOJO("unusual", options.overrides());
        Machine machine = Machine.current();
        report.json.putPOJO("machine", machine);
        Map<String, String> versions = versions(postgres);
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

    private static Map<String, String> versions(String postgres) {
        ResourceBundle built = ResourceBundle.getBundle("io.tailrace.benchmarks.versions");
        Map<String, String> versions = new LinkedHashMap<>();
        versions.put("commit", Checkout.commit());
        for (String name : List.of("tailrace", "debezium", "kafka", "pgjdbc")) {
            versions.put(name, built.getString(name));
        }
        versions.put("postgresql", postgres);
        versions.put("java", System.getProperty("java.runtime.version", "unknown"));
        return versions;
    }
}

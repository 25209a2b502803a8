package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.Contender.OutboxKind;
import io.tailrace.benchmarks.harness.BenchmarkPostgres;
import io.tailrace.benchmarks.harness.ContenderJvm;
import io.tailrace.localservers.Directories;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.EmbeddedPostgres;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;

/** Measures how time and heap grow with the amount of data, by running each {@link GrowthItem} at two sizes. */
@Command(
        name = "growth",
        description = "Measures time and heap at a usual size and at ten times that size.",
        showDefaultValues = true,
        mixinStandardHelpOptions = true)
public final class GrowthBenchmark implements Callable<Integer> {

    @Option(
            names = "--items",
            split = ",",
            paramLabel = "ITEM[=SIZE[:SIZE]]",
            mapFallbackValue = "",
            showDefaultValue = Visibility.NEVER,
            description = "Items to measure, each at its usual sizes or at the given ones. By default, all.")
    private Map<GrowthItem, String> items = new LinkedHashMap<>();

    @Option(
            names = "--lines",
            paramLabel = "REGEX",
            description = "Of an installation's lines, only those whose name begins with a match.")
    private Pattern lines = Pattern.compile(".*");

    @Option(names = "--patience", description = "Seconds after which a line of an installation is given up.")
    private int patience = 120;

    @Option(names = "--scale-down", description = "Divides all row counts by this number, 1 to 100.")
    private int divisor = 1;

    @Option(names = "--heap", description = "Heap that the measured parts share, as in -Xmx.")
    private String heap = "512m";

    @Override
    public Integer call() throws Exception {
        if (divisor < 1 || divisor > 100) {
            System.err.println("--scale-down must be 1 to 100");
            return CommandLine.ExitCode.USAGE;
        }
        if (!items.values().stream().allMatch(sizes -> sizes.matches("(\\d+(:\\d+)?)?"))) {
            System.err.println("--items takes one size or two, as in due-burst=20000:200000");
            return CommandLine.ExitCode.USAGE;
        }
        if (items.isEmpty()) {
            List.of(GrowthItem.values()).forEach(item -> items.put(item, ""));
        }
        Path directory = Directories.createTemporary("tailrace-growth-");
        try (EmbeddedBroker broker = EmbeddedBroker.builder()
                        .setting("log.segment.delete.delay.ms", "0")
                        .start();
                BenchmarkPostgres postgres = BenchmarkPostgres.start(
                        OutboxKind.COMMANDS,
                        EmbeddedPostgres.builder().setting("shared_preload_libraries", "pg_stat_statements"));
                ContenderJvm jvm = new ContenderJvm(
                        "the measured JVM",
                        List.of(
                                "-Xms" + heap,
                                "-Xmx" + heap,
                                "-XX:+ExitOnOutOfMemoryError",
                                // The time of a compiler thread that exits could not be subtracted.
                                "-XX:-UseDynamicNumberOfCompilerThreads",
                                GrowthProcess.class.getName(),
                                Integer.toString(postgres.port()),
                                broker.bootstrapServers(),
                                Long.toString(postgres.postmasterPid()),
                                Integer.toString(divisor),
                                directory.toString(),
                                lines.pattern(),
                                Integer.toString(patience)),
                        directory.resolve("growth.log"))) {
            System.out.printf(
                    "Each column: small, large, ratio. Heap %s, %d cores, PostgreSQL %s, Java %s%n",
                    heap, Runtime.getRuntime().availableProcessors(), postgres.version(), Runtime.version());
            for (GrowthItem item : items.keySet()) {
                jvm.send(item.name() + " " + items.get(item));
                System.out.println(
                        jvm.await(item.name() + " ", Duration.ofDays(1)).replace("\t", System.lineSeparator()));
            }
            return 0;
        } catch (IllegalStateException e) {
            System.err.println("The run failed: " + e.getMessage());
            return 1;
        } finally {
            Directories.delete(directory);
        }
    }
}

package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.HeapMonitor;
import io.tailrace.benchmarks.contender.ServerAddresses;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Main class of the child JVM that runs and measures the workloads of the growth benchmark. It reads the
 * name of an item and any sizes from each input line, and answers with the name and a table whose lines are separated by tabs.
 *
 * @param lines selects the lines of an installation
 * @param patience how long such a line may take
 */
record GrowthProcess(
        ServerAddresses servers,
        long postmaster,
        int divisor,
        Path directory,
        Pattern lines,
        Duration patience,
        HeapMonitor heap) {

    private static final AtomicInteger TRIALS = new AtomicInteger();

    public static void main(String[] arguments) {
        GrowthProcess process = new GrowthProcess(
                new ServerAddresses(Integer.parseInt(arguments[0]), arguments[1]),
                Long.parseLong(arguments[2]),
                Integer.parseInt(arguments[3]),
                Path.of(arguments[4]),
                Pattern.compile(arguments[5]),
                Duration.ofSeconds(Long.parseLong(arguments[6])),
                new HeapMonitor());
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            // Loads the classes of engine and router.
            new GrowthTrial(process, "warmup").run(GrowthItem.BACKLOG, 10_000 / process.divisor);
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                String[] words = line.split(" ", -1);
                System.out.println(words[0] + " " + process.measure(GrowthItem.valueOf(words[0]), words[1]));
            }
        } catch (Exception e) {
            e.printStackTrace(System.err);
            System.exit(1);
        }
    }

    private String measure(GrowthItem item, String statedSizes) throws Exception {
        long startNanos = System.nanoTime();
        int scale = item.countsRows() ? divisor : 1;
        List<Integer> sizes = statedSizes.isEmpty()
                ? List.of(item.small / scale, item.large / scale)
                : Stream.of(statedSizes.split(":", -1)).map(Integer::valueOf).toList();
        // The large size runs first, so that cold code cannot lower a ratio.
        var large = trial().run(item, sizes.getLast());
        Map<String, Map<String, Double>> small = sizes.size() == 1 ? Map.of() : trial().run(item, sizes.getFirst());
        StringBuilder table = new StringBuilder("\t%s: %s %s, measured in %d s"
                .formatted(
                        item,
                        sizes.stream().map(size -> text((double) size)).collect(Collectors.joining(" and ")),
                        item.unit,
                        Duration.ofNanos(System.nanoTime() - startNanos).toSeconds()));
        Set<String> heading = Set.of();
        for (var step : large.entrySet()) {
            if (!heading.containsAll(step.getValue().keySet())) {
                heading = step.getValue().keySet();
                table.append("\t%60s".formatted(""));
                heading.forEach(column -> table.append(" |%24s".formatted(column)));
            }
            table.append("\t%-60s".formatted(step.getKey()));
            for (String column : heading) {
                table.append(cell(
                        small.getOrDefault(step.getKey(), Map.of()).getOrDefault(column, Double.NaN),
                        step.getValue().getOrDefault(column, Double.NaN)));
            }
        }
        return table.toString();
    }

    private GrowthTrial trial() {
        return new GrowthTrial(this, "trial" + TRIALS.incrementAndGet());
    }

    private String cell(double small, double large) {
        boolean hasRatio = small >= 1 && Double.isFinite(small + large);
        String ratio = hasRatio ? String.format(Locale.ROOT, "%.1fx", large / small) : "-";
        return " |%8s %8s%7s".formatted(text(small), text(large), ratio);
    }

    private String text(double figure) {
        if (Double.isInfinite(figure)) {
            return ">" + patience.toSeconds() + " s";
        }
        return Double.isNaN(figure) ? "-" : String.format(Locale.ROOT, "%,.0f", figure);
    }
}

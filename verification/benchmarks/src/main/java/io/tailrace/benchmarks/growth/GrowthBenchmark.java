package io.tailrace.benchmarks.growth;

import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures how time and heap grow with the amount of data, by running each {@link GrowthItem} at two sizes. */
@Command(
        name = "growth",
        description = "Measures time and heap at a usual size and at ten times that size.",
        showDefaultValues = true,
        mixinStandardHelpOptions = true)
public final class GrowthBenchmark implements Callable<Integer> {

    @Option(names = "--items", split = ",", description = "Items to measure, separated by commas.")
    private List<GrowthItem> items = List.of(GrowthItem.values());

    @Mixin
    private final GrowthLauncher launcher = new GrowthLauncher();

    @Override
    public Integer call() throws Exception {
        return launcher.run(
                "Each column: small, large, ratio.",
                items.stream().map(GrowthItem::name).toList());
    }
}

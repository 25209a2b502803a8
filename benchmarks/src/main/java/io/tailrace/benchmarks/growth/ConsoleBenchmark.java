package io.tailrace.benchmarks.growth;

import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Measures the web console with many dead letters and waiting commands, in a child JVM. */
@Command(
        name = "console",
        description = "Measures the web console with 100,000 dead letters and a million waiting commands.",
        showDefaultValues = true,
        mixinStandardHelpOptions = true)
public final class ConsoleBenchmark implements Callable<Integer> {
    @Mixin
    private final GrowthLauncher launcher = new GrowthLauncher();

    @Override
    public Integer call() throws Exception {
        return launcher.run("The console shares a JVM with all parts.", List.of(ConsoleTrial.NAME));
    }
}

package io.tailrace.benchmarks;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/** The machine on which a benchmark runs, as its report describes it. */
record Machine(int cores, String processor, long memoryMiB, String system, String architecture) {

    private static final String UNKNOWN = "unknown processor";

    static Machine current() {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        return new Machine(
                system.getAvailableProcessors(),
                processorName(),
                system.getTotalMemorySize() >> 20,
                system.getName(),
                system.getArch());
    }

    String text() {
        return "%d cores (%s), %d MiB, %s %s".formatted(cores, processor, memoryMiB, system, architecture);
    }

    private static String processorName() {
        try {
            return Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
                    .filter(line -> line.startsWith("model name"))
                    .map(line -> line.substring(line.indexOf(':') + 1).strip())
                    .findFirst()
                    .orElse(UNKNOWN);
        } catch (IOException _) {
            // Only Linux has the file.
            return UNKNOWN;
        }
    }
}

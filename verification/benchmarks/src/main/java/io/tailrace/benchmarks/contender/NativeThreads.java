package io.tailrace.benchmarks.contender;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads the CPU time of the JVM's compiler and garbage collector threads, and of ended child processes. Works only on Linux. */
final class NativeThreads {

    private static final Path TASKS = Path.of("/proc/self/task");

    /** {@code stat} counts 100 ticks per second on every Linux that runs Java. */
    private static final long NANOS_PER_TICK = 10_000_000;

    /** The index of the user time among the fields after the thread name. The system time follows it. */
    private static final int USER_TIME_INDEX = 11;

    private NativeThreads() {}

    /** Returns the CPU time of {@code compiler} and {@code collector}; empty if unavailable. */
    static Map<String, Long> nanos() {
        Map<String, Long> nanos = new TreeMap<>();
        if (!Files.isDirectory(TASKS)) {
            return nanos;
        }
        try (Stream<Path> tasks = Files.list(TASKS)) {
            for (Path task : tasks.toList()) {
                add(task, nanos);
            }
        } catch (IOException _) {
            return Map.of();
        }
        return nanos;
    }

    /** Returns the CPU time of a process's children that have exited; 0 if unavailable. */
    static long exitedChildrenNanos(long pid) {
        try {
            return nanos(Files.readString(Path.of("/proc/" + pid + "/stat")), USER_TIME_INDEX + 2);
        } catch (IOException _) {
            return 0;
        }
    }

    private static long nanos(String stat, int userTimeIndex) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", userTimeIndex + 3);
        return (Long.parseLong(fields[userTimeIndex]) + Long.parseLong(fields[userTimeIndex + 1])) * NANOS_PER_TICK;
    }

    private static void add(Path task, Map<String, Long> nanos) {
        try {
            String stat = Files.readString(task.resolve("stat"));
            String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));

            String kind = kind(name);
            if (!kind.isEmpty()) {
                nanos.merge(kind, nanos(stat, USER_TIME_INDEX), Long::sum);
            }
        } catch (IOException _) {
            // The thread ended after it was listed.
        }
    }

    private static String kind(String name) {
        if (name.startsWith("C1 ") || name.startsWith("C2 ")) {
            return "compiler";
        }
        boolean isCollector = List.of("GC ", "G1 ", "VM Thread", "Shenandoah", "ZGC", "XMain", "XWorker").stream()
                .anyMatch(name::startsWith);
        return isCollector ? "collector" : "";
    }
}

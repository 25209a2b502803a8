package io.tailrace.benchmarks.contender;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * A snapshot of the CPU time used by this JVM and the servers.
 *
 * @param processNanos the whole JVM, including JIT compilation and garbage collection
 * @param nanosByThread live Java threads, summed by name, and {@link NativeThreads}
 * @param gcMillis time spent in garbage collections
 * @param nanosByServer the broker and PostgreSQL, with a resolution of 10 ms
 */
public record CpuTimes(
        long processNanos, Map<String, Long> nanosByThread, long gcMillis, Map<String, Long> nanosByServer) {

    public static CpuTimes now(long postmaster) {
        long process = ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        Map<String, Long> byThread = new TreeMap<>();
        for (long id : threads.getAllThreadIds()) {
            ThreadInfo thread = threads.getThreadInfo(id);
            long nanos = threads.getThreadCpuTime(id);
            if (thread != null && nanos > 0) {
                byThread.merge(thread.getThreadName(), nanos, Long::sum);
            }
        }
        long gc = ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                .sum();
        // The parentheses avoid a clash with the name of a Java thread.
        NativeThreads.nanos().forEach((kind, nanos) -> byThread.put("(" + kind + ")", nanos));
        return new CpuTimes(process, byThread, gc, serverNanos(postmaster));
    }

    /** Returns the JVM's CPU time per row since {@code before}. */
    double microsPerRow(CpuTimes before, long rows) {
        return micros(processNanos - before.processNanos, rows);
    }

    /** Omits threads below 0.1 µs per row. */
    Map<String, Double> microsPerRowByThread(CpuTimes before, long rows) {
        Map<String, Double> result = new TreeMap<>();
        nanosByThread.forEach((thread, nanos) -> {
            double micros = micros(nanos - before.nanosByThread.getOrDefault(thread, 0L), rows);
            if (micros >= 0.1) {
                result.put(thread, micros);
            }
        });
        return result;
    }

    Map<String, Double> microsPerRowByServer(CpuTimes before, long rows) {
        Map<String, Double> result = new TreeMap<>();
        nanosByServer.forEach((serverName, nanos) -> result.put(
                serverName, Math.max(0, micros(nanos - before.nanosByServer.getOrDefault(serverName, 0L), rows))));
        return result;
    }

    private static double micros(long nanos, long rows) {
        return nanos / 1000.0 / rows;
    }

    private static Map<String, Long> serverNanos(long postmaster) {
        Map<String, Long> nanos = new TreeMap<>();
        // The broker runs in the JVM that started this one.
        ProcessHandle.current().parent().ifPresent(broker -> nanos.put("broker", nanos(broker)));
        ProcessHandle.of(postmaster)
                .map(server -> server.descendants().mapToLong(CpuTimes::nanos).sum())
                .ifPresent(sum -> nanos.put("postgresql", sum + NativeThreads.exitedChildrenNanos(postmaster)));
        return nanos;
    }

    private static long nanos(ProcessHandle process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
    }
}

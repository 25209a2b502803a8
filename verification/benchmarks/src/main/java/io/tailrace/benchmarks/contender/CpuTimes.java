package io.tailrace.benchmarks.contender;

import com.sun.management.OperatingSystemMXBean;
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
 * @param nanosByServer the broker and PostgreSQL, with a resolution of 10 ms
 */
public record CpuTimes(long processNanos, Map<String, Long> nanosByThread, Map<String, Long> nanosByServer) {

    private static final String BROKER = "broker";
    private static final String POSTGRES = "postgresql";

    /** The CPU time of this JVM's JIT compilers; 0 where the system does not tell it. */
    public static long ownCompilerNanos() {
        return NativeThreads.nanos().getOrDefault("compiler", 0L);
    }

    /** The CPU time of this JVM's child processes that have exited; 0 where the system does not tell it. */
    public static long exitedChildrenNanos() {
        return NativeThreads.exitedChildrenNanos(ProcessHandle.current().pid());
    }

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
        // The parentheses avoid a clash with the name of a Java thread.
        NativeThreads.nanos().forEach((kind, nanos) -> byThread.put("(" + kind + ")", nanos));
        return new CpuTimes(process, byThread, serverNanos(postmaster));
    }

    /** The time used since an earlier snapshot. */
    public CpuTimes minus(CpuTimes before) {
        return new CpuTimes(
                processNanos - before.processNanos,
                minus(nanosByThread, before.nanosByThread),
                minus(nanosByServer, before.nanosByServer));
    }

    private static Map<String, Long> minus(Map<String, Long> after, Map<String, Long> before) {
        Map<String, Long> difference = new TreeMap<>();
        after.forEach((name, nanos) -> difference.put(name, Math.max(0, nanos - before.getOrDefault(name, 0L))));
        return difference;
    }

    public long compilerNanos() {
        return nanosByThread.getOrDefault("(compiler)", 0L);
    }

    public long postgresNanos() {
        return nanosByServer.getOrDefault(POSTGRES, 0L);
    }

    public long brokerNanos() {
        return nanosByServer.getOrDefault(BROKER, 0L);
    }

    /** Omits threads below 0.1 µs per row. */
    public Map<String, Double> microsPerRowByThread(int rows) {
        Map<String, Double> result = new TreeMap<>();
        nanosByThread.forEach((thread, nanos) -> result.put(thread, Math.round(nanos / 100.0 / rows) / 10.0));
        result.values().removeIf(micros -> micros < 0.1);
        return result;
    }

    private static Map<String, Long> serverNanos(long postmaster) {
        Map<String, Long> nanos = new TreeMap<>();
        // The broker runs in the JVM that started this one.
        ProcessHandle.current().parent().ifPresent(broker -> nanos.put(BROKER, nanos(broker)));
        ProcessHandle.of(postmaster)
                .map(server -> server.descendants().mapToLong(CpuTimes::nanos).sum())
                .ifPresent(sum -> nanos.put(POSTGRES, sum + NativeThreads.exitedChildrenNanos(postmaster)));
        return nanos;
    }

    private static long nanos(ProcessHandle process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
    }
}

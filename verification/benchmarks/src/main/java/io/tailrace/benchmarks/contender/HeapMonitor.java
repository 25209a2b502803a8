package io.tailrace.benchmarks.contender;

import com.sun.management.GarbageCollectionNotificationInfo;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;

/** Tracks the peak heap usage after garbage collections, which approximates the heap that a contender needs. */
public final class HeapMonitor {

    private static final double MIB = 1 << 20;

    private final Set<String> heapPools = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .map(MemoryPoolMXBean::getName)
            .collect(Collectors.toSet());
    private final AtomicLong maxBytes = new AtomicLong();

    /** Registers listeners that stay until the JVM exits. */
    public HeapMonitor() {
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            ((NotificationEmitter) collector)
                    .addNotificationListener((notification, _) -> onCollection(notification), null, null);
        }
    }

    public void reset() {
        maxBytes.set(0);
    }

    public double maxMiB() {
        long max = maxBytes.get();
        long bytes = max > 0
                ? max
                : ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
        return bytes / MIB;
    }

    private void onCollection(Notification notification) {
        if (!notification.getType().equals(GarbageCollectionNotificationInfo.GARBAGE_COLLECTION_NOTIFICATION)) {
            return;
        }
        var after = GarbageCollectionNotificationInfo.from((CompositeData) notification.getUserData())
                .getGcInfo()
                .getMemoryUsageAfterGc();
        long bytes = after.entrySet().stream()
                .filter(pool -> heapPools.contains(pool.getKey()))
                .mapToLong(pool -> pool.getValue().getUsed())
                .sum();
        maxBytes.accumulateAndGet(bytes, Math::max);
    }
}

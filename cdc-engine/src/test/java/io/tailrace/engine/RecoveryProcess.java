package io.tailrace.engine;

import io.tailrace.engine.recovery.RecoveryReport;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.engine.recovery.RecoveryRequest.RecoveryMode;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.Stack;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.sql.SQLException;
import java.time.Clock;
import java.util.Optional;

/**
 * Runs {@code engine recover --from-table} in a child JVM that a test can kill, and prints its progress and result.
 * Arguments: namespace, database, PostgreSQL port, bootstrap servers.
 */
public final class RecoveryProcess {

    /** Prefix of the result line. */
    static final String DONE = "recovered: ";

    private RecoveryProcess() {}

    static ChildJvm start(Stack stack, String heap) {
        return ChildJvm.of(RecoveryProcess.class)
                .heap(heap)
                .arguments(
                        stack.namespace(),
                        stack.database(),
                        Integer.toString(stack.postgres().port()),
                        stack.bootstrapServers())
                .start();
    }

    public static void main(String[] arguments) throws SQLException {
        RecoveryReport report = new EngineOperations(
                        EngineFixture.config(arguments[0], arguments[1], Integer.parseInt(arguments[2]), arguments[3]))
                .recover(
                        new RecoveryRequest(RecoveryMode.FROM_TABLE, false, Optional.empty(), "ann", "INC-1"),
                        Clock.systemUTC(),
                        System.out::println);
        long peak = ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .map(MemoryPoolMXBean::getPeakUsage)
                .mapToLong(usage -> usage.getUsed())
                .sum();
        System.out.printf("%s%d events, heap at most %d MiB%n", DONE, report.publishedEvents(), peak >> 20);
    }
}

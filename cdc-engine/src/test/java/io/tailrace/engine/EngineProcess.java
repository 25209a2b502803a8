package io.tailrace.engine;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs an engine in a child JVM and prints each state change. Arguments: namespace, database, PostgreSQL port,
 * bootstrap servers, batch size.
 */
public final class EngineProcess {

    /** The line printed when the engine is ready. */
    static final String READY = "engine is READY";

    private EngineProcess() {}

    static ChildJvm start(Stack stack) {
        return start(stack, "256m", EngineFixture.MAX_BATCH_SIZE);
    }

    static ChildJvm start(Stack stack, String heap, int maxBatchSize) {
        return ChildJvm.of(EngineProcess.class)
                .heap(heap)
                .arguments(
                        stack.namespace(),
                        stack.database(),
                        Integer.toString(stack.postgres().port()),
                        stack.bootstrapServers(),
                        Integer.toString(maxBatchSize))
                .start();
    }

    /** Runs until it is killed. */
    public static void main(String[] arguments) {
        CdcEngine engine = new CdcEngine(
                EngineFixture.config(
                        arguments[0],
                        arguments[1],
                        Integer.parseInt(arguments[2]),
                        arguments[3],
                        TableNames.DEFAULT,
                        Integer.parseInt(arguments[4])),
                new SimpleMeterRegistry(),
                Clock.systemUTC());
        engine.start();
        Health.State printed = Health.State.NEW;
        while (true) {
            Health.State current = engine.health().state();
            if (current != printed) {
                System.out.println("engine is " + current);
                printed = current;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
    }
}

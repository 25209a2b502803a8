package io.tailrace.proof.child;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import java.time.Clock;

/**
 * Main class of a child JVM that runs an executor with the crash test's handler. Arguments: {@link
 * ExecutorSite#arguments}.
 */
public final class ExecutorMain {

    private ExecutorMain() {}

    /** Runs until the JVM is killed or the executor fails. */
    public static void main(String[] arguments) {
        ExecutorSite site = ExecutorSite.of(arguments);
        Parent parent = Parent.listening();
        Halts.tell(parent);
        Clock clock = Clock.systemUTC();
        CommandExecutor executor = new CommandExecutor(
                site.config(), Handlers.of(new Worker(site, parent, clock)), new SimpleMeterRegistry(), clock);
        executor.start();
        Parent.reportHealth(executor, 20, health -> health.state().name());
    }
}

package io.tailrace.proof.child;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import java.time.Clock;

/**
 * Main class of a child JVM that runs an executor with the crash test's handler. Arguments: {@link
 * ExecutorChildSettings#arguments}.
 */
public final class ExecutorMain {

    private ExecutorMain() {}

    /** Runs until the JVM is killed or the executor fails. */
    public static void main(String[] arguments) {
        ExecutorChildSettings settings = ExecutorChildSettings.parse(arguments);
        ParentChannel parent = ParentChannel.open();
        KillPointInterceptor.setParent(parent);
        Clock clock = Clock.systemUTC();
        LimitedHandlers limited = new LimitedHandlers(clock);
        CommandExecutor executor = new CommandExecutor(
                settings.config(),
                Handlers.builder()
                        .add(new ScriptedHandler(settings, parent, clock, false))
                        .add(new ScriptedHandler(settings, parent, clock, true))
                        .add(new OccurrenceHandler(clock))
                        .add(limited.transactional(LimitedHandlers.SLOW))
                        .add(limited.external(LimitedHandlers.SLOW))
                        .add(limited.transactional(LimitedHandlers.QUICK))
                        .add(limited.external(LimitedHandlers.QUICK))
                        .add(limited.answer())
                        .add(new ScriptedEventHandler(parent, false))
                        .add(new ScriptedEventHandler(parent, true))
                        .build(),
                new SimpleMeterRegistry(),
                clock);
        executor.start();
        ParentChannel.reportHealth(executor, 20, health -> health.state().name());
    }
}

package io.tailrace.testing;

import io.tailrace.executor.handler.EventHandlers;
import io.tailrace.executor.handler.Handlers;
import java.util.concurrent.atomic.AtomicBoolean;

/** Decides whether a drain runs event handlers. A test written for version 0.2.0 expects only the runs of commands. */
final class DrainDefault {

    private static final System.Logger LOG = System.getLogger(TailraceTesting.class.getName());

    /** The test starter also brings this class. */
    private static final boolean HAS_TEST_DATABASE =
            DrainDefault.class.getClassLoader().getResource("io/tailrace/testing/postgres/TestDatabase.class") != null;

    private static final AtomicBoolean LOGGED = new AtomicBoolean();

    private DrainDefault() {}

    /** Logs how to turn event handlers on, the first time that it leaves some out. */
    static boolean runsEvents(Handlers handlers) {
        EventHandlers events = handlers.events();
        boolean runs = HAS_TEST_DATABASE
                || handlers.hasCommandMethod()
                || events.subscriptions().stream().anyMatch(events::hasMethod);
        if (!runs && !events.subscriptions().isEmpty() && !LOGGED.getAndSet(true)) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "drain() runs only commands. To run event handlers too, call drainEvents(true) on the builder of"
                            + " TailraceTesting, or add tailrace-testing-postgres or tailrace-spring-boot-starter-test.");
        }
        return runs;
    }
}

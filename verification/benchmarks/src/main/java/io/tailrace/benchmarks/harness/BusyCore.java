package io.tailrace.benchmarks.harness;

import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;

/** Competes for the processor during a turn, with one thread that never waits. Its CPU time counts as the broker's. */
public final class BusyCore {

    private BusyCore() {}

    public static Turn during(Callable<Turn> turn) throws Exception {
        AtomicBoolean isRunning = new AtomicBoolean(true);
        Thread spinner = new Thread(
                () -> {
                    while (isRunning.get()) {
                        // Without onSpinWait, which would let a hypervisor give the core to another thread.
                    }
                },
                "busy-core");
        spinner.start();
        try {
            return turn.call();
        } finally {
            isRunning.set(false);
            spinner.join();
        }
    }
}

package io.tailrace.engine;

/**
 * Says when the engine's supervisor may be interrupted: in a call that an outage can block, but never while it stops a
 * run gracefully. Thread-safe.
 */
final class InterruptGuard {

    private boolean isAllowed;

    synchronized void allow() {
        isAllowed = true;
    }

    /** Also clears a late interrupt of the calling thread, which would disturb the graceful stop that follows. */
    synchronized void forbid() {
        isAllowed = false;
        var _ = Thread.interrupted();
    }

    synchronized void ifAllowed(Runnable interrupt) {
        if (isAllowed) {
            interrupt.run();
        }
    }
}

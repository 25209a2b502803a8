package io.tailrace.router;

import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the lifecycle state of the router and logs each transition. Thread-safe.
 *
 * <pre>
 *   NEW → STARTING ⇄ READY ⇄ WAITING
 *            └────────┴────────┴──→ FAILED        all → STOPPED
 * </pre>
 *
 * <p>A router that cannot follow the recorded rules leaves the three running states for {@code STANDBY}, and comes back
 * through {@code STARTING}. It counts as available, because a rollback must go on to the other routers.
 */
final class RouterState {

    private static final Logger LOG = LoggerFactory.getLogger(RouterState.class);

    private Health health = new Health(State.NEW, "");

    synchronized Health health() {
        return health;
    }

    /** Moves from {@code NEW} to {@code STARTING}; throws in any other state. */
    synchronized void start() {
        if (health.state() != State.NEW) {
            throw new IllegalStateException("a router can be started only once; its state is " + health.state());
        }
        transitionTo(State.STARTING, "");
    }

    /** Ignored once the router has stopped. A failed router can only become {@code STOPPED}. */
    synchronized void transitionTo(State next, String detail) {
        boolean isTerminal =
                health.state() == State.STOPPED || (health.state() == State.FAILED && next != State.STOPPED);
        if (isTerminal) {
            return;
        }
        if (health.state() != next) {
            LOG.info("Router is {}{}", next, detail.isEmpty() ? "" : ": " + detail);
        }
        health = new Health(next, detail, next == State.STANDBY);
    }
}

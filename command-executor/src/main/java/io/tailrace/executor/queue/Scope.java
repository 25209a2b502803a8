package io.tailrace.executor.queue;

/** The rows that {@link KeyedWorkerPool#suspend} keeps from the workers. */
public sealed interface Scope {

    String name();

    /** The rows of a name, whatever their tenant. */
    record OfName(String name) implements Scope {}

    /** The rows of one name and tenant. */
    record OfFlow(Flow flow) implements Scope {
        @Override
        public String name() {
            return flow.name();
        }
    }

    /**
     * The rows of a flow that a lane of the router has dispatched, or its other rows. They wait for a limit separately,
     * because a woken row must not keep new ones from being parked.
     */
    record OfOrigin(Flow flow, boolean isFromLane) implements Scope {
        @Override
        public String name() {
            return flow.name();
        }
    }
}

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
}

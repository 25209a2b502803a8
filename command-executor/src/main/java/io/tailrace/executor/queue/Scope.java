package io.tailrace.executor.queue;

/**
 * The rows that {@link KeyedWorkerPool#suspend} keeps from the workers: those of a flow that a lane of the router has
 * dispatched, or its other rows. They wait for a limit separately, because a woken row must not keep new ones from being
 * parked.
 */
public record Scope(Flow flow, boolean isFromLane) {}

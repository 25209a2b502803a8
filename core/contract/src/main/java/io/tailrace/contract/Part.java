package io.tailrace.contract;

import io.tailrace.contract.config.RouterConfig;

/**
 * The lifecycle of a running Tailrace component: engine, router or executor. An instance is started once and cannot be
 * restarted after it is closed.
 */
public interface Part extends AutoCloseable {

    /** Returns {@code engine}, {@code router} or {@code executor}, as used in logs, metrics and health reports. */
    String name();

    /**
     * Starts the part and returns. If a dependency is unavailable, the part waits in the background and reports this in
     * {@link #health()}.
     *
     * @throws StartRefused if running would lose or duplicate data, or an operator must fix the setup first
     */
    void start();

    /** Returns the current health. Cheap and thread-safe. */
    Health health();

    /**
     * Applies changed routes and the event retry policy without a restart. Only the router uses them; other parts
     * ignore the call.
     *
     * @throws StartRefused if the settings are invalid; the part keeps its previous settings
     */
    default void reload(RouterConfig changed) {}

    /** Stops within the part's stop timeout, in any state; a second call does nothing. */
    @Override
    void close();
}

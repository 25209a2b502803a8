package io.tailrace.router.routing;

import java.util.function.Supplier;

/**
 * Holds the current routes and replaces them atomically on a reload. Each attempt reads them once, so a waiting row
 * uses the routes in effect when it is retried. One task owns each key, so a key switches to the new routes at a single
 * point in its order. Thread-safe.
 */
public final class ReloadableRoutes implements Supplier<RoutingTable> {

    private volatile RoutingTable routes;

    public ReloadableRoutes(RoutingTable routes) {
        this.routes = routes;
    }

    @Override
    public RoutingTable get() {
        return routes;
    }

    public void set(RoutingTable next) {
        routes = next;
    }
}

package io.tailrace.router.decide;

import java.util.function.Supplier;

/**
 * Holds the current routes and replaces them atomically on a reload. Each attempt reads them once, so a waiting row
 * uses the routes in effect when it is retried. One task owns each key, so a key switches to the new routes at a single
 * point in its order. Thread-safe.
 */
public final class LiveRoutes implements Supplier<Routes> {

    private volatile Routes routes;

    public LiveRoutes(Routes routes) {
        this.routes = routes;
    }

    @Override
    public Routes get() {
        return routes;
    }

    public void become(Routes next) {
        routes = next;
    }
}

package io.tailrace.proof.child;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.proof.child.RouterChildSettings.RouteVersion;
import io.tailrace.router.OutboxRouter;
import java.time.Clock;
import java.util.concurrent.CompletableFuture;

/**
 * Main class of a child JVM that runs a router. It reports {@link ParentChannel#UP} and waits, so the parent chooses when the
 * router starts.
 */
public final class RouterMain {

    /** Followed by {@link RouteVersion#text}: starts the router. */
    public static final String START = "start ";

    /** Followed by {@link RouteVersion#text}: reloads the routes. The child then reports the line back. */
    public static final String ROUTES = "routes ";

    /** Stops the router gracefully. */
    public static final String CLOSE = "close";

    private static final CompletableFuture<OutboxRouter> ROUTER = new CompletableFuture<>();

    private RouterMain() {}

    /** Arguments: {@link RouterChildSettings#arguments}. */
    public static void main(String[] arguments) {
        RouterChildSettings settings = RouterChildSettings.parse(arguments);
        ParentChannel.open(line -> handle(settings, line));
        ParentChannel.report(ParentChannel.UP);
        ParentChannel.reportHealth(ROUTER.join(), 5, health -> health.state().name());
    }

    private static void handle(RouterChildSettings settings, String line) {
        if (line.startsWith(START)) {
            TailraceConfig config = settings.config(RouteVersion.parse(line.substring(START.length())));
            ROUTER.complete(new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC()));
            ROUTER.join().start();
        } else if (line.startsWith(ROUTES)) {
            TailraceConfig config = settings.config(RouteVersion.parse(line.substring(ROUTES.length())));
            ROUTER.join().reload(config.router());
            ParentChannel.report(line);
        } else if (line.equals(CLOSE)) {
            ROUTER.join().close();
        } else {
            throw new IllegalArgumentException("unknown instruction from the crash test's parent process: " + line);
        }
    }
}

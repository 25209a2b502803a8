package io.tailrace.proof.router;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.RouterConfig.Guarantee;
import io.tailrace.proof.Child;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.Parent;
import io.tailrace.proof.child.RouterMain;
import io.tailrace.proof.child.RouterSite;
import io.tailrace.proof.child.RouterSite.Routes;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Starts, stops and reconfigures the two router JVMs of a crash test, numbered 0 and 1. Not thread-safe. */
final class Pair {

    private static final String HEAP = "256m";

    /** In these states a router has its partitions. */
    private static final String[] RUNNING = {Health.State.READY.name(), Health.State.WAITING.name()};

    private final Testbed bed;
    private final Guarantee guarantee;
    private final Map<Integer, Child> routers = new TreeMap<>();
    private Routes routes = new Routes(0, false, RouterSite.WAIT);

    /** Starts both routers and waits until they run. */
    Pair(Testbed bed, Guarantee guarantee) {
        this.bed = bed;
        this.guarantee = guarantee;
        start(0, bed.startArchiving(name(0), RouterMain.class, HEAP, arguments(0)));
        requireRunning();
        stop(0);
        start(0);
        start(1);
        requireRunning();
    }

    String name(int which) {
        return which == 0 ? "router-a" : "router-b";
    }

    Child get(int which) {
        return Objects.requireNonNull(routers.get(which), () -> name(which) + " is not running");
    }

    Collection<Child> running() {
        return routers.values();
    }

    Routes routes() {
        return routes;
    }

    /** Reloads the running routers. Routers started later get these routes too. */
    void deploy(Routes next) {
        routes = next;
        running().forEach(router -> router.call(RouterMain.ROUTES + next.text()));
    }

    /** Sends SIGKILL. Returns whether the router ever had its partitions. */
    boolean kill(int which) {
        Child router = get(which);
        router.kill();
        routers.remove(which);
        return Stream.of(RUNNING).anyMatch(router::hasReported);
    }

    /** Stops a router gracefully. */
    void stop(int which) {
        get(which).send(RouterMain.CLOSE);
        get(which).end();
        routers.remove(which);
    }

    /** Starts a JVM without starting the router in it. */
    Child prepare(int which) {
        return bed.start(name(which), RouterMain.class, HEAP, arguments(which));
    }

    void start(int which) {
        start(which, prepare(which));
    }

    void start(int which, Child prepared) {
        routers.put(which, prepared);
        prepared.require(Parent.UP);
        prepared.send(RouterMain.START + routes.text());
    }

    void requireRunning() {
        running().forEach(router -> router.require(RUNNING));
    }

    private List<String> arguments(int which) {
        return new RouterSite(bed.site(), name(which), bed.directory.resolve(name(which)), guarantee).arguments();
    }
}

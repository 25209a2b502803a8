package io.tailrace.proof.router;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.proof.ProofProcess;
import io.tailrace.proof.Testbed;
import io.tailrace.proof.child.ParentChannel;
import io.tailrace.proof.child.RouterChildSettings;
import io.tailrace.proof.child.RouterChildSettings.RouteVersion;
import io.tailrace.proof.child.RouterMain;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Starts, stops and reconfigures the two router JVMs of a crash test, numbered 0 and 1. Not thread-safe. */
final class RouterPair {

    private static final String HEAP = "256m";

    /** In these states a router has its partitions. */
    private static final String[] RUNNING = {Health.State.READY.name(), Health.State.WAITING.name()};

    private final Testbed testbed;
    private final Map<Integer, ProofProcess> routers = new TreeMap<>();
    private RouteVersion routes = new RouteVersion(0, false, RouterChildSettings.RETRY_DELAY);

    /** Starts both routers and waits until they run. */
    RouterPair(Testbed testbed) {
        this.testbed = testbed;
        start(0, testbed.startArchiving(name(0), RouterMain.class, HEAP, arguments(0)));
        requireRunning();
        stop(0);
        start(0);
        start(1);
        requireRunning();
    }

    String name(int index) {
        return index == 0 ? "router-a" : "router-b";
    }

    ProofProcess get(int index) {
        return Objects.requireNonNull(routers.get(index), () -> name(index) + " is not running");
    }

    Collection<ProofProcess> running() {
        return routers.values();
    }

    RouteVersion routes() {
        return routes;
    }

    /** The routes as the routers have them now. */
    RoutesConfig routesConfig() {
        return new RouterChildSettings(testbed.childSettings(), "any", testbed.directory)
                .config(routes)
                .router()
                .routes();
    }

    /** Reloads the running routers. Routers started later get these routes too. */
    void deploy(RouteVersion next) {
        routes = next;
        running().forEach(router -> router.call(RouterMain.ROUTES + next.text()));
    }

    /** Sends SIGKILL. Returns whether the router ever had its partitions. */
    boolean kill(int index) {
        ProofProcess router = get(index);
        router.kill();
        routers.remove(index);
        return Stream.of(RUNNING).anyMatch(router::hasReported);
    }

    /** Whether the router's latest state is the one in which it rebalances and restores its stores. */
    boolean isRestoring(int index) {
        List<String> reports = get(index).reports("");
        int starting = reports.lastIndexOf(Health.State.STARTING.name());
        return Stream.of(RUNNING).allMatch(running -> reports.lastIndexOf(running) < starting);
    }

    /** Stops a router gracefully. */
    void stop(int index) {
        get(index).send(RouterMain.CLOSE);
        get(index).exit();
        routers.remove(index);
    }

    /** Starts a JVM without starting the router in it. */
    ProofProcess prepare(int index) {
        return testbed.start(name(index), RouterMain.class, HEAP, arguments(index));
    }

    void start(int index) {
        start(index, prepare(index));
    }

    void start(int index, ProofProcess prepared) {
        routers.put(index, prepared);
        prepared.awaitReport(ParentChannel.UP);
        prepared.send(RouterMain.START + routes.text());
    }

    void requireRunning() {
        running().forEach(router -> router.awaitReport(RUNNING));
    }

    private List<String> arguments(int index) {
        return new RouterChildSettings(testbed.childSettings(), name(index), testbed.directory.resolve(name(index)))
                .arguments();
    }
}

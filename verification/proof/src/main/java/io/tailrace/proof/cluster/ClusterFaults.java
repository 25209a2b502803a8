package io.tailrace.proof.cluster;

import io.tailrace.localservers.harness.BrokerCluster;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.child.EffectRecorder;
import io.tailrace.proof.cluster.ClusterFault.Action;
import io.tailrace.proof.cluster.ClusterFault.Target;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/**
 * Injects the faults of the cluster proof, and measures the pause of each. A victim stays down until rows flow without
 * it, so the pause is that of a takeover. The next fault begins when the cluster is whole again. Not thread-safe.
 */
final class ClusterFaults {

    private static final long REBALANCE_POLL_MILLIS = 20;

    /**
     * A process that a fault hits.
     *
     * @param release returns the process, and tells the cluster that its end is intended
     * @param restart starts it again
     */
    private record Victim(String name, JavaProcess process, Supplier<JavaProcess> release, Runnable restart) {}

    private final Cluster cluster;
    private final KafkaView kafka;
    private final ClusterLoad load;
    private final HealthyWarnings warnings;
    private final Random random;
    private final List<Pause> pauses = new ArrayList<>();

    ClusterFaults(Cluster cluster, KafkaView kafka, ClusterLoad load, HealthyWarnings warnings, long seed) {
        this.cluster = cluster;
        this.kafka = kafka;
        this.load = load;
        this.warnings = warnings;
        this.random = new Random(seed);
    }

    List<Pause> pauses() {
        return List.copyOf(pauses);
    }

    /** Waits until the cluster is whole and has worked off its start, and measures the delay without a fault. */
    void measureBaseline() throws IOException, SQLException {
        load.awaitFlow();
        cluster.log("rows arrive; waiting until the instances share the work");
        awaitWhole();
        cluster.log("measuring the delay without a fault");
        load.awaitFlow();
        load.takeDelays();
        measure("none", true);
    }

    /** Sends one context to another topic, while the subscription takes both. */
    void changeRoute() throws IOException, SQLException {
        cluster.log("changing a route");
        cluster.changeRoute();
        cluster.await("the topic of the new route", () -> kafka.hasTopic(Cluster.NEW_DESTINATION));
        measure("change-route", true);
    }

    /** Makes the routers read one more topic than their standby tasks have known. */
    private void addSubscription() throws IOException, SQLException {
        cluster.log("adding a subscription");
        cluster.addSubscription();
        cluster.await(
                "the routers to read its replies",
                () -> kafka.doRoutersRead(Cluster.TOPICS.retry(EffectRecorder.ADDED_SUBSCRIPTION)));
        awaitWhole();
        load.awaitAddedSubscription();
        measure("add-subscription", true);
    }

    void inject(ClusterFault fault) throws IOException, SQLException {
        if (fault.target == Target.ROUTER && !cluster.hasAddedSubscription()) {
            addSubscription();
        }
        if (fault.action == Action.KILL_IN_REBALANCE) {
            killInRebalance(fault);
            return;
        }
        Victim victim = choose(fault.target);
        cluster.log(fault + ": " + victim.name());
        if (fault.action == Action.FREEZE) {
            victim.process().pause();
        } else if (fault.action == Action.KILL) {
            victim.release().get().kill();
        } else {
            cluster.stop(victim.release().get(), victim.name());
        }
        // Clients rightly warn about a broker that is down, even as planned.
        boolean healthy = fault.action == Action.RESTART && !isBroker(fault.target);
        measure(fault.toString(), healthy);
        if (fault.action == Action.FREEZE) {
            victim.process().resume();
        } else {
            victim.restart().run();
        }
        measureReturn(fault, healthy);
    }

    /** Restarts one instance, and kills the other one, or the group's coordinator, while the first one joins. */
    private void killInRebalance(ClusterFault fault) throws IOException, SQLException {
        boolean ofExecutors = fault.target == Target.EXECUTOR;
        String group = ofExecutors ? KafkaView.EXECUTORS : KafkaView.ROUTERS;
        List<PartProcess> pair = cluster.instances(ofExecutors ? "executor" : "router");
        int index = random.nextInt(2);
        PartProcess joiner = pair.get(index);
        Victim victim = isBroker(fault.target) ? broker(kafka.coordinator(group)) : part(pair.get(1 - index));
        cluster.log("%s: %s, while %s joins".formatted(fault, victim.name(), joiner.name));
        cluster.stop(joiner.release(), joiner.name);
        cluster.await(joiner.name + " to leave", () -> kafka.joining(group) == KafkaView.Joining.NOT_YET);
        joiner.start();
        cluster.await(
                joiner.name + " to join",
                () -> Wait.until(
                        Cluster.POLL_INTERVAL.multipliedBy(20),
                        REBALANCE_POLL_MILLIS,
                        () -> kafka.joining(group) != KafkaView.Joining.NOT_YET));
        boolean inRebalance = kafka.joining(group) == KafkaView.Joining.REBALANCING;
        victim.release().get().kill();
        measure(fault + (inRebalance ? "" : " (too late)"), false);
        victim.restart().run();
        measureReturn(fault, false);
    }

    private void measureReturn(ClusterFault fault, boolean healthy) throws IOException, SQLException {
        awaitWhole();
        if (isBroker(fault.target)) {
            kafka.electPreferredLeaders();
        }
        measure(fault + ", return", healthy);
    }

    private void measure(String step, boolean healthy) throws IOException, SQLException {
        load.awaitFlow();
        Pause pause = new Pause(step, load.takeDelays());
        pauses.add(pause);
        warnings.read(healthy);
        cluster.log("%s: the longest pause was %s s".formatted(step, pause.longestSeconds()));
    }

    private void awaitWhole() {
        cluster.await("all replicas to be in sync", kafka::areReplicasInSync);
        for (PartProcess part : cluster.parts) {
            cluster.await(part.name + " to be ready", part::isReady);
        }
        cluster.await("both routers and both executors to own partitions", kafka::areGroupsShared);
    }

    private Victim choose(Target target) {
        return switch (target) {
            case ENGINE -> {
                List<PartProcess> engines = cluster.instances("engine");
                cluster.await("a standby engine", () -> engines.stream().anyMatch(PartProcess::isStandby));
                yield part(engines.get(engines.get(0).isStandby() ? 1 : 0));
            }
            case ROUTER -> part(cluster.instances("router").get(random.nextInt(2)));
            case EXECUTOR -> part(cluster.instances("executor").get(random.nextInt(2)));
            case CONTROLLER -> broker(kafka.controller());
            case BROKER -> {
                int coordinator = kafka.coordinator(KafkaView.ROUTERS);
                int next = coordinator % BrokerCluster.NODES.size() + 1;
                yield broker(coordinator == kafka.controller() ? next : coordinator);
            }
        };
    }

    private static Victim part(PartProcess part) {
        return new Victim(part.name, part.process(), part::release, part::start);
    }

    private Victim broker(int node) {
        JavaProcess process = cluster.brokers.process(node);
        return new Victim("broker-" + node, process, () -> process, () -> {
            cluster.brokers.start(node);
            cluster.brokers.awaitStarted(node);
        });
    }

    private static boolean isBroker(Target target) {
        return target == Target.BROKER || target == Target.CONTROLLER;
    }
}

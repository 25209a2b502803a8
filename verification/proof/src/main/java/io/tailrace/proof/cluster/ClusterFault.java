package io.tailrace.proof.cluster;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** A fault of the cluster proof. The command line spells it as {@link #toString} does. */
public enum ClusterFault {
    KILL_ENGINE(Action.KILL, Target.ENGINE),
    KILL_ROUTER(Action.KILL, Target.ROUTER),
    KILL_EXECUTOR(Action.KILL, Target.EXECUTOR),
    KILL_BROKER(Action.KILL, Target.BROKER),
    KILL_CONTROLLER(Action.KILL, Target.CONTROLLER),
    KILL_ROUTER_IN_REBALANCE(Action.KILL_IN_REBALANCE, Target.ROUTER),
    KILL_EXECUTOR_IN_REBALANCE(Action.KILL_IN_REBALANCE, Target.EXECUTOR),
    KILL_BROKER_IN_REBALANCE(Action.KILL_IN_REBALANCE, Target.BROKER),
    RESTART_ENGINE(Action.RESTART, Target.ENGINE),
    RESTART_ROUTER(Action.RESTART, Target.ROUTER),
    RESTART_EXECUTOR(Action.RESTART, Target.EXECUTOR),
    RESTART_BROKER(Action.RESTART, Target.BROKER),
    RESTART_CONTROLLER(Action.RESTART, Target.CONTROLLER),
    FREEZE_ENGINE(Action.FREEZE, Target.ENGINE),
    FREEZE_ROUTER(Action.FREEZE, Target.ROUTER),
    FREEZE_EXECUTOR(Action.FREEZE, Target.EXECUTOR),
    FREEZE_BROKER(Action.FREEZE, Target.BROKER);

    enum Action {
        /** SIGKILL. The process starts again when the others have taken over. */
        KILL,
        /** SIGKILL while a router or executor joins its group, and partitions move. */
        KILL_IN_REBALANCE,
        /** SIGTERM. The process starts again when the others have taken over. */
        RESTART,
        /** SIGSTOP, which leaves all connections open as a lost machine does. SIGCONT follows the takeover. */
        FREEZE
    }

    enum Target {
        /** The engine that holds the lease. */
        ENGINE,
        ROUTER,
        EXECUTOR,
        /** The coordinator of the routers' group. Outside a rebalance, another broker if that is the controller. */
        BROKER,
        /** The broker that is the active controller. */
        CONTROLLER
    }

    final Action action;
    final Target target;

    ClusterFault(Action action, Target target) {
        this.action = action;
        this.target = target;
    }

    /** Returns all kills and restarts. */
    public static List<ClusterFault> defaults() {
        return Stream.of(values())
                .filter(fault -> fault.action != Action.FREEZE)
                .toList();
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}

package io.tailrace.router;

import io.tailrace.contract.Health.State;
import io.tailrace.contract.StartRefused;
import io.tailrace.router.streams.RouterStateDirectory;
import io.tailrace.router.streams.RunningTopology;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs Kafka Streams while the router may have partitions. One thread at a time switches it, and any thread may close it.
 */
final class TopologySwitch implements AutoCloseable {
    private final Supplier<RunningTopology> starter;
    private final RouterState state;

    // Guarded by this.
    private @Nullable RunningTopology running;
    private boolean isClosed;

    TopologySwitch(Supplier<RunningTopology> starter, RouterState state) {
        this.starter = starter;
        this.state = state;
    }

    synchronized boolean isOn() {
        return running != null;
    }

    /** @throws StartRefused if the state directory is unusable */
    void switchOn() {
        synchronized (this) {
            if (isClosed || running != null) {
                return;
            }
        }
        // Outside the lock, because a start can wait for Kafka.
        RunningTopology started = starter.get();
        synchronized (this) {
            running = started;
            if (isClosed) {
                stop();
            }
        }
    }

    /** Leaves the routers' group. */
    synchronized void switchOff(String reason) {
        stop();
        state.transitionTo(State.STANDBY, reason);
    }

    /** Ends a running router whose later start was refused, unless it only could not use its files this time. */
    void onRefused(StartRefused refused) {
        boolean mayPass = RouterStateDirectory.mayPass(refused);
        if (!mayPass) {
            close();
        }
        state.transitionTo(mayPass ? State.WAITING : State.FAILED, String.valueOf(refused.getMessage()));
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        stop();
    }

    private void stop() {
        RunningTopology stopping = running;
        running = null;
        if (stopping != null) {
            stopping.close();
        }
    }
}

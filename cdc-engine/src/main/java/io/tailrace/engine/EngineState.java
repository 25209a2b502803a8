package io.tailrace.engine;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.EngineConfig;
import io.tailrace.engine.publish.Progress;
import java.time.Duration;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Tracks an engine's lifecycle state, logs its transitions and derives its health. Only the supervisor thread changes
 * the state; any thread may read it.
 *
 * <p>Transitions:
 *
 * <pre>
 * NEW -> STARTING -> READY <-> WAITING     with the lease; WAITING during a stall or between runs
 *         |  ^                    |
 *         v  |                    v
 *        STANDBY <----------------+        another engine holds the lease
 * any -> FAILED | STOPPED                  terminal
 * </pre>
 */
final class EngineState {

    private static final Logger LOG = LoggerFactory.getLogger(EngineState.class);

    /** Default lower bound of the stall timeout. */
    static final Duration SHORTEST_SILENCE = Duration.ofSeconds(15);

    private final String slot;
    private final Progress progress;
    private final Duration silence;

    private volatile String heartbeatObstacle = "";
    private volatile Health state = new Health(Health.State.NEW, "");

    /** @param shortest lower bound of the stall timeout, which otherwise is three heartbeat intervals */
    EngineState(String slot, EngineConfig config, Progress progress, Duration shortest) {
        this.slot = Objects.requireNonNull(slot);
        this.progress = Objects.requireNonNull(progress);
        Duration three = config.heartbeatInterval().multipliedBy(3);
        this.silence = three.compareTo(shortest) > 0 ? three : shortest;
    }

    /** Returns the current health. The engine is ready only if it made progress within the stall timeout. */
    Health health() {
        Health now = state;
        if (now.state() != Health.State.READY) {
            return now;
        }
        Duration age = progress.age();
        String obstacle = heartbeatObstacle;
        if (age.compareTo(silence) > 0) {
            return new Health(
                    Health.State.WAITING,
                    "no rows or heartbeats received from slot %s for %d s%s"
                            .formatted(
                                    slot,
                                    age.toSeconds(),
                                    obstacle.isEmpty() ? "" : ": heartbeats cannot be written: " + obstacle));
        }
        if (!obstacle.isEmpty()) {
            return new Health(
                    Health.State.READY, "slot %s: heartbeats cannot be written: %s".formatted(slot, obstacle));
        }
        return progress.heartbeatAge()
                .filter(behind -> behind.compareTo(silence) > 0)
                .map(behind -> new Health(
                        Health.State.READY,
                        "slot %s: catching up, the stream lags by %d s or more".formatted(slot, behind.toSeconds())))
                .orElse(now);
    }

    /** How long the stream may make no progress before it counts as stalled. */
    Duration silence() {
        return silence;
    }

    /** Sets the error of the last heartbeat write; empty if there is none. */
    void heartbeatObstacle(String why) {
        heartbeatObstacle = why;
    }

    /**
     * Enters the terminal state FAILED.
     *
     * @param isTold whether the caller of {@code start()} receives the error. It is then logged only at debug level,
     *     because a process with several sources restarts a refused one repeatedly.
     */
    void giveUp(String detail, boolean isTold) {
        become(Health.State.FAILED, detail, isTold ? Level.DEBUG : Level.ERROR);
    }

    /** Sets the state, and logs it if it changed. */
    void become(Health.State next, String detail) {
        become(next, detail, level(next));
    }

    private void become(Health.State next, String detail, Level level) {
        Health before = state;
        Health after = new Health(next, detail);
        state = after;
        progress.active(next != Health.State.STANDBY && next != Health.State.STOPPED);
        if (before.equals(after) || (before.state() == next && next == Health.State.STARTING)) {
            return;
        }
        String more = next == Health.State.WAITING ? " (the engine keeps retrying)" : "";
        LOG.atLevel(level).log("Engine {} -> {}: slot={} {}{}", before.state(), next, slot, detail, more);
    }

    private static Level level(Health.State next) {
        return switch (next) {
            case FAILED -> Level.ERROR;
            case WAITING -> Level.WARN;
            case STARTING -> Level.DEBUG;
            default -> Level.INFO;
        };
    }
}

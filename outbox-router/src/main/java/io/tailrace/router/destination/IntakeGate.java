package io.tailrace.router.destination;

import io.tailrace.kafka.client.Throttling;
import io.tailrace.router.metrics.RouterMetrics;
import java.util.Map;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.streams.KafkaStreams;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses and resumes the router's Kafka Streams topology during outages that affect all rows.
 *
 * <p>While paused, no records are consumed and no timers fire. The threads keep polling and committing, so they stay in
 * the group and resume at the same offsets. Thread-safe.
 */
public final class IntakeGate {

    private static final Logger LOG = LoggerFactory.getLogger(IntakeGate.class);

    private final RouterMetrics metrics;
    private final Throttling throttling = new Throttling("router", System::nanoTime);
    private @Nullable KafkaStreams streams;
    private volatile String reason = "";

    private DoubleSupplier heartbeats = () -> 0;
    private double seenHeartbeats;

    public IntakeGate(RouterMetrics metrics) {
        this.metrics = metrics;
    }

    /** Returns the reason for the pause; empty if not paused. */
    public synchronized Optional<String> pauseReason() {
        return reason.isEmpty() ? Optional.empty() : Optional.of(reason);
    }

    /** How Kafka's quotas delay all rows while the gate is open. */
    public Throttling throttling() {
        return throttling;
    }

    /** Not synchronized, because every poll calls it. */
    public boolean isPaused() {
        return !reason.isEmpty();
    }

    /** Sets the topology to control. Call this before the topology is started. */
    public synchronized void attach(KafkaStreams topology) {
        streams = topology;
        if (!reason.isEmpty()) {
            topology.pause();
        }
    }

    /** Watches a new group member, in place of the last one. Any member's heartbeats show that the coordinator answers. */
    public synchronized void watchHeartbeats(Map<MetricName, ? extends Metric> consumerMetrics) {
        for (Metric each : consumerMetrics.values()) {
            if (each.metricName().name().equals("heartbeat-total")) {
                heartbeats = () -> each.metricValue() instanceof Double count ? count : 0;
                seenHeartbeats = 0;
            }
        }
    }

    /** Whether the coordinator has answered a heartbeat since the last call. */
    synchronized boolean hasNewHeartbeat() {
        double before = seenHeartbeats;
        seenHeartbeats = heartbeats.getAsDouble();
        return seenHeartbeats > before;
    }

    /** Pauses consumption. Logs only once, even if the reason changes. */
    synchronized void pause(String newReason) {
        boolean wasRunning = reason.isEmpty();
        reason = newReason;

        if (!wasRunning) {
            return;
        }
        LOG.warn("Router paused; rows use no attempts, and routing resumes once this is resolved: {}", newReason);
        metrics.intakeStopped(true);
        if (streams != null) {
            streams.pause();
        }
    }

    synchronized void resume() {
        if (reason.isEmpty()) {
            return;
        }
        reason = "";

        LOG.info("Router resumed delivering rows; the cause of its pause is resolved");
        metrics.intakeStopped(false);
        if (streams != null) {
            streams.resume();
        }
    }
}

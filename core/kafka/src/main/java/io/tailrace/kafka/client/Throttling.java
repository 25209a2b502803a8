package io.tailrace.kafka.client;

import io.tailrace.contract.Health;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that Kafka's quotas delay the clients of a part, and says so in the log and in the part's health. It outlives
 * the clients, so it also explains their failures. Thread-safe.
 */
public final class Throttling {

    private static final Logger LOG = LoggerFactory.getLogger(Throttling.class);

    /** Outlasts the restart after a timeout. */
    private static final long MEMORY_NANOS = Duration.ofMinutes(1).toNanos();

    private static final long SLOW_COMMIT_NANOS = Duration.ofSeconds(5).toNanos();

    /** What a quota delays. */
    public enum Traffic {
        WRITES("writes", "produce-throttle-time-max", "producer_byte_rate"),
        READS("reads", "fetch-throttle-time-max", "consumer_byte_rate");

        private final String noun;
        private final String metric;
        private final String quota;

        Traffic(String noun, String metric, String quota) {
            this.noun = noun;
            this.metric = metric;
            this.quota = quota;
        }

        /** Returns the longest delay in milliseconds that brokers have lately imposed on the client with these metrics. */
        public DoubleSupplier delayIn(Map<MetricName, ? extends Metric> metrics) {
            for (Metric each : metrics.values()) {
                if (each.metricName().name().equals(metric)) {
                    return () -> each.metricValue() instanceof Double millis && millis > 0 ? millis : 0;
                }
            }
            return () -> 0;
        }
    }

    private final String part;
    private final LongSupplier nanoTime;
    private final Map<Traffic, Long> lastDelayNanos = new EnumMap<>(Traffic.class);
    private long slowUntilNanos;

    /** @param part the name in messages, such as "engine" */
    public Throttling(String part, LongSupplier nanoTime) {
        this.part = part;
        this.nanoTime = nanoTime;
        this.slowUntilNanos = nanoTime.getAsLong();
    }

    /** Reports a reading of {@link Traffic#delayIn}. */
    public synchronized void report(Traffic traffic, double delayMillis) {
        if (delayMillis > 0 && lastDelayNanos.put(traffic, nanoTime.getAsLong()) == null) {
            LOG.warn("{}: delayMs={}", describe(traffic), Math.round(delayMillis));
        }
        forgetOldDelays();
    }

    /** Reports how long a commit took, also if it failed. */
    public synchronized void onCommit(long nanos) {
        if (nanos >= SLOW_COMMIT_NANOS) {
            slowUntilNanos = nanoTime.getAsLong() + MEMORY_NANOS;
        }
    }

    /** Whether writes have lately been throttled, or slow for another reason, such as the network. */
    public synchronized boolean areWritesSlow() {
        forgetOldDelays();
        return lastDelayNanos.containsKey(Traffic.WRITES) || slowUntilNanos - nanoTime.getAsLong() > 0;
    }

    /** Adds the throttling to the detail of a part that runs. The state stays, because rows still flow. */
    public synchronized Health addTo(Health health) {
        forgetOldDelays();
        boolean isRunning =
                health.isReady() || health.state() == Health.State.STARTING || health.state() == Health.State.WAITING;
        if (!isRunning || lastDelayNanos.isEmpty()) {
            return health;
        }
        String causes = lastDelayNanos.keySet().stream().map(this::describe).collect(Collectors.joining("; "));
        return new Health(health.state(), health.detail().isEmpty() ? causes : health.detail() + "; " + causes);
    }

    private void forgetOldDelays() {
        if (lastDelayNanos.isEmpty()) {
            return;
        }
        for (Traffic traffic : Traffic.values()) {
            Long last = lastDelayNanos.get(traffic);
            if (last != null && nanoTime.getAsLong() - last > MEMORY_NANOS) {
                lastDelayNanos.remove(traffic);
                LOG.info("Kafka no longer throttles the {}'s {}", part, traffic.noun);
            }
        }
    }

    private String describe(Traffic traffic) {
        return "Kafka throttles the %s's %s, so rows are delayed. Raise the quota %s or request_percentage of its user or client id"
                .formatted(part, traffic.noun, traffic.quota);
    }
}

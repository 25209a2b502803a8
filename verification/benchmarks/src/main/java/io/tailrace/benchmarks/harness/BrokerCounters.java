package io.tailrace.benchmarks.harness;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;

/**
 * Reads the connection counters of the brokers in this JVM, which name this class in {@code metric.reporters}. JMX cannot
 * tell these brokers apart. Thread-safe.
 */
public final class BrokerCounters implements MetricsReporter {

    private static final Map<String, Set<KafkaMetric>> BY_BROKER = new ConcurrentHashMap<>();

    private volatile String broker = "";

    /** The connections that are open on a listener of all brokers. */
    static long open(String listener) {
        return byBroker("connection-count", listener).values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    /** The connections that each broker has accepted on a listener so far. */
    static Map<String, Long> accepted(String listener) {
        return byBroker("connection-creation-total", listener);
    }

    private static Map<String, Long> byBroker(String name, String listener) {
        Map<String, Long> sums = new TreeMap<>();
        BY_BROKER.forEach((broker, metrics) -> metrics.stream()
                .filter(metric -> metric.metricName().name().equals(name)
                        && listener.equals(metric.metricName().tags().get("listener")))
                .forEach(metric -> sums.merge(broker, ((Number) metric.metricValue()).longValue(), Long::sum)));
        if (sums.isEmpty()) {
            throw new IllegalStateException("no broker reports " + name + " for the listener " + listener);
        }
        return sums;
    }

    @Override
    public void configure(Map<String, ?> settings) {
        broker = String.valueOf(settings.get("node.id"));
    }

    @Override
    public void init(List<KafkaMetric> metrics) {
        metrics.forEach(this::metricChange);
    }

    @Override
    public void metricChange(KafkaMetric metric) {
        if (metric.metricName().group().equals("socket-server-metrics")) {
            ofThisBroker().add(metric);
        }
    }

    @Override
    public void metricRemoval(KafkaMetric metric) {
        ofThisBroker().remove(metric);
    }

    @Override
    public void close() {
        BY_BROKER.remove(broker);
    }

    private Set<KafkaMetric> ofThisBroker() {
        return BY_BROKER.computeIfAbsent(broker, _ -> ConcurrentHashMap.newKeySet());
    }
}

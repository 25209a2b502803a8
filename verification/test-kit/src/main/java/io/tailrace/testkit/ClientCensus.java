package io.tailrace.testkit;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsContext;
import org.apache.kafka.common.metrics.MetricsReporter;

/** Counts the Kafka clients in this JVM that have its {@link #properties}. Thread-safe. */
public final class ClientCensus {

    private static final String PROPERTY = "census.id";
    private static final Map<String, Queue<Reporter>> CLIENTS = new ConcurrentHashMap<>();

    private final String id = UUID.randomUUID().toString();
    private final Queue<Reporter> clients = new ConcurrentLinkedQueue<>();

    /** The kinds of client, by the namespace of their metrics. */
    public enum Kind {
        ADMIN("kafka.admin.client"),
        CONSUMER("kafka.consumer"),
        PRODUCER("kafka.producer");

        private final String namespace;

        Kind(String namespace) {
            this.namespace = namespace;
        }
    }

    public ClientCensus() {
        CLIENTS.put(id, clients);
    }

    /** The value for {@code kafka.properties}. Each census has another, so parts of two censuses share no client. */
    public Map<String, String> properties() {
        return Map.of("metric.reporters", Reporter.class.getName(), PROPERTY, id);
    }

    /** The number of clients that were created so far. */
    public long created() {
        return clients.stream().filter(Reporter::isOfClient).count();
    }

    /** The ids of the clients of a kind that are not closed. */
    public List<String> open(Kind kind) {
        return clients.stream()
                .filter(client -> !client.isClosed && client.namespace.equals(kind.namespace))
                .map(client -> client.clientId)
                .toList();
    }

    /** The records of a topic that all consumers together have read, including the closed ones. */
    public long recordsRead(String topic) {
        return clients.stream()
                .flatMap(client -> client.recordsRead.stream())
                .filter(metric -> topic.equals(metric.metricName().tags().get("topic")))
                .mapToLong(metric -> ((Number) metric.metricValue()).longValue())
                .sum();
    }

    /** Kafka creates one for each client, and closes it with the client. */
    public static final class Reporter implements MetricsReporter {

        private final Set<KafkaMetric> recordsRead = ConcurrentHashMap.newKeySet();
        private volatile String namespace = "";
        private volatile String clientId = "";
        private volatile boolean isClosed;

        /** Kafka Streams has a reporter too, beside those of its clients. */
        private boolean isOfClient() {
            return !namespace.equals("kafka.streams");
        }

        @Override
        public void configure(Map<String, ?> settings) {
            clientId = String.valueOf(settings.get("client.id"));
            Objects.requireNonNull(CLIENTS.get(String.valueOf(settings.get(PROPERTY))), "the census of the client")
                    .add(this);
        }

        @Override
        public void contextChange(MetricsContext context) {
            namespace = context.contextLabels().getOrDefault(MetricsContext.NAMESPACE, "");
        }

        @Override
        public void init(List<KafkaMetric> metrics) {}

        @Override
        public void metricChange(KafkaMetric metric) {
            if (metric.metricName().name().equals("records-consumed-total")) {
                recordsRead.add(metric);
            }
        }

        @Override
        public void metricRemoval(KafkaMetric metric) {}

        @Override
        public void close() {
            isClosed = true;
        }
    }
}

package io.tailrace.kafka.client;

import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Builds the base settings of Kafka clients. Settings that the delivery guarantees need override the user's properties. */
public final class ClientSettings {

    /**
     * The default {@code retry.backoff.ms} of producers that commit often. The broker rejects a transaction's requests
     * until it has finished the previous one, and Kafka's default would then delay all rows by 100 ms.
     */
    public static final int TRANSACTION_RETRY_MILLIS = 5;

    /** How long a verb waits for a broker that accepts connections. */
    public static final Duration PATIENCE = Duration.ofMinutes(1);

    private ClientSettings() {}

    /**
     * Returns settings for a {@code read_committed} byte consumer that neither commits nor resets offsets
     * automatically.
     */
    public static Map<String, Object> consumer(KafkaConfig kafka) {
        Map<String, Object> settings = common(kafka);
        settings.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        settings.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        settings.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
        settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        settings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        // The executor's assignor needs this protocol, and Kafka plans another default (KIP-1274).
        settings.put(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "classic");
        return settings;
    }

    /**
     * Returns settings for an idempotent byte producer with {@code acks=all}. The caller adds any {@code
     * transactional.id}.
     */
    public static Map<String, Object> producer(KafkaConfig kafka) {
        Map<String, Object> settings = common(kafka);
        settings.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        settings.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        KafkaTimeouts.addProducer(settings);
        settings.put(ProducerConfig.ACKS_CONFIG, "all");
        settings.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
        return settings;
    }

    public static Map<String, Object> admin(KafkaConfig kafka) {
        return common(kafka);
    }

    /**
     * Turns off the metrics of a client that lives for one look-up, unless the user has set them up. Nobody could read
     * them, and a start makes dozens of such clients.
     */
    public static KafkaConfig withoutMetrics(KafkaConfig kafka) {
        Map<String, String> properties = new HashMap<>(kafka.properties());
        properties.putIfAbsent(AdminClientConfig.METRIC_REPORTER_CLASSES_CONFIG, "");
        properties.putIfAbsent(AdminClientConfig.ENABLE_METRICS_PUSH_CONFIG, "false");
        return new KafkaConfig(kafka.bootstrapServers(), properties, kafka.fromFiles(), kafka.markerBugWarning());
    }

    /** Shortens Kafka's timeouts, so that an outage does not delay a report by minutes. The user's limit for calls wins. */
    public static KafkaConfig withShortTimeouts(KafkaConfig kafka, Duration callTimeout) {
        Map<String, String> properties = new HashMap<>(kafka.properties());
        if (properties.putIfAbsent(
                        AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, Long.toString(callTimeout.toMillis()))
                == null) {
            // An admin client refuses a request timeout that exceeds the limit for calls.
            properties.remove(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG);
        }
        properties.putIfAbsent(
                AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, Long.toString(Math.min(5_000, callTimeout.toMillis())));
        return new KafkaConfig(kafka.bootstrapServers(), properties, kafka.fromFiles(), kafka.markerBugWarning());
    }

    /** Like {@link #withShortTimeouts}, for a check whose limit decides what counts as an outage, whatever the user's is. */
    public static KafkaConfig withCallTimeout(KafkaConfig kafka, Duration callTimeout) {
        Map<String, String> properties = new HashMap<>(kafka.properties());
        properties.remove(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG);
        return withShortTimeouts(
                new KafkaConfig(kafka.bootstrapServers(), properties, kafka.fromFiles(), kafka.markerBugWarning()),
                callTimeout);
    }

    /** Returns the limit for calls that the user or {@link #withPatience} has set, or else the fallback. */
    public static Duration callTimeout(KafkaConfig kafka, Duration fallback) {
        String millis = kafka.properties()
                .getOrDefault(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, "")
                .strip();
        return millis.matches("\\d{1,10}") ? Duration.ofMillis(Long.parseLong(millis)) : fallback;
    }

    /**
     * Gives calls {@link #PATIENCE}, also in readers that would set short timeouts. For a verb that has seen Kafka
     * answer: a late reply then means a slow machine, not an outage. The user's own timeouts stay.
     */
    public static KafkaConfig withPatience(KafkaConfig kafka) {
        Map<String, String> properties = new HashMap<>(kafka.properties());
        if (!properties.containsKey(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG)) {
            properties.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, Long.toString(PATIENCE.toMillis()));
            properties.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, Long.toString(PATIENCE.toMillis() / 2));
        }
        return new KafkaConfig(kafka.bootstrapServers(), properties, kafka.fromFiles(), kafka.markerBugWarning());
    }

    private static Map<String, Object> common(KafkaConfig kafka) {
        Map<String, Object> settings = new HashMap<>(kafka.currentProperties());
        settings.entrySet()
                .removeIf(each -> !KafkaPropertyRules.ruleFor(each.getKey())
                        .passes(each.getValue().toString()));
        KafkaTimeouts.addCommon(settings);
        ReloadingCredentials.install(kafka, settings);
        settings.put(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, kafka.bootstrapServers());
        return settings;
    }
}

package io.tailrace.router.streams;

import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaTimeouts;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.router.topology.CommitPacer;
import io.tailrace.router.topology.RouterTopology;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.streams.StreamsConfig;

/**
 * Builds the router's Kafka Streams configuration. Settings that the delivery guarantees need override the user's
 * properties.
 */
public final class StreamsSettings {

    /** Records end a poll at once, and {@link CommitPacer} ends it for commits and timers. */
    private static final int POLL_MILLIS = 100;

    /**
     * A send or commit that is unanswered for this long fails the thread, whose stores are then rebuilt. All rows of a
     * thread also wait this long if a topic is deleted between its last check and a send. {@code DestinationMonitor}
     * makes that rare.
     *
     * <p>It exceeds two request timeouts, because a coordinator may need both to give up on a frozen broker.
     */
    private static final Duration WRITE_TIMEOUT = KafkaTimeouts.BROKER_FAILOVER.plusSeconds(5);

    /** A second router keeps a copy of each store, so that it takes over without reading the whole changelog. */
    private static final int STANDBY_REPLICAS = 1;

    /** A router that had to copy stores gets its partitions at the next such check. This is the least that Kafka allows. */
    private static final long PROBING_INTERVAL_MILLIS = 60_000;

    /** The maximum time until the group leader discovers a new subscription's topic. */
    private static final int METADATA_MAX_AGE_MILLIS = 5_000;

    private static final long MIN_BUFFER_BYTES = 32L << 20;

    private static final int BATCH_BYTES = 128 * 1024;

    /**
     * Lingering adds no latency in a transaction: records are invisible until the commit, which flushes at once.
     * Sending earlier would only cost more requests.
     */
    private static final int LINGER_MILLIS = 100;

    /** Kafka Streams warns unless this is on, even without global stores. As text, because the constant is deprecated. */
    private static final String GLOBAL_HANDLER_CONFIG = "processing.exception.handler.global.enabled";

    /** No delivery guarantee depends on these settings of a changelog, so the user's values apply. */
    private static final Set<String> TUNABLE_TOPIC_SETTINGS =
            Set.of(TopicConfig.SEGMENT_MS_CONFIG, TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG);

    private StreamsSettings() {}

    public static Properties of(TailraceConfig config) {
        RouterConfig router = config.router();
        Properties settings = new Properties();
        settings.putAll(ClientSettings.admin(config.kafka()));
        settings.putAll(Map.of(
                StreamsConfig.APPLICATION_ID_CONFIG,
                config.namespace().routerApplicationId(),
                StreamsConfig.PROCESSING_GUARANTEE_CONFIG,
                StreamsConfig.EXACTLY_ONCE_V2,
                StreamsConfig.COMMIT_INTERVAL_MS_CONFIG,
                commitMillis(router),
                StreamsConfig.POLL_MS_CONFIG,
                POLL_MILLIS,
                StreamsConfig.NUM_STREAM_THREADS_CONFIG,
                router.threads(),
                StreamsConfig.STATE_DIR_CONFIG,
                router.stateDirectory().toString(),
                StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG,
                0L,
                StreamsConfig.ROCKSDB_CONFIG_SETTER_CLASS_CONFIG,
                BoundedRocksDbConfig.class,
                StreamsConfig.REPLICATION_FACTOR_CONFIG,
                config.topics().replication(),
                // Order across topics is not relied on, so no topic waits for another.
                StreamsConfig.MAX_TASK_IDLE_MS_CONFIG,
                -1L));
        settings.putIfAbsent(StreamsConfig.NUM_STANDBY_REPLICAS_CONFIG, STANDBY_REPLICAS);
        settings.putIfAbsent(StreamsConfig.PROBING_REBALANCE_INTERVAL_MS_CONFIG, PROBING_INTERVAL_MILLIS);
        settings.putIfAbsent(GLOBAL_HANDLER_CONFIG, true);
        // The assignor builds its own configuration from the consumer's, and would warn at each rebalance.
        settings.putIfAbsent(StreamsConfig.mainConsumerPrefix(GLOBAL_HANDLER_CONFIG), true);
        configureConsumer(settings, config);
        configureProducer(settings, config);
        List<TopicSpec> changelogs = RouterTopology.changelogs(config);
        settings.put(
                BoundedRocksDbConfig.STORE_COUNT,
                changelogs.size() * config.topics().partitions());
        // Kafka Streams must create the changelogs with the settings that later starts verify.
        TopicSpec changelog = changelogs.getFirst();
        changelog
                .settingsToCreate()
                .forEach((setting, value) -> settings.merge(
                        StreamsConfig.topicPrefix(setting),
                        value,
                        (own, required) -> TUNABLE_TOPIC_SETTINGS.contains(setting) ? own : required));
        return settings;
    }

    private static void configureConsumer(Properties settings, TailraceConfig config) {
        // A thread that waits for a write does not poll.
        settings.putIfAbsent(
                ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG,
                Integer.toString(KafkaTimeouts.extendForRequests(KafkaTimeouts.MAX_POLL_INTERVAL, config.kafka())));
        KafkaTimeouts.addGroupMember(settings);
        settings.put(StreamsConfig.consumerPrefix(ConsumerConfig.ISOLATION_LEVEL_CONFIG), "read_committed");
        // Main consumer only: Tailrace commits the initial offsets, and a lost offset must not be reset silently.
        settings.put(StreamsConfig.mainConsumerPrefix(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG), "none");
        settings.put(
                StreamsConfig.mainConsumerPrefix(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG),
                RouterGroupMembership.instanceIdPrefix(config));
        settings.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, "classic");
        settings.put(StreamsConfig.mainConsumerPrefix(ConsumerConfig.METADATA_MAX_AGE_CONFIG), METADATA_MAX_AGE_MILLIS);
    }

    private static void configureProducer(Properties settings, TailraceConfig config) {
        int maxRequestBytes = config.topics().maxRequestBytes();
        int writeMillis = KafkaTimeouts.extendForRequests(WRITE_TIMEOUT, config.kafka());
        // A transaction outlasts a broker's death. One that a crash left open does not wait for this timeout, because
        // RouterRoster aborts it.
        settings.put(
                StreamsConfig.producerPrefix(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG),
                writeMillis
                        + (int) config.router()
                                .commitInterval()
                                .orElse(Duration.ZERO)
                                .toMillis());
        settings.put(StreamsConfig.producerPrefix(ProducerConfig.ACKS_CONFIG), "all");
        settings.put(StreamsConfig.producerPrefix(ProducerConfig.BATCH_SIZE_CONFIG), BATCH_BYTES);
        settings.put(StreamsConfig.producerPrefix(ProducerConfig.LINGER_MS_CONFIG), LINGER_MILLIS);
        settings.put(StreamsConfig.producerPrefix(ProducerConfig.MAX_BLOCK_MS_CONFIG), writeMillis);
        settings.put(StreamsConfig.producerPrefix(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG), writeMillis);
        settings.put(
                StreamsConfig.producerPrefix(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG),
                KafkaTimeouts.writeRequestMillis(config.kafka()));
        settings.put(StreamsConfig.producerPrefix(ProducerConfig.MAX_REQUEST_SIZE_CONFIG), maxRequestBytes);
        settings.put(
                StreamsConfig.producerPrefix(ProducerConfig.RETRY_BACKOFF_MS_CONFIG),
                settings.getOrDefault(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, ClientSettings.TRANSACTION_RETRY_MILLIS));
        // The producer rejects a record that exceeds its buffer as too large.
        settings.put(
                StreamsConfig.producerPrefix(ProducerConfig.BUFFER_MEMORY_CONFIG),
                Math.max(MIN_BUFFER_BYTES, 2L * maxRequestBytes));
    }

    private static long commitMillis(RouterConfig router) {
        return Math.max(
                router.commitInterval().orElse(Duration.ZERO).toMillis(), CommitPacer.BACKLOG_INTERVAL.toMillis());
    }
}

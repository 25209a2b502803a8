package io.tailrace.engine.publish;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.MarkerBugCheck;
import io.tailrace.kafka.client.ReplicationCheck;
import io.tailrace.kafka.topic.PartitionCountCheck;
import io.tailrace.kafka.topic.RawCompression;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, verifies and gives access to the engine's Kafka topics: the two raw topics and the positions topic.
 * Stateless.
 */
public record EngineTopics(TailraceConfig config) {

    private static final Logger LOG = LoggerFactory.getLogger(EngineTopics.class);

    private static final int HEARTBEATS_PER_ID_CHECK = 12;

    /** Short, so that an unreachable broker is reported as an outage and does not block the start. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    /** Kafka's ids of the topics; empty for a missing one. */
    public record TopicIds(String rawEvents, String rawCommands, String positions) {}

    /** Looks up the topic ids without creating or verifying the topics. */
    public TopicIds ids() {
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            return ids(provisioner(admin, false)::topicIds);
        }
    }

    /**
     * Verifies the topics.
     *
     * @param create whether to create missing topics
     * @throws io.tailrace.contract.StartRefused if a topic is missing or misconfigured
     */
    public TopicIds ensure(boolean create) {
        try (Admin admin = admin()) {
            TopicProvisioner provisioner = provisioner(admin, create);
            new PartitionCountCheck(admin, config)
                    .ensureTopics(provisioner, catalog().engineTopics(), List.of());
            MarkerBugCheck.logOnce(admin, config.kafka());
            ReplicationCheck.logOnce(config.kafka());
            return ids(provisioner::awaitTopicIds);
        }
    }

    /** Reads how the raw topics are compressed. */
    public RawCompression compression() {
        try (Admin admin = admin()) {
            return RawCompression.of(provisioner(admin, false), config);
        }
    }

    /** The largest record that the raw topics accept, also after it is compressed. */
    public int maxRecordBytes(RawCompression compression) {
        int limit = config.topics().maxMessageBytes();
        return compression.mayExceedLimit() ? RawProducer.lessCompressionMargin(limit) : limit;
    }

    /**
     * Runs an action when a topic is gone or has another id. A broker that creates topics on demand replaces a deleted one, and the
     * producer may write on without an error. The caller stops the returned loop.
     */
    public BackgroundLoop watch(TopicIds expected, Runnable onChange) {
        Duration interval = config.engine().heartbeatInterval().multipliedBy(HEARTBEATS_PER_ID_CHECK);
        Runnable check = () -> {
            if (!ids().equals(expected)) {
                onChange.run();
            }
        };
        return BackgroundLoop.every("tailrace-topics-" + config.slot(), interval, check, this::logFailedCheck)
                .startAfter(interval);
    }

    /** The engine reports an unreachable broker elsewhere, so only an {@link Error} is worth a warning. */
    private void logFailedCheck(Throwable failure) {
        String message = "Failed to read the topic ids; retrying at the next check: slot={}";
        if (failure instanceof Error) {
            LOG.warn(message, config.slot(), failure);
        } else {
            LOG.debug(message, config.slot(), failure);
        }
    }

    /** See {@link PositionTopic#readLast}. Refuses only a stated partition count that is too high. */
    public Optional<WalPosition> lastPosition(TopicIds ids) {
        if (ids.positions().isEmpty()) {
            return Optional.empty();
        }
        // A guessed count may include added partitions, so the lowest stands for it.
        PositionTopic positions =
                config.stated().omitsTopics("partitions") ? positions().withPartitions(1) : positions();
        return positions.readLast(ids, true).map(StoredPosition::position);
    }

    /** Runs the steps of a takeover that change nothing, and fails as the takeover would. */
    public void checkTakeover() {
        positions()
                .readLast(ensure(false))
                .map(StoredPosition::writer)
                .filter(writer -> !writer.isEmpty())
                .ifPresent(positions()::requireAccess);
        createProducer().close();
    }

    /** Creates a producer. It fences no other producer until {@link RawProducer#initTransactions} is called. */
    public RawProducer createProducer() {
        return createProducer(compression());
    }

    /** Like {@link #createProducer()}, but asks Kafka nothing. */
    public RawProducer createProducer(RawCompression compression) {
        return new RawProducer(
                new ProducerSink(
                        config.kafka(),
                        config.namespace().engineTransactionalId(config.slot()),
                        config.topics().maxMessageBytes(),
                        compression.producerCodec()),
                positions(),
                new DroppedMarkers(
                        config.kafka(), config.topicNames(), config.topics().partitions()));
    }

    private Admin admin() {
        return KafkaClients.admin(ClientSettings.withCallTimeout(config.kafka(), CALL_TIMEOUT));
    }

    private TopicProvisioner provisioner(Admin admin, boolean create) {
        return new TopicProvisioner(admin, config.kafka().bootstrapServers(), create);
    }

    private TopicCatalog catalog() {
        return new TopicCatalog(config.topicNames(), config.topics());
    }

    private PositionTopic positions() {
        return new PositionTopic(
                config.kafka(),
                config.topicNames().positions(),
                config.slot(),
                config.topics().partitions());
    }

    private TopicIds ids(Function<List<String>, Map<String, String>> lookUp) {
        Topics names = config.topicNames();
        Map<String, String> ids = lookUp.apply(List.of(names.rawEvents(), names.rawCommands(), names.positions()));
        return new TopicIds(
                ids.getOrDefault(names.rawEvents(), ""),
                ids.getOrDefault(names.rawCommands(), ""),
                ids.getOrDefault(names.positions(), ""));
    }
}

package io.tailrace.engine.publish;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.KafkaClients;
import io.tailrace.broker.PartitionCountCheck;
import io.tailrace.broker.TopicCatalog;
import io.tailrace.broker.TopicProvisioner;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.engine.source.WalPosition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;

/**
 * Creates, verifies and gives access to the engine's Kafka topics: the two raw topics and the positions topic.
 * Stateless.
 */
public record EngineTopics(TailraceConfig config) {

    /** Short, so that an unreachable broker is reported as an outage and does not block the start. */
    private static final int ADMIN_REQUEST_TIMEOUT_MS = 5_000;

    /** Kafka's ids of the topics; empty for a missing one. */
    public record TopicIds(String rawEvents, String rawCommands, String positions) {}

    /** Looks up the topic ids without creating or verifying the topics. */
    public TopicIds ids() {
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            return ids(new TopicProvisioner(admin, config.kafka().bootstrapServers(), false));
        }
    }

    /**
     * Verifies the topics.
     *
     * @param create whether to create missing topics
     * @throws io.tailrace.contract.StartRefused if a topic is missing or misconfigured
     */
    public TopicIds ensure(boolean create) {
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        Map<String, Object> settings = ClientSettings.admin(config.kafka());
        settings.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, ADMIN_REQUEST_TIMEOUT_MS);
        settings.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, 2 * ADMIN_REQUEST_TIMEOUT_MS);
        try (Admin admin = KafkaClients.admin(settings)) {
            TopicProvisioner keeper = new TopicProvisioner(admin, config.kafka().bootstrapServers(), create);
            new PartitionCountCheck(admin, config).ensureTopics(keeper, catalog.engineTopics(), List.of());
            return ids(keeper);
        }
    }

    /** See {@link PositionTopic#readLast}. */
    public Optional<WalPosition> lastPosition(TopicIds ids) {
        return ids.positions().isEmpty() ? Optional.empty() : positions().readLast(ids);
    }

    /** Creates a producer. It fences no other producer until {@link RawProducer#initTransactions} is called. */
    public RawProducer createProducer() {
        return new RawProducer(
                config.kafka(),
                config.namespace().engineTransactionalId(config.slot()),
                config.topics().maxMessageBytes(),
                config.topics().partitions(),
                positions());
    }

    private PositionTopic positions() {
        return new PositionTopic(
                config.kafka(),
                config.topicNames().positions(),
                config.slot(),
                config.topics().partitions());
    }

    private TopicIds ids(TopicProvisioner keeper) {
        Topics names = config.topicNames();
        Map<String, String> ids = keeper.topicIds(List.of(names.rawEvents(), names.rawCommands(), names.positions()));
        return new TopicIds(
                ids.getOrDefault(names.rawEvents(), ""),
                ids.getOrDefault(names.rawCommands(), ""),
                ids.getOrDefault(names.positions(), ""));
    }
}

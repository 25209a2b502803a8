package io.tailrace.engine.publish;

import io.tailrace.broker.AddedPartitions;
import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.broker.TopicCatalog;
import io.tailrace.broker.TopicKeeper;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.engine.source.Position;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;

/** The raw topics and the topic of the positions, as the engine of one configuration uses them. Stateless. */
public record EngineTopics(TailraceConfig config) {

    /** A broker that is down must show as an outage, and not hold up a call. */
    private static final int ADMIN_REQUEST_MS = 5_000;

    /** Kafka's ids of the topics; empty for a missing one. */
    public record Ids(String rawEvents, String rawCommands, String positions) {}

    /** Creates and verifies nothing. */
    public Ids ids() {
        try (Admin admin = Clients.admin(config.kafka())) {
            return ids(new TopicKeeper(admin, config.kafka().bootstrapServers(), false));
        }
    }

    /**
     * Verifies the topics.
     *
     * @param create whether missing ones are created
     * @throws io.tailrace.contract.StartRefused naming what differs
     */
    public Ids ensure(boolean create) {
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        Map<String, Object> settings = ClientSettings.admin(config.kafka());
        settings.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, ADMIN_REQUEST_MS);
        settings.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, 2 * ADMIN_REQUEST_MS);
        try (Admin admin = Clients.admin(settings)) {
            TopicKeeper keeper = new TopicKeeper(admin, config.kafka().bootstrapServers(), create);
            new AddedPartitions(admin, config).ensure(keeper, catalog.engine(), List.of());
            return ids(keeper);
        }
    }

    /** See {@link PositionTopic#last}. */
    public Optional<Position> lastPosition(Ids ids) {
        return ids.positions().isEmpty() ? Optional.empty() : positions().last();
    }

    /** A producer that has not begun, and so has fenced no other. */
    public RawProducer producer() {
        return new RawProducer(
                config.kafka(),
                config.namespace().engineTransactionalId(config.slot()),
                config.topics().maxMessageBytes(),
                config.topics().partitions(),
                positions());
    }

    private PositionTopic positions() {
        return new PositionTopic(config.kafka(), config.topicNames().positions(), config.slot());
    }

    private Ids ids(TopicKeeper keeper) {
        Topics names = config.topicNames();
        Map<String, String> ids = keeper.ids(List.of(names.rawEvents(), names.rawCommands(), names.positions()));
        return new Ids(
                ids.getOrDefault(names.rawEvents(), ""),
                ids.getOrDefault(names.rawCommands(), ""),
                ids.getOrDefault(names.positions(), ""));
    }
}

package io.tailrace.kafka.topic;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * The time at which a raw events topic took over a source from an earlier topic, as after a move to another cluster. An
 * older outbox row needs no record in this topic, and publishing it again would double it.
 *
 * <p>The operations topic stores {@code <topic id> <instant>} under {@code horizon/<source>}. The horizon ends with its
 * topic, because a recovery from that loss should publish the whole outbox again.
 *
 * @param rawEvents Kafka's id of the raw events topic
 * @param time is compared with the insert time of rows
 */
public record Horizon(String rawEvents, Instant time) {

    /**
     * Returns the horizon of the present raw events topic; empty if that topic should have all of the source's rows.
     *
     * @param config restricted to one source
     */
    public static Optional<Horizon> read(TailraceConfig config) {
        return stored(config).filter(horizon -> {
            try (Admin admin = KafkaClients.admin(config.kafka())) {
                return AdminCalls.describeExisting(
                                admin, List.of(config.topicNames().rawEvents()))
                        .values()
                        .stream()
                        .anyMatch(topic -> topic.topicId().toString().equals(horizon.rawEvents));
            }
        });
    }

    private static Optional<Horizon> stored(TailraceConfig config) {
        try {
            return Optional.ofNullable(new OperationsTopic(config)
                            .read(OperationsKey.HORIZON.prefix())
                            .get(config.source().name()))
                    .map(text -> text.split(" ", -1))
                    .map(words -> new Horizon(words[0], Instant.parse(words[1])));
        } catch (UnknownTopicOrPartitionException noPartHasStarted) {
            return Optional.empty();
        }
    }

    /** Replaces the horizon of the configuration's one source, outside any transaction. */
    public void store(TailraceConfig config) {
        new OperationsTopic(config)
                .write(OperationsKey.HORIZON.prefix(), Map.of(config.source().name(), rawEvents + " " + time));
    }
}

package io.tailrace.router.background;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.topic.TopicSpec;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Makes Kafka compact a topic by a deadline, from which {@code erase} computes its dates. Stateless, so restarts and
 * other routers do not matter.
 *
 * <p>Two things can hold compaction back for ever. Kafka waits until it frees enough space, unless the topic has a {@code
 * max.compaction.lag.ms}. And it spares a partition's newest segment, which ends only when a later record arrives.
 */
record PayloadDeadline(TailraceConfig config, InstantSource clock) {

    private static final String KEY = "tailrace-end-segment";

    /** No dead letter has this key, because it is no row id. */
    static final Bytes LETTER_KEY = Bytes.utf8(KEY);

    /** No store has this key. It has the form of a waiting row's, because readers decode the keys of tombstones too. */
    static final Bytes STORE_KEY = LaneKey.of("", "", null, KEY).rowKey(new Place(0, 0));

    private static final String MAX_LAG = TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG;

    /**
     * Gives a topic the {@code max.compaction.lag.ms} of new topics. A value that an operator has set on the topic stays.
     *
     * @throws KafkaException with the command for an operator, if the router may not change the topic
     */
    void limitLag(Admin admin, String topic) {
        Config settings = settings(admin, topic);
        // Kafka refuses a maximum below the minimum.
        long wanted = Math.max(
                TopicSpec.MAX_COMPACTION_LAG_MS,
                millis(settings, TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG).orElse(0L));
        if (millis(settings, MAX_LAG).orElse(0L) <= wanted
                || settings.get(MAX_LAG).source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) {
            return;
        }
        String fix =
                ("Set it with: kafka-configs.sh --bootstrap-server %s --alter --entity-type topics --entity-name %s"
                                + " --add-config %s=%d")
                        .formatted(config.kafka().bootstrapServers(), topic, MAX_LAG, wanted);
        if (!config.topics().autoCreate()) {
            throw new KafkaException("topics.auto-create is false, so the router does not change topics. " + fix);
        }
        AlterConfigOp set =
                new AlterConfigOp(new ConfigEntry(MAX_LAG, Long.toString(wanted)), AlterConfigOp.OpType.SET);
        try {
            AdminCalls.await(admin.incrementalAlterConfigs(Map.of(resource(topic), List.of(set)))
                    .all());
        } catch (KafkaException refused) {
            throw new KafkaException("Kafka has not changed the topic (%s). %s".formatted(refused.getMessage(), fix));
        }
    }

    /**
     * Writes a tombstone to each partition whose newest record is older than a segment may become, which ends that
     * segment. The tombstone deletes nothing, so it needs no transaction, and may pass by the stores' owner.
     */
    void endQuietSegments(Admin admin, String topic, Bytes unusedKey) {
        Config settings = settings(admin, topic);
        // A destination may be named like a subscription's topic.
        if (!value(settings, TopicConfig.CLEANUP_POLICY_CONFIG)
                .equals(Optional.of(TopicConfig.CLEANUP_POLICY_COMPACT))) {
            return;
        }
        long segmentMillis = Math.min(
                millis(settings, TopicConfig.SEGMENT_MS_CONFIG).orElse(Long.MAX_VALUE),
                millis(settings, MAX_LAG).orElse(Long.MAX_VALUE));
        long now = clock.millis();
        List<TopicPartition> partitions = AdminCalls.listPartitions(admin, List.of(topic));
        Map<TopicPartition, Long> ends = AdminCalls.listOffsets(admin, partitions, OffsetSpec.latest());
        Map<TopicPartition, Long> recent =
                AdminCalls.listOffsets(admin, partitions, OffsetSpec.forTimestamp(Math.max(0, now - segmentMillis)));
        List<TopicPartition> quiet = partitions.stream()
                .filter(each -> ends.getOrDefault(each, 0L) > 0 && recent.getOrDefault(each, 0L) < 0)
                .toList();
        if (quiet.isEmpty()) {
            return;
        }
        Producer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(config.kafka()));
        try {
            quiet.stream()
                    .map(each -> producer.send(
                            new ProducerRecord<>(topic, each.partition(), now, unusedKey.array(), (byte[]) null)))
                    .toList()
                    .forEach(AdminCalls::await);
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    private static Config settings(Admin admin, String topic) {
        ConfigResource resource = resource(topic);
        return Objects.requireNonNull(
                AdminCalls.await(admin.describeConfigs(List.of(resource)).all()).get(resource));
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    private static Optional<Long> millis(Config settings, String name) {
        return value(settings, name).map(Long::valueOf);
    }

    /** Empty if the cluster does not report the setting. */
    private static Optional<String> value(Config settings, String name) {
        return Optional.ofNullable(settings.get(name)).map(ConfigEntry::value);
    }
}

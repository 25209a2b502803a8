package io.tailrace.kafka.topic;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.TopicConfig;

/**
 * How an installation compresses its raw topics. The choice is made when they are created, and is stored as their
 * {@code compression.type}, so an upgrade does not change it.
 *
 * @param producerCodec the {@code compression.type} of a producer that writes to them. A broker stores a batch as it
 *     is if it already has the topic's codec.
 * @param mayExceedLimit whether compression can enlarge a record of {@code topics.max-message-bytes} beyond what a raw
 *     topic accepts
 */
public record RawCompression(String producerCodec, boolean mayExceedLimit) {

    /** Kafka's client has an implementation in Java, which it uses where the native one does not load. */
    static final String LZ4 = "lz4";

    private static final String NONE = "none";

    /** Reads the raw topics' settings. */
    public static RawCompression of(TopicProvisioner provisioner, TailraceConfig config) {
        TopicCatalog catalog = new TopicCatalog(config.topicNames(), config.topics());
        return of(
                provisioner
                        .describe(List.of(catalog.rawEvents(), catalog.rawCommands()))
                        .values(),
                config.kafka(),
                config.topics().maxCarriedBytes());
    }

    /** @param roomyBytes a {@code max.message.bytes} that admits the largest record, even if lz4 enlarges it */
    static RawCompression of(Collection<TopicSpec.ActualTopic> topics, KafkaConfig kafka, int roomyBytes) {
        boolean areLz4 = !topics.isEmpty() && topics.stream().allMatch(RawCompression::isLz4);
        String producer = statedCodec(kafka, areLz4 ? LZ4 : NONE);
        boolean mayExceedLimit = !producer.equals(NONE) && !(areLz4 && producer.equals(LZ4));
        for (TopicSpec.ActualTopic topic : topics) {
            boolean compresses =
                    !codec(topic).equals("producer") && !codec(topic).equals("uncompressed");
            mayExceedLimit |= compresses && !(isLz4(topic) && accepts(topic, roomyBytes));
        }
        return new RawCompression(producer, mayExceedLimit);
    }

    /** Returns the specs for a new installation. A user who has chosen another codec, or none, keeps that choice. */
    public static List<TopicSpec> fit(List<TopicSpec> specs, KafkaConfig kafka) {
        return fit(specs, kafka, Map.of());
    }

    /** Like {@link #fit(List, KafkaConfig)}, but a raw topic that is created again follows the one that exists. */
    static List<TopicSpec> fit(List<TopicSpec> specs, KafkaConfig kafka, Map<String, TopicSpec.ActualTopic> existing) {
        boolean useLz4 = statedCodec(kafka, LZ4).equals(LZ4)
                && specs.stream()
                        .filter(TopicSpec::isCompressed)
                        .map(spec -> existing.get(spec.name()))
                        .allMatch(topic -> topic == null || isLz4(topic));
        return useLz4
                ? specs
                : specs.stream().map(spec -> spec.compressed(false)).toList();
    }

    private static String statedCodec(KafkaConfig kafka, String otherwise) {
        return kafka.properties()
                .getOrDefault(ProducerConfig.COMPRESSION_TYPE_CONFIG, otherwise)
                .strip();
    }

    private static boolean isLz4(TopicSpec.ActualTopic topic) {
        return codec(topic).equals(LZ4);
    }

    private static String codec(TopicSpec.ActualTopic topic) {
        return topic.settings().getOrDefault(TopicConfig.COMPRESSION_TYPE_CONFIG, "producer");
    }

    private static boolean accepts(TopicSpec.ActualTopic topic, int bytes) {
        String limit = topic.settings().getOrDefault(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, "");
        return limit.matches("[0-9]{1,18}") && Long.parseLong(limit) >= bytes;
    }
}

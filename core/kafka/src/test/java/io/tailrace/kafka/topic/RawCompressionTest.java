package io.tailrace.kafka.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RawCompressionTest {

    private static final int ROOMY = 1_114_112;

    private final TopicCatalog catalog = new TopicCatalog(
            new Topics(new Namespace("shop")), new TopicsConfig(12, 3, 2, true, 1 << 20, Duration.ofDays(14), true));

    @Test
    void newInstallationCompressesOnlyItsRawTopics() {
        assertThat(compressed("", Map.of())).containsExactly("shop.raw.events", "shop.raw.commands");
        assertThat(compressed("lz4", Map.of())).hasSize(2);
        assertThat(catalog.rawEvents().createCommand("kafka:9092"))
                .contains("compression.type=lz4", "max.message.bytes=" + ROOMY);
    }

    @Test
    void statedCodecOrExistingRawTopicDecides() {
        assertThat(compressed("none", Map.of())).isEmpty();
        assertThat(compressed("zstd", Map.of())).isEmpty();
        assertThat(compressed("", Map.of("shop.raw.commands", topic("producer", ROOMY))))
                .isEmpty();
        assertThat(compressed("", Map.of("shop.raw.commands", topic("lz4", ROOMY))))
                .contains("shop.raw.events");
    }

    @ParameterizedTest
    @CsvSource({
        "lz4,      lz4,      1114112, '',   lz4,  false",
        "lz4,      lz4,      1114112, lz4,  lz4,  false",
        "lz4,      lz4,      1114112, none, none, false",
        "lz4,      lz4,      1114112, zstd, zstd, true",
        "lz4,      lz4,      1048576, '',   lz4,  true",
        "lz4,      producer, 1114112, '',   none, false",
        "producer, producer, 1048576, '',   none, false",
        "producer, producer, 1048576, lz4,  lz4,  true",
        "gzip,     producer, 1114112, '',   none, true"
    })
    void producerFollowsTheTopics(
            String events, String commands, int limit, String stated, String codec, boolean mayExceedLimit) {
        assertThat(RawCompression.of(List.of(topic(events, limit), topic(commands, limit)), kafka(stated), ROOMY))
                .isEqualTo(new RawCompression(codec, mayExceedLimit));
    }

    private List<String> compressed(String stated, Map<String, TopicSpec.ActualTopic> existing) {
        List<TopicSpec> specs = new ArrayList<>(catalog.all(List.of("billing")));
        specs.add(catalog.destination("shop.events.sales"));
        return RawCompression.fit(specs, kafka(stated), existing).stream()
                .filter(spec -> !"producer".equals(spec.settingsToCreate().get("compression.type")))
                .map(TopicSpec::name)
                .toList();
    }

    private static KafkaConfig kafka(String codec) {
        return new KafkaConfig("kafka:9092", codec.isEmpty() ? Map.of() : Map.of("compression.type", codec));
    }

    private static TopicSpec.ActualTopic topic(String codec, int limit) {
        return new TopicSpec.ActualTopic(
                12, 3, Map.of("compression.type", codec, "max.message.bytes", Integer.toString(limit)));
    }
}

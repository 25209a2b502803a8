package io.tailrace.kafka.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.testkit.PersianLocale;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TopicSpecTest {

    private static final String SERVERS = "kafka:9092";

    private final TopicCatalog catalog = new TopicCatalog(
            new Topics(new Namespace("shop")), new TopicsConfig(12, 3, 2, true, 1_048_576, Duration.ofDays(14), true));

    @Test
    void matchingTopicHasNoMismatch() {
        for (TopicSpec spec : catalog.all(List.of("billing"))) {
            assertThat(spec.compare(asSpecified(spec), SERVERS)).as(spec.name()).isEmpty();
        }
    }

    @Test
    void createCommandIsLocaleIndependent() throws Exception {
        assertThat(PersianLocale.during(() -> catalog.rawEvents().createCommand(SERVERS)))
                .contains("--partitions 12 --replication-factor 3");
    }

    @Test
    void acceptsValuesAboveMinimum() {
        TopicSpec spec = catalog.rawEvents();
        Map<String, String> settings = new HashMap<>(spec.settings());
        settings.put("retention.ms", "-1");
        settings.put("max.message.bytes", "99999999");
        settings.put("min.insync.replicas", "3");
        assertThat(spec.compare(new TopicSpec.ActualTopic(12, 5, settings), SERVERS))
                .isEmpty();
    }

    @Test
    void reportsEachMismatchWithFix() {
        TopicSpec spec = catalog.rawEvents();
        Map<String, String> settings = new HashMap<>(spec.settings());
        settings.put("cleanup.policy", "compact");
        settings.put("retention.ms", "86400000");
        settings.put("retention.bytes", "1000");
        settings.put("max.message.bytes", "1000");
        settings.put("min.insync.replicas", "1");
        List<String> messages = spec.compare(new TopicSpec.ActualTopic(6, 1, settings), SERVERS).stream()
                .map(TopicSpec.Mismatch::message)
                .toList();
        assertThat(messages).hasSize(7);
        assertThat(messages.get(0)).startsWith("topic shop.raw.events: partitions must be 12, is 6.");
        assertThat(messages)
                .anySatisfy(message -> assertThat(message)
                        .isEqualTo(
                                "topic shop.raw.events: retention.ms must be 1209600000 or more, is 86400000. Fix it with: "
                                        + "kafka-configs.sh --bootstrap-server kafka:9092 --alter --entity-type topics --entity-name "
                                        + "shop.raw.events --add-config retention.ms=1209600000"));
    }

    /** Redpanda accepts some settings at creation but does not report them afterwards. */
    @Test
    void unreportedSettingIsNotAMismatch() {
        TopicSpec spec = catalog.rawEvents();
        Map<String, String> settings = new HashMap<>(spec.settings());
        settings.remove("min.insync.replicas");
        settings.remove("unclean.leader.election.enable");
        TopicSpec.ActualTopic found = new TopicSpec.ActualTopic(12, 3, settings);
        assertThat(spec.compare(found, SERVERS)).isEmpty();
        assertThat(spec.unreportedSettings(found))
                .containsExactly("min.insync.replicas", "unclean.leader.election.enable");
    }

    @Test
    void retryTopicRequiresUnlimitedRetention() {
        TopicSpec spec = catalog.retry("commands");
        Map<String, String> settings = new HashMap<>(spec.settings());
        settings.put("retention.ms", "999999999999");
        assertThat(spec.compare(new TopicSpec.ActualTopic(12, 3, settings), SERVERS))
                .singleElement()
                .satisfies(mismatch -> assertThat(mismatch.setting()).isEqualTo("retention.ms"));
    }

    @Test
    void downstreamTopicsAllowLargerRecordsThanRawTopics() {
        int raw = catalog.rawEvents().maxMessageBytes();
        assertThat(catalog.routerTopics(List.of("billing")))
                .filteredOn(
                        spec -> !spec.name().contains(".raw.") && !spec.name().equals("shop.operations"))
                .allSatisfy(spec -> assertThat(spec.maxMessageBytes()).isGreaterThanOrEqualTo(raw + 64 * 1024));
    }

    @Test
    void deadLetterTopicIsCreatedCompacted() {
        assertThat(catalog.deadLetters("events").createCommand(SERVERS))
                .isEqualTo("kafka-topics.sh --bootstrap-server kafka:9092 --create --topic shop.events.dlq --partitions"
                        + " 12 --replication-factor 3 --config cleanup.policy=compact --config"
                        + " compression.type=producer --config max.compaction.lag.ms=691200000 --config"
                        + " max.message.bytes=1114112 --config min.compaction.lag.ms=604800000 --config"
                        + " min.insync.replicas=2 --config unclean.leader.election.enable=false");
    }

    private static TopicSpec.ActualTopic asSpecified(TopicSpec spec) {
        return new TopicSpec.ActualTopic(spec.partitions(), spec.replication(), spec.settings());
    }
}

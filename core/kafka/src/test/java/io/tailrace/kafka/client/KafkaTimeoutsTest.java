package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.junit.jupiter.api.Test;

@RealParts
class KafkaTimeoutsTest {

    /** Kafka's clients refuse timeouts that contradict each other. */
    @Test
    void defaultsFitAnyTimeoutThatTheUserSets(Stack stack) {
        for (Map<String, String> user : List.of(
                Map.<String, String>of(),
                Map.of("request.timeout.ms", "100000"),
                Map.of("default.api.timeout.ms", "3000"),
                Map.of("linger.ms", "40000"),
                Map.of("socket.connection.setup.timeout.ms", "20000"))) {
            KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), user);
            Map<String, Object> producer = ClientSettings.producer(kafka);

            assertThat(producer).containsAllEntriesOf(user);
            KafkaClients.producer(producer).close(Duration.ZERO);
            KafkaClients.admin(kafka).close(Duration.ZERO);
        }
    }

    @Test
    void otherTimeoutsKeepTheMarkerBugAcknowledged() {
        KafkaConfig kafka = new KafkaConfig("nowhere:9092", Map.of(), Map.of(), false);

        assertThat(List.of(
                        ClientSettings.withPatience(kafka),
                        ClientSettings.withShortTimeouts(kafka, Duration.ofSeconds(1))))
                .noneMatch(KafkaConfig::markerBugWarning);
    }

    @Test
    void requestOutlastsTheBrokersWaitForRecords() {
        KafkaConfig kafka = new KafkaConfig("nowhere:9092", Map.of("fetch.max.wait.ms", "15000"));

        assertThat(ClientSettings.consumer(kafka)).containsEntry("request.timeout.ms", "25000");
    }

    @Test
    void adminClientDropsSilentConnectionSoonAfterItsRequestTimeout() {
        Map<String, Object> settings =
                ClientSettings.admin(new KafkaConfig("nowhere:9092", Map.of("connections.max.idle.ms", "180000")));

        KafkaTimeouts.limitAdminConnections(settings);

        assertThat(settings).containsEntry("connections.max.idle.ms", 12_000L);
    }

    /** Kafka would otherwise log a warning for each consumer. */
    @Test
    void idleLimitOfAConsumerIsNotBelowItsPollInterval() {
        Map<String, Object> alone = ClientSettings.consumer(new KafkaConfig("nowhere:9092", Map.of()));
        Map<String, Object> member = new HashMap<>(alone);
        member.put("group.id", "readers");

        for (Map<String, Object> settings : List.of(alone, member)) {
            ConsumerConfig config = new ConsumerConfig(KafkaTimeouts.forConsumer(settings));
            assertThat(config.getLong("connections.max.idle.ms"))
                    .isGreaterThanOrEqualTo(
                            config.getInt("max.poll.interval.ms").longValue());
        }
        assertThat(KafkaTimeouts.forConsumer(member)).doesNotContainKey("max.poll.interval.ms");
    }
}

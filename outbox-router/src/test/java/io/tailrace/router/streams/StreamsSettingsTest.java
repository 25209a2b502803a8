package io.tailrace.router.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.topology.CachedTopicIds;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.router.topology.RouterTestDriver;
import io.tailrace.router.topology.RouterTopology;
import io.tailrace.router.topology.UncommittedReplies;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.streams.StreamsConfig;
import org.junit.jupiter.api.Test;

class StreamsSettingsTest {

    private final TailraceConfig config = RouterTestConfigs.of(
            "shop",
            "nowhere:9092",
            1,
            new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of()),
            RetryPolicy.EVENTS,
            Path.of("unused"));

    /** Otherwise, on a cluster with other defaults, the second start would refuse the changelogs created by the first. */
    @Test
    void changelogsAreCreatedWithAllRequiredSettings() {
        Properties settings = StreamsSettings.of(config);
        String command = RouterTopology.changelogs(config).get(0).createCommand("nowhere:9092");
        String[] required = command.split(" --config ");
        assertThat(required).hasSizeGreaterThan(4);
        for (int i = 1; i < required.length; i++) {
            String[] setting = required[i].split("=", -1);
            assertThat(String.valueOf(settings.get(StreamsConfig.topicPrefix(setting[0]))))
                    .as(setting[0])
                    .isEqualTo(setting[1]);
        }
    }

    /** A kill shows a missing transaction only if it comes between a send and the commit of its offset. */
    @Test
    void exactlyOnceMakesStreamsUseTransactions() {
        assertThat(StreamsSettings.of(config)).containsEntry("processing.guarantee", "exactly_once_v2");
    }

    @Test
    void kafkaHasThePrivateFieldsThatTheRouterUses() {
        assertThat(CachedTopicIds.isSupported()).isTrue();
        assertThat(UncommittedReplies.isSupported()).isTrue();
    }

    /** A cluster may reject old timestamps, and a row can be of any age when it is stored. */
    @Test
    void changelogRecordsUseCurrentTime() {
        try (RouterTestDriver driver = new RouterTestDriver(RoutesConfig.Default.CONTEXT)) {
            driver.destinations.put(
                    "shop.events.sales", DestinationStatus.down(DestinationStatus.State.MISSING, "gone"));
            driver.pipe(
                    driver.topics.rawEvents(),
                    RouterTestDriver.rawHeaders("old", "sales.order", "k", RecordKind.EVENT),
                    "k",
                    "{}",
                    RouterTestDriver.START.minus(Duration.ofDays(10)));
            assertThat(driver.readTimestamps("shop.router-parked-changelog"))
                    .isNotEmpty()
                    .containsOnly(RouterTestDriver.START);
        }
    }

    /** Kafka's defaults are 30 s for a request, 45 s for a session and five minutes for a join. */
    @Test
    void everyClientHasTailracesTimeouts() {
        StreamsConfig streams = new StreamsConfig(StreamsSettings.of(config));
        Map<String, Object> consumer = streams.getMainConsumerConfigs("group", "any", 1);

        assertThat(consumer)
                .containsEntry("session.timeout.ms", "10000")
                .containsEntry("heartbeat.interval.ms", "500")
                .containsEntry("max.poll.interval.ms", "60000");
        assertThat(List.of(
                        consumer,
                        streams.getRestoreConsumerConfigs("any"),
                        streams.getProducerConfigs("any"),
                        streams.getAdminConfigs("any")))
                .allSatisfy(
                        client -> assertThat(client.get("request.timeout.ms")).hasToString("10000"));
    }

    @Test
    void producersTimeoutsFollowTheUsersRequestTimeout() {
        KafkaConfig kafka = new KafkaConfig("nowhere:9092", Map.of("request.timeout.ms", "30000"));

        assertThat(new StreamsConfig(StreamsSettings.of(config.with(kafka))).getProducerConfigs("any"))
                .containsEntry("request.timeout.ms", 30_000)
                .containsEntry("delivery.timeout.ms", 45_000)
                .containsEntry("max.block.ms", 45_000)
                .containsEntry(
                        "transaction.timeout.ms",
                        45_000
                                + (int) config.router()
                                        .commitInterval()
                                        .orElse(Duration.ZERO)
                                        .toMillis());
        assertThat(StreamsSettings.of(config.with(kafka))).containsEntry("max.poll.interval.ms", "80000");
    }

    @Test
    void userOverridesSessionAndStandbys() {
        KafkaConfig kafka =
                new KafkaConfig("nowhere:9092", Map.of("session.timeout.ms", "45000", "num.standby.replicas", "0"));

        assertThat(new StreamsConfig(StreamsSettings.of(config.with(kafka))).getMainConsumerConfigs("group", "any", 1))
                .containsEntry("session.timeout.ms", "45000")
                .containsEntry("num.standby.replicas", 0);
    }

    @Test
    void transactionTimeoutExceedsMaximumCommitInterval() {
        RouterConfig router = config.router();
        RouterConfig slow = new RouterConfig(
                router.routes(),
                router.retry(),
                Optional.of(Duration.ofSeconds(30)),
                router.threads(),
                router.stateDirectory(),
                router.instanceId(),
                false);
        // StreamsConfig rejects a commit interval above the transaction timeout.
        Map<String, Object> producer =
                new StreamsConfig(StreamsSettings.of(config.with(slow))).getProducerConfigs("any");
        assertThat(Integer.parseInt(String.valueOf(producer.get(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG))))
                .isGreaterThan(35_000);
    }
}

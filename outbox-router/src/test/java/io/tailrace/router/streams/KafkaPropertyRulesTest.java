package io.tailrace.router.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.kafka.client.KafkaPropertiesValidator;
import io.tailrace.kafka.client.KafkaPropertyRules;
import io.tailrace.router.topology.RouterTestConfigs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.streams.StreamsConfig;
import org.junit.jupiter.api.Test;

class KafkaPropertyRulesTest {

    @Test
    void everyKafkaPropertyIsClassified() {
        assertThat(Stream.of(
                                ProducerConfig.configDef(),
                                ConsumerConfig.configDef(),
                                AdminClientConfig.configDef(),
                                StreamsConfig.configDef())
                        .flatMap(definition -> definition.names().stream())
                        .flatMap(name -> Stream.of(
                                name,
                                StreamsConfig.producerPrefix(name),
                                StreamsConfig.consumerPrefix(name),
                                StreamsConfig.mainConsumerPrefix(name),
                                StreamsConfig.restoreConsumerPrefix(name),
                                StreamsConfig.globalConsumerPrefix(name),
                                StreamsConfig.adminClientPrefix(name)))
                        .filter(name -> !KafkaPropertyRules.isKnown(name)))
                .as("Kafka properties without a rule")
                .isEmpty();
    }

    @Test
    void onlyTheRouterNeedsThePluginsOfPrefixedProperties() {
        KafkaConfig kafka = new KafkaConfig("127.0.0.1:1", Map.of("producer.interceptor.classes", "example.Absent"));

        assertThat(KafkaPropertiesValidator.problems(kafka)).isEmpty();
        assertThat(StreamsPropertiesValidator.problems(kafka))
                .singleElement()
                .asString()
                .contains("not on the class path");
    }

    @Test
    void prefixedPropertyCannotOverrideRequiredSettings() {
        TailraceConfig config = RouterTestConfigs.of(
                        "shop",
                        "127.0.0.1:1",
                        1,
                        new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of()),
                        new RetryPolicy(Duration.ofSeconds(1), Duration.ofSeconds(1), 1),
                        Path.of("target", "unused"))
                .with(new KafkaConfig(
                        "127.0.0.1:1",
                        Map.of(
                                "main.consumer.isolation.level",
                                "read_uncommitted",
                                "main.consumer.enable.auto.commit",
                                "true",
                                "main.consumer.client.rack",
                                "a")));
        assertThat(new StreamsConfig(StreamsSettings.of(config)).getMainConsumerConfigs("group", "client", 1))
                .containsEntry("isolation.level", "read_committed")
                .containsEntry("enable.auto.commit", "false")
                .containsEntry("client.rack", "a");
    }
}

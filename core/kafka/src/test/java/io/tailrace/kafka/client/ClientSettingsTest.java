package io.tailrace.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.KafkaConfig;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClientSettingsTest {

    @Test
    void consumersDoNotRelyOnKafkasDefaultProtocol() {
        KafkaConfig kafka = new KafkaConfig("nowhere:9092", Map.of("group.protocol", "consumer"));

        assertThat(ClientSettings.consumer(kafka)).containsEntry("group.protocol", "classic");
    }
}

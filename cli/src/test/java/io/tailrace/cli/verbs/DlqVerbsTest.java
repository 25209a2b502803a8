package io.tailrace.cli.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.KafkaClients;
import io.tailrace.cli.CliRunner;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.embedded.harness.ConfigTree;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class DlqVerbsTest {

    @Test
    void showPrintsOneJsonObjectAndGroupsCountEachChannel(Stack stack, @TempDir Path directory) throws Exception {
        ObjectMapper json = new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        Path config = directory.resolve("tailrace.yml");
        json.writeValue(
                config.toFile(),
                new ConfigTree(stack.postgres().port(), stack.database(), stack.bootstrapServers())
                        .set("namespace", stack.namespace())
                        .root());
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (var producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            for (String topic : List.of("events.dlq", "commands.dlq")) {
                producer.send(new ProducerRecord<>(
                                stack.createTopic(topic, 1), Bytes.utf8("row").array(), new byte[1]))
                        .get();
            }
        }

        JsonNode shown = json.readTree(CliRunner.tailrace("dlq", "show", "row", "-o", "json", "--config=" + config)
                .out());
        JsonNode groups = json.readTree(CliRunner.tailrace("dlq", "groups", "-o", "json", "--config=" + config)
                .out());

        assertThat(shown.at("/of").asText()).isEqualTo("events");
        assertThat(shown.at("/others/0/of").asText()).isEqualTo("commands");
        assertThat(groups.findValuesAsText("count")).containsExactly("1", "1");
    }
}

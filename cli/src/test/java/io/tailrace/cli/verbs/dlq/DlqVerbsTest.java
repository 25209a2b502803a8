package io.tailrace.cli.verbs.dlq;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CliRunner;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class DlqVerbsTest {

    @Test
    void showPrintsEachLetterAndGroupsCountEachChannel(Stack stack, @TempDir Path directory) throws Exception {
        ObjectMapper json = new ObjectMapper();
        Path config = config(stack, directory);
        byte[] omitted = Bytes.utf8("omitted").array();
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (var producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            for (String topic : List.of("events.dlq", "commands.dlq")) {
                var letter = new ProducerRecord<>(
                        stack.createTopic(topic, 1), Bytes.utf8("row").array(), new byte[1]);
                if (topic.equals("events.dlq")) {
                    letter.headers().add("tailrace-payload", omitted);
                }
                producer.send(letter).get();
            }
        }

        List<JsonNode> shown = json.readerFor(JsonNode.class)
                .<JsonNode>readValues(CliRunner.tailrace("dlq", "show", "row", "-o", "json", "--config=" + config)
                        .out())
                .readAll();
        JsonNode groups = json.readTree(CliRunner.tailrace("dlq", "groups", "-o", "json", "--config=" + config)
                .out());

        assertThat(shown).extracting(letter -> letter.path("of").asText()).containsExactly("events", "commands");
        assertThat(groups.findValuesAsText("count")).containsExactly("1", "1");

        var withPayload = CliRunner.tailrace("dlq", "show", "row", "--payload", "--config=" + config);
        assertThat(withPayload.err()).containsOnlyOnce("trace row --payload");
    }

    @Test
    @Tag("long")
    void replayTakesAnIdAndCutsItsDryRun(Stack stack, @TempDir Path directory) throws Exception {
        String config = "--config=" + config(stack, directory);
        List.of("operations", "events.retry").forEach(topic -> stack.createTopic(topic, 1));
        String topic = stack.createTopic("events.dlq", 1);
        try (var producer =
                KafkaClients.producer(ClientSettings.producer(new KafkaConfig(stack.bootstrapServers(), Map.of())))) {
            for (int n = 0; n < 50; n++) {
                producer.send(new ProducerRecord<>(topic, Bytes.utf8("row-" + n).array(), new byte[1]))
                        .get();
            }
        }

        assertThat(CliRunner.onTerminal(80, "dlq", "replay", "--dry-run", "--channel=events", config)
                        .lines())
                .hasSizeLessThan(40)
                .allMatch(line -> line.length() <= 80)
                .last()
                .isEqualTo("events: 50 would-replay; nothing was written");

        var replay = CliRunner.tailrace("dlq", "replay", "row-7", "row-99", "--why=mended", "--channel=events", config);
        assertThat(replay.err()).contains("events: 1 replayed", "no dead letter of row row-99");
        assertThat(replay.exitCode()).isOne();
        assertThat(CliRunner.tailrace("log", config).out()).contains("row-7", "mended");
        assertThat(CliRunner.tailrace("dlq", "replay", "--id=row-7", "--channel=events", config)
                        .exitCode())
                .isZero();
    }

    @Test
    void aSubscriptionThatHasNotStartedIsNoErrorAndAnUnreadableChannelFailsLast(Stack stack, @TempDir Path directory)
            throws Exception {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        String config = "--config="
                + config(stack, directory, tree -> tree.set("subscriptions.crm.events", List.of("sales.*")));
        List.of("operations", "events.retry").forEach(topic -> stack.createTopic(topic, 1));
        String topic = stack.createTopic("events.dlq", 1);
        try (var producer =
                KafkaClients.producer(ClientSettings.producer(new KafkaConfig(stack.bootstrapServers(), Map.of())))) {
            producer.send(new ProducerRecord<>(topic, Bytes.utf8("row-1").array(), new byte[1]))
                    .get();
        }

        for (String verb : List.of("list", "groups", "replay --dry-run", "discard --dry-run --text=row")) {
            var unstarted = CliRunner.tailrace("dlq %s --channel=crm,events -o json %s"
                    .formatted(verb, config)
                    .split(" "));
            assertThat(unstarted.out()).as(verb + unstarted.err()).contains("row-1");
            assertThat(unstarted.exitCode()).as(verb).isZero();

            var unreadable = CliRunner.tailrace("dlq %s --channel=commands,events -o json %s"
                    .formatted(verb, config)
                    .split(" "));
            assertThat(unreadable.out()).as(verb).contains("row-1");
            assertThat(unreadable.err()).as(verb).containsOnlyOnce("Channel commands failed");
            assertThat(unreadable.exitCode()).as(verb).isOne();
        }
    }

    private static Path config(Stack stack, Path directory) throws Exception {
        return config(stack, directory, tree -> tree);
    }

    private static Path config(Stack stack, Path directory, UnaryOperator<ConfigTree> change) throws Exception {
        Path config = directory.resolve("tailrace.yml");
        new ObjectMapper()
                .writeValue(
                        config.toFile(),
                        change.apply(new ConfigTree(
                                        stack.postgres().port(), stack.database(), stack.bootstrapServers()))
                                .set("namespace", stack.namespace())
                                .root());
        return config;
    }
}

package io.tailrace.cli.verbs.setup;

import static io.tailrace.cli.CliRunner.tailrace;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.RegistryServer;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class ContractsVerbsTest {

    @TempDir
    Path directory;

    @Test
    void checkTriesContractsOnTheEventsOfTheWindow(Stack stack) throws Exception {
        Path contracts = Files.createDirectory(directory.resolve("contracts"));
        Files.writeString(contracts.resolve("sales.paid.v1.schema.json"), "{\"type\": \"object\"}");
        Path draft = Files.writeString(
                directory.resolve("sales.paid.v2.schema.json"),
                "{\"type\": \"object\", \"properties\": {\"cents\": {\"type\": \"integer\"}}}");
        String config = config(stack, "contracts: {directory: '%s'}".formatted(contracts));
        String topic = stack.createTopic("raw.events", 2);
        assertThat(tailrace("contracts", "check", "--since", "1d", config))
                .matches(result -> result.exitCode() == ExitCodes.FAILED)
                .matches(result -> result.err().contains("Nothing was checked"));
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            for (ProducerRecord<byte[], byte[]> record : List.of(
                    event(topic, "old", Duration.ofDays(3), "\"hidden\""),
                    event(topic, "good", Duration.ofHours(1), "{\"cents\": 1}"),
                    event(topic, "bad", Duration.ofHours(1), "{\"cents\": \"hidden\"}"))) {
                producer.send(record).get();
            }
        }

        assertThat(tailrace("contracts", "check", "--since", "1d", config).exitCode())
                .isZero();
        JsonNode week = json(ExitCodes.FAILED, tailrace("contracts", "check", "--since", "7d", config, "-o", "json"));
        assertThat(week.get("checked").asInt()).isEqualTo(3);
        assertThat(week.get("failures").findValues("rowIds")).hasToString("[[\"old\"]]");

        // A build has the draft, but may lack the configured directory.
        config(stack, "contracts: {directory: /only/in/production}");
        CliResult proposed = tailrace("contracts", "check", "--since", "1d", config, draft.toString());
        assertThat(proposed.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(proposed.out() + proposed.err())
                .contains("tried on those of version 1", "$.cents: expected", "bad", "Checked 2 events")
                .doesNotContain("hidden");

        // A directory stands in for the configured one, so it must cover the encoded topics.
        Path others = Files.createDirectory(directory.resolve("others"));
        Files.writeString(others.resolve("stock.counted.v1.schema.json"), "{}");
        config(stack, """
                contracts: {directory: /only/in/production, registry: {url: '${ONLY_IN_PRODUCTION}', topics: [avro]}}
                router: {routes: {rules: [{pattern: sales.*, topic: avro}]}}
                """);
        CliResult lacking = tailrace("contracts", "check", "--since", "1d", config, others.toString(), "-o", "json");
        assertThat(json(ExitCodes.FAILED, lacking).get("failures").findValuesAsText("expected"))
                .containsExactly("a contract, because its topic is encoded");
    }

    @Test
    @Tag("long")
    void publishRegistersInOrderAndOnlyOnce(Stack stack) throws Exception {
        RegistryServer registry = RegistryServer.shared();
        String topic = stack.namespace() + "-avro";
        String config = config(stack, """
                contracts: {directory: '%s', registry: {url: '%s', topics: [%s]}}
                router: {routes: {rules: [{pattern: sales.*, topic: %3$s, legacy-topic: json}]}}
                """.formatted(directory, registry.url(), topic));
        writeAvro("sales.paid.v1", "long");
        writeAvro("stock.counted.v1", "long");

        JsonNode first = json(ExitCodes.OK, tailrace("contracts", "publish", config, "-o", "json"));
        assertThat(first.findValuesAsText("subject")).containsExactly(topic + "-Paid");
        assertThat(first.findValuesAsText("result")).containsExactly("registered");

        registry.requireCompatibility(topic + "-Paid");
        writeAvro("sales.paid.v2", "boolean");
        writeAvro("sales.paid.v10", "double");
        JsonNode second = json(ExitCodes.FAILED, tailrace("contracts", "publish", config, "-o", "json"));
        assertThat(second.findValuesAsText("result"))
                .as("%s", second)
                .containsExactly("unchanged", "refused", "skipped");
        assertThat(second.get(0).get("id")).isEqualTo(first.get(0).get("id"));

        registry.beginOutage();
        try {
            CliResult down = tailrace("contracts", "publish", config);
            assertThat(down.exitCode()).isEqualTo(ExitCodes.FAILED);
            assertThat(down.out()).containsSubsequence("failed", "skipped", "skipped");
        } finally {
            registry.endOutage();
        }
    }

    @Test
    @Tag("long")
    void publishRegistersASharedFileButNoUnclearType(Stack stack) throws Exception {
        String topic = stack.namespace() + "-proto";
        String config =
                config(stack, """
                contracts: {directory: '%s', registry: {url: '%s', topics: [%s]}}
                router: {routes: {rules: [{pattern: sales.*, topic: %3$s}]}}
                """.formatted(directory, RegistryServer.shared().url(), topic));
        String events = "syntax = \"proto3\"; message Sale {} message Refund {}";
        Files.writeString(directory.resolve("events.proto"), events);
        Files.writeString(directory.resolve("sales.refund.v1.proto"), "import \"events.proto\";");
        Path paid = Files.writeString(directory.resolve("sales.paid.v1.proto"), events);

        JsonNode unclear = json(ExitCodes.FAILED, tailrace("contracts", "publish", config, "-o", "json"));
        Files.writeString(paid, "import \"events.proto\"; // tailrace:message Sale");
        JsonNode stated = json(ExitCodes.OK, tailrace("contracts", "publish", config, "-o", "json"));
        Files.writeString(paid, events);
        JsonNode known = json(ExitCodes.OK, tailrace("contracts", "publish", config, "-o", "json"));

        assertThat(unclear.findValuesAsText("result")).containsExactly("refused", "registered");
        assertThat(stated.findValuesAsText("subject")).containsExactly(topic + "-Sale", topic + "-Refund");
        assertThat(known.findValuesAsText("result")).containsOnly("unchanged");
    }

    private void writeAvro(String name, String type) throws IOException {
        Files.writeString(directory.resolve(name + ".avsc"), """
                {"type": "record", "name": "Paid", "fields": [{"name": "cents", "type": "%s"}]}""".formatted(type));
    }

    private static ProducerRecord<byte[], byte[]> event(String topic, String id, Duration age, String json) {
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, id.getBytes(UTF_8), json.getBytes(UTF_8));
        Map.of(
                        "tailrace-kind", "event",
                        "ce_id", id,
                        "ce_type", "sales.paid",
                        "ce_time", Instant.now().minus(age).toString(),
                        "content-type", "application/json")
                .forEach((name, value) -> record.headers().add(name, value.getBytes(UTF_8)));
        return record;
    }

    private String config(Stack stack, String more) throws IOException {
        return "--config="
                + Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                source: {database: shop, user: app}
                kafka: {bootstrap-servers: "%s"}
                %s
                """.formatted(
                                stack.namespace(), stack.bootstrapServers(), more));
    }

    private static JsonNode json(int exitCode, CliResult result) throws IOException {
        assertThat(result.exitCode()).as(result.out() + result.err()).isEqualTo(exitCode);
        return new ObjectMapper().readTree(result.out());
    }
}

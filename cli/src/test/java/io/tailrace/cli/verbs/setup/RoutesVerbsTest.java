package io.tailrace.cli.verbs.setup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CliRunner;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class RoutesVerbsTest {

    private static final String ROUTES = """
            router:
              routes:
                default: none
                rules:
                  - pattern: sales.*
                    topic: warehouse.{name}
                  - pattern: sales.order.placed
                    topic: orders
                    legacy-topic: old-{context}
                    partition-key: tenant-id
                    retry: {base: 1s, cap: 2s, max-attempts: 3}
                    on-dead-letter: halt-key
                    audit: false
                  - pattern: patience.*
                    retry: {max-attempts: 9}
                  - pattern: haste.*
                    retry: {max-attempts: 1}
                  - pattern: shop.*
                    topic: "{name}"
            redact: {events: {sales.*: [customer.card]}}
            """;

    @TempDir
    Path directory;

    @Test
    void explainShowsDestinationAndRule() throws Exception {
        Path config = writeConfig("shop", "127.0.0.1:1", ROUTES);
        JsonNode placed =
                json(tailrace(config, "routes", "explain", "sales.order.placed", "--version", "2", "-o", "json"));
        assertThat(placed.get("decision").asText()).isEqualTo("publish");
        assertThat(placed.get("version").asInt()).isEqualTo(2);
        assertThat(placed.get("rule").asText()).isEqualTo("sales.order.placed");
        assertThat(placed.get("topics").toString()).isEqualTo("[\"orders\",\"old-sales\"]");
        assertThat(placed.get("partitionKey").asText()).isEqualTo("tenant-id");
        assertThat(placed.get("retry").asText()).isEqualTo("waits for a destination that is down: 1 s doubling to 2 s");
        assertThat(placed.get("onDeadLetter").asText()).isEqualTo("halt-key");
        assertThat(placed.get("audit").asBoolean()).isFalse();
        assertThat(placed.get("secrets").asText()).isEqualTo("[customer.card]");
        assertThat(placed.get("passedOver").toString()).isEqualTo("[\"sales.*\"]");
        assertThat(placed.get("why").asText()).isEqualTo("sales.order.placed is more specific than sales.*");

        assertThat(tailrace(config, "routes", "explain", "sales.order.shipped").out())
                .contains("warehouse.sales.order.shipped", "down: 10 s doubling to 300 s", "the only rule");
    }

    @Test
    void explainShowsWhyEventHasNoRoute() throws Exception {
        Path config = writeConfig("shop", "127.0.0.1:1", ROUTES);
        assertDeadLetter(config, "no-route", "no rule matches", "stock.counted");
        assertDeadLetter(
                config, "no-route", "names no topic, and routes.default is none; tried once more", "patience.tried");
        assertDeadLetter(config, "no-route", "names no topic, and routes.default is none", "haste.tried");
        assertThat(tailrace(config, "routes", "explain", "haste.tried").out()).doesNotContain("tried once more");
        assertDeadLetter(config, "no-route", "shop.commands", "shop.commands");
        assertDeadLetter(config, "name-invalid", "two segments", "order");
        assertDeadLetter(config, "version-mismatch", "contradicts version 3", "sales.order.v2", "--version", "3");
    }

    @Test
    void reportsAllRuleProblemsWithLineNumbers() throws Exception {
        Path config = writeConfig("shop", "127.0.0.1:1", """
                router:
                  routes:
                    rules:
                      - pattern: sales.*
                        topic: a
                      - pattern: sales.*
                        topic: b
                      - pattern: retry.asked
                        topic: shop.events.retry
                        legacy-topic: "{nmae}"
                      - pattern: sales.order.v2.*
                        topic: c
                        legacy-topic: c
                        partition-key: colour
                """);
        for (List<String> verb : List.of(List.of("config", "check"), List.of("routes", "explain", "a.b"))) {
            CliResult result = tailrace(config, verb.toArray(String[]::new));
            assertThat(result.exitCode()).isEqualTo(ExitCodes.REFUSED);
            assertThat(result.out() + result.err())
                    .contains("rule 'sales.*': another rule has the same pattern and always wins")
                    .contains("first segment 'retry' is reserved")
                    .contains("written by Tailrace or by Kafka itself")
                    .contains("unknown placeholder {nmae}")
                    .contains("router.routes.rules[3].partition-key: must be one of")
                    .contains("line 9: ");
        }
    }

    @Test
    void lintReportsLikelySecretsWithoutValues(Stack stack) throws Exception {
        Path config = writeConfig(stack.namespace(), stack.bootstrapServers(), ROUTES);
        assertThat(tailrace(config, "routes", "lint").exitCode())
                .as("the topics do not exist yet")
                .isZero();
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        List<NewTopic> topics = List.of(
                new NewTopic(stack.namespace() + ".raw.events", 2, (short) 1),
                new NewTopic(stack.namespace() + ".raw.commands", 2, (short) 1));
        try (Admin admin = Admin.create(ClientSettings.admin(kafka))) {
            admin.createTopics(topics).all().get(60, TimeUnit.SECONDS);
        }
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            String events = stack.namespace() + ".raw.events";
            var unusedFirst = producer.send(
                    record(events, "event", "sales.order", "{\"customer\":{\"card\":\"4711\",\"pin\":\"4711\"}}"));
            var unusedSecond = producer.send(
                    record(events, "event", "sales.order", "{\"lines\":[{\"apiKey\":4711}],\"tokenCount\":4711}"));
            var unusedThird = producer.send(record(events, "event", "stock.counted", "no JSON, password 4711"));
            var unusedFourth = producer.send(
                    record(stack.namespace() + ".raw.commands", "command", "charge", "{\"iban\":\"4711\"}"));
            producer.flush();
        }
        CliResult result = tailrace(config, "routes", "lint", "-o", "json");
        assertThat(result.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(result.out() + result.err()).doesNotContain("4711");
        List<String> found = new ArrayList<>();
        json(new CliResult(0, result.out(), ""))
                .forEach(each -> found.add(each.get("kind").asText() + " "
                        + each.get("name").asText() + " " + each.get("path").asText()));
        assertThat(found)
                .containsExactly(
                        "command charge headers.X-Secret",
                        "command charge iban",
                        "event sales.order customer.pin",
                        "event sales.order headers.X-Secret",
                        "event sales.order lines[*].apiKey",
                        "event stock.counted headers.X-Secret");
    }

    private static ProducerRecord<byte[], byte[]> record(String topic, String kind, String name, String payload) {
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, utf8("k"), utf8(payload));
        record.headers()
                .add("tailrace-kind", utf8(kind))
                .add("ce_type", utf8(name))
                .add("content-type", utf8("application/json"))
                .add("X-Secret", utf8("4711"));
        return record;
    }

    private void assertDeadLetter(Path config, String reason, String why, String... words) throws Exception {
        List<String> arguments = new ArrayList<>(List.of("routes", "explain", "-o", "json"));
        arguments.addAll(List.of(words));
        JsonNode explanation = json(tailrace(config, arguments.toArray(String[]::new)));
        assertThat(explanation.get("decision").asText()).isEqualTo("dead-letter");
        assertThat(explanation.get("reason").asText()).isEqualTo(reason);
        assertThat(explanation.get("why").asText()).contains(why);
    }

    private Path writeConfig(String namespace, String servers, String extraYaml) throws Exception {
        return Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                source: {database: shop, user: app}
                kafka: {bootstrap-servers: "%s"}
                """.formatted(namespace, servers) + extraYaml);
    }

    private static CliResult tailrace(Path config, String... words) {
        List<String> arguments = new ArrayList<>(List.of(words));
        arguments.addAll(List.of("--config", config.toString()));
        return CliRunner.tailrace(arguments.toArray(String[]::new));
    }

    private static JsonNode json(CliResult result) throws Exception {
        assertThat(result.exitCode()).as(result.err()).isZero();
        return new ObjectMapper().readTree(result.out());
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}

package io.tailrace.cli.verbs.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CliRunner;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class LogVerbTest {

    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path directory = Path.of("");

    @Test
    void changingVerbsAreLoggedAndSucceedWithoutKafka(Stack stack) throws IOException {
        try (Socket refusing = new Socket()) {
            refusing.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            configure(stack, "127.0.0.1:" + refusing.getLocalPort());
            run(0, "db migrate");
            run(0, "commands pause a");
        }
        configure(stack, stack.bootstrapServers());
        run(0, "commands pause b");
        assertThat(stack.topics()).isEmpty();
        stack.createTopic("operations", 1);
        UUID id = UUID.randomUUID();

        run(0, "commands resume a b --by night-shift --why bank\tup -o json");
        run(1, "commands cancel --dry-run " + id);
        run(1, "commands reschedule " + id + " --at 2030-01-01T09:00:00Z");

        JsonNode log = JSON.readTree(run(0, "log -o json"));
        assertThat(log.findValuesAsText("action")).containsExactly("commands reschedule", "commands resume");
        assertThat(log.findValuesAsText("target")).containsExactly(id + " --at 2030-01-01T09:00:00Z", "a b");
        assertThat(log.findValuesAsText("result")).containsExactly("not-found", "2 resumed");
        assertThat(run(0, "log --text NIGHT"))
                .contains("night-shift", "bank up")
                .doesNotContain("reschedule");
    }

    @Test
    void oneEntryHoldsAllTypedIds(Stack stack) throws IOException {
        configure(stack, stack.bootstrapServers());
        run(0, "db migrate");
        stack.createTopic("operations", 1);
        // They take three records.
        List<String> ids =
                Stream.generate(() -> UUID.randomUUID().toString()).limit(2_200).toList();

        run(1, "commands cancel " + String.join(" ", ids));
        run(0, "commands pause a");

        assertThat(JSON.readTree(run(0, "log -o json")).findValuesAsText("target"))
                .containsExactly("a", String.join(" ", ids));
        String splitBetweenRecords = ids.get(40_000 / 37);
        assertThat(JSON.readTree(run(0, "log -o json --text " + splitBetweenRecords))
                        .findValuesAsText("result"))
                .containsExactly("2200 not-found");
    }

    @Test
    @Tag("long")
    void verbSucceedsIfKafkaHangs(Stack stack) throws IOException {
        try (ServerSocket silent = new ServerSocket()) {
            silent.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            configure(stack, "127.0.0.1:" + silent.getLocalPort());
            run(0, "db migrate");

            assertThat(run(0, "commands pause a")).contains("paused");
        }
    }

    @Test
    void discardTakesFiltersWithoutIds(Stack stack) throws Exception {
        configure(stack, stack.bootstrapServers());
        run(0, "db migrate");
        List.of("operations", "events.retry").forEach(topic -> stack.createTopic(topic, 1));
        String topic = stack.createTopic("events.dlq", 1);
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (var producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            for (String row : List.of("wrong", "kept")) {
                producer.send(new ProducerRecord<>(topic, Bytes.utf8(row).array(), new byte[1]))
                        .get();
            }
        }

        run(2, "dlq discard --channel events --limit 1");
        assertThat(run(0, "dlq discard --channel events --since 1h --dry-run"))
                .contains("wrong", "kept", "would-discard")
                .doesNotContain("clear");
        assertThat(run(0, "dlq discard --channel events --text WRONG"))
                .contains("discarded")
                .doesNotContain("clear");

        assertThat(run(0, "log")).contains("dlq discard", "--channel events --text WRONG", "events: 1 discarded");
        assertThat(JSON.readTree(run(0, "dlq discard --channel events kept -o json"))
                        .findValuesAsText("outcome"))
                .containsExactly("cleared: discarded");
    }

    @Test
    void idThatIsDeadInTwoSubscriptionsNeedsChannel(Stack stack) throws Exception {
        configure(stack, stack.bootstrapServers(), "billing", "mail");
        run(0, "db migrate");
        List.of("operations", "events.dlq", "commands.dlq").forEach(topic -> stack.createTopic(topic, 1));
        String id = UUID.randomUUID().toString();
        Topics topics = new Topics(new Namespace(stack.namespace()));
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (var producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            for (String channel : List.of("billing", "mail")) {
                String topic = stack.createTopic(
                        topics.deadLetters(channel).substring(stack.namespace().length() + 1), 1);
                producer.send(new ProducerRecord<>(topic, Bytes.utf8(id).array(), new byte[1]))
                        .get();
            }
        }

        run(3, "dlq discard " + id);
        run(3, "dlq skip --id " + id);

        assertThat(run(0, "dlq discard --dry-run " + id)).contains("billing", "mail");
        run(0, "dlq discard --channel billing " + id);
        assertThat(run(0, "dlq discard " + id)).contains("mail").doesNotContain("billing");
    }

    @Test
    void keyThatIsDeadForTwoTenantsNeedsTenant(Stack stack) throws Exception {
        configure(stack, stack.bootstrapServers());
        run(0, "db migrate");
        List.of("operations", "events.retry").forEach(topic -> stack.createTopic(topic, 1));
        String topic = stack.createTopic("events.dlq", 1);
        KafkaConfig kafka = new KafkaConfig(stack.bootstrapServers(), Map.of());
        try (var producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            for (String tenant : List.of("north", "south")) {
                var letter =
                        new ProducerRecord<>(topic, Bytes.utf8("of-" + tenant).array(), new byte[1]);
                letter.headers()
                        .add("ce_partitionkey", Bytes.utf8("order-7").array())
                        .add("ce_tenantid", Bytes.utf8(tenant).array());
                producer.send(letter).get();
            }
        }

        run(3, "dlq discard --channel events --key order-7");
        run(3, "dlq skip --channel events --key order-7");

        run(0, "dlq discard --channel events --key order-7 --tenant north");
        assertThat(run(0, "dlq discard --channel events --key order-7"))
                .contains("of-south")
                .doesNotContain("of-north");
    }

    private void configure(Stack stack, String kafka, String... subscriptions) throws IOException {
        ConfigTree tree =
                new ConfigTree(stack.postgres().port(), stack.database(), kafka).set("namespace", stack.namespace());
        Stream.of(subscriptions).forEach(name -> tree.set("subscriptions." + name + ".events", List.of("shop.*")));
        JSON.writeValue(directory.resolve("tailrace.yml").toFile(), tree.root());
    }

    private String run(int exitCode, String line) {
        String arguments = line.replace(' ', '\n') + "\n--config=" + directory.resolve("tailrace.yml");
        CliRunner.CliResult result = CliRunner.tailrace(arguments.split("\n"));
        assertThat(result.exitCode()).as(result.err()).isEqualTo(exitCode);
        return result.out();
    }
}

package io.tailrace.operations.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the replay of dead letters whose payload was omitted. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class PayloadRestorerTest {

    private static final String SCRUBBED = "'{\"tailrace-scrubbed\":\"true\"}'";

    private static final OperatorRequest DRY = new OperatorRequest("dry", "somebody", true);
    private static final OperatorRequest REQUEST = new OperatorRequest("real", "somebody", false);
    private static final int LARGE = 3_000_000;

    private Stack stack;
    private TailraceConfig config;
    private DeadLetterFixture dlq;

    @BeforeEach
    void tables(Stack stack) throws SQLException {
        this.stack = stack;
        config = TableFixture.on(stack).config;
        dlq = new DeadLetterFixture(config);
    }

    @Test
    void oversizedEventIsReplayedOnceAfterLimitsAreRaised() throws Exception {
        insertEvent(1, "payload", "('{ \"n\" :  ' || repeat('7', %d) || '}')::json".formatted(LARGE));
        insertEvent(2, "payload_binary", "'\\x00ff'");
        dlq.addTooLarge(id(1), false);
        dlq.addTooLarge(id(2), false);

        ActionReport refused = deadLetters(config).replay(Topics.EVENTS, DeadLetterFilter.ALL, DRY);
        assertThat(text(refused, 1))
                .startsWith("still-too-large: the record has 3000")
                .contains("topics.max-message-bytes is 1048576: raise that");
        assertThat(text(refused, 2)).isEqualTo("would-replay");

        TailraceConfig raised = withMaxMessageBytes(4 << 20);
        assertThat(text(deadLetters(raised).replay(Topics.EVENTS, DeadLetterFilter.ALL, DRY), 1))
                .as("topic limits are not raised yet")
                .startsWith("still-too-large: ")
                .contains("kafka-configs.sh")
                .contains(config.topicNames().retry(Topics.EVENTS))
                .contains(config.topicNames().deadLetters(Topics.EVENTS));
        ActionReport early = deadLetters(raised).replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);
        assertThat(early.count(Outcome.REPLAYED)).isZero();
        assertThat(early.isDone()).isFalse();
        assertThat(retried()).isEmpty();
        assertThat(deadLetters(config).list(Topics.EVENTS, DeadLetterFilter.ALL))
                .hasSize(2);

        raiseTopicLimits(raised.topics().maxCarriedBytes());
        ActionReport report = deadLetters(raised).replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);
        assertThat(report.count(Outcome.REPLAYED)).isEqualTo(2);
        assertThat(deadLetters(raised)
                        .replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST)
                        .rows())
                .as("a second replay finds nothing")
                .isEmpty();
        assertThat(retried())
                .hasSize(2)
                .allSatisfy(record -> assertThat(TopicReader.headers(record))
                        .containsEntry("tailrace-payload", "inline")
                        .containsEntry("tailrace-kind", "replay")
                        .containsEntry("tailrace-reason", "too-large")
                        .containsEntry("tailrace-seq", "1:0")
                        .containsEntry("colour", "blue")
                        .doesNotContainKey("tailrace-stage"));
        ConsumerRecord<byte[], byte[]> json = retried().stream()
                .filter(record -> id(1).equals(TopicReader.header(record, "ce_id")))
                .findFirst()
                .orElseThrow();
        assertThat(TopicReader.text(json.value())).isEqualTo("{ \"n\" :  " + "7".repeat(LARGE) + "}");
        assertThat(retried()).anyMatch(record -> record.value() != null && record.value().length == 2);
    }

    @Test
    void keepsDeadLetterAndReportsWhyPayloadIsUnavailable() throws Exception {
        insertEvent(2, "payload", "'1'");
        insertEvent(2, "payload", "'2'");
        insertEvent(3, "payload", "'3'");
        dlq.addTooLarge(id(1), false);
        dlq.addTooLarge(id(2), false);
        dlq.addTooLarge(id(3), true);
        ActionReport report = deadLetters(config).replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);
        assertThat(text(report, 1)).startsWith("payload-omitted: no outbox row matches");
        assertThat(text(report, 2)).startsWith("payload-omitted: 2 rows of the outbox have this id");
        assertThat(text(report, 3)).startsWith("payload-omitted: the name and headers were too large");
        assertThat(retried()).isEmpty();
        assertThat(deadLetters(config).list(Topics.EVENTS, DeadLetterFilter.ALL))
                .hasSize(3);
    }

    @Test
    void rechecksPayloadSizeWhenRowGrowsAfterLookup() throws Exception {
        insertEvent(1, "payload", "'1'");
        dlq.addTooLarge(id(1), false);
        List<DeadLetter> letters = deadLetters(config).list(Topics.EVENTS, DeadLetterFilter.ALL);
        DeadLetter letter = letters.get(0);
        PayloadRestorer restorer = new PayloadRestorer(config);
        restorer.lookUp(letters);
        assertThat(restorer.restore(letter)).isPresent();
        // The column accepts this JSON, but PostgreSQL's JSON functions reject it.
        stack.execute("UPDATE tailrace.outbox SET headers = '{\"token\": \"t-0818\\u0000\"}'");
        assertThat(restorer.restore(letter)).isPresent();
        stack.execute("UPDATE tailrace.outbox SET payload = to_json(repeat('x', %d))".formatted(LARGE));
        assertThat(restorer.restore(letter)).isEmpty();
        restorer.lookUp(letters);
        assertThat(restorer.replayBytes(letter)).isGreaterThan(LARGE);
    }

    @Test
    void databaseOutageAffectsOnlyOmittedPayloads() {
        dlq.addTooLarge(id(1), false);
        dlq.addEvents(2, 1);
        SourceConfig source = config.source();
        TailraceConfig unreachable = with(
                new SourceConfig(
                        source.host(),
                        1,
                        source.database(),
                        source.user(),
                        source.password(),
                        "disable",
                        source.tables()),
                config.topics());
        ActionReport report = deadLetters(unreachable).replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);
        assertThat(text(report, 1)).startsWith("payload-omitted: reading \"tailrace\".\"outbox\" in ");
        assertThat(report.count(Outcome.REPLAYED)).isEqualTo(2);
    }

    @Test
    void restoresSecretsExactlyFromOutboxOrRawTopic() throws Exception {
        String json = "{ \"card\" :  \"4711\",\"n\":1e2 }";
        stack.execute(
                "INSERT INTO tailrace.outbox (id, event_name, ordering_key, payload, headers) VALUES ('%s', 'sales.order-placed', 'k', '%s', '%s')"
                        .formatted(id(1), json, "{\"token\":\"t-0815\"}"));
        dlq.addRedacted(id(1), "omitted", 0, 0);
        // Emitted as a WAL message, or purged: only the raw topic has this event.
        dlq.writeRaw(id(2), json, "t-0816");
        dlq.addRedacted(id(2), "omitted", 0, 0);
        // This event has a secret header and no payload.
        stack.execute(
                "INSERT INTO tailrace.outbox (id, event_name, ordering_key, headers) VALUES ('%s', 'sales.order-placed', 'k', '%s')"
                        .formatted(id(3), "{\"token\":\"t-0817\"}"));
        dlq.addRedacted(id(3), "null", 0, 0);
        dlq.addRedacted(id(4), "omitted", 0, 77);

        ActionReport report = deadLetters(config).replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);

        assertThat(text(report, 1)).isEqualTo("replayed");
        assertThat(text(report, 2)).isEqualTo("replayed");
        assertThat(text(report, 3)).isEqualTo("replayed");
        assertThat(text(report, 4)).startsWith("payload-omitted: no outbox row matches");
        assertThat(retried())
                .extracting(
                        record -> TopicReader.header(record, "ce_id"),
                        record -> record.value() == null ? "none" : TopicReader.text(record.value()),
                        record -> TopicReader.header(record, "token"),
                        record -> TopicReader.header(record, "tailrace-payload"))
                .containsExactlyInAnyOrder(
                        tuple(id(1), json, "t-0815", "inline"),
                        tuple(id(2), json, "t-0816", "inline"),
                        tuple(id(3), "none", "t-0817", "null"));
    }

    /** An event that is sent again from the raw topic can die after its row was scrubbed. */
    @Test
    void eventWithANullSecretIsReplayedFromTheOutboxUnlessItWasScrubbed() throws Exception {
        insertEvent(1, "payload", "'{\"card\": null}'");
        insertEvent(2, "payload, headers", "'{\"card\": null}', " + SCRUBBED);
        dlq.addRedacted(id(1), "omitted", 0, 0);
        dlq.addRedacted(id(2), "omitted", 0, 1);
        RedactConfig secrets = new RedactConfig(Map.of("*", List.of("card")), Map.of(), RedactConfig.Scrub.ON_DONE);

        ActionReport report = deadLetters(config.with(secrets)).replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);

        assertThat(text(report, 1)).isEqualTo("replayed");
        assertThat(text(report, 2)).startsWith("payload-omitted");
    }

    @Test
    void ignoresRowWithDifferentNameKeyOrTenant() throws Exception {
        String insert = "INSERT INTO tailrace.outbox (id, event_name, ordering_key, tenant_id, payload)"
                + " VALUES ('%s', '%s', '%s', %s, '{\"card\": \"4711\"}')";
        stack.execute(insert.formatted(id(1), "sales.order-paid", "k", "NULL"));
        stack.execute(insert.formatted(id(2), "sales.order-placed", "other", "NULL"));
        stack.execute(insert.formatted(id(3), "sales.order-placed", "k", "'acme'"));
        for (int n = 1; n <= 3; n++) {
            dlq.addTooLarge(id(n), false);
        }

        ActionReport report = deadLetters(config).replay(Topics.EVENTS, DeadLetterFilter.ALL, REQUEST);

        assertThat(report.rows())
                .hasSize(3)
                .allSatisfy(row -> assertThat(row.text()).startsWith("payload-omitted: no outbox row matches"));
        assertThat(retried()).isEmpty();
    }

    @Test
    void subscriptionGetsAGonePayloadFromTheOutboxIfItIsWholeAndFits(@TempDir Path contracts) throws Exception {
        Files.writeString(contracts.resolve("sales.order-placed.v1.schema.json"), """
                {"properties": {"n": {"type": "integer"}, "card": {"x-secret": true}}}""");
        TailraceConfig subscribed = withBilling(contracts);
        DeadLetterFixture billing = new DeadLetterFixture(subscribed);
        List<String> payloads = List.of(
                "{\"n\": 1, \"card\": \"4711\"}",
                "{\"n\": 2, \"card\": null}",
                "{\"n\": \"three\"}",
                "{\"n\": 4, \"card\": null}",
                "{\"n\": 5}",
                "{\"n\": 6, \"card\": null}");
        for (int n = 1; n <= payloads.size(); n++) {
            insertEvent(n, "payload", "'" + payloads.get(n - 1) + "'");
            ProducerRecord<byte[], byte[]> letter = billing.record("billing", id(n), "k", n, "omitted", "");
            Headers headers = KafkaHeaders.fromKafka(letter.headers())
                    .with(HeaderName.REASON, n == 5 ? "retries-exhausted" : "row-gone");
            billing.write(List.of(new ProducerRecord<>(
                    letter.topic(), null, letter.key(), letter.value(), KafkaHeaders.toKafka(headers))));
        }
        stack.execute("UPDATE tailrace.outbox SET headers = %s WHERE id = '%s'".formatted(SCRUBBED, id(4)));
        // An earlier release left no mark. It can have scrubbed an event before its rerun, but not before its first
        // run.
        stack.execute("INSERT INTO tailrace.unmarked_scrubs VALUES ('infinity')", """
                INSERT INTO tailrace.delivery (subscription, event_id, status, rerun)
                VALUES ('billing', '%s', 'DEAD', NULL), ('billing', '%s', 'DEAD', 1)""".formatted(id(2), id(6)));

        ActionReport report = deadLetters(subscribed).replay("billing", DeadLetterFilter.ALL, REQUEST);

        assertThat(text(report, 3)).startsWith("payload-omitted: the outbox row violates its contract");
        assertThat(text(report, 4)).startsWith("payload-omitted: the outbox row may have lost its secrets");
        assertThat(text(report, 6)).startsWith("payload-omitted: the outbox row may have lost its secrets");
        assertThat(stack.reader().read(config.topicNames().retry("billing")))
                .extracting(
                        record -> TopicReader.header(record, "ce_id"),
                        record -> record.value() == null ? "none" : TopicReader.text(record.value()),
                        record -> TopicReader.header(record, "tailrace-payload"))
                .containsExactlyInAnyOrder(
                        tuple(id(1), payloads.get(0), "inline"),
                        tuple(id(2), payloads.get(1), "inline"),
                        tuple(id(5), "none", "omitted"));
    }

    private TailraceConfig withBilling(Path contracts) {
        Map<String, Object> tree = new HashMap<>(DeadLetterFixture.tree(
                stack.namespace(),
                stack.bootstrapServers(),
                config.source().host(),
                config.source().port(),
                stack.database(),
                config.topics().partitions()));
        tree.put("contracts", Map.of("directory", contracts.toString()));
        tree.put("subscriptions", Map.of("billing", Map.of("events", List.of("sales.*"))));
        return ConfigReader.readOrThrow(tree);
    }

    private void insertEvent(int n, String column, String payload) throws SQLException {
        stack.execute(
                "INSERT INTO tailrace.outbox (id, event_name, ordering_key, %s) VALUES ('%s', 'sales.order-placed', 'k', %s)"
                        .formatted(column, id(n), payload));
    }

    private TailraceConfig withMaxMessageBytes(int maxMessageBytes) {
        TopicsConfig topics = config.topics();
        return with(
                config.source(),
                new TopicsConfig(
                        topics.partitions(),
                        topics.replication(),
                        topics.minInsyncReplicas(),
                        topics.autoCreate(),
                        maxMessageBytes,
                        topics.rawRetention(),
                        true));
    }

    private TailraceConfig with(SourceConfig source, TopicsConfig topics) {
        return config.of(source).with(topics);
    }

    private void raiseTopicLimits(int bytes) throws Exception {
        ConfigEntry entry = new ConfigEntry("max.message.bytes", Integer.toString(bytes));
        try (Admin admin = stack.admin()) {
            admin.incrementalAlterConfigs(Map.of(
                            topic(config.topicNames().retry(Topics.EVENTS)),
                            List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET)),
                            topic(config.topicNames().deadLetters(Topics.EVENTS)),
                            List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
        }
    }

    private static ConfigResource topic(String name) {
        return new ConfigResource(ConfigResource.Type.TOPIC, name);
    }

    private static DeadLetterAdmin deadLetters(TailraceConfig config) {
        return new DeadLetterAdmin(config);
    }

    private List<ConsumerRecord<byte[], byte[]>> retried() {
        return stack.reader().read(config.topicNames().retry(Topics.EVENTS));
    }

    private static String text(ActionReport report, int n) {
        return report.rows().stream()
                .filter(row -> row.letter().rowId().equals(id(n)))
                .map(Replay.LetterResult::text)
                .findFirst()
                .orElse("not reported");
    }

    private static String id(int n) {
        return "0190b7a0-0000-7000-8000-00000000000" + n;
    }
}

package io.tailrace.operations.upkeep;

import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests which overdue rows are dispatched again. The test itself advances the slot and commits the offsets. */
@RealParts
class LostRowReconcilerTest {

    private static final Duration NEVER = Duration.ofHours(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Rhythm SCHEDULE =
            new Rhythm(Duration.ZERO, Duration.ofMillis(500), Duration.ofMinutes(15), NEVER, NEVER);

    /** Matches a {@code wake} control message in the WAL. */
    private static final Pattern WAKE =
            Pattern.compile("\"act\" : \"wake\", \"id\" : \"[0-9a-f-]{34}([0-9a-f]{2})\".*?\"turn\" : (\\d+)");

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @Test
    void reportsLagAndDispatchesLostCommandsOnceConsumersCatchUp(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        new DeadLetterFixture(tables.config);
        Topics topics = tables.config.topicNames();
        stack.execute("SELECT pg_create_logical_replication_slot('watch_" + stack.namespace() + "', 'pgoutput')");
        tables.insertCommand(0x11, "PENDING", null, "now() - interval '20 minutes'");
        tables.insertCommand(0x12, "PENDING", null, "'-infinity'");
        tables.updateCommand(0x12, "turn = 3, place = 7, not_before = now() - interval '16 minutes'");
        tables.setPlace(0x12, "lost", 7);
        // A row behind a lost head is dispatched too.
        tables.insertCommand(0x14, "PENDING", null, "now() - interval '1 hour'");
        tables.setPlace(0x14, "lost", 8);
        tables.insertCommand(0x13, "DEAD", null, "now() - interval '1 hour'");
        tables.updateCommand(0x13, "turn = 5, place = 8, failed_at = now() - interval '16 minutes'");
        // Not dispatched: recently due, in backoff, running, confirmed dead, paused, leased.
        tables.insertCommand(0x21, "PENDING", null, "now() - interval '14 minutes'");
        tables.insertCommand(0x22, "PENDING", null, "now() - interval '1 hour'");
        tables.updateCommand(0x22, "not_before = now() + interval '1 hour'");
        tables.insertCommand(0x23, "PENDING", null, "now() - interval '1 hour'");
        tables.insertCommand(0x24, "DEAD", null, "now() - interval '1 hour'");
        tables.updateCommand(0x24, "announced_at = now(), failed_at = now() - interval '1 hour'");
        tables.insertCommand(0x25, "PENDING", null, "now() - interval '1 hour'");
        tables.updateCommand(0x25, "hold = 'mail'");
        stack.execute("INSERT INTO tailrace.pause (name) VALUES ('mail')");
        tables.insertCommand(0x26, "PENDING", null, "now() - interval '1 hour'");
        tables.updateCommand(0x26, "claimed_until = now() + interval '1 hour'");
        // Not dispatched either: two rows behind each head that is not overdue.
        for (int head : List.of(0x21, 0x22, 0x25, 0x26)) {
            tables.setPlace(head, "k" + head, 10);
            for (int place = 11; place <= 12; place++) {
                int follower = head + 0x10 * (place - 10);
                tables.insertCommand(follower, "PENDING", null, "now() - interval '1 hour'");
                tables.setPlace(follower, "k" + head, place);
            }
        }

        initOffsets(stack, tables);
        write(tables, topics.rawCommands(), Duration.ofMinutes(20));
        try (Connection worker = stack.connect();
                Upkeep upkeep = new Upkeep(tables.config, SCHEDULE, registry, Clock.systemUTC())) {
            worker.setAutoCommit(false);
            worker.createStatement()
                    .execute("SELECT FROM tailrace.internal_command WHERE id = '" + id(0x23) + "' FOR UPDATE");
            upkeep.start();
            tables.advanceSlot();
            await().atMost(TIMEOUT).until(() -> {
                tables.advanceSlot();
                return gauge("lagging") == 1;
            });
            assertThat(gauge("overdue.rows")).isEqualTo(5);
            assertThat(gauge("oldest.overdue.age")).isBetween(3_500.0, 3_900.0);
            assertThat(wakes(stack, tables)).as("the router is lagging").isEmpty();

            // The router catches up. Later records and transaction markers, even deleted ones, are not lag.
            tables.truncateTopic(topics.rawCommands());
            commitOffsets(stack, tables, 1);
            write(tables, topics.rawCommands(), Duration.ZERO);
            await().atMost(TIMEOUT).until(() -> {
                tables.advanceSlot();
                return wakes(stack, tables).size() >= 4;
            });
            assertThat(wakes(stack, tables).subList(0, 4))
                    .containsExactlyInAnyOrder("11 at 0", "12 at 3", "13 at 5", "14 at 1");
            assertThat(gauge("lagging")).isZero();
        }
        assertThat(counter("dispatched.rows")).isGreaterThanOrEqualTo(3);
        assertThat(counter("dispatched.rows") % 3).isZero();
        assertThat(counter("requested.dead.letters")).isGreaterThanOrEqualTo(1);
        assertThat(tables.column(0x12, "concat(status, turn, attempts, place)")).isEqualTo("PENDING307");
    }

    /** A handler may run for a day. The offset metadata identifies its row, so other keys are still checked. */
    @Test
    void dispatchesOnlyRowsThatAreNotInFlight(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        new DeadLetterFixture(tables.config);
        String due = tables.config.topicNames().commands();
        stack.execute("SELECT pg_create_logical_replication_slot('watch_" + stack.namespace() + "', 'pgoutput')");
        for (int n = 0x31; n <= 0x34; n++) {
            tables.insertCommand(n, "PENDING", null, "now() - interval '1 hour'");
        }
        tables.updateCommand(0x32, "ordering_key = 'busy'");
        tables.updateCommand(0x33, "ordering_key = 'other'");
        commitOffsets(stack, tables, 0);
        // The first and third records are in flight; the second is finished.
        write(tables, due, Duration.ofMinutes(20), row(0x30, "busy"), row(0x33, "other"), row(0x34, null));
        try (Upkeep upkeep = new Upkeep(tables.config, SCHEDULE, registry, Clock.systemUTC());
                TableFixture.SlotAdvancer engine = tables.startAdvancer()) {
            upkeep.start();
            await().atMost(TIMEOUT).until(() -> gauge("lagging") == 1);
            assertThat(gauge("overdue.rows")).isEqualTo(4);
            assertThat(wakes(stack, tables)).isEmpty();

            commitMetadata(stack, tables, new OffsetMetadata(true, 0, 4, List.of(0L, 2L)));
            await().atMost(TIMEOUT).until(() -> wakes(stack, tables).size() >= 4);
            assertThat(wakes(stack, tables).stream().distinct()).containsExactlyInAnyOrder("31 at 0", "33 at 0");
            assertThat(gauge("overdue.rows")).isEqualTo(2);
            assertThat(gauge("lagging")).isZero();

            // Lag is reported if only in-flight rows remain, or if records did not fit into the metadata.
            tables.updateCommand(0x31, "status = 'COMPLETED'");
            tables.updateCommand(0x33, "status = 'COMPLETED'");
            await().atMost(TIMEOUT).until(() -> gauge("lagging") == 1);
            assertThat(gauge("overdue.rows")).isEqualTo(2);
            commitMetadata(stack, tables, new OffsetMetadata(true, 0, 1, List.of(0L)));
            tables.updateCommand(0x31, "status = 'PENDING'");
            await().atMost(TIMEOUT).until(() -> gauge("overdue.rows") == 3);
            assertThat(gauge("lagging")).isEqualTo(1);
        }
    }

    @Test
    void redeliversLostEventsAndLeavesThoseThatItCannotFind(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        TailraceConfig config = tables.config
                .subscribing(List.of(new SubscriptionConfig("billing", List.of("a.*"))))
                .with(new RedactConfig(Map.of("a.secret", List.of("card")), Map.of(), RedactConfig.Scrub.ON_DONE));
        DeadLetterFixture topics = new DeadLetterFixture(config);
        Topics names = config.topicNames();
        topics.writeRaw(id(0x11), "{\"n\":1}", "blue");
        tables.insertInbox("billing", 0x11, "k", 7, "now() - interval '20 minutes'", 0);
        // This row is behind the lost head, and its raw offset holds a different event.
        tables.insertInbox("billing", 0x12, "k", 8, "NULL", 0);
        tables.insertInbox("billing", 0x13, "gone", 9, "now() - interval '20 minutes'", 1_000);
        // This event is only in the outbox.
        tables.insertInbox("billing", 0x15, "kept", 11, "now() - interval '20 minutes'", 1_000);
        stack.execute(
                "INSERT INTO tailrace.outbox (id, event_name, event_version, ordering_key, payload, headers, tenant_id) VALUES ('"
                        + id(0x15) + "', 'a.thing', 2, 'kept', '{ \"n\":5 }', '{\"colour\":\"red\"}', 'tenant-1')");
        tables.insertInbox("billing", 0x16, "secret", 12, "now() - interval '20 minutes'", 1_000);
        tables.updateInbox(0x16, "event_name = 'a.secret'");
        String insert = "INSERT INTO tailrace.outbox (id, event_name, ordering_key) VALUES ('%s', '%s', '%s')";
        stack.execute(insert.formatted(id(0x16), "a.secret", "secret"));
        // Other events with the same ids.
        stack.execute(
                insert.formatted(id(0x12), "a.other", "k"),
                insert.formatted(id(0x13), "a.thing", "other"),
                insert.formatted(id(0x15), "a.other", "kept"));
        tables.insertInbox("billing", 0x14, "dead", 10, "NULL", 1_000);
        tables.updateInbox(0x14, "status = 'DEAD', reason = 'rejected', failed_at = now() - interval '20 minutes'");
        // Its dead letter has the last copy of this event.
        tables.insertInbox("billing", 0x17, "copy", 15, "NULL", 1_000);
        tables.updateInbox(0x17, "status = 'DEAD', reason = 'rejected', failed_at = now() - interval '20 minutes'");
        topics.add("billing", id(0x17), "copy", "inline", "{}");
        // Not dispatched: recently due, blocked, in backoff, paused, confirmed dead, another subscription.
        tables.insertInbox("billing", 0x21, "soon", 11, "now() - interval '14 minutes'", 0);
        tables.insertInbox("billing", 0x22, "soon", 12, "NULL", 0);
        tables.insertInbox("billing", 0x23, "waits", 13, "now() + interval '1 hour'", 0);
        tables.insertInbox("billing", 0x24, "held", 14, "now() - interval '1 hour'", 0);
        tables.updateInbox(0x24, "hold = 'billing'");
        tables.insertDeadInbox("billing", 0x25, "1 hour");
        tables.insertInbox("elsewhere", 0x26, "k", 7, "now() - interval '1 hour'", 0);

        commitInboxOffsets(stack, config, 0);
        write(tables, names.retry("billing"), Duration.ofMinutes(20));
        try (Upkeep upkeep = new Upkeep(config, SCHEDULE, registry, Clock.systemUTC())) {
            upkeep.start();
            await().atMost(TIMEOUT).until(() -> gauge("lagging") == 1);
            assertThat(gauge("overdue.rows")).isEqualTo(7);
            assertThat(stack.reader().read(names.redelivery("billing"))).isEmpty();

            commitInboxOffsets(stack, config, 1);
            await().atMost(TIMEOUT).until(() -> counter("dispatched.rows") > 0);
            assertThat(gauge("overdue.rows")).isEqualTo(7);
            assertThat(gauge("lagging")).isZero();
        }
        List<ConsumerRecord<byte[], byte[]>> sent = stack.reader().read(names.redelivery("billing"));
        assertThat(sent.stream().map(LostRowReconcilerTest::describe).distinct())
                .containsExactlyInAnyOrder(
                        id(0x11) + " redelivery 1:7 at 2 as 1:7 of k: {\"n\":1}",
                        id(0x14) + " redelivery 1:10 at 2 as 1:10 of dead: null",
                        id(0x15) + " redelivery 1:11 at 2 as 1:11 of kept: { \"n\":5 }");
        assertThat(sent.stream().filter(record -> describe(record).startsWith(id(0x15))))
                .allSatisfy(record -> assertThat(TopicReader.headers(record))
                        .containsEntry("ce_type", "a.thing")
                        .containsEntry("ce_eventversion", "2")
                        .containsEntry("ce_tenantid", "tenant-1")
                        .containsEntry("content-type", "application/json")
                        .containsEntry("colour", "red"));
        assertThat(sent.stream().filter(record -> describe(record).startsWith(id(0x11))))
                .allSatisfy(record -> {
                    assertThat(TopicReader.headers(record))
                            .containsEntry("token", "blue")
                            .containsEntry("colour", "blue");
                    assertThat(record.partition())
                            .isEqualTo(BuiltInPartitioner.partitionForKey("k".getBytes(StandardCharsets.UTF_8), 4));
                });

        assertThat(tables.inboxColumn(0x11, "concat(status, turn, attempts)"))
                .as("the row is only read")
                .isEqualTo("PENDING20");
    }

    private static String describe(ConsumerRecord<byte[], byte[]> record) {
        return "%s %s %s at %s as %s of %s: %s"
                .formatted(
                        TopicReader.header(record, "ce_id"),
                        TopicReader.header(record, "tailrace-kind"),
                        TopicReader.header(record, "tailrace-place"),
                        TopicReader.header(record, "tailrace-turn"),
                        TopicReader.header(record, "tailrace-seq"),
                        TopicReader.header(record, "ce_partitionkey"),
                        TopicReader.text(record.value()));
    }

    /** Commits the offset for router and executor on all partitions of the subscription. */
    static void commitInboxOffsets(Stack stack, TailraceConfig config, long offset) throws Exception {
        Topics topics = config.topicNames();
        try (Admin admin = stack.admin()) {
            commit(admin, config.namespace().routerApplicationId(), offset, topics.retry("billing"));
            commit(
                    admin,
                    config.namespace().executorGroup("billing", config.source().name()),
                    offset,
                    topics.redelivery("billing"));
        }
    }

    private static void initOffsets(Stack stack, TableFixture tables) throws Exception {
        commitOffsets(stack, tables, 0);
    }

    /** Commits the offset for router and executor on all command partitions. */
    private static void commitOffsets(Stack stack, TableFixture tables, long offset) throws Exception {
        Topics topics = tables.config.topicNames();
        try (Admin admin = stack.admin()) {
            commit(
                    admin,
                    tables.config.namespace().routerApplicationId(),
                    offset,
                    topics.rawCommands(),
                    topics.retry(Topics.COMMANDS));
            commit(
                    admin,
                    tables.config
                            .namespace()
                            .executorGroup(
                                    Topics.COMMANDS, tables.config.source().name()),
                    offset,
                    topics.commands(),
                    topics.redelivery(Topics.COMMANDS));
        }
    }

    /** Commits the executor's offset and metadata on partition 0 of the command topic. */
    private static void commitMetadata(Stack stack, TableFixture tables, OffsetMetadata metadata) throws Exception {
        try (Admin admin = stack.admin()) {
            admin.alterConsumerGroupOffsets(
                            tables.config
                                    .namespace()
                                    .executorGroup(
                                            Topics.COMMANDS,
                                            tables.config.source().name()),
                            Map.of(
                                    new TopicPartition(
                                            tables.config.topicNames().commands(), 0),
                                    new OffsetAndMetadata(
                                            metadata.offset(), metadata.encode(OffsetMetadata.MAX_CHARS))))
                    .all()
                    .get();
        }
    }

    private static Headers row(int n, @Nullable String key) {
        return Headers.builder()
                .put(HeaderName.CE_ID, id(n))
                .putIfPresent(HeaderName.CE_PARTITIONKEY, key)
                .build();
    }

    private static void commit(Admin admin, String group, long offset, String... topics) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (String topic : topics) {
            for (int partition = 0; partition < 4; partition++) {
                offsets.put(new TopicPartition(topic, partition), new OffsetAndMetadata(offset));
            }
        }
        admin.alterConsumerGroupOffsets(group, offsets).all().get();
    }

    /** Writes to partition 0 in a transaction, so that a commit marker takes an offset too. */
    private static void write(TableFixture tables, String topic, Duration ago) {
        write(tables, topic, ago, Headers.empty());
    }

    private static void write(TableFixture tables, String topic, Duration ago, Headers... records) {
        Map<String, Object> settings = ClientSettings.producer(tables.config.kafka());
        settings.put("transactional.id", tables.config.namespace().value() + ".test");
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            long then = System.currentTimeMillis() - ago.toMillis();
            for (Headers headers : records) {
                var _ = producer.send(
                        new ProducerRecord<>(topic, 0, then, new byte[1], new byte[1], KafkaHeaders.toKafka(headers)));
            }
            producer.commitTransaction();
        }
    }

    /** Returns the id suffix and revision of each {@code wake} message, in WAL order. */
    static List<String> wakes(Stack stack, TableFixture tables) throws SQLException {
        List<String> wakes = new ArrayList<>();
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement();
                ResultSet changes = statement.executeQuery(
                        "SELECT data FROM pg_logical_slot_peek_binary_changes('watch_%s', NULL, NULL, 'proto_version', '1', 'publication_names', '%s', 'messages', 'true')"
                                .formatted(stack.namespace(), tables.config.publication()))) {
            while (changes.next()) {
                Matcher wake = WAKE.matcher(new String(changes.getBytes(1), StandardCharsets.ISO_8859_1));
                if (wake.find()) {
                    wakes.add(wake.group(1) + " at " + wake.group(2));
                }
            }
        }
        return wakes;
    }

    private double gauge(String name) {
        return registry.get("tailrace.upkeep." + name).gauge().value();
    }

    private int counter(String name) {
        return (int) registry.get("tailrace.upkeep." + name).counter().count();
    }
}

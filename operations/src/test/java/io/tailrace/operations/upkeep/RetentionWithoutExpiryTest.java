package io.tailrace.operations.upkeep;

import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicRisks;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.WorkThrottle;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the default {@code retention.dead: 0s}, which keeps dead letters forever. */
@RealParts
class RetentionWithoutExpiryTest {

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    @Test
    void purgesFinishedInboxRowsAndKeepsThoseOfDeadLetters(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        TailraceConfig config = tables.config
                .subscribing(List.of(new SubscriptionConfig("billing", List.of("a.thing"))))
                .with(new RetentionConfig(Duration.ofDays(7), Duration.ZERO, Duration.ofHours(1)));
        tables.insertCompletedInbox(1, "31 days");
        tables.insertCompletedInbox(2, "29 days");
        tables.insertDeadInbox("billing", 3, "400 days");
        // This subscription has no running executor, so upkeep does not read its dead letters.
        tables.insertDeadInbox("absent", 7, "400 days");
        // A recovery could publish this event again, so the subscription that has handled it must remember that.
        tables.insertEvent(7, "400 days");
        tables.insertCompletedInbox(7, "400 days");
        tables.insertEvent(8, "8 days");
        // Of two cancelled events, the later one is still in the router, behind a pending one.
        String set =
                "UPDATE tailrace.delivery SET status = '%s', source = 's', ordering_key = 'j', place = %d WHERE event_id = '%s'";
        for (int n = 4; n <= 6; n++) {
            tables.insertCompletedInbox(n, "31 days");
            stack.execute(set.formatted(n == 5 ? "PENDING" : "CANCELLED", n, id(n)));
        }
        new DeadLetterFixture(config).addAged("billing", id(3), "k", Duration.ofDays(400));
        UpkeepMetrics metrics = new UpkeepMetrics(registry, "shop", config.channels(), () -> true);

        try (TableFixture.SlotAdvancer engine = tables.startAdvancer();
                Connection connection = stack.connect()) {
            runPass(config, metrics, connection);
            StorageWatch storage = new StorageWatch(config.source().tables(), metrics);
            storage.measureTables(connection);
            stack.createTopic("subscription-stream", 5, Map.of("cleanup.policy", "compact", "retention.ms", "-1"));
            storage.checkTopics(config);
        }

        assertThat(tables.rows()).containsExactly(2, 3, 5, 6, 7);
        assertThat(tables.query("SELECT count(*) FROM tailrace.outbox o JOIN tailrace.delivery d ON d.event_id = o.id"))
                .isEqualTo("2");
        assertThat(TopicRisks.stored(config))
                .singleElement()
                .asString()
                .contains("subscription-stream", "cleanup.policy");
        assertThat(registry.get("tailrace.upkeep.purge.blocked").gauge().value())
                .isZero();
        assertThat(registry.get("tailrace.upkeep.unsafe.topic.settings").gauge().value())
                .isOne();
        assertThat(registry.get("tailrace.upkeep.table.size").gauges())
                .hasSize(3)
                .allMatch(size -> size.value() > 0);
        assertThat(tables.inboxColumn(3, "status")).isEqualTo("DEAD");
        assertThat(new DeadLetterAdmin(config).list("billing", DeadLetterFilter.ALL))
                .extracting(DeadLetter::rowId)
                .containsExactly(id(3));
    }

    @Test
    @Tag("long")
    void keepsDeadInboxRowWhoseLetterWasDeletedWithItsTopic(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        TailraceConfig config = tables.config
                .subscribing(List.of(new SubscriptionConfig("billing", List.of("a.thing"))))
                .with(new RetentionConfig(Duration.ofDays(7), Duration.ZERO, Duration.ofHours(1)));
        tables.insertDeadInbox("billing", 3, "400 days");
        new DeadLetterFixture(config).addAged("billing", id(3), "k", Duration.ofDays(400));
        TopicSpec letters = new TopicCatalog(config.topicNames(), config.topics()).deadLetters("billing");
        List<String> topic = List.of(letters.name());
        try (Admin admin = stack.admin()) {
            new TopicLosses(config).observe(admin, topic);
            AdminCalls.await(admin.deleteTopics(topic).all());
            await().atMost(Duration.ofMinutes(1)).until(() -> !stack.topics().contains(letters.name()));
            new TopicProvisioner(admin, stack.bootstrapServers(), true).ensure(List.of(letters));
            // As if an executor had created it, and no router had noticed yet.
        }
        UpkeepMetrics metrics = new UpkeepMetrics(registry, "shop", config.channels(), () -> true);

        try (TableFixture.SlotAdvancer ignored = tables.startAdvancer();
                Connection connection = stack.connect()) {
            runPass(config, metrics, connection);
        }

        assertThat(tables.rows()).containsExactly(3);
        assertThat(registry.get("tailrace.upkeep.purge.blocked").gauge().value())
                .isOne();
    }

    /** Each of these turns has time for one statement. */
    @Test
    void passInTurnsContinuesWhereItWasAndKeepsRowsThatHaveDiedMeanwhile(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        TailraceConfig config =
                tables.config.with(new RetentionConfig(Duration.ofDays(7), Duration.ZERO, Duration.ofHours(1)));
        DeadLetterFixture letters = new DeadLetterFixture(config);
        tables.insertCommand(11, "COMPLETED", "8 days", "now() - interval '8 days'");
        stack.execute("INSERT INTO tailrace.outbox (event_name, occurred_at)"
                + " SELECT 'a.many', now() - interval '8 days' FROM generate_series(1, 1500)");
        tables.insertEvent(1, "8 days");
        // A DELETE would leave pages, whose scan takes a turn unless autovacuum has removed them first.
        stack.execute("TRUNCATE tailrace.dated_event");
        UpkeepMetrics metrics = new UpkeepMetrics(registry, "shop", config.channels(), () -> true);
        WorkThrottle pace = new WorkThrottle(Duration.ofSeconds(1));
        RetentionJob job =
                new RetentionJob(config, metrics, InstantSource.system(), new TableScanner(new StopSignal(), pace));
        List<String> eventsLeft = new ArrayList<>();

        try (TableFixture.SlotAdvancer engine = tables.startAdvancer();
                Connection connection = stack.connect()) {
            while (!job.runTurn(connection, Duration.ZERO) && eventsLeft.size() < 5) {
                eventsLeft.add(tables.query("SELECT count(*) FROM tailrace.outbox"));
                assertThat(tables.query("SELECT count(*) FROM pg_locks l JOIN pg_database d ON d.oid = l.database"
                                + " WHERE l.locktype = 'advisory' AND d.datname = current_database()"))
                        .as("an operator can purge between the turns")
                        .isEqualTo("0");
                if (eventsLeft.size() == 2) {
                    letters.add(Topics.EVENTS, id(1), "k", "omitted", "");
                }
            }
        }

        assertThat(eventsLeft).containsExactly("1501", "501");
        assertThat(tables.rows()).containsExactly(1);
        assertThat(pace.paused()).isPositive();
        assertThat(job.isComplete()).isTrue();
        assertThat(registry.get("tailrace.upkeep.purged.rows")
                        .tag("table", "outbox")
                        .counter()
                        .count())
                .isEqualTo(1500);
    }

    /** The router has no offsets, and each of these turns has time for one poll. */
    @Test
    void passReadsALongBacklogInTurnsAndKeepsTheOldEventAtItsEnd(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        TailraceConfig config =
                tables.config.with(new RetentionConfig(Duration.ofDays(7), Duration.ZERO, Duration.ofHours(1)));
        var _ = new DeadLetterFixture(config); // Creates the topics.
        tables.insertEvent(1, "8 days");
        tables.insertEvent(2, "8 days");
        try (var producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
            for (int n = 2_000; n >= 2; n--) {
                Instant committed = Instant.now().minus(Duration.ofDays(n == 2 ? 8 : 0));
                var record =
                        new ProducerRecord<byte[], byte[]>(config.topicNames().rawEvents(), 0, null, null);
                record.headers()
                        .add(HeaderName.CE_ID.key(), Bytes.utf8(id(n)).array())
                        .add(
                                HeaderName.CE_TIME.key(),
                                Bytes.utf8(committed.toString()).array());
                var sent = producer.send(record);
                if (n == 2) {
                    sent.get();
                }
            }
        }
        UpkeepMetrics metrics = new UpkeepMetrics(registry, "shop", config.channels(), () -> true);
        RetentionJob job =
                new RetentionJob(config, metrics, InstantSource.system(), new TableScanner(new StopSignal()));

        try (TableFixture.SlotAdvancer ignored = tables.startAdvancer();
                Connection connection = stack.connect()) {
            await().atMost(Duration.ofMinutes(2)).until(() -> job.runTurn(connection, Duration.ZERO));
        }

        assertThat(tables.rows()).containsExactly(2);
        assertThat(job.isComplete()).isTrue();
    }

    @Test
    void passKeepsItsPlaceWhileTheEngineIsBehind(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        TailraceConfig config =
                tables.config.with(new RetentionConfig(Duration.ofDays(7), Duration.ZERO, Duration.ofHours(1)));
        var _ = new DeadLetterFixture(config); // Creates the topics.
        stack.execute("INSERT INTO tailrace.outbox (event_name, occurred_at)"
                + " SELECT 'a.many', now() - interval '8 days' FROM generate_series(1, 2500)");
        stack.execute("DELETE FROM tailrace.dated_event");
        UpkeepMetrics metrics = new UpkeepMetrics(registry, "shop", config.channels(), () -> true);
        RetentionJob job = new RetentionJob(
                config, metrics, InstantSource.system(), new TableScanner(new StopSignal()), Duration.ofSeconds(10));

        try (Connection connection = stack.connect()) {
            try (TableFixture.SlotAdvancer ignored = tables.startAdvancer()) {
                assertThat(job.runTurn(connection, Duration.ZERO)).isFalse();
            }
            String left = tables.query("SELECT count(*) FROM tailrace.outbox");
            assertThat(job.runTurn(connection, Duration.ofDays(1))).isFalse();
            assertThat(tables.query("SELECT count(*) FROM tailrace.outbox")).isEqualTo(left);
            try (TableFixture.SlotAdvancer ignored = tables.startAdvancer()) {
                assertThat(job.runTurn(connection, Duration.ofDays(1))).isTrue();
            }
        }

        assertThat(tables.query("SELECT count(*) FROM tailrace.outbox")).isEqualTo("0");
        assertThat(job.isComplete()).isTrue();
    }

    private static void runPass(TailraceConfig config, UpkeepMetrics metrics, Connection connection)
            throws SQLException {
        RetentionJob job =
                new RetentionJob(config, metrics, InstantSource.system(), new TableScanner(new StopSignal()));
        assertThat(job.runTurn(connection, Duration.ofDays(1))).isTrue();
    }
}

package io.tailrace.executor.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.CommitLevels;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TestSeed;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what the receiver stores, when it waits, and what it refuses. The test acts as sender, router and operator. */
@RealParts
class ReceiverTest {

    private static final String OFFSETS = "SELECT next_offset FROM tailrace.inbound_position ORDER BY topic, partition";
    private static final String UNREADABLE =
            "SELECT headers FROM tailrace.outbox WHERE event_name = 'tailrace.unreadable'";

    private static final String SEEK_BACK = "UPDATE tailrace.inbound_position"
            + " SET next_offset = next_offset / 2, leader_epoch = NULL, turn = turn + 1 RETURNING turn";
    private static final String LOSE_SESSION = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
            + " WHERE datname = current_database() AND application_name = 'tailrace receiver'";

    @Test
    void storesEachCommittedEventOnceAndInOrder(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders")) {
            stack.createTopic("orders", 1);
            String shared = "ce_id=" + UUID.randomUUID();
            stack.execute("ALTER TABLE tailrace.outbox ADD CHECK (tenant_id <> 'banned')");
            billing.send("orders", 0, 1);
            billing.send("orders", 0, 1);
            billing.send("orders", 0, 2, shared);
            billing.send("orders", 0, 3, shared, "ce_source=/warehouse");
            UUID looped = UUID.randomUUID();
            billing.send(
                    "orders",
                    0,
                    -1,
                    "ce_source=" + billing.config.ceSource(),
                    "ce_id=" + looped,
                    "tailrace.received=" + looped + " shop orders 0 0 /shop 1  ");
            billing.send("orders", 0, -2, "ce_type=");
            billing.send("orders", 0, -3, "ce_tenantid=banned");
            var sender = billing.transactionalSender();
            sender.beginTransaction();
            sender.send(billing.event("orders", 0, -4)).get();
            sender.abortTransaction();
            sender = billing.transactionalSender();
            sender.beginTransaction();
            var _ = sender.send(billing.event("orders", 0, 4));
            sender.commitTransaction();

            billing.start();

            billing.awaitStored(1, 2, 3, 4);
            // The position is past both markers.
            billing.awaitQuery(OFFSETS, "11");
            assertThat(billing.query("SELECT leader_epoch FROM tailrace.inbound_position"))
                    .containsExactly("0");
            assertThat(billing.query("SELECT count(DISTINCT id) FROM tailrace.outbox"))
                    .containsExactly("6");
            assertThat(billing.query(UNREADABLE)).hasSize(2).anyMatch(mark -> mark.contains("23514"));
            billing.awaitCount("repeated", 1);
            billing.awaitCount("ignored", 1);

            stack.execute("UPDATE tailrace.inbound_position SET next_offset = 0, leader_epoch = NULL, turn = turn + 1");
            billing.awaitCount("repeated", 8);
            billing.awaitCount("stored", 4);
            billing.awaitCount("unreadable", 2);
            assertThat(billing.query("SELECT count(*) FROM tailrace.outbox")).containsExactly("6");
        }
    }

    @Test
    void commitsWithTheServersLevel(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders")) {
            stack.createTopic("orders", 1);
            CommitLevels.record(stack);
            billing.send("orders", 0, 1);
            billing.send("orders", 0, 2);

            billing.start();

            billing.awaitStored(1, 2);
            assertThat(CommitLevels.recorded(stack)).containsExactly("on");
        }
    }

    @Test
    @Tag("long")
    void aPollThatDecodesToManyMegabytesIsStoredInSeveralBatches(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders")) {
            stack.createTopic("orders", 1);
            billing.padding = 6 << 20;
            for (int number = 1; number <= 4; number++) {
                billing.send("orders", 0, number, "tailrace-encoded=application/json");
            }

            billing.start();

            billing.awaitQuery(OFFSETS, "4");
            assertThat(billing.query("SELECT left(payload::text, 1) FROM tailrace.outbox ORDER BY occurred_at, ctid"))
                    .containsExactly("1", "2", "3", "4");
            assertThat(billing.query("SELECT DISTINCT xmin::text FROM tailrace.outbox"))
                    .hasSizeGreaterThan(1);
        }
    }

    @Test
    void aBatchThatASeekOvertakesIsNotStored(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders");
                Connection operator = stack.connect();
                Statement seek = operator.createStatement()) {
            stack.createTopic("orders", 1);
            billing.send("orders", 0, 1);
            billing.start();
            billing.awaitStored(1);

            operator.setAutoCommit(false);
            seek.execute("UPDATE tailrace.inbound_position SET next_offset = 2, turn = turn + 1");
            billing.send("orders", 0, 2);
            awaitBlockedReceiver(billing);
            operator.commit();
            billing.send("orders", 0, 3);

            billing.awaitStored(1, 3);
        }
    }

    @Test
    void anotherReceiverGoesOnAfterOneIsLostWithinABatch(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders");
                Connection blocker = stack.connect();
                Statement lock = blocker.createStatement()) {
            stack.createTopic("orders", 1);
            billing.send("orders", 0, 1);
            Receiver first = billing.start(new SimpleMeterRegistry());
            billing.awaitStored(1);
            billing.start();

            blocker.setAutoCommit(false);
            lock.execute("LOCK TABLE tailrace.outbox IN SHARE MODE");
            billing.send("orders", 0, 2);
            awaitBlockedReceiver(billing);
            billing.awaitCount("stored", 0);
            first.close();
            billing.query("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity"
                    + " WHERE datname = current_database() AND wait_event_type = 'Lock'");
            assertThat(billing.query(OFFSETS)).containsExactly("1");
            blocker.rollback();

            billing.awaitStored(1, 2);
            billing.awaitCount("stored", 1);
        }
    }

    private static void awaitBlockedReceiver(ReceiverFixture billing) {
        billing.awaitQuery(
                "SELECT application_name FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'",
                "tailrace receiver");
    }

    @Test
    @Tag("long")
    void waitsForMigrationTopicAndSubscription(Stack stack) throws Exception {
        Map<String, ?> late =
                Map.of("subscriptions", Map.of("crm", Map.of("events", List.of("sales.*"), "from", "latest")));
        try (ReceiverFixture billing = new ReceiverFixture(stack, late, "orders");
                Admin admin = stack.admin()) {
            stack.createTopic("operations", 1);
            stack.execute("ALTER FUNCTION tailrace.schema_27 RENAME TO schema_25");
            Receiver receiver = billing.start();
            billing.await(() -> assertThat(receiver.detail()).contains("tailrace db migrate"));

            stack.execute("ALTER FUNCTION tailrace.schema_25 RENAME TO schema_27");
            billing.await(() -> assertThat(receiver.detail()).contains("does not exist"));

            stack.createTopic("orders", 1);
            billing.send("orders", 0, 1);
            billing.awaitWaiting(receiver, "subscription crm");

            billing.awaitStored();
            billing.await(() -> assertThat(
                            billing.meters.get("tailrace.inbound.lag").gauge().value())
                    .isOne());
            String redelivery = billing.config.topicNames().redelivery("crm");
            stack.createTopic(redelivery.substring(stack.namespace().length() + 1), 1);
            admin.alterConsumerGroupOffsets(
                            billing.config
                                    .namespace()
                                    .executorGroup(
                                            "crm", billing.config.source().name()),
                            Map.of(new TopicPartition(redelivery, 0), new OffsetAndMetadata(0)))
                    .all()
                    .get();
            billing.awaitStored(1);
            billing.awaitQuery("SELECT count(waiting) FROM tailrace.inbound_position", "0");
            billing.await(() -> assertThat(receiver.detail()).isEmpty());
        }
    }

    @Test
    @Tag("long")
    void anOutageOfTheRegistryOrAMissingRightStopsOnlyWhatNeedsThem(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders", "private");
                Admin admin = stack.admin()) {
            stack.createTopic("orders", 2);
            stack.createTopic("private", 1);
            billing.send("private", 0, 5);
            ResourcePattern topic =
                    new ResourcePattern(ResourceType.TOPIC, billing.topic("private"), PatternType.LITERAL);
            AclBinding describeOnly = new AclBinding(
                    topic, new AccessControlEntry("User:*", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW));
            admin.createAcls(List.of(describeOnly)).all().get();
            billing.await(() -> assertThat(
                            admin.describeAcls(describeOnly.toFilter()).values().get())
                    .hasSize(1));
            try {
                billing.registryIsDown = true;
                billing.send("orders", 0, 1);
                billing.send("orders", 0, 3, "tailrace-encoded=application/json");
                billing.send("orders", 0, 4);
                Receiver receiver = billing.start();
                billing.awaitWaiting(receiver, "the registry is down");
                billing.awaitWaiting(receiver, "--operation Read");
                billing.send("orders", 1, 2);
                billing.awaitStored(1, 2);

                billing.registryIsDown = false;
                billing.awaitStored(1, 2, 3, 4);
            } finally {
                admin.deleteAcls(List.of(describeOnly.toFilter())).all().get();
            }
            billing.awaitStored(1, 2, 3, 4, 5);
        }
    }

    @Test
    @Tag("long")
    void leavesABacklogInKafkaWhileTheSlotLags(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders")) {
            stack.createTopic("orders", 1);
            billing.send("orders", 0, 1);
            String slot = "'" + billing.config.slot() + "'";
            billing.query("SELECT pg_create_logical_replication_slot(" + slot + ", 'pgoutput')"
                    + " WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = " + slot + ")");
            String lags = "SELECT pg_current_wal_lsn() - confirmed_flush_lsn > 256 * 1024 * 1024"
                    + " FROM pg_replication_slots WHERE slot_name = " + slot;
            while (billing.query(lags).contains("f")) {
                billing.query("SELECT pg_logical_emit_message(false, 'filler', ''), pg_switch_wal()");
            }

            billing.awaitWaiting(billing.start(), "far behind");
            billing.awaitStored();

            billing.query("SELECT pg_replication_slot_advance(" + slot + ", pg_current_wal_lsn())");
            billing.awaitStored(1);
        }
    }

    @Test
    @Tag("ci")
    void randomRepeatsSeeksAndLostSessionsChangeNothing(Stack stack) throws Exception {
        long seed = TestSeed.get();
        Random random = new Random(seed);
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders")) {
            stack.createTopic("orders", 1);
            billing.start();
            billing.start(new SimpleMeterRegistry());
            int sent = 0;
            List<Integer> events = new ArrayList<>();
            for (int round = 0; round < 6; round++) {
                int fault = random.nextInt(50);
                for (int step = 0; step < 50; step++) {
                    if (sent > 0 && random.nextInt(5) == 0) {
                        billing.send("orders", 0, 1 + random.nextInt(sent));
                    } else {
                        billing.send("orders", 0, ++sent);
                        events.add(sent);
                    }
                    if (random.nextInt(5) == 0) {
                        // A stream processor's lines, or its answers to an own event, have one id and may be equal.
                        String source = random.nextBoolean() ? "/shop" : billing.config.ceSource();
                        for (int line : List.of(-1, -2, -1 - random.nextInt(3))) {
                            billing.send("orders", 0, line, "ce_id=" + new UUID(round, step), "ce_source=" + source);
                            events.add(line);
                        }
                    }
                    if (step == fault) {
                        billing.query(random.nextBoolean() ? SEEK_BACK : LOSE_SESSION);
                    }
                }
                billing.awaitQuery("SELECT max(payload::text::int) FROM tailrace.outbox", Integer.toString(sent));
            }
            billing.awaitStored(events.toArray(Integer[]::new));
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("failed with -Dtailrace.seed=" + seed, e);
        }
    }

    @Test
    @Tag("long")
    void refusesExpiredAndRecreatedTopicsUntilASeek(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "expiring", "recreated", "sound");
                Admin admin = stack.admin()) {
            stack.createTopic("expiring", 2);
            stack.createTopic("recreated", 1);
            stack.createTopic("sound", 1);
            Receiver first = billing.start();
            billing.awaitQuery(OFFSETS, "0", "0", "0", "0");
            first.close();

            billing.send("expiring", 0, -1);
            billing.send("expiring", 0, 2);
            admin.deleteRecords(
                            Map.of(new TopicPartition(billing.topic("expiring"), 0), RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
            admin.deleteTopics(List.of(billing.topic("recreated"))).all().get();
            billing.await(() -> assertThat(stack.topics()).doesNotContain(billing.topic("recreated")));
            stack.createTopic("recreated", 1);
            billing.send("recreated", 0, -2);
            Receiver receiver = billing.start();
            billing.await(() -> assertThat(receiver.detail()).contains("(expired)", "(recreated)"));
            billing.send("expiring", 1, 3);
            billing.send("sound", 0, 1);
            billing.awaitStored(1);

            stack.execute("UPDATE tailrace.inbound_position SET refusal = NULL, next_offset = 1, turn = turn + 1"
                    + " WHERE topic LIKE '%expiring'");
            billing.awaitStored(1, 2);
        }
    }

    @Test
    @Tag("long")
    void anAddedPartitionWaitsForTheOlderOnesAlsoAfterARestart(Stack stack) throws Exception {
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders");
                Admin admin = stack.admin()) {
            stack.createTopic("orders", 1);
            stack.createTopic("raw", 1);
            Receiver first = billing.start();
            billing.awaitQuery(OFFSETS, "0");
            admin.createPartitions(Map.of(billing.topic("orders"), NewPartitions.increaseTo(2)))
                    .all()
                    .get();
            billing.awaitQuery(OFFSETS, "0", "0");
            first.close();

            var sender = billing.transactionalSender();
            sender.beginTransaction();
            sender.send(billing.event("orders", 0, 1)).get();
            billing.send("orders", 1, 2);
            billing.awaitWaiting(billing.start(), "an added partition");
            sender.commitTransaction();

            billing.awaitStored(1, 2);
            billing.awaitQuery("SELECT count(*) FROM tailrace.inbound_position WHERE added", "0");
        }
    }

    @Test
    void aReceiverThatIsStuckOnARecordIsNotReadyAndNamesIt(Stack stack) throws Exception {
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        try (ReceiverFixture billing = new ReceiverFixture(stack, Map.of(), "orders")) {
            stack.createTopic("orders", 1);
            billing.onDecode = release::join;
            billing.send("orders", 0, 1, "tailrace-encoded=application/json");
            Receiver receiver = billing.start();

            billing.await(() -> {
                // Lets a minute pass.
                IntStream.range(0, 60).forEach(_ -> receiver.status.watch.sample());
                assertThat(receiver.health().detail()).contains("stuck", "orders partition=0 offset=0");
            });
            assertThat(receiver.health().isReady()).isFalse();

            release.complete(true);
            billing.awaitStored(1);
            assertThat(receiver.health().isReady()).isTrue();
        } finally {
            release.complete(true);
        }
    }
}

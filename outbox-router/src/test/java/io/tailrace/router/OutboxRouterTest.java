package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.MutableClock;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TestSeed;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests the router on a real broker by reading its committed output. */
@RealParts
class OutboxRouterTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    @Test
    void unroutableEventBlocksOnlyItsKeyAndCommandsAreDispatchedWhenDue(Stack stack) {
        String ns = stack.namespace();
        // The retry and the command are due only when the test advances the clock.
        MutableClock clock = MutableClock.at(Instant.now());
        OutboxRouter router = new OutboxRouter(
                TestRouters.config(ns, stack.bootstrapServers(), state, TestRouters.RETRY, true),
                new SimpleMeterRegistry(),
                clock);
        router.start();
        try (router;
                RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
            raw.databaseClock = clock;
            awaitReady(router);
            List<CommitHistory.Row> rows = new ArrayList<>(List.of(new CommitHistory.Row("first", null)));
            raw.inTransaction(() -> raw.event("first", "sales.order-placed", null));
            // The first row waits, by the router's clock, until its topic is created.
            await().atMost(TIMEOUT).ignoreExceptions().until(() -> {
                clock.advance(Duration.ofMillis(100));
                return !stack.reader().read(ns + ".events.sales").isEmpty();
            });
            Instant due = clock.instant().plusSeconds(2);
            raw.inTransaction(() -> {
                raw.event("poison", "stock.counted", "k0");
                raw.command("scheduled", "k0", due);
                raw.command("at-once", "k0", Instant.EPOCH);
                for (int i = 0; i < 500; i++) {
                    String key = "k" + i % 20;
                    raw.event("e" + i, "sales.order-placed", key);
                    rows.add(new CommitHistory.Row("e" + i, key));
                }
            });

            awaitCount(stack, 476, ns + ".events.sales");
            awaitCount(stack, 1, ns + ".commands");
            clock.advance(Duration.ofSeconds(3));
            raw.inTransaction(() -> raw.mark("k0"));

            List<ConsumerRecord<byte[], byte[]>> routed = awaitCount(stack, 501, ns + ".events.sales");
            CommitHistory.of(rows).compare(routed, OutboxRouterTest::id).assertClean();

            List<ConsumerRecord<byte[], byte[]>> dead = awaitCount(stack, 1, ns + ".events.dlq");
            assertThat(ids(dead)).containsExactly("poison");
            assertThat(TopicReader.header(dead.get(0), "tailrace-reason")).isEqualTo("no-route");
            // Rows of the blocked key are delivered after the dead letter, and all others before it.
            long deadLetterTime = dead.get(0).timestamp();
            assertThat(timestamps(routed, key -> key.equals("k0")))
                    .hasSize(25)
                    .allMatch(time -> time >= deadLetterTime);
            assertThat(timestamps(routed, key -> !key.equals("k0")))
                    .hasSize(476)
                    .allMatch(time -> time < deadLetterTime);

            List<ConsumerRecord<byte[], byte[]>> commands = awaitCount(stack, 2, ns + ".commands");
            assertThat(ids(commands)).containsExactlyInAnyOrder("at-once", "scheduled");
            assertThat(commands)
                    .filteredOn(record -> id(record).equals("scheduled"))
                    .allMatch(record -> record.timestamp() >= due.toEpochMilli());
        }
        assertThat(router.health().state()).isEqualTo(Health.State.STOPPED);
    }

    @Test
    @Tag("long")
    void repeatedKillsCauseNoLossDuplicatesOrReordering(Stack stack) {
        String ns = stack.namespace();
        long seed = TestSeed.get();
        Random random = new Random(seed);
        List<CommitHistory.Row> rows = new ArrayList<>();
        int written = 0;
        ChildJvm child = startRouterProcess(stack);
        try (RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), awaitTopics(stack))) {
            for (int kill = 0; kill < 3; kill++) {
                child.kill();
                // Write a backlog while the router is down, so that the next kill interrupts processing.
                int visible = rows.size();
                written += writeRows(raw, random, rows, written);
                child = startRouterProcess(stack);
                awaitCount(stack, visible + 200, ns + ".events.sales");
            }
            List<ConsumerRecord<byte[], byte[]>> routed = awaitCount(stack, rows.size(), ns + ".events.sales");
            int dead = written - rows.size();
            awaitCount(stack, dead, ns + ".events.dlq");
            CommitHistory.Findings findings = CommitHistory.of(rows).compare(routed, OutboxRouterTest::id);
            assertThat(findings.isClean()).as("seed %d, %s", seed, findings).isTrue();
            assertThat(stack.reader().read(ns + ".events.dlq")).hasSize(dead);
        } finally {
            child.close();
        }
    }

    /** Writes 400 events per transaction. About one in 200 has no route. */
    private static int writeRows(RouterInputWriter raw, Random random, List<CommitHistory.Row> rows, int first) {
        int count = 8_000;
        for (int from = first; from < first + count; from += 400) {
            int start = from;
            raw.inTransaction(() -> IntStream.range(start, start + 400).forEach(i -> {
                String key = "k" + random.nextInt(50);
                boolean isPoison = random.nextInt(200) == 0;
                raw.event("e" + i, isPoison ? "stock.counted" : "sales.order-placed", key);
                if (!isPoison) {
                    rows.add(new CommitHistory.Row("e" + i, key));
                }
            }));
        }
        return count;
    }

    @Test
    void missingDestinationBlocksOnlyItsRowsAndAppearsInHealth(Stack stack) throws Exception {
        String ns = stack.namespace();
        try (OutboxRouter first = TestRouters.router(ns, stack.bootstrapServers(), state)) {
            first.start();
        }
        stack.createTopic("events.billing", 3);
        OutboxRouter router = TestRouters.router(ns, stack.bootstrapServers(), state, TestRouters.RETRY, false);
        router.start();
        try (router;
                RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
            awaitReady(router);
            raw.inTransaction(() -> IntStream.range(0, 20).forEach(i -> {
                raw.event("s" + i, "sales.order-placed", "k" + i % 4);
                raw.event("b" + i, "billing.invoice-sent", "j" + i % 4);
                raw.event("u" + i, "sales.order-placed", null);
            }));
            awaitCount(stack, 20, ns + ".events.billing");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(router.health().detail())
                            .contains(ns + ".events.sales is MISSING")
                            .doesNotContain("billing"));
            assertThat(router.health().state()).isEqualTo(Health.State.WAITING);

            stack.createTopic("events.sales", 3);
            List<ConsumerRecord<byte[], byte[]>> routed = awaitCount(stack, 40, ns + ".events.sales");
            List<CommitHistory.Row> rows = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                rows.add(new CommitHistory.Row("s" + i, "k" + i % 4));
                rows.add(new CommitHistory.Row("u" + i, null));
            }
            CommitHistory.of(rows).compare(routed, OutboxRouterTest::id).assertClean();
            assertThat(stack.reader().read(ns + ".events.dlq")).isEmpty();
            awaitReady(router);

            try (Admin admin = stack.admin()) {
                admin.deleteTopics(List.of(ns + ".events.billing")).all().get();
            }
            await().atMost(TIMEOUT).until(() -> router.health().detail().contains(ns + ".events.billing is MISSING"));
        }
    }

    @Test
    void collidingTopicNameBlocksOnlyItsRows(Stack stack) {
        String ns = stack.namespace();
        OutboxRouter router = TestRouters.router(ns, stack.bootstrapServers(), state);
        router.start();
        try (router;
                RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
            awaitReady(router);
            raw.inTransaction(() -> raw.event("dotted", "names.a.b", null));
            awaitCount(stack, 1, ns + ".names.a.b");
            raw.inTransaction(() -> raw.event("underscored", "names.a_b", null));
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(router.health().detail())
                            .contains(ns + ".names.a_b is FORBIDDEN")
                            .contains("collides"));
            raw.inTransaction(() -> raw.event("after", "sales.order-placed", null));
            awaitCount(stack, 1, ns + ".events.sales");
            assertThat(stack.reader().read(ns + ".events.dlq")).isEmpty();
        }
    }

    @Test
    void omitsPayloadOfRowAboveRouterSizeLimit(Stack stack) throws Exception {
        String ns = stack.namespace();
        OutboxRouter router = TestRouters.router(ns, stack.bootstrapServers(), state);
        router.start();
        try (router;
                RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
            awaitReady(router);
            // Simulate an engine that was restarted with a higher limit before the router.
            raiseMaxMessageBytes(stack, ns + ".raw.events", ns + ".raw.commands");
            String large = "x".repeat(3 << 20);
            raw.inTransaction(() -> {
                raw.event("large", "sales.order-placed", "k", large);
                raw.event("after", "sales.order-placed", "k");
                raw.command("command", "k", Instant.EPOCH, large);
            });
            awaitCount(stack, 1, ns + ".events.sales");
            ConsumerRecord<byte[], byte[]> dead =
                    awaitCount(stack, 1, ns + ".events.dlq").get(0);
            assertThat(TopicReader.headers(dead))
                    .containsEntry("ce_id", "large")
                    .containsEntry("tailrace-reason", "too-large")
                    .containsEntry("tailrace-payload", "omitted");
            assertThat(TopicReader.header(dead, "tailrace-error-message")).contains("raise topics.max-message-bytes");
            ConsumerRecord<byte[], byte[]> command =
                    awaitCount(stack, 1, ns + ".commands").get(0);
            assertThat(command.value()).isNull();
            assertThat(TopicReader.headers(command))
                    .containsEntry("ce_id", "command")
                    .containsEntry("tailrace-payload", "omitted")
                    .doesNotContainKey("tailrace-reason");
        }
    }

    private static void raiseMaxMessageBytes(Stack stack, String... topics) throws Exception {
        ConfigEntry entry = new ConfigEntry("max.message.bytes", Integer.toString(8 << 20));
        Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
        for (String topic : topics) {
            changes.put(
                    new ConfigResource(ConfigResource.Type.TOPIC, topic),
                    List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET)));
        }
        try (Admin admin = stack.admin()) {
            admin.incrementalAlterConfigs(changes).all().get();
        }
    }

    @Test
    @Tag("long")
    void recoversFromLongBrokerOutageWithoutUsingAttempts(Stack stack) throws Exception {
        String ns = stack.namespace();
        OutboxRouter router = TestRouters.router(ns, stack.bootstrapServers(), state);
        router.start();
        try (router) {
            awaitReady(router);
            List<CommitHistory.Row> rows = new ArrayList<>();
            try (RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
                raw.inTransaction(() -> IntStream.range(0, 300).forEach(i -> {
                    raw.event("e" + i, "sales.order-placed", "k" + i % 10);
                    rows.add(new CommitHistory.Row("e" + i, "k" + i % 10));
                }));
            }
            awaitCount(stack, 1, ns + ".events.sales");
            stack.kafka().stop();
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(router.health().state()).isEqualTo(Health.State.WAITING));
            Instant outageEnd = Instant.now().plus(TestRouters.RETRY.cap());
            await().atMost(TIMEOUT).until(() -> Instant.now().isAfter(outageEnd));
            stack.kafka().start();
            try (RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
                raw.inTransaction(() -> {
                    raw.event("after", "sales.order-placed", "k0");
                    rows.add(new CommitHistory.Row("after", "k0"));
                });
            }
            List<ConsumerRecord<byte[], byte[]>> routed = awaitCount(stack, rows.size(), ns + ".events.sales");
            CommitHistory.of(rows).compare(routed, OutboxRouterTest::id).assertClean();
            assertThat(stack.reader().read(ns + ".events.dlq")).isEmpty();
            assertThat(stack.reader().read(ns + ".events.retry")).isEmpty();
        }
    }

    @Test
    void idleRouterCommitsNothing(Stack stack) throws Exception {
        String ns = stack.namespace();
        OutboxRouter router = TestRouters.router(ns, stack.bootstrapServers(), state);
        router.start();
        try (router;
                RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns);
                Admin admin = stack.admin()) {
            awaitReady(router);
            raw.inTransaction(() -> {
                raw.event("a", "sales.order-placed", "k");
                raw.command("in an hour", "k", Instant.now().plusSeconds(3600));
            });
            awaitCount(stack, 1, ns + ".events.sales");
            await().atMost(TIMEOUT).untilAsserted(() -> {
                long before = committedOffsets(admin);
                Instant later = Instant.now().plusMillis(500);
                await().until(() -> Instant.now().isAfter(later));
                assertThat(committedOffsets(admin)).isEqualTo(before);
            });
        }
    }

    /** Returns the total number of records ever written to {@code __consumer_offsets}. */
    private static long committedOffsets(Admin admin) throws Exception {
        String topic = "__consumer_offsets";
        Map<TopicPartition, OffsetSpec> partitions = new HashMap<>();
        for (TopicDescription found :
                admin.describeTopics(List.of(topic)).allTopicNames().get().values()) {
            found.partitions()
                    .forEach(each -> partitions.put(new TopicPartition(topic, each.partition()), OffsetSpec.latest()));
        }
        return admin.listOffsets(partitions).all().get().values().stream()
                .mapToLong(each -> each.offset())
                .sum();
    }

    @Test
    void refusesToStartWithDeletedOffsetAndNamesPartition(Stack stack) throws Exception {
        String ns = stack.namespace();
        try (OutboxRouter router = TestRouters.router(ns, stack.bootstrapServers(), state)) {
            router.start();
            awaitReady(router);
        }
        try (Admin admin = stack.admin()) {
            String group = ns + ".router";
            // Kafka refuses this unless the router has left its group.
            admin.deleteConsumerGroupOffsets(group, java.util.Set.of(new TopicPartition(ns + ".raw.events", 1)))
                    .all()
                    .get();
        }
        try (OutboxRouter again = TestRouters.router(ns, stack.bootstrapServers(), state)) {
            assertThatThrownBy(again::start)
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("no offset for " + ns + ".raw.events-1")
                    .hasMessageContaining("--reset-offsets");
            assertThat(again.health().state()).isEqualTo(Health.State.FAILED);
        }
    }

    private ChildJvm startRouterProcess(Stack stack) {
        return ChildJvm.of(TestRouters.class)
                .arguments(stack.namespace(), stack.bootstrapServers(), state.toString())
                .start();
    }

    /** Waits until the router has created the raw topics, because no engine runs here. */
    private static String awaitTopics(Stack stack) {
        await().atMost(TIMEOUT)
                .until(() -> stack.topics().contains(stack.namespace() + ".commands.dlq")
                        && stack.topics().contains(stack.namespace() + ".raw.events"));
        return stack.namespace();
    }

    /** Waits for the topic first, because destinations are created on first use. */
    private static List<ConsumerRecord<byte[], byte[]>> awaitCount(Stack stack, int count, String topic) {
        await().atMost(TIMEOUT).until(() -> stack.topics().contains(topic));
        return stack.reader().awaitCount(count, TIMEOUT, topic);
    }

    private static void awaitReady(OutboxRouter router) {
        await().atMost(TIMEOUT).until(() -> router.health().isReady());
    }

    private static List<Long> timestamps(List<ConsumerRecord<byte[], byte[]>> records, Predicate<String> keyFilter) {
        return records.stream()
                .filter(record -> keyFilter.test(String.valueOf(TopicReader.text(record.key()))))
                .map(ConsumerRecord::timestamp)
                .toList();
    }

    private static List<String> ids(List<ConsumerRecord<byte[], byte[]>> records) {
        return records.stream().map(OutboxRouterTest::id).toList();
    }

    private static String id(ConsumerRecord<byte[], byte[]> record) {
        return String.valueOf(TopicReader.header(record, "ce_id"));
    }
}

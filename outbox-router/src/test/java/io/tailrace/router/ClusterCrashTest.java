package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.testkit.BrokerProcess;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.TestSeed;
import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests exactly-once routing when the only broker and the router are killed together during a transaction. */
@Tag("servers")
class ClusterCrashTest {

    private static final int KILLS = Integer.getInteger("tailrace.crash.kills", 2);

    /** Additional broker settings for experiments, as {@code name=value,…}. */
    private static final String BROKER_SETTINGS = System.getProperty("tailrace.crash.broker", "");

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    /** The minimum number of rows written before each kill. */
    private static final int ROWS = 4_000;

    private static final String NAMESPACE = "crash";
    private static final String DESTINATION = NAMESPACE + ".events.sales";

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path directory;

    @Test
    @Timeout(1_800)
    @Tag("long")
    void noEventIsLostOrDuplicatedWhenBrokerAndRouterAreKilled() {
        long seed = TestSeed.get();
        Random random = new Random(seed);
        List<CommitHistory.Row> rows = new ArrayList<>();
        ChildJvm router = null;
        try (BrokerProcess broker = BrokerProcess.start(directory.resolve("broker"), settings())) {
            router = startRouter(broker);
            awaitTopics(broker);
            for (int kill = 0; kill < KILLS; kill++) {
                int before = rows.size();
                ChildJvm running = router;
                // An idle router has no transaction, so keep writing until it is suspended inside one.
                AtomicBoolean suspended = new AtomicBoolean();
                CompletableFuture<Void> writing =
                        CompletableFuture.runAsync(() -> write(broker, random, rows, suspended));
                try {
                    suspendInTransaction(broker, running, before + random.nextInt(ROWS / 2));
                } finally {
                    suspended.set(true);
                }
                writing.join();
                CompletableFuture<Void> killing = CompletableFuture.runAsync(running::kill);
                broker.kill();
                killing.join();
                broker.start();
                router = startRouter(broker);
                List<ConsumerRecord<byte[], byte[]>> routed =
                        TopicReader.on(broker.bootstrapServers()).awaitCount(rows.size(), TIMEOUT, DESTINATION);
                CommitHistory.Findings findings = CommitHistory.of(rows).compare(routed, ClusterCrashTest::id);
                assertThat(findings.isClean())
                        .as("kill %d, seed %d, %s", kill, seed, findings)
                        .isTrue();
            }
        } finally {
            if (router != null) {
                router.close();
            }
        }
    }

    /** Suspends the router process at a moment when it has uncommitted records on the broker. */
    private static void suspendInTransaction(BrokerProcess broker, ChildJvm router, int visible) {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
            await().atMost(TIMEOUT).until(() -> endOffsetSum(admin, IsolationLevel.READ_COMMITTED) >= visible);
            await("a transaction of the router is open")
                    .pollInterval(Duration.ofMillis(1))
                    .atMost(TIMEOUT)
                    .until(() -> {
                        router.pause();
                        if (hasOpenTransaction(admin)) {
                            return true;
                        }
                        router.resume();
                        return false;
                    });
        }
    }

    private static boolean hasOpenTransaction(Admin admin) {
        return endOffsetSum(admin, IsolationLevel.READ_UNCOMMITTED)
                > endOffsetSum(admin, IsolationLevel.READ_COMMITTED);
    }

    /** Returns the sum of the destination's end offsets; 0 if the topic does not exist yet. */
    private static long endOffsetSum(Admin admin, IsolationLevel isolation) {
        try {
            if (!admin.listTopics().names().get().contains(DESTINATION)) {
                return 0;
            }
            Map<TopicPartition, OffsetSpec> latest = IntStream.range(0, TestRouters.PARTITIONS)
                    .mapToObj(partition -> new TopicPartition(DESTINATION, partition))
                    .collect(Collectors.toMap(Function.identity(), _ -> OffsetSpec.latest()));
            return admin.listOffsets(latest, new ListOffsetsOptions(isolation)).all().get().values().stream()
                    .mapToLong(end -> end.offset())
                    .sum();
        } catch (ExecutionException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private static void write(BrokerProcess broker, Random random, List<CommitHistory.Row> rows, AtomicBoolean stop) {
        try (RouterInputWriter raw = new RouterInputWriter(broker.bootstrapServers(), NAMESPACE)) {
            int minRows = rows.size() + ROWS;
            while (rows.size() < minRows || !stop.get()) {
                int start = rows.size();
                raw.inTransaction(() -> IntStream.range(start, start + 200).forEach(i -> {
                    String key = "k" + random.nextInt(50);
                    raw.event("e" + i, "sales.order-placed", key);
                    rows.add(new CommitHistory.Row("e" + i, key));
                }));
            }
        }
    }

    private ChildJvm startRouter(BrokerProcess broker) {
        return ChildJvm.of(TestRouters.class)
                .arguments(
                        NAMESPACE,
                        broker.bootstrapServers(),
                        directory.resolve("state").toString())
                .start();
    }

    private static void awaitTopics(BrokerProcess broker) {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
            await().atMost(TIMEOUT).until(() -> {
                var names = admin.listTopics().names().get();
                return names.contains(NAMESPACE + ".commands.dlq") && names.contains(NAMESPACE + ".raw.events");
            });
        }
    }

    private static Map<String, String> settings() {
        return BROKER_SETTINGS
                .lines()
                .flatMap(line -> java.util.Arrays.stream(line.split(",")))
                .filter(setting -> !setting.isBlank())
                .collect(Collectors.toMap(
                        setting -> setting.substring(0, setting.indexOf('=')),
                        setting -> setting.substring(setting.indexOf('=') + 1)));
    }

    private static String id(ConsumerRecord<?, ?> record) {
        return String.valueOf(TopicReader.header(record, "ce_id"));
    }
}

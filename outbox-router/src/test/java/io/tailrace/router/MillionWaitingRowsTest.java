package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.testkit.BrokerProcess;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.TestSeed;
import io.tailrace.testkit.TopicReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a router with a 512 MiB heap keeps a million waiting rows on disk. Runs with {@code mvn -Plong} and prints
 * its measurements.
 */
@Tag("long")
@Tag("servers")
class MillionWaitingRowsTest {

    private static final int ROWS = Integer.getInteger("tailrace.million.rows", 1_000_000);
    private static final int BATCH = 10_000;
    private static final int TIMED_COMMANDS = 5_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(20);

    /** The allowed heap growth over an empty router. */
    private static final long MAX_HEAP_GROWTH_MIB = 128;

    private static final Pattern USED_HEAP = Pattern.compile("total \\d+K, used (\\d+)K");

    private final long seed = TestSeed.get();
    private final Random random = new Random(seed);

    @TempDir
    Path directory;

    @Test
    @Timeout(3_600)
    void millionScheduledCommandsUseBoundedHeapAndNeverFireEarly() throws Exception {
        try (BrokerProcess broker = BrokerProcess.start(directory.resolve("broker"), Map.of());
                OutputCounter counter = new OutputCounter(broker, "scheduled.commands")) {
            Instant farFuture = Instant.now().plus(Duration.ofDays(30));
            try (ChildJvm router = startRouter("scheduled", broker, true);
                    RouterInputWriter raw = awaitReadyAndConnect("scheduled", router, broker)) {
                long empty = heapAfterGc(router);
                long startNanos = System.nanoTime();
                for (int from = 0; from < ROWS; from += BATCH) {
                    int first = from;
                    raw.inTransaction(() -> {
                        for (int row = first; row < first + BATCH; row++) {
                            raw.command(
                                    "far-" + row, "k" + row % 1_000, farFuture.plusMillis(random.nextInt(86_400_000)));
                        }
                    });
                }
                raw.inTransaction(() -> raw.command("mark", "mark", Instant.now()));
                counter.awaitCount(1, TIMEOUT);
                print("scheduled %,d commands in %,d ms", ROWS, millisSince(startNanos));
                long full = heapAfterGc(router);
                print("heap after GC: %d MiB empty, %d MiB with %,d waiting commands (-Xmx512m)", empty, full, ROWS);
                assertThat(full - empty).isLessThan(MAX_HEAP_GROWTH_MIB);
                measureLateness(raw, counter, "before the restart");
                long stopped = System.nanoTime();
                router.terminate();
                router.awaitExit(Duration.ofSeconds(60));
                print("stopped in %,d ms", millisSince(stopped));
                measureRestarts(broker, raw, counter, "stopped");
            }
        }
    }

    @Test
    @Timeout(3_600)
    void millionWaitingEventsUseBoundedHeapAndDrainInOrder() throws Exception {
        String destination = "parked.events.sales";
        try (BrokerProcess broker = BrokerProcess.start(directory.resolve("broker"), Map.of());
                OutputCounter counter = new OutputCounter(broker, destination)) {
            try (ChildJvm setupRouter = startRouter("parked", broker, true)) {
                // This run only creates the internal topics. It would also create the destination if it saw a row.
                setupRouter.awaitLine("Router is READY", TIMEOUT);
                setupRouter.kill();
            }
            try (ChildJvm router = startRouter("parked", broker, false);
                    RouterInputWriter raw = awaitReadyAndConnect("parked", router, broker)) {
                long empty = heapAfterGc(router);
                long startNanos = System.nanoTime();
                for (int from = 0; from < ROWS; from += BATCH) {
                    int first = from;
                    raw.inTransaction(() -> {
                        for (int row = first; row < first + BATCH; row++) {
                            raw.event(Integer.toString(row), "sales.placed", "k" + row % 100);
                        }
                    });
                }
                // A marker command would use another topic, so check the group's offsets instead.
                awaitRead(broker, "parked", ROWS);
                print("queued %,d rows of 100 keys in %,d ms", ROWS, millisSince(startNanos));
                long full = heapAfterGc(router);
                print("heap after GC: %d MiB empty, %d MiB with %,d waiting rows (-Xmx512m)", empty, full, ROWS);
                assertThat(full - empty).isLessThan(MAX_HEAP_GROWTH_MIB);
                router.kill();
            }
            long restart = System.nanoTime();
            try (ChildJvm router = startRouter("parked", broker, false)) {
                router.awaitLine("Router is READY", TIMEOUT);
                print("killed and running again with %,d waiting rows after %,d ms", ROWS, millisSince(restart));
                try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
                    admin.createTopics(List.of(new NewTopic(destination, TestRouters.PARTITIONS, (short) 1)))
                            .all()
                            .get();
                }
                long startNanos = System.nanoTime();
                counter.awaitCount(ROWS, TIMEOUT);
                print(
                        "drained %,d rows in %,d ms; heap after GC %d MiB",
                        ROWS, millisSince(startNanos), heapAfterGc(router));
                assertThat(counter.outOfOrder)
                        .as("rows delivered out of key order")
                        .isZero();
            }
        }
    }

    private void measureRestarts(BrokerProcess broker, RouterInputWriter raw, OutputCounter counter, String how)
            throws Exception {
        long startNanos = System.nanoTime();
        try (ChildJvm router = startRouter("scheduled", broker, true)) {
            router.awaitLine("Router is READY", TIMEOUT);
            print("%s and running again with %,d rows after %,d ms", how, ROWS, millisSince(startNanos));
            measureLateness(raw, counter, "after the restart");
            print("heap after GC: %d MiB", heapAfterGc(router));
            router.kill();
        }
        long killed = System.nanoTime();
        try (ChildJvm router = startRouter("scheduled", broker, true)) {
            router.awaitLine("Router is READY", TIMEOUT);
            print("killed and running again with %,d rows after %,d ms", ROWS, millisSince(killed));
            measureLateness(raw, counter, "after the kill");
        }
    }

    /** Measures the lateness of commands that fall due at random times within ten seconds. */
    private void measureLateness(RouterInputWriter raw, OutputCounter counter, String when) {
        Instant start = Instant.now().plusSeconds(10);
        raw.inTransaction(() -> {
            for (int row = 0; row < TIMED_COMMANDS; row++) {
                raw.command("t" + row, null, start.plusMillis(random.nextInt(10_000)));
            }
        });
        List<Long> late = counter.measureLateness(TIMED_COMMANDS, TIMEOUT);
        late.sort(null);
        print(
                "fired %,d timers %s: lateness p50 %d ms, p99 %d ms, max %d ms, min %d ms",
                TIMED_COMMANDS,
                when,
                late.get(TIMED_COMMANDS / 2),
                late.get(TIMED_COMMANDS * 99 / 100),
                late.get(TIMED_COMMANDS - 1),
                late.get(0));
        assertThat(late.get(0)).as("never early").isNotNegative();
    }

    private ChildJvm startRouter(String namespace, BrokerProcess broker, boolean autoCreate) {
        return ChildJvm.of(TestRouters.class)
                .heap("512m")
                .arguments(
                        namespace,
                        broker.bootstrapServers(),
                        directory.resolve("state-" + namespace).toString(),
                        Boolean.toString(autoCreate))
                .start();
    }

    private static RouterInputWriter awaitReadyAndConnect(String namespace, ChildJvm router, BrokerProcess broker) {
        router.awaitLine("Router is READY", TIMEOUT);
        return new RouterInputWriter(broker.bootstrapServers(), namespace);
    }

    private static void awaitRead(BrokerProcess broker, String namespace, long rows) {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).until(() -> {
                var offsets = admin.listConsumerGroupOffsets(namespace + ".router")
                        .partitionsToOffsetAndMetadata()
                        .get();
                // Transaction markers also use offsets.
                long read = offsets.entrySet().stream()
                        .filter(each -> each.getKey().topic().equals(namespace + ".raw.events"))
                        .mapToLong(each -> each.getValue().offset())
                        .sum();
                return read >= rows + rows / BATCH;
            });
        } catch (org.awaitility.core.ConditionTimeoutException late) {
            throw new AssertionError("the router has not read " + rows + " rows", late);
        }
    }

    /** Returns the used heap in MiB. */
    private static long heapAfterGc(ChildJvm router) throws IOException, InterruptedException {
        jcmd(router, "GC.run");
        Matcher used = USED_HEAP.matcher(jcmd(router, "GC.heap_info"));
        long kibibytes = 0;
        while (used.find()) {
            kibibytes += Long.parseLong(used.group(1));
        }
        assertThat(kibibytes)
                .as("heap use parsed from the serial collector's output")
                .isPositive();
        return kibibytes >> 10;
    }

    private static String jcmd(ChildJvm child, String command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                        Long.toString(child.pid()),
                        command)
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
    private void print(String format, Object... arguments) {
        System.out.println("million: " + format.formatted(arguments) + " (seed " + seed + ")");
    }

    private static long millisSince(long nanos) {
        return (System.nanoTime() - nanos) / 1_000_000;
    }

    /** Consumes a large topic and tracks count, key order and lateness without keeping the records. */
    private static final class OutputCounter implements AutoCloseable {

        private final KafkaConsumer<byte[], byte[]> consumer;
        private final String topic;
        private final Map<String, Integer> last = new HashMap<>();
        private int count;
        private int outOfOrder;
        private final List<Long> late = new ArrayList<>();
        private boolean isAssigned;

        OutputCounter(BrokerProcess broker, String topic) {
            this.topic = topic;
            this.consumer = new KafkaConsumer<>(
                    Map.of(
                            "bootstrap.servers",
                            broker.bootstrapServers(),
                            "isolation.level",
                            "read_committed",
                            "auto.offset.reset",
                            "earliest",
                            "allow.auto.create.topics",
                            false),
                    new ByteArrayDeserializer(),
                    new ByteArrayDeserializer());
        }

        void awaitCount(int wanted, Duration timeout) {
            long deadline = System.nanoTime() + timeout.toNanos();
            while (count < wanted) {
                assertThat(System.nanoTime()).as("%d of %d", count, wanted).isLessThan(deadline);
                poll();
            }
        }

        List<Long> measureLateness(int wanted, Duration timeout) {
            late.clear();
            long deadline = System.nanoTime() + timeout.toNanos();
            while (late.size() < wanted) {
                assertThat(System.nanoTime())
                        .as("%d of %d", late.size(), wanted)
                        .isLessThan(deadline);
                poll();
            }
            return new ArrayList<>(late);
        }

        private void poll() {
            if (!isAssigned) {
                List<TopicPartition> partitions = consumer.partitionsFor(topic, Duration.ofSeconds(5)).stream()
                        .map(each -> new TopicPartition(topic, each.partition()))
                        .toList();
                consumer.assign(partitions);
                consumer.seekToBeginning(partitions);
                isAssigned = !partitions.isEmpty();
                if (!isAssigned) {
                    return;
                }
            }
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                count++;
                String id = String.valueOf(TopicReader.header(record, HeaderName.CE_ID.key()));
                String due = TopicReader.header(record, HeaderName.NOT_BEFORE.key());
                if (id.startsWith("t") && due != null) {
                    // The record timestamp is the router's send time.
                    late.add(record.timestamp() - Long.parseLong(due));
                }
                if (due == null) {
                    Integer before = last.put(Bytes.of(record.key()).utf8(), Integer.parseInt(id));
                    outOfOrder += before != null && before >= Integer.parseInt(id) ? 1 : 0;
                }
            }
        }

        @Override
        public void close() {
            consumer.close();
        }
    }
}

package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.WireSize;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests faults that the router must not treat as outages: rejected records, outdated local stores and invalid settings. */
@RealParts
class RouterFaultsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    /** The broker recompresses the record, which pushes it just over the size limit. */
    @Test
    void recordRejectedByBrokerBecomesDeadLetter(Stack stack) {
        String ns = stack.namespace();
        int limit = 500_000;
        String limitedTopic = stack.createTopic(
                "events.billing",
                3,
                Map.of("max.message.bytes", Integer.toString(limit), "compression.type", "snappy"));
        OutboxRouter router = TestRouters.router(ns, stack.bootstrapServers(), state);
        router.start();
        try (router;
                RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
            awaitReady(router);
            raw.inTransaction(() -> raw.event("healthy", "billing.invoice-sent", "k0", "x"));
            ConsumerRecord<byte[], byte[]> small =
                    stack.reader().awaitCount(1, TIMEOUT, limitedTopic).get(0);
            int overhead = WireSize.of(
                    Bytes.of(small.key()), Bytes.of(small.value()), KafkaHeaders.fromKafka(small.headers()));
            raw.inTransaction(() -> {
                raw.event("refused", "billing.invoice-sent", "x0", incompressible(limit - overhead - 10));
                for (int i = 0; i < 20; i++) {
                    raw.event("after" + i, "sales.order-placed", "k" + i);
                }
            });
            ConsumerRecord<byte[], byte[]> dead =
                    stack.reader().awaitCount(1, TIMEOUT, ns + ".events.dlq").get(0);
            assertThat(TopicReader.headers(dead))
                    .containsEntry("ce_id", "refused")
                    .containsEntry("tailrace-reason", "too-large");
            assertThat(TopicReader.header(dead, "tailrace-error-message"))
                    .contains(limitedTopic + " refused the record");
            await().atMost(TIMEOUT).until(() -> stack.topics().contains(ns + ".events.sales"));
            stack.reader().awaitCount(20, TIMEOUT, ns + ".events.sales");
            awaitReady(router);
        }
    }

    /** The copy shares the event's transaction, so every attempt would abort that of all other rows too. */
    @Test
    void eventWhoseAuditCopyIsRejectedBecomesDeadLetter(Stack stack) throws Exception {
        String ns = stack.namespace();
        String feed = ns + ".audit-feed";
        String destination = stack.createTopic("events.sales", 1);
        try (OutboxRouter router = TestRouters.router(ns, stack.bootstrapServers(), state);
                RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), ns)) {
            router.start();
            awaitReady(router);
            lowerSizeLimit(stack, feed, 5_000);
            raw.inTransaction(() -> {
                raw.event("refused", "sales.order-placed", "k", incompressible(50_000));
                raw.event("after", "sales.order-placed", "k");
            });

            ConsumerRecord<byte[], byte[]> dead =
                    stack.reader().awaitCount(1, TIMEOUT, ns + ".events.dlq").get(0);
            assertThat(TopicReader.header(dead, "ce_id")).isEqualTo("refused");
            assertThat(TopicReader.header(dead, "tailrace-error-message")).contains(feed + " refused the record");
            for (String topic : List.of(destination, feed)) {
                assertThat(stack.reader().awaitCount(1, TIMEOUT, topic))
                        .extracting(record -> TopicReader.header(record, "ce_id"))
                        .containsExactly("after");
            }
        }
    }

    private static void lowerSizeLimit(Stack stack, String topic, int bytes) throws Exception {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        ConfigEntry limit = new ConfigEntry("max.message.bytes", Integer.toString(bytes));
        try (Admin admin = stack.admin()) {
            AlterConfigOp set = new AlterConfigOp(limit, AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(resource, List.of(set))).all().get();
            await().atMost(TIMEOUT)
                    .until(() -> AdminCalls.topicSetting(admin, topic, limit.name()).stream()
                            .anyMatch(value -> value == bytes));
        }
    }

    private static String incompressible(int length) {
        byte[] bytes = new byte[length];
        new Random(1).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes).substring(0, length);
    }

    /** Such stores would miss compacted tombstones and bring back delivered rows. */
    @Test
    void rebuildsStoresThatMayHaveMissedTombstones(Stack stack) throws Exception {
        String ns = stack.namespace();
        runOnce(stack, ns);
        Path task = state.resolve(ns + ".router").resolve("0_0");
        Path another = state.resolve(ns + ".router").resolve("0_1");
        Path mark = Files.createFile(task.resolve("mark"));
        Path mark2 = Files.createFile(another.resolve("mark"));
        Instant recent = Instant.now().minus(1, ChronoUnit.HOURS).truncatedTo(ChronoUnit.SECONDS);
        Files.setLastModifiedTime(task, FileTime.from(recent.minus(6, ChronoUnit.DAYS)));
        Files.setLastModifiedTime(another, FileTime.from(recent));
        // A start also opens the stores of other instances' tasks, but must not reset their age.
        Path foreign = copy(another, another.resolveSibling("0_9"));
        Files.setLastModifiedTime(foreign, FileTime.from(recent));

        runOnce(stack, ns);

        assertThat(mark).doesNotExist();
        assertThat(mark2).exists();
        assertThat(Files.getLastModifiedTime(foreign).toInstant()).isEqualTo(recent);
    }

    private static Path copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
        return to;
    }

    private void runOnce(Stack stack, String ns) {
        try (OutboxRouter router = TestRouters.router(ns, stack.bootstrapServers(), state)) {
            router.start();
            awaitReady(router);
        }
    }

    @Test
    void invalidSettingsRefuseStartAndLeaveNoThreads(Stack stack) throws Exception {
        TailraceConfig config =
                TestRouters.config(stack.namespace(), stack.bootstrapServers(), state, TestRouters.RETRY, true);
        assertRefused(config.with(routerConfig(config.router(), state, "eu 1")), "eu 1");
        Path file = Files.createFile(state.resolve("file"));
        assertRefused(config.with(routerConfig(config.router(), file, "eu-1")), "router.state-directory");
    }

    private static void assertRefused(TailraceConfig config, String expectedMessage) {
        try (OutboxRouter router = new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC())) {
            assertThatThrownBy(router::start).isInstanceOf(StartRefused.class).hasMessageContaining(expectedMessage);
            assertThat(router.health().state()).isEqualTo(Health.State.FAILED);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                            .extracting(Thread::getName)
                            .noneMatch(name -> name.startsWith("tailrace-router")));
        }
    }

    private static RouterConfig routerConfig(RouterConfig router, Path directory, String instance) {
        return new RouterConfig(
                router.routes(),
                router.retry(),
                Optional.of(Duration.ofMillis(20)),
                router.threads(),
                directory,
                instance,
                false);
    }

    private static void awaitReady(OutboxRouter router) {
        await().atMost(TIMEOUT).until(() -> router.health().isReady());
    }
}

package io.tailrace.router;

import static io.tailrace.router.RouterWithTopics.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.topic.RecordedRules;
import io.tailrace.kafka.topic.RouterRules;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Tests which faults of its state directory end a running router, and which it outlasts. */
@RealParts
class StateDirectoryFaultsTest {

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path disk;

    @Test
    void storeThatItsOwnProcessKeepsLockedFailsTheRouter(Stack stack) throws IOException, RocksDBException {
        TailraceConfig config = config(stack, "sales");
        Path task = state().resolve(config.namespace().routerApplicationId()).resolve("0_0");
        Path store = Files.createDirectories(task.resolve("rocksdb").resolve("lane"));
        try (RocksDB _ = RocksDB.open(store.toString())) {
            // The lock belongs to the path. Without the directory, the start does not meet it, but a thread does.
            Files.move(task, disk.resolve("leaked"));
            try (OutboxRouter router = start(config)) {
                await().atMost(TIMEOUT).until(() -> router.health().state() == State.FAILED);
                assertThat(router.health().detail()).contains("locked", "restart the process", store.toString());
            }
        }
    }

    @Test
    void runningRouterOutlastsAnUnreadableId(Stack stack) throws IOException {
        TailraceConfig config = config(stack, "sales");
        try (OutboxRouter router = start(config)) {
            await().atMost(TIMEOUT).until(() -> router.health().isReady());
            Path id = state().resolve(config.namespace().routerApplicationId() + ".id");
            Files.delete(id);
            Files.createDirectories(id.resolve("not-a-file"));

            router.reload(config(stack, "orders").router());

            assertRoutes(stack, "orders");
            assertThat(router.health().state()).isNotEqualTo(State.FAILED);
        }
    }

    @Test
    @Tag("long")
    void standbyWaitsForItsDirectoryWhenItTakesOver(Stack stack) throws IOException {
        TailraceConfig config = config(stack, "sales");
        RouterRules own = RouterRules.of(config);
        RecordedRules recorded = new RecordedRules(config);
        try (OutboxRouter first = start(config)) {
            await().atMost(TIMEOUT).until(() -> first.health().isReady());
        }
        recorded.write(new RouterRules(
                own.routes(), own.retry(), "0".repeat(own.contracts().length()), own.sources()));
        try (OutboxRouter router = start(config)) {
            assertThat(router.health().state()).isEqualTo(State.STANDBY);
            Path away = Files.move(state(), disk.resolve("away"));
            Files.createFile(state());

            recorded.write(own);
            await().atMost(TIMEOUT).until(() -> router.health().detail().contains("cannot be written"));
            assertThat(router.health().state()).isEqualTo(State.WAITING);

            Files.delete(state());
            Files.move(away, state());
            assertRoutes(stack, "sales");
        }
    }

    private static void assertRoutes(Stack stack, String topic) {
        try (RouterInputWriter input =
                RouterInputWriter.nonTransactional(stack.bootstrapServers(), stack.namespace())) {
            input.event("event", "sales.changed", "k");
        }
        String destination = stack.namespace() + "." + topic;
        await().atMost(TIMEOUT).until(() -> stack.topics().contains(destination));
        assertThat(stack.reader().awaitCount(1, TIMEOUT, destination)).hasSize(1);
    }

    private static OutboxRouter start(TailraceConfig config) {
        OutboxRouter router = new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC());
        router.start();
        return router;
    }

    private Path state() {
        return disk.resolve("state");
    }

    /** The instance id is the default of a machine without {@code HOSTNAME}, which the directory makes unique. */
    private TailraceConfig config(Stack stack, String topic) {
        Map<String, Object> rule = Map.of("pattern", "sales.*", "topic", stack.namespace() + "." + topic);
        return ConfigReader.readOrThrow(Map.of(
                "namespace", stack.namespace(),
                "source", Map.of("database", "shop", "user", "tailrace"),
                "kafka", Map.of("bootstrap-servers", stack.bootstrapServers()),
                "topics", Map.of("partitions", TestRouters.PARTITIONS, "replication", 1, "min-insync-replicas", 1),
                "router",
                        Map.of(
                                "instance-id", "tailrace-1",
                                "state-directory", state().toString(),
                                "routes", Map.of("rules", List.of(rule)))));
    }
}

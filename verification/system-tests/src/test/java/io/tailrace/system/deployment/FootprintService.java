package io.tailrace.system.deployment;

import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.runtime.Tailrace;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The service of the footprint benchmark, with the defaults, three subscriptions and one destination. Its processes all run in
 * this JVM, and share no Kafka client if their client properties differ. Thread-safe.
 */
final class FootprintService implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofMinutes(4);

    private static final List<String> SUBSCRIPTIONS = List.of("billing", "shipping", "mail");
    private static final int KEYS = 12;

    private final Stack stack;
    private final Path directory;
    private final String bootstrapServers;
    private final TestApplication app;
    private final Queue<Tailrace> processes = new ConcurrentLinkedQueue<>();

    /** Migrates the database and starts no part. */
    FootprintService(Stack stack, Path directory, String bootstrapServers) throws SQLException {
        this.stack = stack;
        this.directory = directory.resolve(stack.namespace());
        this.bootstrapServers = bootstrapServers;
        app = TestApplication.create(stack);
        Tailrace.builder(config("migration", Map.of())).migrate();
    }

    TailraceConfig config(String process, Map<String, String> clientProperties) {
        PipelineSettings settings = PipelineSettings.minimal(stack.namespace(), directory.resolve(process))
                .servers(stack.postgres().port(), stack.database(), bootstrapServers)
                .with("router.instance-id", process)
                .section("kafka", Map.of("properties", clientProperties));
        SUBSCRIPTIONS.forEach(name -> settings.section("subscriptions." + name, Map.of("events", List.of("sales.*"))));
        return settings.config();
    }

    /** Starts a process, and waits until its parts are ready or stand by. */
    Tailrace start(String process, Map<String, String> clientProperties, PartType... parts) {
        Handlers.Builder handlers = Handlers.builder().add(new EffectHandler());
        for (String name : SUBSCRIPTIONS) {
            handlers.add(EventHandler.of(name, "sales.*", Object.class, (_, event) -> {
                SqlRunner.execute(event.connection(), "INSERT INTO app.effect (channel) VALUES (?)", name);
                return Result.success();
            }));
        }
        Tailrace started = Tailrace.builder(config(process, clientProperties))
                .parts(parts)
                .handlers(handlers.build())
                .keepAlive(false)
                .start();
        processes.add(started);
        await(process + " ready")
                .atMost(TIMEOUT)
                .failFast(() -> {
                    if (started.health().values().stream().anyMatch(part -> part.state() == Health.State.FAILED)) {
                        throw new AssertionError(process + " has failed: " + started.health());
                    }
                })
                .until(started::health, health -> health.values().stream().allMatch(Health::isAvailable));
        return started;
    }

    /** Inserts events and commands with several keys, and waits until each handler has handled each once. */
    void work() throws SQLException {
        String effects = "SELECT count(*) FROM app.effect";
        long expected = app.queryLong(effects) + KEYS * (SUBSCRIPTIONS.size() + 1L);
        for (int n = 0; n < KEYS; n++) {
            app.insertEvent("sales.order-placed", "order-" + n, n);
            app.insertCommand("order-" + n, "{}");
        }
        await("the effects")
                .pollInterval(Duration.ofMillis(250))
                .atMost(TIMEOUT)
                .until(() -> app.queryLong(effects), count -> count == expected);
    }

    /** The partitions of the service's topics whose {@code cleanup.policy} contains the text. */
    int partitions(Admin admin, String cleanup) {
        List<ConfigResource> topics = AdminCalls.await(admin.listTopics().names()).stream()
                .filter(name -> name.startsWith(stack.namespace() + "."))
                .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))
                .toList();
        List<String> matching = AdminCalls.await(admin.describeConfigs(topics).all()).entrySet().stream()
                .filter(topic -> topic.getValue()
                        .get(TopicConfig.CLEANUP_POLICY_CONFIG)
                        .value()
                        .contains(cleanup))
                .map(topic -> topic.getKey().name())
                .toList();
        return AdminCalls.listPartitions(admin, matching).size();
    }

    /** Stops all processes. Others can be started afterwards. */
    void stop() {
        for (Tailrace process = processes.poll(); process != null; process = processes.poll()) {
            process.close();
        }
    }

    @Override
    public void close() {
        stop();
    }
}

package io.tailrace.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.client.Command;
import io.tailrace.client.OrderingKey;
import io.tailrace.client.TailraceCommand;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.payload.Payloads;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.PipelineTopics;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.runtime.config.InvalidConfigException;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@RealParts
class EmbeddingTest {
    @Test
    void runsAllPartsTwiceAndRemovesTheirMeters(Stack stack, @TempDir Path state) throws Exception {
        List<Integer> handled = new CopyOnWriteArrayList<>();
        MeterRegistry registry = new SimpleMeterRegistry();
        Tailrace.Builder builder = Tailrace.builder(properties(stack, state))
                .parts(PartType.values())
                .meterRegistry(registry)
                .handlers(Handlers.of(CommandHandler.of("count", Integer.class, (number, _) -> {
                    handled.add(number);
                    return Result.success();
                })));
        builder.migrate();
        try (Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            for (int round : List.of(1, 2)) {
                try (Tailrace tailrace = builder.start()) {
                    tailrace.client()
                            .commands()
                            .schedule(connection, Command.of("count").json(Integer.toString(round)));
                    connection.commit();
                    await().atMost(Duration.ofMinutes(2)).until(() -> handled.contains(round));
                    assertThat(tailrace.health()).containsOnlyKeys("engine", "router", "executor");
                    assertThat(registry.find("tailrace.engine.rows").counters()).isNotEmpty();
                }
                assertThat(registry.getMeters()).isEmpty();
            }
        }
        assertThat(handled).containsExactly(1, 2);
        assertThat(registry.isClosed()).isFalse();
    }

    /** An application has its own log configuration, so nothing filters what the libraries say about their settings. */
    @Test
    @Tag("long")
    void librariesDoNotWarnAboutTheirSettings(Stack stack, @TempDir Path state) throws Exception {
        List<Logger> loggers =
                List.of((Logger) LoggerFactory.getLogger("org.apache.kafka.streams.StreamsConfig"), (Logger)
                        LoggerFactory.getLogger("io.debezium.snapshot"));
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        for (Logger logger : loggers) {
            logger.setLevel(Level.WARN);
            logger.addAppender(logged);
        }
        var handled = new CompletableFuture<Integer>();
        Tailrace.Builder builder = Tailrace.builder(properties(stack, state))
                .parts(PartType.values())
                .handlers(Handlers.of(CommandHandler.of("count", Integer.class, (number, _) -> {
                    handled.complete(number);
                    return Result.success();
                })));
        migrate(stack, builder.config());
        try (Connection connection = stack.connect();
                Tailrace tailrace = builder.start()) {
            connection.setAutoCommit(false);
            tailrace.client()
                    .commands()
                    .schedule(connection, Command.of("count").json("1"));
            connection.commit();
            handled.get(2, TimeUnit.MINUTES);
        } finally {
            for (Logger logger : loggers) {
                logger.setLevel(null);
                logger.detachAppender(logged);
            }
        }
        assertThat(logged.list).extracting(ILoggingEvent::getFormattedMessage).isEmpty();
    }

    @Test
    @Tag("long")
    void postsAnotherServicesEventsToAWebhookWithoutAnyHandler(Stack stack, @TempDir Path state) throws Exception {
        List<String> posted = new CopyOnWriteArrayList<>();
        HttpServer crm = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        crm.createContext("/", request -> {
            posted.add(request.getRequestHeaders().getFirst("ce-source") + " "
                    + new String(request.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            request.sendResponseHeaders(204, -1);
            request.close();
        });
        crm.start();
        String orders = stack.namespace() + ".orders";
        Properties properties = properties(stack, state);
        properties.putAll(Map.of(
                "inbound.shop.topics",
                orders,
                "subscriptions.crm.events[0]",
                "sales.*",
                "subscriptions.crm.webhook.url",
                "http://127.0.0.1:" + crm.getAddress().getPort(),
                "subscriptions.crm.webhook.allow-private",
                "true"));
        Tailrace.Builder builder =
                Tailrace.builder(properties).parts(PartType.values()).migrate();
        try (Tailrace tailrace = builder.start();
                var shop = KafkaClients.producer(
                        ClientSettings.producer(builder.config().kafka()))) {
            await().atMost(Duration.ofMinutes(2))
                    .untilAsserted(() -> assertThat(tailrace.health().get("executor"))
                            .matches(Health::isReady)
                            .matches(health -> health.detail().contains(orders + " waits: the topic does not exist")));

            stack.createTopic("orders", 1);
            for (int number : List.of(1, 2, 1, 3)) {
                String event = """
                        {"specversion": "1.0", "id": "%d", "source": "/shop", "type": "sales.placed", "data": %<d}""".formatted(number);
                var record = new ProducerRecord<>(orders, new byte[] {'k'}, event.getBytes(StandardCharsets.UTF_8));
                record.headers().add("content-type", "application/cloudevents+json".getBytes(StandardCharsets.UTF_8));
                shop.send(record).get();
            }

            await().atMost(Duration.ofMinutes(2)).until(() -> posted.contains("/shop 3"));
            assertThat(posted).containsExactly("/shop 1", "/shop 2", "/shop 3");
        } finally {
            crm.stop(0);
        }
    }

    @TailraceCommand("remind")
    record Remind(@OrderingKey long orderId, Instant at) {}

    @Test
    void theClientWritesTypedRowsWithTheCodecsMapper(Stack stack, @TempDir Path state) throws Exception {
        var remind = new Remind(7, Instant.parse("2040-01-02T03:04:05.123456789Z"));
        String json = "{\"orderId\":7,\"at\":\"2040-01-02T03:04:05.123456789Z\"}";
        try (Tailrace tailrace =
                Tailrace.builder(properties(stack, state)).parts().start()) {
            assertThat(tailrace.client().commands().command(remind))
                    .isEqualTo(Command.of("remind").key("7").json(json));
        }
        assertThat(Payloads.DEFAULT_CODEC.read(json.getBytes(StandardCharsets.UTF_8), Remind.class))
                .isEqualTo(remind);
    }

    @Test
    void anExecutorWithNothingToHandleLetsTheJvmExit(Stack stack, @TempDir Path state) {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        try (Tailrace tailrace =
                Tailrace.builder(properties(stack, state)).migrate().start()) {
            assertThat(tailrace.health()).containsOnlyKeys("executor");
            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> !before.contains(thread))
                    .noneMatch(thread -> thread.getName().equals("tailrace-keep-alive"));
        }
    }

    @Test
    @Tag("long")
    void anExecutorAloneSaysHowToStartTheOtherParts(Stack stack, @TempDir Path state) {
        try (Tailrace tailrace =
                Tailrace.builder(properties(stack, state)).migrate().start()) {
            await().atMost(Duration.ofMinutes(3))
                    .untilAsserted(() -> assertThat(tailrace.health())
                            .extractingByKey("executor")
                            .matches(Health::isReady)
                            .asString()
                            .contains("No engine reads the slot", "tailrace run engine", "tailrace run router"));
        }
    }

    @Test
    void refusesUnknownKeysAndAMissingSchema(Stack stack, @TempDir Path state) {
        Properties properties = properties(stack, state);
        MeterRegistry registry = new SimpleMeterRegistry();
        assertThatThrownBy(Tailrace.builder(properties).meterRegistry(registry)::start)
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll("db migrate", "tailrace.migrate", "migrate()", "Flyway");
        assertThat(registry.getMeters()).isEmpty();
        properties.put("executor.worker", 1);
        assertThatThrownBy(() -> Tailrace.builder(properties))
                .isInstanceOf(InvalidConfigException.class)
                .hasMessageContaining("workers");
    }

    @Test
    void aRefusedExecutorKeepsTheOtherPartsFromCreatingTopics(Stack stack, @TempDir Path state) {
        Tailrace.Builder builder = Tailrace.builder(properties(stack, state))
                .parts(PartType.values())
                .migrate();
        TailraceConfig config = builder.config();
        TopicSpec tooShort = new TopicSpec(
                config.topicNames().retry("commands"),
                config.topics().partitions(),
                1,
                1,
                TopicSpec.Cleanup.DELETE,
                60_000,
                config.topics().maxCarriedBytes());
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            new TopicProvisioner(admin, config.kafka().bootstrapServers(), true).ensure(List.of(tooShort));
        }
        new PipelineTopics(config).createMissing();
        assertThatThrownBy(builder::start).isInstanceOf(StartRefused.class).hasMessageContaining("retention.ms");
        assertThat(stack.topics()).containsExactly(tooShort.name());
    }

    @Test
    @Tag("long")
    void stuckEngineFailsWithoutHaltingTheJvm(Stack stack, @TempDir Path state) throws Exception {
        var blocked = new CompletableFuture<Boolean>();
        var released = new CompletableFuture<Boolean>();
        InstantSource blocking = () -> {
            if (StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getClassName().startsWith("io.debezium.")))) {
                blocked.complete(true);
                released.join();
            }
            return Instant.now();
        };
        Properties properties = properties(stack, state);
        properties.put("engine.stop-timeout", "1s");
        var builder = Tailrace.builder(properties).parts(PartType.ENGINE).clock(blocking.withZone(ZoneOffset.UTC));
        migrate(stack, builder.config());
        try (Tailrace tailrace = builder.start()) {
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('in.batch')");
            blocked.get(2, TimeUnit.MINUTES);
            tailrace.close();
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(tailrace.health().values())
                            .extracting(Health::state)
                            .containsExactly(Health.State.FAILED));
        } finally {
            released.complete(true);
        }
    }

    private static void migrate(Stack stack, TailraceConfig config) throws SQLException {
        try (Connection connection = stack.connect()) {
            Schema.migrate(
                    connection,
                    config.source().tables(),
                    Scope.ALL,
                    Ownership.of(config.namespace(), config.source().name()));
        }
    }

    private static Properties properties(Stack stack, Path state) {
        Properties properties = new Properties();
        properties.putAll(Map.<String, Object>of(
                "namespace",
                stack.namespace(),
                "source.host",
                "127.0.0.1",
                "source.port",
                stack.postgres().port(),
                "source.database",
                stack.database(),
                "source.user",
                "postgres",
                "kafka.bootstrap-servers",
                stack.bootstrapServers(),
                "topics.replication",
                1,
                "topics.min-insync-replicas",
                1,
                "topics.partitions",
                1,
                "router.state-directory",
                state));
        return properties;
    }
}

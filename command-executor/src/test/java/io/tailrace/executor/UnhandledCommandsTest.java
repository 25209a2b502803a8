package io.tailrace.executor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.TableNames;
import io.tailrace.executor.claim.ScheduledName;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Versions;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@RealParts
class UnhandledCommandsTest {

    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private volatile boolean hasPutOff;
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.tailrace.executor.UnhandledCommands");
    private final AppenderBase<ILoggingEvent> log = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            if (event.getFormattedMessage().contains("name=")) {
                warnings.add(event.getFormattedMessage());
            } else if (event.getFormattedMessage().contains("announced")) {
                hasPutOff = true;
            }
        }
    };

    private record Handler(Set<String> names, Optional<Versions> versions) implements CommandHandler {
        @Override
        public Result handle(CommandContext command) {
            return Result.success();
        }
    }

    @BeforeEach
    void listen() {
        log.start();
        logger.setLevel(Level.DEBUG);
        logger.addAppender(log);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(log);
        logger.setLevel(null);
    }

    @Test
    void aStartNamesScheduledCommandsWithoutAHandler(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            schedule(stack, "remind.v2", 2_000, "2090-01-01");
            schedule(stack, "crm.call", 1, "2090-01-02");
            schedule(stack, "cancelled", 1, "2090-01-03");
            stack.execute("UPDATE tailrace.internal_command SET status = 'CANCELLED' WHERE command_name = 'cancelled'");
            schedule(stack, "remind", 1, "2091-01-01");
            schedule(stack, "renamed", 2, "2093-01-01");
            schedule(stack, "renamed", 1, "2092-01-01");
            schedule(stack, "parked", 1, "infinity");

            start(shop, withWebhook("crm.*").add(handler("remind", Versions.between(2, 3))));

            shop.awaitUntil(() -> warnings.size() >= 3);
            assertThat(warnings)
                    .satisfiesExactly(
                            line -> assertThat(line)
                                    .contains("name=remind version=1 count=1 firstDue=2091-01-01T00:00:00Z"),
                            line -> assertThat(line)
                                    .contains("name=renamed version=1 count=3 firstDue=2092-01-01", "old name"),
                            line -> assertThat(line).contains("name=parked"));
        }
    }

    @Test
    @Tag("long")
    void aNameCountsAsHandledUntilTheLastExecutorWithItsHandlerHasGone(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            schedule(stack, "bill.v3", 1, "2091-01-01");
            CommandExecutor other = start(shop, withWebhook("crm.*").add(handler("bill", Versions.upTo(2))));
            CommandExecutor old =
                    start(shop, Handlers.builder().add(new Handler(Set.of("old", "rare"), Optional.empty())));
            shop.awaitUntil(() -> other.health().isReady() && old.health().isReady());
            schedule(stack, "crm.call", 1, "2090-01-01");
            schedule(stack, "bill.v2", 1, "2090-01-02");
            schedule(stack, "old", 1, "2090-01-03");

            start(shop, Handlers.builder().add(new Handler(Set.of("new"), Optional.empty())));

            // Each of the three executors has then made its first check.
            shop.awaitUntil(() -> warnings.size() >= 3);
            assertThat(warnings).allMatch(line -> line.contains("name=bill.v3 version=3"));

            schedule(stack, "rare", 1, "2092-01-01");
            old.close();

            shop.awaitUntil(() -> warnings.stream().anyMatch(line -> line.contains("name=rare")));
            assertThat(warnings)
                    .anyMatch(line -> line.contains("name=old"))
                    .noneMatch(line -> line.contains("name=crm") || line.contains("name=bill.v2"));
        }
    }

    @Test
    @Tag("long")
    void theCheckWaitsForAnExecutorThatHasNotAnnouncedItsNames(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            OperationsTopic operations = new OperationsTopic(shop.config);
            String prefix = OperationsKey.PATTERNS.prefix();
            CommandExecutor other = start(shop, withWebhook("crm.*"));
            shop.awaitUntil(
                    () -> other.health().isReady() && !operations.read(prefix).isEmpty());
            Map<String, String> announced = operations.read(prefix);
            try (Producer<byte[], byte[]> producer = new KafkaProducer<>(
                    Map.of("bootstrap.servers", stack.bootstrapServers()),
                    new ByteArraySerializer(),
                    new ByteArraySerializer())) {
                for (String key : announced.keySet()) {
                    producer.send(new ProducerRecord<>(operations.name(), 0, (prefix + key).getBytes(UTF_8), null))
                            .get();
                }
            }
            schedule(stack, "crm.call", 1, "2090-01-01");

            start(shop, Handlers.builder().add(new Handler(Set.of("new"), Optional.empty())));

            shop.awaitUntil(() -> hasPutOff || !warnings.isEmpty());
            assertThat(warnings).isEmpty();

            schedule(stack, "renamed", 1, "2091-01-01");
            operations.write(prefix, announced);

            shop.awaitUntil(() -> !warnings.isEmpty());
            assertThat(warnings).allMatch(line -> line.contains("name=renamed"));
        }
    }

    @Test
    void onlyOneExecutorReadsTheTableAtATime(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection blocker = stack.connect();
                Connection first = stack.connect();
                Connection second = stack.connect()) {
            for (Connection each : List.of(blocker, first, second)) {
                each.setAutoCommit(false);
            }
            schedule(stack, "remind", 1, "2090-01-01");
            Sql.run(blocker, "LOCK tailrace.internal_command");
            FutureTask<List<ScheduledName>> reading =
                    new FutureTask<>(() -> ScheduledName.list(first, TableNames.DEFAULT, ScheduledName.MAX_BYTES));
            new Thread(reading).start();
            shop.awaitUntil(() -> shop.count("SELECT count(*) FROM pg_stat_activity"
                            + " WHERE datname = current_database() AND wait_event = 'relation'")
                    > 0);

            assertThat(ScheduledName.list(second, TableNames.DEFAULT, ScheduledName.MAX_BYTES))
                    .isEmpty();

            blocker.rollback();
            assertThat(reading.get()).hasSize(1);
            assertThat(ScheduledName.list(second, TableNames.DEFAULT, ScheduledName.MAX_BYTES))
                    .hasSize(1);
        }
    }

    @Test
    void aLargerTableIsSampled(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack);
                Connection connection = stack.connect()) {
            connection.setAutoCommit(false);
            schedule(stack, "remind", 10_000, "2090-01-01");
            long bytes = shop.count("SELECT pg_relation_size('tailrace.internal_command')");

            assertThat(ScheduledName.list(connection, TableNames.DEFAULT, bytes))
                    .singleElement()
                    .matches(name -> name.count() == 10_000 && !name.isSample());
            assertThat(ScheduledName.list(connection, TableNames.DEFAULT, bytes / 2))
                    .singleElement()
                    .matches(name -> name.count() < 10_000 && name.isSample());
        }
    }

    private static CommandExecutor start(ExecutorFixture shop, Handlers.Builder handlers) {
        return shop.executor(shop.config, new SimpleMeterRegistry(), handlers.build());
    }

    private static Handlers.Builder withWebhook(String pattern) {
        return Handlers.builder()
                .addWebhook(pattern, ExternalHandler.of("hook", String.class, (_, _) -> Result.success()));
    }

    private static CommandHandler handler(String name, Versions versions) {
        return new Handler(Set.of(name), Optional.of(versions));
    }

    private static void schedule(Stack stack, String name, int count, String day) throws SQLException {
        stack.execute("""
                INSERT INTO tailrace.internal_command (command_name, payload, run_at)
                SELECT '%s', '{}', timestamp '%s' AT TIME ZONE 'UTC' FROM generate_series(1, %s)""".formatted(name, day, count));
    }
}

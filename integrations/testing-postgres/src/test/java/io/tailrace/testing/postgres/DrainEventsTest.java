package io.tailrace.testing.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.executor.method.Retry;
import io.tailrace.testing.Run;
import io.tailrace.testing.TailraceTesting;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.DayOfWeek;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Handles events as a plain JUnit test would, with only this module as its dependency. */
@Tag("servers")
class DrainEventsTest {
    private static final TailraceClient CLIENT = TailraceClient.create();

    @TailraceEvent("sales.placed")
    public record Placed(int n) {}

    @TailraceCommand("remind")
    public record Remind(int n) {}

    public static final class Shop {
        final List<Integer> billed = new ArrayList<>();
        final Set<Integer> failing = new HashSet<>();

        @OnEvent(subscription = "billing", retry = @Retry(base = "1h", cap = "1h", maxAttempts = 2))
        public void bill(Placed order, EventContext event) throws SQLException {
            CLIENT.commands().schedule(event.connection(), reminder(order.n()));
            if (failing.contains(order.n())) {
                throw new IllegalStateException("declined");
            }
            billed.add(order.n());
        }

        @OnCommand(retry = @Retry(base = "3h", cap = "3h"))
        public void remind(Remind reminder) {
            if (reminder.n() < 0) {
                throw new IllegalStateException("no address");
            }
        }
    }

    private final Shop shop = new Shop();
    private final Handlers handlers = Handlers.builder().addMethods(shop).build();
    private Connection connection;
    private TailraceTesting tailrace;

    @BeforeEach
    void connect() throws SQLException {
        connection = TestDatabase.create().begin();
        tailrace = TailraceTesting.on(connection, handlers);
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
    }

    @Test
    void eachSubscriptionHandlesAnEventOnceAndFollowUpsRun() throws SQLException {
        var archive = EventHandler.of("archive", "*", Placed.class, (_, _) -> Result.success());
        tailrace =
                TailraceTesting.on(connection, handlers.toBuilder().add(archive).build());
        place("a", 1);
        execute(
                "INSERT INTO tailrace.outbox (id, event_name, payload) SELECT id, event_name, '{}' FROM tailrace.outbox");

        tailrace.drainCommands().none();
        assertThat(tailrace.drain())
                .map(run -> run.subscription().orElse(run.name()))
                .containsExactly("archive", "billing", "remind");
        tailrace.drain().none();
        assertThat(shop.billed).containsExactly(1);
    }

    @Test
    void unknownConstantWaitsAsLongAsForAMissingHandler() throws SQLException {
        tailrace = TailraceTesting.on(
                connection,
                Handlers.builder()
                        .add(EventHandler.of("plans", "*", DayOfWeek.class, (_, _) -> Result.success()))
                        .add(CommandHandler.of("plan", DayOfWeek.class, (_, _) -> Result.success()))
                        .build());
        CLIENT.outbox().publish(connection, Event.of("sales.planned").json("\"HOLIDAY\""));
        CLIENT.commands()
                .schedule(connection, Command.of("plan").json("\"HOLIDAY\"").maxAttempts(1));
        for (int day = 0; day < 7; day++) {
            assertThat(tailrace.drain()).hasSize(2).noneMatch(run -> run.outcome() == Run.Outcome.DEAD);
            tailrace.advance(Duration.ofHours(25));
        }
        assertThat(tailrace.drain()).map(Run::outcome).containsExactly(Run.Outcome.DEAD, Run.Outcome.DEAD);
    }

    @Test
    void eventsRunWithoutAnnotatedMethods() throws SQLException {
        var archive = EventHandler.of("archive", "*", Placed.class, (_, _) -> Result.success());
        tailrace =
                TailraceTesting.on(connection, Handlers.builder().add(archive).build());
        place("a", 1);
        assertThat(tailrace.drain().only().subscription()).contains("archive");
    }

    @Test
    void failedEventBlocksItsKeyForTheDeclaredDelay() throws SQLException {
        shop.failing.add(1);
        place("a", 1);
        place("a", 2);
        place("b", 3);
        tailrace.advance(Duration.ZERO);

        Run failed = tailrace.drain().get(0);
        assertThat(failed.outcome()).isEqualTo(Run.Outcome.FAILED);
        assertThat(failed.againAt()).isPresent();
        assertThat(tailrace.scheduled(Remind.class)).containsExactly(new Remind(3));

        shop.failing.clear();
        tailrace.advance(Duration.ofMinutes(55));
        tailrace.drain().named("sales.placed").none();
        tailrace.advance(Duration.ofMinutes(10));
        assertThat(tailrace.drain().named("sales.placed")).map(Run::attempt).containsExactly(2, 1);
        assertThat(shop.billed).containsExactly(3, 1, 2);
    }

    @Test
    void followUpsAreDueOnAFrozenClock() throws SQLException {
        tailrace.advance(Duration.ofDays(1));
        place("a", 1);
        assertThat(tailrace.drain()).map(Run::name).containsExactly("sales.placed", "remind");
    }

    @Test
    void commandRetriesAsDeclared() throws SQLException {
        tailrace.run(reminder(-1));
        tailrace.advance(Duration.ofHours(2));
        tailrace.drain().none();
        tailrace.advance(Duration.ofHours(2));
        assertThat(tailrace.drain().only().attempt()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"continue,1", "halt-key,0"})
    void configurationOverridesTheDeclaration(String onDeadLetter, int billed) throws SQLException {
        configure(Map.of("retry", Map.of("max-attempts", "1"), "on-dead-letter", onDeadLetter));
        shop.failing.add(1);
        place("a", 1);
        place("a", 2);

        assertThat(tailrace.drain().get(0).outcome()).isEqualTo(Run.Outcome.DEAD);
        assertThat(shop.billed).hasSize(billed);
    }

    @Test
    void eventsWaitForTheirHandlerAndWhilePaused() throws SQLException {
        configure(Map.of("events", List.of("sales.*")));
        CLIENT.outbox().publish(connection, Event.of("sales.quoted").key("a"));
        CLIENT.outbox().publish(connection, Event.of("stock.counted").key("b"));
        place("a", 1);
        place("b", 2);
        execute("INSERT INTO tailrace.pause (subscription, name) VALUES ('billing', 'sales.*')");
        tailrace.drain().none();

        execute("DELETE FROM tailrace.pause");
        tailrace.drain();
        assertThat(shop.billed).containsExactly(2);
    }

    @Test
    void ignoredRowsNeitherShowNorRunNorBlock() throws SQLException {
        shop.failing.add(1);
        place("a", 1);
        tailrace.run(reminder(-1));
        tailrace.drain().only();
        connection.commit();

        tailrace.ignoreExistingRows();
        place("a", 2);
        assertThat(tailrace.drain()).hasSize(2);
        tailrace.advance(Duration.ofDays(1));
        tailrace.drain().none();
        assertThat(tailrace.published(Placed.class).only()).isEqualTo(new Placed(2));
        assertThat(tailrace.scheduled(Remind.class).rows().only().status()).isEqualTo("COMPLETED");
        assertThat(TailraceTesting.on(connection).published()).hasSize(2);
    }

    @Test
    void typeSelectsOnlyItsVersion() throws SQLException {
        CLIENT.outbox().publish(connection, Event.of("sales.placed").version(2));
        assertThatThrownBy(() -> tailrace.published(Placed.class).only())
                .hasMessageContainingAll(
                        "expected one event published of type Placed, there is none", "sales.placed version=2");
    }

    @Test
    void bringsNoBroker() {
        assertThat(TestDatabase.class.getResource("/kafka/Kafka.class")).isNull();
    }

    private void configure(Map<String, Object> billing) {
        var config = ConfigReader.readOrThrow(Map.of(
                "namespace", "shop",
                "source", Map.of("database", "unused", "user", "unused"),
                "kafka", Map.of("bootstrap-servers", "unused.invalid:9092"),
                "subscriptions", Map.of("billing", billing)));
        tailrace = TailraceTesting.builder(connection)
                .handlers(handlers)
                .config(config)
                .build();
    }

    private static Command reminder(int n) {
        return Command.of("remind").key("mail").json("{\"n\":" + n + "}");
    }

    private void place(String key, int n) throws SQLException {
        CLIENT.outbox().publish(connection, Event.of("sales.placed").key(key).json("{\"n\":" + n + "}"));
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}

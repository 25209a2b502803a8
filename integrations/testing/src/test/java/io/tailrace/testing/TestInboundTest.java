package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Event;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@RealParts
class TestInboundTest {

    private static final Stack.Template SCHEMA = SchemaUpdate.of("template").withoutSlot()::run;
    private static final String ID = "0191b3c4-5d6e-7f80-9a1b-2c3d4e5f6a7b";
    private static final Map<String, String> HEADERS = Map.of("id", ID, "eventType", "Counted");

    private static final TailraceConfig CONFIG = ConfigReader.readOrThrow(Map.of(
            "namespace", "test",
            "source", Map.of("database", "billing", "user", "unused"),
            "kafka", Map.of("bootstrap-servers", "unused.invalid:9092"),
            "inbound",
                    Map.of(
                            "warehouse", Map.of("topics", "stock", "event-name", "stock.{eventType}"),
                            "crm", Map.of("topics", "leads", "event-name", "{@type}", "encoding", "registry"))));

    private Connection connection;
    private TailraceTesting testing;

    @BeforeEach
    void begin(Stack stack) throws SQLException {
        stack.startFrom(SCHEMA);
        connection = stack.connect();
        connection.setAutoCommit(false);
        Handlers.Builder handlers = Handlers.builder();
        for (String subscription : List.of("billing", "buying")) {
            handlers.add(EventHandler.of(subscription, "stock.*", Object.class, (_, event) -> {
                event.outbox()
                        .publish(event.connection(), Event.of("shop.noted").id(event.derivedId("note")));
                return Result.success();
            }));
        }
        testing = TailraceTesting.builder(connection)
                .config(CONFIG)
                .handlers(handlers.build())
                .build();
    }

    @AfterEach
    void end() throws SQLException {
        connection.close();
    }

    @Test
    void aRecordGetsTheNameKeyAndIdOfItsInboundAndARepeatIsDropped() throws SQLException {
        PublishedEvent event =
                testing.receive("stock", "item-7", "{\"n\": 1}", HEADERS).only();
        testing.receive("stock", "item-7", "{\"n\": 1}", HEADERS).none();

        assertThat(event).hasToString("stock.Counted key=item-7 id=" + ID);
        testing.published().none();
        assertThat(testing.drain()).hasSize(2).allMatch(run -> run.outcome() == Run.Outcome.COMPLETED);

        for (int i = 0; i < 2; i++) {
            assertThat(testing.receive("stock", null, null, Map.of("eventType", "Gone"))
                            .only()
                            .key())
                    .contains("stock-0");
        }
        assertThat(testing.receive("leads", "7", "{}", Map.of("tailrace-schema", "crm.Lead"))
                        .only()
                        .name())
                .isEqualTo("crm.Lead");
    }

    @Test
    void aRecordThatGivesNoEventFailsTheTestWithTheCause() {
        assertThatThrownBy(() -> testing.receive("stok", "7", "{}", HEADERS)).hasMessageContaining("[leads, stock]");
        assertThatThrownBy(() -> testing.receive("stock", "7", "{}", Map.of()))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("inbound.warehouse.event-name");
        assertThatThrownBy(() -> testing.receive(new ProducerRecord<>("leads", new byte[] {0, 0, 0, 0, 1, 2})))
                .hasMessageContaining("give the value as JSON");
    }

    /** The formula stands here too, because consumers store these ids. */
    @Test
    void aRunThatTheDatabaseHasLostDerivesTheSameIdsAgain(Stack stack) throws SQLException {
        String prefix = ID + " " + stack.database().length() + " " + stack.database();
        UnaryOperator<String> expected = subscription -> UUID.nameUUIDFromBytes(
                        Bytes.utf8(prefix + subscription + " note").array())
                .toString();
        for (int run = 0; run < 2; run++) {
            testing.receive("stock", "item-7", "{}", HEADERS).only();
            testing.drain();

            assertThat(testing.published().stream().map(PublishedEvent::id).map(UUID::toString))
                    .containsExactly(expected.apply("billing"), expected.apply("buying"));
            connection.rollback();
            testing.reset();
        }
    }
}

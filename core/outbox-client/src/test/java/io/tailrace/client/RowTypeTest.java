package io.tailrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RowTypeTest {
    private static final TailraceClient CLIENT =
            TailraceClient.builder().json(_ -> "{}").build();

    @TailraceEvent(value = "sales.placed", version = 2)
    record Placed(@OrderingKey long order) {}

    @TailraceCommand("remind")
    record Remind(@OrderingKey @Nullable Object order) {}

    static class Keyed {
        @OrderingKey
        final String order = "inherited";
    }

    @TailraceCommand(value = "ship", version = 3)
    static class Ship extends Keyed {}

    interface OfCustomer {
        @OrderingKey
        String customer();
    }

    @Test
    void rowsTakeNameVersionAndKeyFromTheType() {
        @TailraceCommand("greet")
        record Greet(String customer) implements OfCustomer {}
        @TailraceCommand("sweep")
        record Sweep() {}

        assertThat(CLIENT.outbox().event(new Placed(7)))
                .isEqualTo(Event.of("sales.placed").version(2).key("7").json("{}"));
        assertThat(Stream.of(new Ship(), new Greet("c"), new Sweep()).map(CLIENT.commands()::command))
                .containsExactly(
                        Command.of("ship.v3").key("inherited").json("{}"),
                        Command.of("greet").key("c").json("{}"),
                        Command.of("sweep").json("{}"));
    }

    @Test
    void builtRowsAndListsNeverBecomePayloads() {
        Object event = Event.of("sales.placed");
        Object command = Command.of("ship");
        assertThat(CLIENT.outbox().event(event)).isSameAs(event);
        assertThat(CLIENT.commands().command(command)).isSameAs(command);
        assertRefused(event, "events are published");
        assertRefused(new Placed(1), "events are published");
        assertRefused(List.of(command), "scheduleAll");
        assertThatThrownBy(() -> CLIENT.outbox().event(new Ship())).hasMessageContaining("is not an event");
    }

    @Test
    void refusesTypesAndKeysThatWouldGoWrong() {
        @TailraceCommand("two")
        record Two(@OrderingKey long order, String customer) implements OfCustomer {}
        @TailraceCommand("ship.v2")
        record Suffixed() {}
        @TailraceCommand("no name")
        record Invalid() {}

        assertRefused(new Two(1, "c"), "customer and order");
        assertRefused(new Suffixed(), "version = 2");
        assertRefused(new Invalid(), "invalid name");
        assertRefused(new Ship() {}, "annotate it with @TailraceCommand");
        assertRefused(new Remind(null), "order is null");
        assertRefused(new Remind(new byte[1]), "no toString()");
        assertThatThrownBy(() -> TailraceClient.create().commands().command(new Ship()))
                .hasMessageContaining(".json(mapper");
    }

    @Test
    void refusesANumberThatHasAnotherSpelling() {
        Stream.of("7.0", "7.50", "7E+1", "0.00", "1E+999999999")
                .forEach(number -> assertRefused(new Remind(new BigDecimal(number)), "several spellings"));
        Stream.of("7", "70", "7.5", "0")
                .forEach(number -> assertThat(keyOf(new BigDecimal(number))).isEqualTo(number));
    }

    @Test
    void refusesAKeyWithAPartWhoseTextDiffersForEachObject() {
        record Id(Object part) {}
        for (Object part : List.of(new byte[1], new String[1], new Object(), new Id(Map.of(1, List.of(new Keyed()))))) {
            assertRefused(new Remind(new Id(part)), "has no toString()");
        }
        // A user's text may look like such a part.
        assertThat(Stream.of("Ann.Lee@cafe", "[B@1f", 7))
                .allSatisfy(part -> assertThat(keyOf(new Id(part))).isEqualTo("Id[part=" + part + "]"));
    }

    private static String keyOf(Object value) {
        return RowType.ofCommand(Remind.class).keyOf(new Remind(value)).orElseThrow();
    }

    private static void assertRefused(Object command, String problem) {
        assertThatThrownBy(() -> CLIENT.commands().command(command))
                .hasMessageContainingAll(command.getClass().getName(), problem);
    }
}

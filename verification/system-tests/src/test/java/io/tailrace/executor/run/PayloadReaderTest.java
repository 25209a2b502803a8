package io.tailrace.executor.run;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.handler.Versions;
import io.tailrace.executor.payload.Jackson2Codec;
import io.tailrace.executor.payload.MapUpcaster;
import io.tailrace.executor.payload.Payloads;
import io.tailrace.jackson3.Jackson3Codec;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.json.JsonMapper;

@ParameterizedClass
@ValueSource(ints = {2, 3})
class PayloadReaderTest {

    private static final PayloadCodec JACKSON_3 = new Jackson3Codec(new JsonMapper());
    private static final Upcaster TO_2 = Upcaster.of("ship", 1, PayloadReaderTest::renameNameToCustomer);
    private static final Upcaster TO_3 = Upcaster.of("ship", 2, payload -> ((ObjectNode) payload).put("express", true));

    private final boolean isJackson3;
    private final PayloadCodec codec;

    PayloadReaderTest(int jackson) {
        isJackson3 = jackson == 3;
        codec = isJackson3 ? JACKSON_3 : Payloads.DEFAULT_CODEC;
    }

    record Line(String sku, int count) {}

    record Order(@Nullable String customer, List<Line> lines) {

        Order {
            if ("4711".equals(customer)) {
                throw new IllegalArgumentException("not 4711");
            }
        }
    }

    record Shipment(
            String customer,
            @JsonSetter(nulls = Nulls.AS_EMPTY) boolean express) {}

    public static class Bean {
        public long cents;
        public int copies = 1;
    }

    public static class Flat {
        public int id;

        @JsonUnwrapped
        public @Nullable Bean bean;
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes(@JsonSubTypes.Type(value = Cash.class, name = "cash"))
    interface Payment {}

    record Cash(long cents) implements Payment {}

    record Card(long cents) {}

    record Mixed(
            Card card,
            Bean bean,
            Flat flat,
            Payment payment,
            Integer count,
            Byte small,
            BigInteger big,
            Float ratio,
            Boolean flag,
            DayOfWeek day,
            List<int[]> rows) {}

    record Optionals(OptionalInt count, OptionalLong cents, OptionalDouble ratio) {}

    record Charge(BigDecimal total, Map<String, Object> more) {}

    private record Ship(Optional<Versions> versions) implements CommandHandler {
        @Override
        public Set<String> names() {
            return Set.of("ship");
        }

        @Override
        public Result handle(CommandContext command) {
            return Result.success();
        }
    }

    private static JsonNode renameNameToCustomer(JsonNode payload) {
        ObjectNode order = (ObjectNode) payload;
        return order.set("customer", order.remove("name"));
    }

    @Test
    void errorNamesFieldAndPositionButNotValue() {
        assertUnreadable(
                "{\"customer\": \"c\", \"lines\": [{\"sku\": \"a\", \"count\": 1},\n {\"sku\": \"b\", \"count\": \"s3cret\"}]}",
                "the value does not fit int in field lines[1].count at line 2, column 24 (InvalidFormatException)");
        assertUnreadable("{\"lines\": \"s3cret\"}", "in field lines at line 1, column 11");
        assertUnreadable(
                "{\"customer\": \"4711\", \"lines\": []}", Order.class.getName() + " rejected the value at line 1");
        assertUnreadable("{\"customer\": s3cret}", "invalid JSON");
        assertUnreadable("", "cannot be read");
        assertUnreadable("{\"unknown\": " + "4711".repeat(300) + "}", "exceeds the mapper's limits");
        assertUnreadable("null", "the payload is null");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"card": {"Cents": 4711}}                      | missing or null   | card.cents
            {"card": {"cents": null}}                      | missing or null   | card.cents
            {"bean": {"Cents": 4711}}                      | missing or null   | bean.cents
            {"card": {"cents": ""}}                        | long              | card.cents
            {"card": {"cents": 4711.99}}                   | fraction          | card.cents
            {"payment": {"cents": 4711.5, "type": "cash"}} | fraction          | payment.cents
            {"rows": [[1, 4711.5]]}                        | fraction          | rows[0][1]
            {"big": 4711.5}                                | fraction          | big
            {"count": 47110000000}                         | out of range      | count
            {"card": {"cents": 9223372036854775808.0}}     | out of range      | card.cents
            {"small": 200}                                 | out of range      | small
            {"ratio": 4711e60}                             | out of range      | ratio
            {"flag": 4711}                                 | out of range      | flag
            {"day": 2}                                     | DayOfWeek         | day
            {"day": "2"}                                   | DayOfWeek         | day
            {"card": {"cents": 1, "cents": 4711}}          | given twice       | card.cents
            {"count": 1} {"count": 4711}                   | more than one     | line 1,
            """)
    void rejectsLossyOrMissingValues(String payload, String problem, String field) {
        Handlers upcasting =
                Handlers.builder().add(Upcaster.of("ship", 1, same -> same)).build();
        assertThatThrownBy(() -> readMixed(Handlers.none(), payload))
                .isInstanceOf(PayloadUnreadable.class)
                .hasMessageContainingAll(problem, " " + field + " ")
                .hasMessageNotContaining("4711");
        assertThatThrownBy(() -> readMixed(upcasting, payload)).hasMessageContaining(problem);
    }

    @Test
    void acceptsLosslessConversions() throws Exception {
        Mixed read = readMixed(Handlers.none(), """
                {"card": {"cents": 9007199254740993.0}, "bean": {"cents": 0}, "flat": {"id": 0, "cents": 0},
                 "count": "42", "rows": [[42.0, 1e2]], "flag": 1, "unknown": 1.5}""");
        assertThat(read.card().cents()).isEqualTo(9007199254740993L);
        assertThat(read.bean().copies).isEqualTo(1);
        assertThat(read.flat().bean).isNotNull();
        assertThat(read.count()).isEqualTo(42);
        assertThat(read.rows().get(0)).containsExactly(42, 100);
        assertThat(read.day()).isNull();
    }

    @Test
    void readsLargeWholeNumbersWithAFractionOrExponentExactly() throws Exception {
        record Large(long plain, Long boxed, AtomicLong atomic, List<long[]> rows, BigInteger big, Payment buffered) {}
        String payload = """
                {"plain": N.0, "boxed": N0e-1, "atomic": N.0, "rows": [[N.0, Ne0]], "big": N.0,
                 "buffered": {"cents": N.0, "type": "cash"}}""".replace("N", "9007199254740993");

        Large read = read(Handlers.none(), "ship", payload, new Ship(Optional.empty()), Large.class);

        long exact = 9007199254740993L;
        assertThat(List.of(
                        read.plain(),
                        read.boxed(),
                        read.atomic().get(),
                        read.big().longValueExact()))
                .containsOnly(exact);
        assertThat(read.rows().get(0)).containsExactly(exact, exact);
        assertThat(read.buffered()).isEqualTo(new Cash(exact));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"count": 4711.5}                | fraction     | count
            {"cents": 4711.5}                | fraction     | cents
            {"count": 47110000000.0}         | out of range | count
            {"cents": 9223372036854775808.0} | out of range | cents
            {"ratio": 4711e600}              | out of range | ratio
            """)
    void rejectsLossyOptionalNumbers(String payload, String problem, String field) {
        assertThatThrownBy(() -> readOptionals(payload))
                .isInstanceOf(PayloadUnreadable.class)
                .hasMessageContainingAll(problem, " " + field + " ");
    }

    @Test
    void readsExactOrAbsentOptionalNumbers() throws Exception {
        assertThat(readOptionals("{\"count\": 42.0, \"cents\": 9007199254740993.0, \"ratio\": 1.5}"))
                .isEqualTo(
                        new Optionals(OptionalInt.of(42), OptionalLong.of(9007199254740993L), OptionalDouble.of(1.5)));
        Optionals empty = new Optionals(OptionalInt.empty(), OptionalLong.empty(), OptionalDouble.empty());
        assertThat(readOptionals("{\"count\": null, \"cents\": null, \"ratio\": null}"))
                .isEqualTo(empty);
        assertThat(readOptionals("{}")).isEqualTo(empty);
    }

    @Test
    void keepsTheMappersOwnDeserializersOfNumbers() throws Exception {
        record Own(Long boxed, OptionalInt optional, boolean plain) {}
        PayloadCodec own = isJackson3
                ? new Jackson3Codec(JsonMapper.builder()
                        .addModule(new tools.jackson.databind.module.SimpleModule()
                                .addDeserializer(Long.class, constantInJackson3(1L))
                                .addDeserializer(boolean.class, constantInJackson3(true))
                                .addDeserializer(OptionalInt.class, constantInJackson3(OptionalInt.of(2))))
                        .build())
                : new Jackson2Codec(new ObjectMapper()
                        .findAndRegisterModules()
                        .registerModule(new SimpleModule()
                                .addDeserializer(Long.class, constantInJackson2(1L))
                                .addDeserializer(boolean.class, constantInJackson2(true))
                                .addDeserializer(OptionalInt.class, constantInJackson2(OptionalInt.of(2)))));

        byte[] payload = "{\"boxed\": 7, \"optional\": 7.5, \"plain\": \"Y\"}".getBytes(StandardCharsets.UTF_8);
        assertThat(own.read(payload, Own.class)).isEqualTo(new Own(1L, OptionalInt.of(2), true));
    }

    private static <T> JsonDeserializer<T> constantInJackson2(T value) {
        return new JsonDeserializer<>() {
            @Override
            public T deserialize(JsonParser parser, DeserializationContext context) {
                return value;
            }
        };
    }

    private static <T> ValueDeserializer<T> constantInJackson3(T value) {
        return new ValueDeserializer<>() {
            @Override
            public T deserialize(
                    tools.jackson.core.JsonParser parser, tools.jackson.databind.DeserializationContext context) {
                return value;
            }
        };
    }

    @Test
    void mapUpcastersChainWithTreeUpcasters() throws Exception {
        Handlers handlers = Handlers.builder()
                .add(MapUpcaster.of(
                        "ship",
                        1,
                        json -> json.put("total", ((BigDecimal) requireNonNull(json.get("cents"))).movePointLeft(2))))
                .add(Upcaster.of("ship", 2, json -> {
                    assertThat(json.get("cents").isLong()).isTrue();
                    return json;
                }))
                .build();
        String payload = "{\"cents\": 1234567890123456780, \"more\": {\"a\": [1, null, true, \"b\", {}]}}";
        assertThat(read(handlers, "ship", payload, new Ship(Optional.empty()), Charge.class))
                .isEqualTo(new Charge(
                        new BigDecimal("12345678901234567.80"),
                        Map.of("a", Arrays.asList(1, null, true, "b", Map.of()))));
        assertThatThrownBy(() -> readMixed(handlers, "[4711]"))
                .hasMessageContaining("cannot be upcast")
                .hasMessageNotContaining("4711");
    }

    private Mixed readMixed(Handlers handlers, String payload) throws PayloadUnreadable {
        return read(handlers, "ship", payload, new Ship(Optional.empty()), Mixed.class);
    }

    private Optionals readOptionals(String payload) throws PayloadUnreadable {
        return read(Handlers.none(), "ship", payload, new Ship(Optional.empty()), Optionals.class);
    }

    private void assertUnreadable(String payload, String problem) {
        assertThatThrownBy(() -> read(Handlers.none(), "ship", payload, new Ship(Optional.empty()), Order.class))
                .isInstanceOf(PayloadUnreadable.class)
                .hasMessageContaining(problem)
                .hasMessageNotContaining("s3cret")
                .hasMessageNotContaining("4711");
    }

    @Test
    void upcastsToHandlerVersion() throws Exception {
        Handlers upcasting = Handlers.builder().add(TO_2).add(TO_3).build();
        Ship toThree = new Ship(Optional.of(Versions.upTo(3)));
        Ship toTwo = new Ship(Optional.of(Versions.upTo(2)));
        assertThat(read(upcasting, "ship", "{\"name\":\"c\"}", toThree, Shipment.class))
                .isEqualTo(new Shipment("c", true));
        assertThat(read(upcasting, "ship.v2", "{\"customer\":\"c\"}", toThree, Shipment.class))
                .isEqualTo(new Shipment("c", true));
        assertThat(read(upcasting, "ship.v3", "{\"customer\":\"c\",\"express\":false}", toThree, Shipment.class))
                .isEqualTo(new Shipment("c", false));
        assertThat(read(upcasting, "ship", "{\"name\":\"c\"}", toTwo, Shipment.class))
                .isEqualTo(new Shipment("c", false));
        assertThat(new ChannelHandlers(
                                "commands",
                                upcasting.toBuilder().payloadCodec(codec).build())
                        .version(row("ship", "{}"), OptionalInt.empty(), toThree))
                .isEqualTo(3);
        assertThat(new ChannelHandlers(
                                "commands",
                                upcasting.toBuilder().payloadCodec(codec).build())
                        .version(row("ship", "{}"), OptionalInt.empty(), toTwo))
                .isEqualTo(2);
        assertThat(new ChannelHandlers(
                                "commands",
                                upcasting.toBuilder().payloadCodec(codec).build())
                        .version(row("other.v7", "{}"), OptionalInt.empty(), toThree))
                .isEqualTo(7);
    }

    @ParameterizedTest
    @ValueSource(strings = {"12345678901234567.89", "0.10", "1e400", "-0.000000000000000000001", "100"})
    void upcastingPreservesDecimalPrecision(String total) throws Exception {
        Handlers upcasting = Handlers.builder()
                .add(Upcaster.of("ship", 1, payload -> payload))
                .build();
        Ship toTwo = new Ship(Optional.of(Versions.upTo(2)));
        String payload = "{\"total\": " + total + ", \"more\": {\"total\": " + total + "}}";
        Charge direct = read(Handlers.none(), "ship", payload, toTwo, Charge.class);
        assertThat(direct.total()).isEqualTo(new BigDecimal(total));
        assertThat(read(upcasting, "ship", payload, toTwo, Charge.class)).isEqualTo(direct);
        Handlers onMaps = Handlers.builder()
                .add(MapUpcaster.of(
                        "ship", 1, json -> assertThat(json.get("total")).isEqualTo(direct.total())))
                .build();
        assertThat(read(onMaps, "ship", payload, toTwo, Charge.class)).isEqualTo(direct);
        Class<?> tree = isJackson3 ? tools.jackson.databind.JsonNode.class : JsonNode.class;
        assertThat(read(Handlers.none(), "ship", payload, toTwo, tree).toString())
                .startsWith("{\"total\":" + direct.total() + ",");
    }

    @Test
    void failingUpcasterMakesPayloadUnreadable() {
        Handlers upcasting = Handlers.builder().add(TO_3).build();
        assertThatThrownBy(() -> read(upcasting, "ship.v2", "\"s3cret\"", new Ship(Optional.empty()), Shipment.class))
                .isInstanceOf(PayloadUnreadable.class)
                .hasMessageContaining("version 2 of ship cannot be upcast to version 3")
                .hasMessageContaining("ClassCastException")
                .hasMessageNotContaining("s3cret");
    }

    @Test
    void failingUpcasterIsNamedByTheClassThatDeclaresIt() {
        Upcaster onMap = MapUpcaster.of("ship", 2, _ -> {
            throw new IllegalStateException();
        });
        Ship ship = new Ship(Optional.empty());
        String named = "the upcaster in " + PayloadReaderTest.class.getName() + " threw ";

        Handlers withMap = Handlers.builder().add(onMap).build();
        assertThatThrownBy(() -> read(withMap, "ship.v2", "{}", ship, Shipment.class))
                .hasMessageContaining(named + "java.lang.IllegalStateException");
        Handlers withTree = Handlers.builder().add(TO_3).build();
        assertThatThrownBy(() -> read(withTree, "ship.v2", "[]", ship, Shipment.class))
                .hasMessageContaining(named + "java.lang.ClassCastException");
    }

    private <T> T read(Handlers handlers, String name, String payload, CommandHandler handler, Class<T> type)
            throws PayloadUnreadable {
        Handlers copy =
                handlers.toBuilder().payloadCodec(codec).build().toBuilder().build();
        assertThat(new ChannelHandlers("billing", copy).codec()).isSameAs(codec);
        return new ChannelHandlers("commands", copy).read(row(name, payload), OptionalInt.empty(), handler, type);
    }

    private static ClaimedRow row(String name, String payload) {
        return new ClaimedRow(
                name,
                null,
                Bytes.utf8(payload),
                "application/json",
                null,
                Origin.NONE,
                new ClaimedRow.Progress("PENDING", 0, 0, OptionalInt.empty(), null, null, null, null, null, null),
                0);
    }
}

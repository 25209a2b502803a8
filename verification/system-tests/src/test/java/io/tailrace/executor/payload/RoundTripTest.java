package io.tailrace.executor.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.client.OrderingKey;
import io.tailrace.client.RowType;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.TailraceCommand;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.jackson3.Jackson3Codec;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

@ParameterizedClass
@ValueSource(ints = {2, 3})
class RoundTripTest {
    private static final JsonInclude.Value NO_DEFAULTS =
            JsonInclude.Value.construct(JsonInclude.Include.NON_DEFAULT, JsonInclude.Include.NON_DEFAULT);

    private final PayloadCodec codec;
    private final PayloadCodec sparse;

    RoundTripTest(int jackson) {
        codec = jackson == 2 ? Payloads.DEFAULT_CODEC : new Jackson3Codec(JsonMapper.shared());
        sparse = jackson == 2
                ? new Jackson2Codec(new ObjectMapper().setDefaultPropertyInclusion(NO_DEFAULTS))
                : new Jackson3Codec(JsonMapper.builder()
                        .changeDefaultPropertyInclusion(_ -> NO_DEFAULTS)
                        .build());
    }

    @JsonInclude(JsonInclude.Include.NON_DEFAULT)
    public static class SparseBean {
        public boolean express;
        public int copies = 1;
    }

    @TailraceCommand("made")
    public static final class Made {
        public final long cents;

        private Made(long euros, long rest) {
            cents = 100 * euros + rest;
        }
    }

    sealed interface Payment {}

    record Cash(long cents) implements Payment {}

    @TailraceCommand("pay")
    record Pay(Payment payment) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
    @JsonSubTypes(@JsonSubTypes.Type(value = Parcel.class, name = "parcel"))
    interface Freight {}

    record Parcel() implements Freight {}

    @Test
    void readsWhatAnnotationsLeaveOut() throws Exception {
        @JsonInclude(JsonInclude.Include.NON_DEFAULT)
        record OnType(boolean express, char grade, double weight) {}
        record OnField(
                long id,

                @JsonInclude(JsonInclude.Include.NON_DEFAULT)
                int count) {}
        record Ignored(long id, @JsonIgnore int cache) {}
        @JsonIgnoreProperties("cache")
        record Listed(long id, int cache) {}
        record ReadOnly(
                long id,

                @JsonProperty(access = JsonProperty.Access.READ_ONLY)
                int cache) {}

        assertThat(List.of(
                        new OnType(false, '\0', 0),
                        new OnField(1, 0),
                        new Ignored(1, 0),
                        new Listed(1, 0),
                        new ReadOnly(1, 0),
                        new SparseBean()))
                .allSatisfy(payload -> assertThat(read(codec, codec.write(payload), payload.getClass()))
                        .usingRecursiveComparison()
                        .isEqualTo(payload));
        assertThatThrownBy(() -> read(codec, "{}", OnField.class)).hasMessageContaining("missing or null in field id");
        assertThatThrownBy(() -> read(codec, "{\"express\": null}", OnType.class))
                .hasMessageContaining("missing or null");
    }

    @Test
    void mapperThatOmitsDefaultsLosesNoValue() throws Exception {
        record Empty(boolean express, Integer count, String note, List<String> lines, Map<String, String> notes) {}
        Empty payload = new Empty(false, 0, "", List.of(), Map.of("a", ""));
        assertThat(read(codec, sparse.write(payload), Empty.class)).isEqualTo(payload);
        // As a client writes it with the mapper itself.
        assertThat(read(sparse, "{}", Cash.class)).isEqualTo(new Cash(0));
    }

    @Test
    void refusesToWriteWhatItsHandlerCannotRead() {
        for (Object payload : List.of(new Made(47, 11), new Pay(new Cash(4711)))) {
            assertThatThrownBy(() -> write(handlersOf(payload.getClass()), payload))
                    .hasMessageContainingAll("cannot construct", "@JsonCreator")
                    .hasMessageNotContaining("4711");
            // Another application may have a type that can read it.
            write(Handlers.none(), payload);
        }
    }

    @Test
    void startNamesOnlyTypesThatNoPayloadFits() {
        assertThat(RoundTrip.problems(handlersOf(Made.class)))
                .singleElement()
                .asString()
                .contains("Made");
        assertThat(RoundTrip.problems(handlersOf(Pay.class))).isEmpty();
    }

    /** Its creator forgets a value. */
    @TailraceCommand("line")
    public static final class Line {
        private final long id;
        private final long cents;

        Line(long id, long cents) {
            this.id = id;
            this.cents = cents;
        }

        @JsonCreator
        static Line of(@JsonProperty("id") long id, @JsonProperty("cents") long forgotten) {
            return new Line(id, 0);
        }

        public long getId() {
            return id;
        }

        public long getCents() {
            return cents;
        }
    }

    @Test
    void refusesToWriteAValueThatItsHandlerWouldNotGet() {
        @TailraceCommand("order")
        record Order(Map<String, List<Line>> lines) {}
        Handlers handlers = handlersOf(Line.class);
        for (int id = 0; id < 200; id++) {
            write(handlers, new Line(id, 0));
        }
        Line line = new Line(1, 4711);
        for (Object payload : List.of(line, new Order(Map.of("a", List.of(new Line(2, 0), line))))) {
            assertThatThrownBy(() -> write(handlersOf(payload.getClass()), payload))
                    .hasMessageContainingAll("Line.cents", "READ_ONLY")
                    .hasMessageNotContaining("4711");
            write(Handlers.none(), payload);
        }
    }

    @TailraceCommand("basket")
    public static final class Basket {
        private final List<String> items = new ArrayList<>();

        public List<String> getItems() {
            return items;
        }
    }

    @Test
    void fillsAFinalCollection() throws Exception {
        Basket basket = new Basket();
        basket.getItems().add("teapot");
        write(handlersOf(Basket.class), basket);
        assertThat(read(codec, codec.write(basket), Basket.class))
                .usingRecursiveComparison()
                .isEqualTo(basket);
    }

    @Test
    void writesValuesThatAreMeantOnlyForOtherReaders() {
        @TailraceCommand("note")
        @JsonIgnoreProperties(value = "listed", allowGetters = true)
        record Note(
                long id,

                @JsonProperty(access = JsonProperty.Access.READ_ONLY)
                String text,

                String listed,
                @JsonIgnore String cache) {
            @JsonProperty
            String summary() {
                return String.valueOf(cache);
            }
        }
        write(handlersOf(Note.class), new Note(1, "a", "b", "c"));
    }

    @Test
    void refusesAnObjectWhoseFieldsAreNotWritten() {
        @TailraceCommand("charge")
        @SuppressWarnings("UnusedVariable") // Has no getters on purpose.
        class Fields {
            @OrderingKey
            final String order = "o-1";

            final BigDecimal amount = BigDecimal.TEN;
        }
        @TailraceCommand("charge-all")
        record Nested(List<Fields> charges) {}
        @TailraceCommand("sweep")
        record Skipped(@JsonIgnore Fields cache, Map<String, String> options) {}

        var client = TailraceClient.builder()
                .json(JsonMapper.shared()::writeValueAsString)
                .build();
        for (Object payload : List.of(new Fields(), new Nested(List.of(new Fields())))) {
            assertThatThrownBy(() -> client.commands().command(payload)).hasMessageContainingAll("amount", "getter");
        }
        client.commands().command(new Skipped(new Fields(), Map.of()));
    }

    @Test
    void tellsUnknownConstantsFromOtherFaults() {
        record Plan(DayOfWeek day, Map<DayOfWeek, String> notes, Freight freight) {}
        assertThat(List.of("{'day': 'S3CRET'}", "{'notes': {'S3CRET': ''}}", "{'freight': {'type': 'S3CRET'}}"))
                .allSatisfy(json -> assertThatThrownBy(() -> read(codec, json.replace('\'', '"'), Plan.class))
                        .hasMessageContaining("no such constant")
                        .hasMessageNotContaining("S3CRET"));
        assertThat(List.of("{'day': 2}", "{'day': '2'}", "{'day': ''}", "{'day': {}}", "{'freight': {}}"))
                .allSatisfy(json -> assertThatThrownBy(() -> read(codec, json.replace('\'', '"'), Plan.class))
                        .hasMessageNotContaining("no such constant"));
    }

    private Handlers handlersOf(Class<?> type) {
        var handler = CommandHandler.of(RowType.ofCommand(type).name(), type, (_, _) -> Result.success());
        return Handlers.builder().add(handler).payloadCodec(codec).build();
    }

    private static void write(Handlers handlers, Object payload) {
        RowType.toCommand(payload, RoundTrip.writer(handlers));
    }

    private static Object read(PayloadCodec reader, String json, Class<?> type) throws PayloadUnreadable {
        return Payloads.read(json.getBytes(StandardCharsets.UTF_8), List.of(), reader, type);
    }
}

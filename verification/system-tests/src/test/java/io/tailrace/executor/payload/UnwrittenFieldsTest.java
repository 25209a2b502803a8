package io.tailrace.executor.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.tailrace.client.JsonWriter;
import io.tailrace.client.OrderingKey;
import io.tailrace.client.RowType;
import io.tailrace.client.TailraceCommand;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** A write is refused if Jackson 2 or 3 skips a value for want of a getter, and only then. */
@SuppressWarnings({"UnusedVariable", "UnusedMethod", "FieldCanBeFinal", "EffectivelyPrivate"
}) // Only mappers use the members.
class UnwrittenFieldsTest {
    private static final List<JsonWriter> MAPPERS = List.of(
            new ObjectMapper()::writeValueAsString,
            new ObjectMapper()
                    .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                    .writerWithDefaultPrettyPrinter()::writeValueAsString,
            JsonMapper.shared()::writeValueAsString);

    @TailraceCommand("wrap")
    record Wrap(@JsonProperty("renamed") Object part) {}

    public static class Ordered {
        public long getOrderId() {
            return orderId;
        }

        private final long orderId = 7;
    }

    @TailraceCommand("charge")
    public static class Charge extends Ordered {
        private final long cents;

        Charge(long cents) {
            this.cents = cents;
        }
    }

    @Test
    void refusesEachObjectThatLosesAValue() {
        for (JsonWriter mapper : MAPPERS) {
            for (int count = 0; count < 200; count++) {
                RowType.toCommand(new Charge(0), mapper);
            }
            for (int count = 0; count < 2; count++) {
                assertThatThrownBy(() -> RowType.toCommand(new Charge(1200), mapper))
                        .hasMessageContainingAll("Charge.cents", "getter", "@JsonIgnore")
                        .hasMessageNotContainingAny("orderId", "1200");
            }
        }
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
    interface Kind {}

    @Test
    void findsTheValueWhereverItIs() {
        class Inherited extends Charge implements Kind {
            Inherited() {
                super(1200);
            }
        }
        class BesideAComputedValue extends Inherited {
            public String getLabel() {
                return "a \"cents\": {";
            }
        }
        class BesideItsName extends Inherited {
            public final Map<String, Long> fee = Map.of("cents", 3L);
        }
        @JsonIgnoreProperties("note")
        class BesideAnnotations extends Inherited {
            public final String note = "a";

            @JsonProperty("to")
            private final String receiver = "b";
        }
        for (JsonWriter mapper : MAPPERS) {
            assertThat(List.of(
                            Map.of("a", List.of(new Charge(0), new Charge(1200))),
                            new Object[] {new Inherited()},
                            new BesideAComputedValue(),
                            new BesideItsName(),
                            new BesideAnnotations()))
                    .allSatisfy(part -> assertThatThrownBy(
                                    () -> RowType.toCommand(new Wrap(part), mapper), "%s", part.getClass())
                            .hasMessageContaining("Charge.cents")
                            .hasMessageNotContainingAny("note", "receiver"));
        }
    }

    @JsonIgnoreProperties("listed")
    public static class Excluded extends Ordered {
        private final transient String cache = "a";
        private final String listed = "b";
        private final String ofGetter = "c";

        @JsonIgnore
        private final Charge ignored = new Charge(1);

        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        private final String password = "d";

        @OrderingKey
        private final String key = "e";

        @JsonIgnore
        String ofGetter() {
            return ofGetter;
        }
    }

    /** Has the members that Kotlin and Lombok generate, and getters of other names. */
    public static class OtherNames extends Ordered {
        private boolean isPaid = true;
        private String note$delegate = "a";
        private List<String> _lines = List.of("b");
        private long mCents = 1200;
        private Charge charge = new Charge(1);

        public boolean isPaid() {
            return isPaid;
        }

        public List<String> getLines() {
            return _lines;
        }

        public double getEuros() {
            return mCents / 100.0;
        }

        public long getCharge() {
            return charge.getOrderId();
        }
    }

    public static final class Derived {
        private final String name;
        private final String upper;
        private String text = "";

        Derived(String name) {
            this.name = name;
            upper = name.toUpperCase(Locale.ROOT);
        }

        public String getName() {
            return name;
        }

        @Override
        public String toString() {
            if (text == null || text.isEmpty()) {
                text = "Derived " + name;
            }
            return text;
        }
    }

    public static class OneValue extends Charge {
        OneValue() {
            super(1200);
        }

        @JsonValue
        Map<String, Long> value() {
            return Map.of("orderId", getOrderId());
        }
    }

    @Test
    void writesWhatLosesNothingOrWasExcluded() {
        class Inner extends Ordered {
            @Override
            public String toString() {
                return UnwrittenFieldsTest.this.toString();
            }
        }
        var derived = new Derived("a");
        assertThat(derived).hasToString("Derived a");
        for (JsonWriter mapper : MAPPERS) {
            assertThat(List.of(new Excluded(), new OtherNames(), derived, new OneValue(), new Inner()))
                    .allSatisfy(part -> assertThatCode(() -> RowType.toCommand(new Wrap(part), mapper))
                            .doesNotThrowAnyException());
        }
    }

    abstract static class Renaming {
        @JsonProperty("amount")
        private long cents;
    }

    @JsonIgnoreProperties("part")
    abstract static class Ignoring {}

    @Test
    void followsTheMappersOwnRules() {
        var serializer = new JsonSerializer<Charge>() {
            @Override
            public void serialize(Charge charge, JsonGenerator json, SerializerProvider any) throws IOException {
                json.writeObject(Map.of("order", charge.getOrderId()));
            }
        };
        List<JsonWriter> mappers = List.of(
                new ObjectMapper().setVisibility(PropertyAccessor.FIELD, Visibility.ANY)::writeValueAsString,
                new ObjectMapper().addMixIn(Charge.class, Renaming.class)::writeValueAsString,
                new ObjectMapper().registerModule(new SimpleModule().addSerializer(Charge.class, serializer))
                        ::writeValueAsString,
                JsonMapper.builder()
                        .changeDefaultVisibility(rules -> rules.withFieldVisibility(Visibility.ANY))
                        .build()::writeValueAsString,
                JsonMapper.builder().addMixIn(Charge.class, Renaming.class).build()::writeValueAsString);
        for (JsonWriter mapper : mappers) {
            RowType.toCommand(new Charge(1200), mapper);
            RowType.toCommand(new Wrap(List.of(new Charge(1200))), mapper);
        }
        @TailraceCommand("hold")
        record Hold(long orderId, Charge part) {}
        RowType.toCommand(
                new Hold(7, new Charge(1200)),
                JsonMapper.builder().addMixIn(Hold.class, Ignoring.class).build()::writeValueAsString);
    }
}

package io.tailrace.executor.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.client.RowType;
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
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TimeZone;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationEvent;
import tools.jackson.databind.json.JsonMapper;

/** Tests that each value of a payload arrives as it was written, or that the write throws. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class ReplacedValuesTest {

    private final int jackson;
    private final PayloadCodec codec;

    ReplacedValuesTest(int jackson) {
        this.jackson = jackson;
        this.codec = jackson == 2 ? Payloads.DEFAULT_CODEC : new Jackson3Codec(JsonMapper.shared());
    }

    public abstract static class DomainEvent {
        public final UUID eventId = UUID.randomUUID();
        public final Instant occurredOn = Instant.now();
    }

    @TailraceCommand("captured")
    public static final class Captured extends DomainEvent {
        public final String order;

        @JsonCreator
        Captured(@JsonProperty("order") String order) {
            this.order = order;
        }
    }

    public static final class Money {
        public final String currency;
        public final long cents;

        Money() {
            this("EUR", 0);
        }

        Money(String currency, long cents) {
            this.currency = currency;
            this.cents = cents;
        }
    }

    @TailraceCommand("stamped")
    @SuppressWarnings("serial")
    public static final class Stamped extends ApplicationEvent {
        Stamped() {
            super("source");
        }
    }

    @Test
    void finalFieldsArriveWhole() throws Exception {
        @TailraceCommand("basket")
        record Basket(Money total, Set<Money> lines) {}
        Stamped stamped = new Stamped();
        Basket basket = new Basket(new Money("USD", 1990), Set.of(new Money("USD", 990), new Money("CHF", 1000)));

        for (Object payload : List.of(new Captured("o-1"), basket)) {
            assertThat(roundTrip(codec, payload)).usingRecursiveComparison().isEqualTo(payload);
        }
        write(codec, stamped);
        assertThat(read(codec, "{\"timestamp\": 7}", Stamped.class).getTimestamp())
                .isEqualTo(7);
    }

    public static final class Priced extends DomainEvent {
        public final DayOfWeek day = DayOfWeek.MONDAY;
        private final Money price = new Money();
        public String order = "";

        public String getPrice() {
            return price.currency;
        }
    }

    @Test
    void finalFieldMakesNoPayloadUnreadableForJackson3() throws Exception {
        PayloadCodec three = new Jackson3Codec(JsonMapper.shared());
        assertThat(read(three, "{\"currency\": \"USD\"}", Money.class).currency).isEqualTo("USD");
        Priced priced = new Priced();
        assertThat(read(three, three.write(priced), Priced.class).eventId).isEqualTo(priced.eventId);
        assertThatThrownBy(() -> read(three, "{\"day\": \"NEWER\"}", Priced.class))
                .hasMessageContaining("no such constant");
        assertThatThrownBy(() -> read(three, "{}", Required.class)).hasMessageContaining("missing");
    }

    public static final class Required {
        @JsonProperty
        final long cents;

        Required() {
            cents = 0;
        }
    }

    /** As Lombok writes it for the field {@code isGift}: the getter's name is gift, and the builder's is isGift. */
    @TailraceCommand("parcel")
    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Parcel.Builder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = Parcel.Builder.class)
    public static class Parcel {
        private final boolean isGift;

        Parcel(boolean isGift) {
            this.isGift = isGift;
        }

        public boolean isGift() {
            return isGift;
        }

        public static final class Builder {
            private boolean isGift;

            public Builder withIsGift(boolean value) {
                isGift = value;
                return this;
            }

            public Parcel build() {
                return new Parcel(isGift);
            }
        }
    }

    /** Its builder cannot set the fields of the base class. */
    @TailraceCommand("built")
    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Built.Builder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = Built.Builder.class)
    public static final class Built extends DomainEvent {
        public static final class Builder {
            public Built build() {
                return new Built();
            }
        }
    }

    public static class Payment {
        public long cents = 1;

        /** As an entity that compares only its id. */
        @Override
        public final boolean equals(Object other) {
            return other instanceof Payment payment && payment.cents == cents;
        }

        @Override
        public final int hashCode() {
            return Long.hashCode(cents);
        }
    }

    public static final class Card extends Payment {
        public String digits = "4711";
    }

    /** Its creator has a default in place of the written value. */
    public static final class Coupon {
        private final String code;

        Coupon(String code) {
            this.code = code;
        }

        @JsonCreator
        static Coupon of(@JsonProperty("code") String forgotten, @JsonProperty("other") String other) {
            return new Coupon("none");
        }

        public String getCode() {
            return code;
        }
    }

    @Test
    void writeThrowsIfAValueWouldBeReplaced() {
        @TailraceCommand("pay")
        record Pay(Payment payment) {}
        @TailraceCommand("ship")
        record Ship(Set<Parcel> parcels) {
            @JsonProperty
            int count() {
                return parcels.size();
            }
        }
        @TailraceCommand("redeem")
        record Redeem(Map<String, Coupon> coupons) {}

        Map<Object, String> fields = Map.of(
                new Parcel(true), "Parcel.isGift",
                new Ship(Set.of(new Parcel(false), new Parcel(true))), "Parcel.isGift",
                new Built(), "DomainEvent.",
                new Pay(new Card()), "Card.digits",
                new Redeem(Map.of("a", new Coupon("4711"))), "Coupon.code");

        fields.forEach((payload, field) -> assertThatThrownBy(() -> write(codec, payload))
                .hasMessageContainingAll(field, "READ_ONLY")
                .hasMessageNotContainingAny("4711", "transient"));
        write(codec, new Parcel(false));
    }

    @TailraceCommand("mail")
    public static final class Mail {
        public Set<String> tags = new LinkedHashSet<>(List.of("z", "m", "a"));
        public Map<String, Object> model =
                Map.of("amount", new BigDecimal("25000000.00"), "rate", new BigDecimal("1.234567890123456789"));
        private String to = " ada@example.com ";

        public String getTo() {
            return to;
        }

        public void setTo(String address) {
            to = address.strip();
        }

        public String getNonce() {
            return UUID.randomUUID().toString();
        }
    }

    @Test
    void setsDecimalsInMapsAndDeliberateConversionsPass() throws Exception {
        assertThat(((Mail) roundTrip(codec, new Mail())).getTo()).isEqualTo("ada@example.com");
    }

    @Test
    void ownCodecKeepsItsRules() throws Exception {
        PayloadCodec own = new PayloadCodec() {
            @Override
            public <T> T read(byte[] json, Class<T> type) {
                return JsonMapper.shared().readValue(json, type);
            }

            @Override
            public String write(Object payload) {
                return JsonMapper.shared().writeValueAsString(payload);
            }

            @Override
            public Mismatch describe(Throwable failure) {
                return codec.describe(failure);
            }
        };
        assertThat(((Captured) roundTrip(own, new Captured("o-1"))).order).isEqualTo("o-1");
    }

    @Test
    void timeKeepsItsOffsetUnlessTheMapperStatesAZone() throws Exception {
        @TailraceCommand("pickup")
        record Pickup(OffsetDateTime at) {}
        Pickup pickup = new Pickup(OffsetDateTime.parse("2030-03-01T00:30+01:00"));
        TimeZone utc = TimeZone.getTimeZone("UTC");
        PayloadCodec inUtc = jackson == 2
                ? new Jackson2Codec(new ObjectMapper().findAndRegisterModules().setTimeZone(utc))
                : new Jackson3Codec(JsonMapper.builder().defaultTimeZone(utc).build());

        assertThat(roundTrip(codec, pickup)).isEqualTo(pickup);
        assertThat(read(inUtc, codec.write(pickup), Pickup.class).at().getOffset())
                .isEqualTo(ZoneOffset.UTC);
    }

    private static Object roundTrip(PayloadCodec codec, Object payload) throws Exception {
        write(codec, payload);
        return read(codec, codec.write(payload), payload.getClass());
    }

    private static void write(PayloadCodec codec, Object payload) {
        Class<?> type = payload.getClass();
        var handler = CommandHandler.of(RowType.ofCommand(type).name(), type, (_, _) -> Result.success());
        RowType.toCommand(
                payload,
                RoundTrip.writer(
                        Handlers.builder().add(handler).payloadCodec(codec).build()));
    }

    private static <T> T read(PayloadCodec codec, String json, Class<T> type) throws PayloadUnreadable {
        return Payloads.read(json.getBytes(StandardCharsets.UTF_8), List.of(), codec, type);
    }
}

package io.tailrace.modulith;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.client.Event;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.EventExternalizationConfiguration.Router;
import org.springframework.modulith.events.Externalized;
import org.springframework.modulith.events.RoutingTarget;
import org.springframework.modulith.events.core.EventSerializer;

class EventConverterTest {
    private static final Event EXPECTED = Event.of("tax.vat-rate-changed").json("19");

    @Externalized("#{@topic}::#{#this + 1}")
    record VATRateChanged(int rate) {}

    @Externalized("tax.mapped::#{country}")
    public record Mapped(@Nullable String country) {}

    static class IdentitySerializer implements EventSerializer {
        @Override
        public Object serialize(Object event) {
            return event instanceof Mapped ? 0 : event;
        }

        @Override
        public <T> T deserialize(Object serialized, Class<T> type) {
            return type.cast(serialized);
        }
    }

    @ParameterizedTest
    @CsvSource({"tax,tax.vat-rate-changed", "tax.v2,tax.vat-rate-changed.v2", "tax.Changed,tax.Changed", "a.b.v3,a.b.v3"
    })
    void derivesNameFromTarget(String target, String name) {
        assertThat(EventConverter.name(target, VATRateChanged.class)).isEqualTo(name);
    }

    @ParameterizedTest
    @CsvSource({
        "audit,reserved",
        "audit.written,reserved",
        "tax.2026,begin with a letter",
        "tax.Events$Changed,hold only",
        "'',empty"
    })
    void refusesInvalidTargetWithCauseAndFix(String target, String cause) {
        assertThatThrownBy(() -> EventConverter.name(target, VATRateChanged.class))
                .hasMessageContainingAll(target, "VATRateChanged", cause, "@Externalized");
    }

    @Test
    void expressionsAndHeadersReadMappedEvent() {
        assertThat(convert(route(RoutingTarget.forTarget("#{@topic}").andKey("#{#this + 1}"))
                        .headers(Integer.class, rate -> Map.<String, Object>of("rate", rate))))
                .isEqualTo(EXPECTED.key("20").header("rate", "19"));
    }

    @Test
    void omitsAbsentKeysAndHeaders() {
        var target = RoutingTarget.forTarget("#{@topic}");
        assertThat(convert(route(target.withoutKey()))).isEqualTo(EXPECTED);
        assertThat(convert(route(target.andKey("")))).isEqualTo(EXPECTED);
        assertThat(convert(tax().headers(_ -> Collections.singletonMap("region", null))))
                .isEqualTo(EXPECTED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"#{6 * 7}", "a#{@topic}", "#{"})
    void computedKeysStayText(String key) {
        assertThat(convert(tax().routeKey(VATRateChanged.class, _ -> key))).isEqualTo(EXPECTED.key(key));
        assertThat(convert(route(RoutingTarget.forTarget("#{@topic}").andKey(key))))
                .isEqualTo(EXPECTED.key(key));
    }

    @Test
    void computedTargetsStayText() {
        assertThatThrownBy(
                        () -> convert(route(RoutingTarget.forTarget("#{'tax'}").withoutKey())))
                .hasMessageContaining("no valid event name");
    }

    @Test
    void evaluatesAnnotationOfMappedEventOnce() {
        Router router = EventExternalizationConfiguration.externalizing().selectByType(VATRateChanged.class);
        Mapped keyed = new Mapped("#{1}");
        assertThat(convert(router.mapping(_ -> keyed).routeMapped()))
                .isEqualTo(Event.of("tax.mapped").json("0").key("#{1}"));
        assertThat(convert(router.mapping(_ -> new Mapped(null)).routeMapped()))
                .isEqualTo(Event.of("tax.mapped").json("0"));
    }

    @Test
    void unwrapsMessage() {
        var message = MessageBuilder.withPayload(7)
                .setHeader("kafka_topic", "tax.reduced")
                .setHeader("kafka_messageKey", "books")
                .setHeader("region", new byte[] {'e', 'u'})
                .build();
        assertThat(convert(tax().mapping(_ -> message)))
                .isEqualTo(Event.of("tax.reduced")
                        .key("books")
                        .header("region", "eu")
                        .json("7"));
    }

    @Test
    void messageWithOnlyAPartitionKeepsItsOrder() {
        var message =
                MessageBuilder.withPayload(19).setHeader("kafka_partitionId", 3).build();
        assertThat(convert(tax().mapping(_ -> message)))
                .isEqualTo(EXPECTED.key("tax-3").header("kafka_partitionId", "3"));
    }

    interface Order {
        @Externalized("shop")
        record Created() {}
    }

    interface Refund {
        @Externalized("shop")
        record Created() {}
    }

    @Test
    void warnsOnceOfTwoClassesThatGetOneName() {
        var all = EventExternalizationConfiguration.externalizing()
                .select(_ -> true)
                .mapping(_ -> 1)
                .build();
        var converter = new EventConverter(all, new IdentitySerializer(), new StaticListableBeanFactory());
        Logger logger = (Logger) LoggerFactory.getLogger(EventConverter.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            List.of(new Order.Created(), new Order.Created(), new Refund.Created(), new Refund.Created())
                    .forEach(converter::convert);
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list)
                .map(ILoggingEvent::getFormattedMessage)
                .singleElement()
                .asString()
                .contains("Order$Created", "Refund$Created", "shop.created");
    }

    @Test
    void acceptsBinaryPayloadButNoBinaryHeader() {
        byte[] bytes = {-1};
        assertThat(convert(tax().mapping(_ -> bytes))).isEqualTo(EXPECTED.binary(bytes, "application/octet-stream"));
        assertThatThrownBy(() -> convert(tax().headers(_ -> Map.<String, Object>of("digest", bytes))))
                .hasMessageContainingAll("digest", "Base64");
    }

    private static Router tax() {
        return route(RoutingTarget.forTarget("tax").withoutKey());
    }

    private static Router route(RoutingTarget target) {
        return EventExternalizationConfiguration.externalizing()
                .selectByType(VATRateChanged.class)
                .mapping(VATRateChanged.class, VATRateChanged::rate)
                .route(VATRateChanged.class, _ -> target);
    }

    private static Event convert(Router router) {
        var beans = new StaticListableBeanFactory(Map.<String, Object>of("topic", "tax"));
        return new EventConverter(router.build(), new IdentitySerializer(), beans).convert(new VATRateChanged(19));
    }
}

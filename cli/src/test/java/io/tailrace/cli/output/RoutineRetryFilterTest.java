package io.tailrace.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import java.util.stream.Stream;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.consumer.internals.CompletedFetch;
import org.apache.kafka.clients.producer.internals.Sender;
import org.junit.jupiter.api.Test;

class RoutineRetryFilterTest {

    @Test
    void dropsOnlyEarlyRetriesBehindThePreviousTransaction() {
        assertThat(decide("CONCURRENT_TRANSACTIONS", 1)).isEqualTo(FilterReply.DENY);
        assertThat(decide("OUT_OF_ORDER_SEQUENCE_NUMBER. Error Message: any", 10))
                .isEqualTo(FilterReply.DENY);
        assertThat(decide("CONCURRENT_TRANSACTIONS", 11)).isEqualTo(FilterReply.NEUTRAL);
        assertThat(decide("NOT_ENOUGH_REPLICAS", 1)).isEqualTo(FilterReply.NEUTRAL);
    }

    @Test
    void dropsOnlyTheConsumersErrorAboutAFullPoll() {
        assertThat(decideForConsumer("Tailrace ends a poll after 32 MiB; this is harmless, and the next poll goes on"))
                .isEqualTo(FilterReply.DENY);
        assertThat(decideForConsumer("ByteArrayDeserializer")).isEqualTo(FilterReply.NEUTRAL);
    }

    @Test
    void passesOneWarningAMinuteAboutEachUnreachableBroker() {
        RoutineRetryFilter filter = new RoutineRetryFilter();
        String refused = "[%s] Connection to node %d (%s) could not be established. Node may not be available.";

        assertThat(Stream.of(
                                warning(0, refused.formatted("Producer clientId=a", 1, "kafka-1/10.0.0.1:9092")),
                                warning(1, refused.formatted("Consumer clientId=b", -1, "kafka-1/10.0.0.1:9092")),
                                warning(2, refused.formatted("Producer clientId=a", 2, "kafka-2/10.0.0.2:9092")),
                                warning(3, "[Producer clientId=a] Bootstrap broker kafka-1:9092 (id: -1) disconnected"),
                                warning(4, "[Producer clientId=a] Error connecting to node kafka-1:9092 (id: 1)"),
                                warning(5, "[Producer clientId=a] Connection to node 1 failed authentication"),
                                warning(60, refused.formatted("Producer clientId=a", 1, "kafka-1/10.0.0.1:9092")))
                        .filter(event -> filter.decide(event) == FilterReply.NEUTRAL)
                        .map(event -> event.getTimeStamp() / 1000))
                .containsExactly(0L, 2L, 3L, 5L, 60L);
    }

    private static LoggingEvent warning(int second, String message) {
        LoggingEvent event = new LoggingEvent();
        event.setLevel(Level.WARN);
        event.setLoggerName(NetworkClient.class.getName());
        event.setTimeStamp(second * 1000L);
        event.setMessage(message);
        return event;
    }

    private static FilterReply decideForConsumer(String deserializer) {
        LoggingEvent event = new LoggingEvent();
        event.setLevel(Level.ERROR);
        event.setLoggerName(CompletedFetch.class.getName());
        event.setMessage("Value Deserializers with error: Deserializers{valueDeserializer=" + deserializer + "}");
        return new RoutineRetryFilter().decide(event);
    }

    private static FilterReply decide(String error, int retry) {
        LoggingEvent event = new LoggingEvent();
        event.setLevel(Level.WARN);
        event.setLoggerName(Sender.class.getName());
        event.setMessage("[Producer clientId=any] Got error produce response with correlation id 26 on topic-partition"
                + " shop.raw.events-0, retrying (" + (Integer.MAX_VALUE - retry) + " attempts left). Error: " + error);
        return new RoutineRetryFilter().decide(event);
    }
}

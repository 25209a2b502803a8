package io.tailrace.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.spi.FilterReply;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.junit.jupiter.api.Test;

class EmbeddedBrokerFilterTest {

    private static final String BROKER = "[NodeToControllerChannelManager id=1 name=registration] ";
    private static final String CLOSED = "Attempting to close NetworkClient that has already been closed.";

    @Test
    void dropsOnlyTheSecondCloseOfTheBroker() {
        assertThat(decide(BROKER + CLOSED)).isEqualTo(FilterReply.DENY);
        assertThat(decide(BROKER + "Connection to node 1 could not be established."))
                .isEqualTo(FilterReply.NEUTRAL);
        assertThat(decide("[Producer clientId=any] " + CLOSED)).isEqualTo(FilterReply.NEUTRAL);
    }

    @Test
    void dropsOnlyTheBrokersRefusalOfABatchThatOvertookAnother() {
        String broker = "kafka.server.ReplicaManager";
        assertThat(decide(broker, new OutOfOrderSequenceException("2"))).isEqualTo(FilterReply.DENY);
        assertThat(decide(broker, new KafkaStorageException("disk full"))).isEqualTo(FilterReply.NEUTRAL);
        assertThat(decide("io.tailrace.router.OutboxRouter", new OutOfOrderSequenceException("2")))
                .isEqualTo(FilterReply.NEUTRAL);
    }

    private static FilterReply decide(String logger, Throwable cause) {
        LoggingEvent event = new LoggingEvent();
        event.setLevel(Level.ERROR);
        event.setLoggerName(logger);
        event.setMessage("Error processing append operation");
        event.setThrowableProxy(new ThrowableProxy(cause));
        return new EmbeddedBrokerFilter().decide(event);
    }

    private static FilterReply decide(String message) {
        LoggingEvent event = new LoggingEvent();
        event.setLevel(Level.WARN);
        event.setLoggerName(NetworkClient.class.getName());
        event.setMessage(message);
        return new EmbeddedBrokerFilter().decide(event);
    }
}

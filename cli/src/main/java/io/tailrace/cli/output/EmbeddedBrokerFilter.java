package io.tailrace.cli.output;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * A Logback filter that drops what a healthy embedded broker logs as a problem. The same loggers also report real
 * problems, so their levels must stay. Public because Logback instantiates it.
 */
public final class EmbeddedBrokerFilter extends Filter<ILoggingEvent> {

    @Override
    public FilterReply decide(ILoggingEvent event) {
        return isSecondClose(event) || isOvertakingBatch(event) ? FilterReply.DENY : FilterReply.NEUTRAL;
    }

    /** The broker closes a connection to its controller twice when it stops. */
    private static boolean isSecondClose(ILoggingEvent event) {
        return event.getLevel().equals(Level.WARN)
                && event.getLoggerName().equals("org.apache.kafka.clients.NetworkClient")
                && event.getFormattedMessage().startsWith("[NodeToControllerChannelManager ")
                && event.getFormattedMessage().contains("NetworkClient that has already been closed");
    }

    /**
     * The broker's side of a {@linkplain RoutineRetryFilter routine retry}. Only the producer knows whether the refusal
     * lasts, and it then reports that itself.
     */
    private static boolean isOvertakingBatch(ILoggingEvent event) {
        IThrowableProxy cause = event.getThrowableProxy();
        return cause != null
                && event.getLoggerName().equals("kafka.server.ReplicaManager")
                && cause.getClassName().equals("org.apache.kafka.common.errors.OutOfOrderSequenceException");
    }
}

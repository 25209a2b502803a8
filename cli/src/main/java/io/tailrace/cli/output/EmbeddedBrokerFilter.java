package io.tailrace.cli.output;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * A Logback filter that drops the warning with which the embedded broker closes a connection to its controller twice
 * when it stops. Tailrace's own clients use the same logger, so its level must stay. Public because Logback
 * instantiates it.
 */
public final class EmbeddedBrokerFilter extends Filter<ILoggingEvent> {

    @Override
    public FilterReply decide(ILoggingEvent event) {
        boolean isSecondClose = event.getLevel().equals(Level.WARN)
                && event.getLoggerName().equals("org.apache.kafka.clients.NetworkClient")
                && event.getFormattedMessage().startsWith("[NodeToControllerChannelManager ")
                && event.getFormattedMessage().contains("NetworkClient that has already been closed");
        return isSecondClose ? FilterReply.DENY : FilterReply.NEUTRAL;
    }
}

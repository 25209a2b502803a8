package io.tailrace.cli.output;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import io.tailrace.kafka.client.PollLimit;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A Logback filter that drops the warnings of Kafka's producer about retries that a healthy cluster causes. Public
 * because Logback instantiates it.
 *
 * <p>A broker refuses a transaction's first records with {@code CONCURRENT_TRANSACTIONS} until it has finished the
 * previous transaction. A later batch can then overtake the refused one, and gets {@code OUT_OF_ORDER_SEQUENCE_NUMBER}.
 * The producer repeats both in order. A batch that is refused for seconds means trouble, so its warnings pass.
 *
 * <p>It also drops the error with which a consumer reports that it has reached the {@link PollLimit}. Each client
 * warns of an unreachable broker about once a second, so only one such warning a minute passes for each address.
 */
public final class RoutineRetryFilter extends Filter<ILoggingEvent> {

    private static final String SENDER = "org.apache.kafka.clients.producer.internals.Sender";
    private static final String CONSUMER_PACKAGE = "org.apache.kafka.clients.consumer.internals.";

    /** Kafka formats the message itself, so the event has no arguments. */
    private static final Pattern RETRY = Pattern.compile(
            "retrying \\(([0-9]{1,10}) attempts left\\)\\. Error: (CONCURRENT_TRANSACTIONS|OUT_OF_ORDER_SEQUENCE_NUMBER)");

    /** The backoff doubles from 5 ms to 1 s, so these retries take about three seconds. */
    private static final int ROUTINE_RETRIES = 10;

    private static final Set<String> CONNECTING =
            Set.of("org.apache.kafka.clients.NetworkClient", "org.apache.kafka.clients.ClientUtils");

    /** Its group is the broker's address. */
    private static final Pattern UNREACHABLE = Pattern.compile(
            "(?:Connection to node -?[0-9]+ \\((?=\\S+ could not be established)|Bootstrap broker |Error connecting to node |Couldn't resolve server )([^ )]+)");

    private static final Duration UNREACHABLE_INTERVAL = Duration.ofMinutes(1);

    /** For each address that was warned of within the interval, the time of that warning. Guarded by this. */
    private final Map<String, Long> warnedAtMillis = new HashMap<>();

    @Override
    public FilterReply decide(ILoggingEvent event) {
        return isRoutineRetry(event) || isFullPoll(event) || isRepeatedOutage(event)
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
    }

    private boolean isRepeatedOutage(ILoggingEvent event) {
        if (!event.getLevel().equals(Level.WARN) || !CONNECTING.contains(event.getLoggerName())) {
            return false;
        }
        Matcher broker = UNREACHABLE.matcher(event.getFormattedMessage());
        return broker.find() && wasWarnedOf(broker.group(1), event.getTimeStamp());
    }

    private synchronized boolean wasWarnedOf(String address, long nowMillis) {
        warnedAtMillis.values().removeIf(millis -> nowMillis - millis >= UNREACHABLE_INTERVAL.toMillis());
        return warnedAtMillis.putIfAbsent(address, nowMillis) != null;
    }

    private static boolean isFullPoll(ILoggingEvent event) {
        return event.getLevel().equals(Level.ERROR)
                && event.getLoggerName().startsWith(CONSUMER_PACKAGE)
                && PollLimit.isReportedBy(event.getFormattedMessage());
    }

    private static boolean isRoutineRetry(ILoggingEvent event) {
        if (!event.getLevel().equals(Level.WARN) || !event.getLoggerName().equals(SENDER)) {
            return false;
        }
        Matcher retry = RETRY.matcher(event.getFormattedMessage());
        return retry.find() && Long.parseLong(retry.group(1)) >= Integer.MAX_VALUE - ROUTINE_RETRIES;
    }
}

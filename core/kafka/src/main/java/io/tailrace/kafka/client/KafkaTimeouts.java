package io.tailrace.kafka.client;

import io.tailrace.contract.config.KafkaConfig;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;

/**
 * The default timeouts of Tailrace's Kafka clients, which {@code kafka.properties} overrides. Kafka's own defaults let
 * a client wait for up to five minutes. docs/design/kafka-clients.md derives the values.
 */
public final class KafkaTimeouts {

    /** The broker takes a silent group member's partitions after this time. Brokers allow 6 s or more by default. */
    public static final Duration SESSION = Duration.ofSeconds(10);

    /** A member learns of a rebalance from a heartbeat, and moving a partition takes two rebalances. */
    public static final Duration HEARTBEAT = Duration.ofMillis(500);

    /** A client also waits this long, and 5 s more, for a coordinator that never answers its request to join. */
    public static final Duration MAX_POLL_INTERVAL = Duration.ofSeconds(60);

    /**
     * How long a write must be retried to outlast a broker's death. The controller fences a broker after 9 s, and
     * counts them anew if the broker was the controller.
     */
    public static final Duration BROKER_FAILOVER = Duration.ofSeconds(20);

    /** A client closes a connection that leaves a request unanswered for this long, and repeats the request. */
    public static final Duration REQUEST = Duration.ofSeconds(10);

    /** The first attempt to connect. Kafka doubles it with each failure, here up to {@link #REQUEST}. */
    private static final Duration CONNECT = Duration.ofSeconds(5);

    /** Keeps the transaction timeouts that follow from it below the 15 minutes that brokers allow by default. */
    private static final Duration MAX_WRITE_REQUEST = Duration.ofMinutes(5);

    /** Longer than the intervals of the parts' regular requests, so that none of those has to log in again. */
    private static final Duration IDLE = Duration.ofSeconds(70);

    private static final Duration IDLE_MARGIN = Duration.ofSeconds(2);

    /** The limit of one blocking call of a producer. */
    private static final Duration PRODUCER_CALL = Duration.ofSeconds(30);

    /** A client that gets no metadata for this long closes all connections and asks the bootstrap servers again. */
    private static final Duration REBOOTSTRAP = Duration.ofSeconds(30);

    /** As text, because the constant is missing in kafka-clients 3.9. */
    private static final String REBOOTSTRAP_CONFIG = "metadata.recovery.rebootstrap.trigger.ms";

    private KafkaTimeouts() {}

    /** Adds the timeouts that all kinds of client have, so that they do not contradict the user's. */
    static void addCommon(Map<String, Object> settings) {
        // A broker holds a fetch for fetch.max.wait.ms, and an admin client refuses a request timeout above its limit.
        long request = Math.min(
                REQUEST.toMillis() + millis(settings, ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 0),
                millis(settings, CommonClientConfigs.DEFAULT_API_TIMEOUT_MS_CONFIG, Integer.MAX_VALUE));
        addDefault(settings, CommonClientConfigs.REQUEST_TIMEOUT_MS_CONFIG, request);
        String connect = CommonClientConfigs.SOCKET_CONNECTION_SETUP_TIMEOUT_MS_CONFIG;
        addDefault(settings, connect, CONNECT.toMillis());
        addDefault(
                settings,
                CommonClientConfigs.SOCKET_CONNECTION_SETUP_TIMEOUT_MAX_MS_CONFIG,
                Math.max(REQUEST.toMillis(), millis(settings, connect, 0)));
        addDefault(settings, REBOOTSTRAP_CONFIG, REBOOTSTRAP.toMillis());
    }

    /** Adds a producer's timeouts to the common ones. Kafka requires a delivery timeout above request and linger. */
    static void addProducer(Map<String, Object> settings) {
        addDefault(settings, ProducerConfig.MAX_BLOCK_MS_CONFIG, PRODUCER_CALL.toMillis());
        addDefault(
                settings,
                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG,
                BROKER_FAILOVER.toMillis()
                        + millis(settings, ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 0)
                        + millis(settings, ProducerConfig.LINGER_MS_CONFIG, 0));
    }

    /**
     * Limits how long an admin client keeps a silent connection. Such a client waits for an hour for a new connection's
     * first answer. It gives up after the request timeout instead, but restarts that whenever a waiting call expires, so
     * calls with a shorter limit keep a dead connection forever. Only the limit for idle connections ends it.
     */
    static void limitAdminConnections(Map<String, Object> settings) {
        String idle = CommonClientConfigs.CONNECTIONS_MAX_IDLE_MS_CONFIG;
        // A connection that waits for an answer also counts as idle.
        long request = millis(settings, CommonClientConfigs.REQUEST_TIMEOUT_MS_CONFIG, REQUEST.toMillis());
        settings.put(idle, Math.min(request + IDLE_MARGIN.toMillis(), millis(settings, idle, Long.MAX_VALUE)));
    }

    /**
     * Returns a consumer's or producer's settings with a limit for idle connections, which closes the one to the bootstrap
     * server. Kafka would keep that for nine minutes.
     */
    static Map<String, Object> closingIdleConnections(Map<String, Object> settings) {
        // A connection that waits for an answer also counts as idle, and a request to join a group waits the longest.
        long join = settings.get(ConsumerConfig.GROUP_ID_CONFIG) == null
                ? 0
                : millis(settings, ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG, 300_000);
        long request = millis(settings, CommonClientConfigs.REQUEST_TIMEOUT_MS_CONFIG, 0);
        Map<String, Object> effective = new HashMap<>(settings);
        addDefault(
                effective,
                CommonClientConfigs.CONNECTIONS_MAX_IDLE_MS_CONFIG,
                Math.max(IDLE.toMillis(), Math.max(join, request) + REQUEST.toMillis()));
        return effective;
    }

    /**
     * As {@link #closingIdleConnections}. Kafka warns of a limit that is below the poll interval, even if the consumer has no
     * group and so no use for that interval.
     */
    static Map<String, Object> forConsumer(Map<String, Object> settings) {
        Map<String, Object> effective = closingIdleConnections(settings);
        if (effective.get(ConsumerConfig.GROUP_ID_CONFIG) == null) {
            effective.put(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG, (int) IDLE.toMillis());
        }
        return effective;
    }

    /** The request timeout of the engine's and the router's producers: the user's, or else {@link #REQUEST}. */
    public static int writeRequestMillis(KafkaConfig kafka) {
        long millis = millis(kafka.properties(), ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, REQUEST.toMillis());
        return (int) Math.min(millis, MAX_WRITE_REQUEST.toMillis());
    }

    /** Lengthens a limit for writes by as much as the user has lengthened a request, so that one can still be repeated. */
    public static int extendForRequests(Duration limit, KafkaConfig kafka) {
        return (int) (limit.toMillis() + Math.max(0, writeRequestMillis(kafka) - REQUEST.toMillis()));
    }

    /** Adds the timeouts of a consumer group's member. */
    public static void addGroupMember(Map<? super String, Object> settings) {
        addDefault(settings, ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, SESSION.toMillis());
        addDefault(settings, ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, HEARTBEAT.toMillis());
        addDefault(settings, ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG, MAX_POLL_INTERVAL.toMillis());
    }

    private static void addDefault(Map<? super String, Object> settings, String name, long millis) {
        // Kafka takes text for both its int and its long properties.
        settings.putIfAbsent(name, Long.toString(Math.min(millis, Integer.MAX_VALUE)));
    }

    /** Ignores a value that is no number, because {@link KafkaPropertiesValidator} reports it. */
    private static long millis(Map<String, ?> settings, String name, long otherwise) {
        String text = String.valueOf(settings.get(name)).strip();
        return text.matches("[0-9]{1,18}") ? Long.parseLong(text) : otherwise;
    }
}

package io.tailrace.kafka.client;

import io.tailrace.contract.Deadline;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.internals.ConsumerNetworkClient;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.utils.Time;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A consumer whose fetches are short while it works, and long while it is idle.
 *
 * <p>A broker answers a fetch with the first new record, so a long fetch delays no record of its partitions. But it
 * blocks its connection, and everything else waits behind it:
 *
 * <table>
 * <caption>What could wait behind a long fetch</caption>
 * <tr><th>what</th><th>why it does not</th></tr>
 * <tr><td>the rest of a backlog, a seek or a resume</td><td>fetches are short again from the first record on</td></tr>
 * <tr><td>the regular refresh of the metadata</td><td>a long fetch ends when that is due</td></tr>
 * <tr><td>a new partition, leader or topic, or the close</td><td>the consumer drops the blocked connections</td></tr>
 * <tr><td>the metadata for a lost broker's successor, or for a rebalance by pattern</td><td>it drops them too</td></tr>
 * </table>
 *
 * <p>This needs private fields of Kafka's client. With a client that lacks them, all fetches are short. Not thread-safe.
 */
public class RestingConsumer extends KafkaClients.ByteConsumer {

    private static final Logger LOG = LoggerFactory.getLogger(RestingConsumer.class);

    private static final int SHORT_WAIT_MILLIS = 100;

    /** Half of the executor's {@code metadata.max.age.ms}. */
    private static final int LONG_WAIT_MILLIS = 2_500;

    /** Fetches stay short for this long after a change. A client retries a dead broker at least every 1.2 s. */
    private static final Duration ALERT = Duration.ofSeconds(2);

    private final Optional<Internals> internals;
    private final int shortWaitMillis;
    private final int longWaitMillis;
    private Map<TopicPartition, Metadata.LeaderAndEpoch> leaders = Map.of();
    private Deadline alert = Deadline.after(Duration.ZERO);

    /** No broker holds a long fetch after this. */
    private Deadline held = Deadline.after(Duration.ZERO);

    private record Internals(
            Metadata metadata, ConsumerNetworkClient network, Object fetchConfig, Field maxWait, int shortWaitMillis) {

        void setMaxWait(int millis) {
            try {
                maxWait.setInt(fetchConfig, millis);
            } catch (IllegalAccessException e) {
                throw new IllegalStateException("the wait of a fetch can no longer be set", e);
            }
        }
    }

    /** Sees each record before Kafka's client sends the next fetch, which it does within the same poll. */
    private static final class KeyReader implements Deserializer<byte[]> {

        private @Nullable Internals toShorten;

        @Override
        public byte[] deserialize(String topic, byte[] key) {
            shortenFetches();
            return key;
        }

        void shortenFetches() {
            if (toShorten != null) {
                toShorten.setMaxWait(toShorten.shortWaitMillis());
                toShorten = null;
            }
        }
    }

    private final KeyReader keys;

    /** The short fetches are those of the settings. */
    protected RestingConsumer(Map<String, Object> settings) {
        this(settings, new KeyReader(), LONG_WAIT_MILLIS);
    }

    private RestingConsumer(Map<String, Object> settings, KeyReader keys, int longWaitMillis) {
        super(settings, keys);
        this.keys = keys;
        Object wait = settings.getOrDefault(
                ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, ConsumerConfig.DEFAULT_FETCH_MAX_WAIT_MS);
        this.shortWaitMillis = Integer.parseInt(wait.toString().strip());
        this.internals = findInternals();
        Object timeout = settings.getOrDefault(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, Integer.MAX_VALUE);
        // The wait counts towards the request's timeout.
        int longest =
                Math.min(longWaitMillis, Integer.parseInt(timeout.toString().strip()) / 4);
        this.longWaitMillis = delaysRecords(settings) ? shortWaitMillis : longest;
    }

    /**
     * Whether a record could wait for a long fetch. With a least size, one record does not end a fetch. With a rack, a
     * partition moves between its leader and a follower at each refresh of the metadata, and waits for the fetches at both.
     */
    private static boolean delaysRecords(Map<String, Object> settings) {
        Object minBytes = settings.getOrDefault(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1);
        Object rack = settings.getOrDefault(ConsumerConfig.CLIENT_RACK_CONFIG, "");
        return !minBytes.toString().strip().equals("1") || !rack.toString().isBlank();
    }

    /** Overrides {@code fetch.max.wait.ms}. */
    public static RestingConsumer create(Map<String, Object> settings) {
        return create(settings, LONG_WAIT_MILLIS);
    }

    static RestingConsumer create(Map<String, Object> settings, int longWaitMillis) {
        Map<String, Object> effective = new HashMap<>(settings);
        effective.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, SHORT_WAIT_MILLIS);
        return KafkaClients.create(effective, each -> new RestingConsumer(each, new KeyReader(), longWaitMillis));
    }

    private Optional<Internals> findInternals() {
        try {
            Object fetchConfig = PrivateFields.get(this, "delegate", "fetcher", "fetchConfig");
            Field maxWait = PrivateFields.find(fetchConfig.getClass(), "maxWaitMs");
            maxWait.setInt(fetchConfig, shortWaitMillis);
            return Optional.of(new Internals(
                    (Metadata) PrivateFields.get(this, "delegate", "metadata"),
                    (ConsumerNetworkClient) PrivateFields.get(this, "delegate", "client"),
                    fetchConfig,
                    maxWait,
                    shortWaitMillis));
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.debug("This consumer cannot fetch longer while it is idle", e);
            return Optional.empty();
        }
    }

    /**
     * Polls with long fetches. The caller must have no partition paused, and must seek only in a partition that has
     * returned records since, or is new.
     */
    public ConsumerRecords<byte[], byte[]> pollIdle(Duration timeout) {
        lengthenFetches();
        return poll(timeout);
    }

    /** Makes the fetches of the next poll long. */
    protected final void lengthenFetches() {
        internals.ifPresent(this::lengthenFetches);
    }

    /** Call this before a step that must not wait behind a long fetch. */
    protected final void endLongFetches() {
        internals.ifPresent(this::endLongFetches);
    }

    @Override
    public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
        try {
            return super.poll(timeout);
        } finally {
            keys.shortenFetches();
            internals.ifPresent(this::watchForChanges);
        }
    }

    private void lengthenFetches(Internals client) {
        watchForChanges(client);
        long millis = Math.min(longWaitMillis, client.metadata().timeToNextUpdate(Time.SYSTEM.milliseconds()));
        if (alert.isExpired() && millis > shortWaitMillis) {
            client.setMaxWait((int) millis);
            keys.toShorten = client;
            held = Deadline.after(Duration.ofMillis(millis));
        }
    }

    private void watchForChanges(Internals client) {
        Map<TopicPartition, Metadata.LeaderAndEpoch> before = leaders;
        leaders = new HashMap<>();
        for (TopicPartition partition : assignment()) {
            leaders.put(partition, client.metadata().currentLeader(partition));
        }
        if (!before.entrySet().containsAll(leaders.entrySet())
                || client.metadata().updateRequested()) {
            endLongFetches(client);
        }
    }

    /** Kafka cannot cancel a fetch. The client connects again and repeats it, as after any lost connection. */
    private void endLongFetches(Internals client) {
        alert = Deadline.after(ALERT);
        if (held.remaining().toMillis() > shortWaitMillis) {
            // The coordinator has a connection of its own, which is not among these.
            client.metadata().fetch().nodes().stream()
                    .filter(client.network()::hasPendingRequests)
                    .forEach(client.network()::disconnectAsync);
        }
        held = Deadline.after(Duration.ZERO);
    }

    /** Whether a broker may be holding a long fetch. */
    boolean isResting() {
        return !held.isExpired();
    }

    @Override
    public void subscribe(Collection<String> topics, ConsumerRebalanceListener listener) {
        super.subscribe(topics, listener);
        endLongFetches();
    }

    @Override
    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement.
    public void close(Duration timeout) {
        endLongFetches();
        super.close(timeout);
    }
}

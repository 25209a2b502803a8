package io.tailrace.kafka.client;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.apache.kafka.clients.MetadataUpdater;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a group's member keep its metadata while no broker can be asked for new metadata.
 *
 * <p>If a refresh is due while every broker throttles the client or has just been disconnected, Kafka's client forgets all
 * topics and asks the bootstrap servers again. A member then starts a rebalance, and Kafka Streams fails its threads
 * because their topics are missing. This class puts off the refresh until a broker can be asked. The client still returns
 * to the bootstrap servers when it has got neither metadata nor a delay for
 * {@code metadata.recovery.rebootstrap.trigger.ms}.
 *
 * <p>That needs private fields. With a client that lacks them, nothing is done. The client calls this class from one thread
 * at a time.
 */
final class KeptMetadata implements InvocationHandler {

    private static final Logger LOG = LoggerFactory.getLogger(KeptMetadata.class);

    /** The client looks for a broker again after this time, as it does with Kafka's default backoff. */
    private static final long RETRY_MILLIS = 50;

    private final NetworkClient network;
    private final MetadataUpdater updater;
    private long lastThrottledMillis;

    private KeptMetadata(NetworkClient network, MetadataUpdater updater) {
        this.network = network;
        this.updater = updater;
    }

    /** Call this before the consumer's first poll. */
    static void install(KafkaConsumer<?, ?> consumer) {
        try {
            NetworkClient network = (NetworkClient) PrivateFields.get(consumer, "delegate", "client", "client");
            // Without this timer, as in kafka-clients 3.9, the client would never return to the bootstrap servers.
            PrivateFields.find(NetworkClient.class, "rebootstrapTriggerMs");
            MetadataUpdater updater = (MetadataUpdater) PrivateFields.get(network, "metadataUpdater");
            PrivateFields.set(
                    network,
                    "metadataUpdater",
                    Proxy.newProxyInstance(
                            MetadataUpdater.class.getClassLoader(),
                            new Class<?>[] {MetadataUpdater.class},
                            new KeptMetadata(network, updater)));
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.debug("This consumer may rebalance when all brokers throttle it", e);
        }
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        if (arguments != null && arguments[0] instanceof Long now) {
            String name = method.getName();
            if (name.equals("maybeUpdate") && cannotAsk(now)) {
                return RETRY_MILLIS;
            }
            // While a refresh is due, the client holds back all other requests, and so the heartbeats.
            if (name.equals("isUpdateDue") && updater.isUpdateDue(now) && cannotAsk(now)) {
                return false;
            }
            // A request that was sent before the broker began to throttle waits for the whole delay.
            if (name.equals("needsRebootstrap") && millisSinceThrottled(now) <= (Long) arguments[1]) {
                return false;
            }
        }
        try {
            return method.invoke(updater, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    private boolean cannotAsk(long nowMillis) {
        return !updater.fetchNodes().isEmpty()
                && !network.leastLoadedNode(nowMillis).hasNodeAvailableOrConnectionReady();
    }

    private long millisSinceThrottled(long nowMillis) {
        if (updater.fetchNodes().stream().anyMatch(node -> network.throttleDelayMs(node, nowMillis) > 0)) {
            lastThrottledMillis = nowMillis;
        }
        return nowMillis - lastThrottledMillis;
    }
}

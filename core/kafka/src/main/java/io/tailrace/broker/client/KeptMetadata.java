package io.tailrace.broker.client;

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
 * to the bootstrap servers when it has got no metadata for {@code metadata.recovery.rebootstrap.trigger.ms}.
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

    private KeptMetadata(NetworkClient network, MetadataUpdater updater) {
        this.network = network;
        this.updater = updater;
    }

    /** Call this before the consumer's first poll. */
    static void install(KafkaConsumer<?, ?> consumer) {
        try {
            NetworkClient network = (NetworkClient) PrivateFields.get(consumer, "delegate", "client", "client");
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
            if (method.getName().equals("maybeUpdate") && mustWait(now)) {
                return RETRY_MILLIS;
            }
            // While a refresh is due, the client holds back all other requests, and so the heartbeats.
            if (method.getName().equals("isUpdateDue") && mustWait(now)) {
                return false;
            }
        }
        try {
            return method.invoke(updater, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    private boolean mustWait(long nowMillis) {
        return updater.isUpdateDue(nowMillis)
                && !updater.fetchNodes().isEmpty()
                && !network.leastLoadedNode(nowMillis).hasNodeAvailableOrConnectionReady();
    }
}

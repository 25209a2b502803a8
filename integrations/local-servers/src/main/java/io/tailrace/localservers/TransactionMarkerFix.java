package io.tailrace.localservers;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.metadata.MetadataCache;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Works around KAFKA-20734 in the embedded broker. Kafka 4.3 takes a partition without a leader for a deleted one and
 * skips its transaction marker, which blocks, loses or doubles records. Every stop and crash of a single broker passes
 * through that state, and no setting avoids it.
 */
final class TransactionMarkerFix {

    private static final Logger LOG = LoggerFactory.getLogger(TransactionMarkerFix.class);

    /** The {@code broker.rack} by which Tailrace's parts, in any process, see that they need not warn about the bug. */
    static final String RACK = "tailrace-marker-fix";

    private TransactionMarkerFix() {}

    /** Applies the fix as soon as the startup has created the coordinator, which is before the broker registers. */
    static void applyDuring(KafkaRaftServer server, Future<?> startup) {
        Thread thread = new Thread(
                () -> {
                    try {
                        Object option = field(server, "broker").get(server);
                        Object broker = option.getClass().getMethod("get").invoke(option);
                        Field coordinator = field(broker, "transactionCoordinator");
                        while (coordinator.get(broker) == null && !startup.isDone()) {
                            LockSupport.parkNanos(1_000_000);
                        }
                        if (coordinator.get(broker) != null) {
                            apply(coordinator.get(broker));
                        }
                    } catch (ReflectiveOperationException e) {
                        LOG.warn(
                                "Cannot work around KAFKA-20734; a restart of this broker can leave a hanging transaction",
                                e);
                    }
                },
                "tailrace-broker-fix");
        thread.setDaemon(true);
        thread.start();
    }

    private static void apply(Object coordinator) throws ReflectiveOperationException {
        Object sender = field(coordinator, "txnMarkerChannelManager").get(coordinator);
        Field field = field(sender, "metadataCache");
        MetadataCache cache = (MetadataCache) field.get(sender);
        InvocationHandler handler = (_, method, arguments) -> {
            Object result = method.invoke(cache, arguments);
            boolean lacksLeader = method.getName().equals("getPartitionLeaderEndpoint")
                    && Optional.empty().equals(result)
                    && cache.contains(new TopicPartition((String) arguments[0], (Integer) arguments[1]));
            // For this node, the coordinator keeps the marker until there is a leader.
            return lacksLeader ? Optional.of(Node.noNode()) : result;
        };
        field.set(
                sender,
                Proxy.newProxyInstance(
                        MetadataCache.class.getClassLoader(), new Class<?>[] {MetadataCache.class}, handler));
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}

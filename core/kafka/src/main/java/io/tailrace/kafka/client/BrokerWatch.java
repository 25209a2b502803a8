package io.tailrace.kafka.client;

import io.tailrace.contract.BackgroundLoop;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.internals.Sender;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a producer away from a broker that the cluster has fenced.
 *
 * <p>A frozen broker closes no connection, and Kafka's producer trusts its cached leaders and coordinators until a
 * request to each has timed out. It also notices a timeout only when something wakes its thread, which can double the
 * wait. So this class has it ask for the list of brokers every second, and drops a coordinator that has left the list.
 *
 * <p>Both need private fields. They change only where the producer sends a request, as a disconnect would. With a
 * client that lacks them, nothing is done. {@code metadata.max.age.ms} is no substitute, because its requests name the
 * topics, and a broker may then create a deleted one with its own defaults. Thread-safe.
 */
final class BrokerWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerWatch.class);

    /** The requests go to random brokers. One soon reaches the frozen broker, and starts that connection's timeout. */
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Metadata metadata;
    private final Object transactions;
    private final List<Field> coordinators;
    private final BackgroundLoop loop;

    /** A proxy may name coordinators that it never lists as brokers. */
    private final Set<Integer> listedCoordinators = ConcurrentHashMap.newKeySet();

    private BrokerWatch(KafkaProducer<?, ?> producer) throws ReflectiveOperationException {
        this.metadata = (Metadata) PrivateFields.get(producer, "metadata");
        this.transactions = PrivateFields.get(producer, "transactionManager");
        this.coordinators = List.of(
                PrivateFields.find(transactions.getClass(), "transactionCoordinator"),
                PrivateFields.find(transactions.getClass(), "consumerGroupCoordinator"));
        Sender sender = (Sender) PrivateFields.get(producer, "sender");
        Runnable askForBrokers = () -> {
            // Names only the topics that a send is waiting for, which are usually none.
            metadata.requestUpdateForNewTopics();
            sender.wakeup();
        };
        this.loop = BackgroundLoop.every(
                "tailrace-broker-watch", INTERVAL, askForBrokers, e -> LOG.debug("Cannot ask for the brokers", e));
    }

    /** Empty if this version of Kafka's client lacks a field, or the producer is not idempotent. */
    static Optional<BrokerWatch> start(KafkaProducer<?, ?> producer) {
        try {
            BrokerWatch watch = new BrokerWatch(producer);
            watch.loop.startAfter(INTERVAL);
            return Optional.of(watch);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.debug("This producer notices a frozen broker only by its timeouts", e);
            return Optional.empty();
        }
    }

    /** Returns the brokers as the producer knows them. */
    Cluster cluster() {
        return metadata.fetch();
    }

    /**
     * Makes the producer look up each coordinator again that is no longer among the brokers, and returns their number.
     * Call it while the producer has no request for a coordinator, because its thread reads them without a lock.
     */
    int dropFencedCoordinators(Cluster cluster) {
        int dropped = 0;
        synchronized (transactions) {
            for (Field coordinator : coordinators) {
                try {
                    if (isFenced(coordinator.get(transactions), cluster)) {
                        coordinator.set(transactions, null);
                        dropped++;
                    }
                } catch (IllegalAccessException e) {
                    LOG.debug("Cannot drop the producer's {}", coordinator.getName(), e);
                }
            }
        }
        return dropped;
    }

    private boolean isFenced(@Nullable Object coordinator, Cluster cluster) {
        if (!(coordinator instanceof Node node)) {
            return false;
        }
        if (cluster.nodeById(node.id()) == null) {
            return listedCoordinators.contains(node.id());
        }
        listedCoordinators.add(node.id());
        return false;
    }

    @Override
    public void close() {
        loop.close();
    }
}

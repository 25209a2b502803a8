package io.tailrace.router.topology;

import io.tailrace.kafka.client.AdminCalls;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FenceProducersOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.streams.processor.internals.assignment.StreamsAssignmentProtocolVersions;
import org.apache.kafka.streams.processor.internals.assignment.SubscriptionInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stream threads that take part in a rebalance, as the group's leader sees them. The leader uses it to abort the
 * transactions of all other threads.
 *
 * <p>A dead router's open transaction blocks every reader of the partitions that it wrote, and its pending offsets
 * block its successor. Kafka Streams leaves that to the broker, which looks for expired transactions only every 10 s.
 *
 * <p>An abort is always safe, because it is what the timeout would do. It also fences the producer, so a router that
 * was only frozen discards its uncommitted work when it wakes up. Immutable.
 */
final class RouterRoster {

    private static final Logger LOG = LoggerFactory.getLogger(RouterRoster.class);

    /** For each of the two calls. The rebalance waits for them, and a dead broker never answers. */
    private static final int TIMEOUT_MILLIS = 2_000;

    /** Kafka Streams appends the process id and the thread's number to the application id. */
    private static final String TRANSACTIONAL_ID_SUFFIX = "-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}-[0-9]+";

    private final Set<String> processes = new HashSet<>();

    /** The threads, as in their transactional ids: {@code -<process id>-<number>}. */
    private final Set<String> threads = new HashSet<>();

    /** False if a member cannot be identified, such as one with a newer Kafka Streams protocol. */
    private final boolean isComplete;

    RouterRoster(Collection<Subscription> members) {
        boolean complete = true;
        for (Subscription member : members) {
            SubscriptionInfo info = SubscriptionInfo.decode(member.userData().duplicate());
            String instanceId = member.groupInstanceId().orElse("");
            if (info.version() > StreamsAssignmentProtocolVersions.LATEST_SUPPORTED_VERSION
                    || !instanceId.contains("-")) {
                complete = false;
                continue;
            }
            String process = info.processId().id().toString();
            processes.add(process);
            // Kafka Streams also appends the thread's number to the instance id.
            threads.add("-" + process + instanceId.substring(instanceId.lastIndexOf('-')));
        }
        this.isComplete = complete;
    }

    boolean hasSingleRouter() {
        return isComplete && processes.size() == 1;
    }

    /**
     * Aborts the open transactions of threads that are not on the roster. Call this during the assignment: until that
     * ends, no further thread can get a partition and begin a transaction. After a failure, the timeout aborts them.
     */
    void abortTransactionsOfOthers(Admin admin, String applicationId) {
        if (!isComplete) {
            return;
        }
        Pattern ofRouter = Pattern.compile(Pattern.quote(applicationId) + TRANSACTIONAL_ID_SUFFIX);
        try {
            List<String> abandoned = new ArrayList<>();
            for (String id : openTransactions(admin)) {
                if (ofRouter.matcher(id).matches() && !threads.contains(id.substring(applicationId.length()))) {
                    abandoned.add(id);
                }
            }
            if (!abandoned.isEmpty()) {
                AdminCalls.await(admin.fenceProducers(abandoned, new FenceProducersOptions().timeoutMs(TIMEOUT_MILLIS))
                        .all());
                LOG.info("Aborted the open transactions of routers that left the group: {}", abandoned);
            }
        } catch (KafkaException e) {
            LOG.info(
                    "Cannot abort the transactions of routers that left the group; any that is open will time out: {}",
                    e.toString());
        }
    }

    /** Omits the transactions of brokers that do not answer. */
    private static List<String> openTransactions(Admin admin) {
        ListTransactionsOptions options = new ListTransactionsOptions()
                .filterStates(List.of(TransactionState.ONGOING))
                .timeoutMs(TIMEOUT_MILLIS);
        List<String> ids = new ArrayList<>();
        for (KafkaFuture<Collection<TransactionListing>> ofBroker :
                AdminCalls.await(admin.listTransactions(options).byBrokerId()).values()) {
            try {
                AdminCalls.await(ofBroker).forEach(listing -> ids.add(listing.transactionalId()));
            } catch (KafkaException e) {
                LOG.debug("A broker did not list its open transactions", e);
            }
        }
        return ids;
    }
}

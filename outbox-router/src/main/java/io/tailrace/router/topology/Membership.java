package io.tailrace.router.topology;

import io.tailrace.broker.Ask;
import io.tailrace.contract.config.TailraceConfig;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names this router's static consumer group members, one per stream thread, and removes the members of dead threads.
 *
 * <p>A router does not leave the group at shutdown, because each restart would then move state stores. Thread-safe.
 */
public final class Membership {

    private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

    private static final int PATIENCE_MILLIS = 5_000;

    /** Precedes the thread number, which Kafka Streams also appends to the thread's {@code group.instance.id}. */
    private static final String THREAD = "-StreamThread-";

    /** Default values of {@code router.instance-id} that many machines share. */
    private static final Set<String> NOT_UNIQUE = Set.of("tailrace-1", "localhost", "localhost.localdomain");

    private final Admin admin;
    private final String group;
    private final String instance;

    /** @param admin closed by the caller */
    public Membership(Admin admin, TailraceConfig config) {
        this.admin = admin;
        this.group = config.namespace().routerApplicationId();
        this.instance = instance(config);
    }

    /** Returns the prefix of the {@code group.instance.id} of this router's members. */
    static String instance(TailraceConfig config) {
        String id = config.router().instanceId();
        return config.namespace().routerApplicationId() + "."
                + (NOT_UNIQUE.contains(id) ? id + "-" + LocalState.id(config) : id);
    }

    /**
     * Checks that the group coordinator responds.
     *
     * @throws KafkaException if it does not
     */
    void askCoordinator() {
        ListConsumerGroupOffsetsOptions options = new ListConsumerGroupOffsetsOptions().timeoutMs(PATIENCE_MILLIS);
        try {
            Ask.await(admin.listConsumerGroupOffsets(group, options).partitionsToOffsetAndMetadata());
        } catch (KafkaException lost) {
            throw new KafkaException("the coordinator of group %s: %s".formatted(group, lost.getMessage()), lost);
        }
    }

    /**
     * Removes a stream thread's member from the group.
     *
     * @throws KafkaException if the cluster is unreachable
     */
    void leave(String threadName) {
        int at = threadName.lastIndexOf(THREAD);
        if (at < 0) {
            return;
        }
        MemberToRemove member = new MemberToRemove(instance + "-" + threadName.substring(at + THREAD.length()));
        RemoveMembersFromConsumerGroupOptions options =
                new RemoveMembersFromConsumerGroupOptions(List.of(member)).timeoutMs(PATIENCE_MILLIS);
        try {
            Ask.await(admin.removeMembersFromConsumerGroup(group, options).memberResult(member));
        } catch (UnknownMemberIdException gone) {
            LOG.debug("{} has already left the group", member, gone);
        }
    }
}

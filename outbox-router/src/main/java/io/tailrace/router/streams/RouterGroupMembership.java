package io.tailrace.router.streams;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.RouterGroup;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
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
 * <p>A router that restarts after a crash replaces its members without waiting for their sessions to end. Thread-safe.
 */
public final class RouterGroupMembership {

    private static final Logger LOG = LoggerFactory.getLogger(RouterGroupMembership.class);

    private static final int TIMEOUT_MILLIS = 5_000;

    /** A second shorter, because the coordinator is asked only after a second without an answer to a heartbeat. */
    private static final int CHECK_TIMEOUT_MILLIS = 4_000;

    /** Precedes the thread number, which Kafka Streams also appends to the thread's {@code group.instance.id}. */
    private static final String THREAD_NAME_INFIX = "-StreamThread-";

    /** Default values of {@code router.instance-id} that many machines share. */
    private static final Set<String> NON_UNIQUE_IDS = Set.of("tailrace-1", "localhost", "localhost.localdomain");

    private final Admin admin;
    private final String group;
    private final String instanceIdPrefix;

    /** @param admin closed by the caller */
    public RouterGroupMembership(Admin admin, TailraceConfig config) {
        this.admin = admin;
        this.group = config.namespace().routerApplicationId();
        this.instanceIdPrefix = instanceIdPrefix(config);
    }

    /** Returns the prefix of the {@code group.instance.id} of this router's members. */
    public static String instanceIdPrefix(TailraceConfig config) {
        String id = config.router().instanceId();
        return config.namespace().routerApplicationId() + "."
                + (NON_UNIQUE_IDS.contains(id) ? id + "-" + RouterStateDirectory.directoryId(config) : id)
                + RouterGroup.INSTANCE_SUFFIX;
    }

    /**
     * Returns the {@linkplain #instanceIdPrefix prefixes} of the routers that have a member in the group.
     *
     * @throws KafkaException if the group cannot be described
     */
    public static Set<String> routers(TailraceConfig config) {
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            return RouterGroup.members(admin, config.namespace()).stream()
                    .map(id -> id.replaceFirst("-[0-9]+$", ""))
                    .collect(Collectors.toSet());
        }
    }

    /**
     * Checks that the group coordinator responds.
     *
     * @throws KafkaException if it does not
     */
    public void checkCoordinator() {
        ListConsumerGroupOffsetsOptions options = new ListConsumerGroupOffsetsOptions().timeoutMs(CHECK_TIMEOUT_MILLIS);
        try {
            AdminCalls.await(admin.listConsumerGroupOffsets(group, options).partitionsToOffsetAndMetadata());
        } catch (KafkaException e) {
            throw new KafkaException(
                    "the coordinator of group %s cannot be queried: %s".formatted(group, e.getMessage()), e);
        }
    }

    /**
     * Removes a stream thread's member from the group.
     *
     * @throws KafkaException if the cluster is unreachable
     */
    void removeMember(String threadName) {
        int index = threadName.lastIndexOf(THREAD_NAME_INFIX);
        if (index < 0) {
            return;
        }
        MemberToRemove member =
                new MemberToRemove(instanceIdPrefix + "-" + threadName.substring(index + THREAD_NAME_INFIX.length()));
        RemoveMembersFromConsumerGroupOptions options =
                new RemoveMembersFromConsumerGroupOptions(List.of(member)).timeoutMs(TIMEOUT_MILLIS);
        try {
            AdminCalls.await(
                    admin.removeMembersFromConsumerGroup(group, options).memberResult(member));
        } catch (UnknownMemberIdException e) {
            LOG.debug("Member {} has already left the router's consumer group", member, e);
        }
    }
}

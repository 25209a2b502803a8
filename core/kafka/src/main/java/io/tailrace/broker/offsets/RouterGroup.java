package io.tailrace.broker.offsets;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.contract.name.Namespace;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/**
 * Tells from the routers' consumer group whether all of them keep received events private. An older router would publish
 * those by its routes. Stateless.
 *
 * <p>A router says so in its {@code group.instance.id}. Its {@code client.id} would not do: quotas name it, and a static
 * member that takes another's place can be listed with the client id of its predecessor.
 */
public final class RouterGroup {

    /** Ends a router's instance id, before the number of the thread. No host name has an underscore. */
    public static final String INSTANCE_SUFFIX = "_inbound";

    private static final Pattern CURRENT = Pattern.compile(".*" + INSTANCE_SUFFIX + "-[0-9]+");

    private RouterGroup() {}

    /**
     * Returns why received events must not be stored now, with the fix; empty if they may.
     *
     * @throws org.apache.kafka.common.KafkaException if the group cannot be described
     */
    public static Optional<String> obstacleToReceiving(Admin admin, Namespace namespace) {
        Collection<MemberDescription> members = members(admin, namespace.routerApplicationId());
        if (members.isEmpty()) {
            return Optional.of("no router is running, so it is unknown whether the routers keep received events private;"
                    + " start one");
        }
        return members.stream()
                .map(member -> member.groupInstanceId().orElse(member.clientId()))
                .filter(id -> !CURRENT.matcher(id).matches())
                .min(String::compareTo)
                .map("router %s is too old, and would publish received events; upgrade it"::formatted);
    }

    private static Collection<MemberDescription> members(Admin admin, String group) {
        try {
            return AdminCalls.await(admin.describeConsumerGroups(List.of(group)).all()).values().stream()
                    .flatMap(described -> described.members().stream())
                    .toList();
        } catch (GroupIdNotFoundException e) {
            return List.of();
        }
    }
}

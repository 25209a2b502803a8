package io.tailrace.kafka.offsets;

import io.tailrace.contract.name.Namespace;
import io.tailrace.kafka.client.AdminCalls;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/**
 * Tells from the routers' consumer group whether all of them are new enough. One that does not write the stream would
 * pass the subscriptions by. Stateless.
 *
 * <p>A router says so in its {@code group.instance.id}. Its {@code client.id} would not do: quotas name it, and a static
 * member that takes another's place can be listed with the client id of its predecessor.
 */
public final class RouterGroup {

    /** Ends a router's instance id, before the number of the thread. No host name has an underscore. Release 0.8 reads it too. */
    public static final String INSTANCE_SUFFIX = "_stream_inbound";

    private static final Pattern WRITES_STREAM = Pattern.compile(".*" + INSTANCE_SUFFIX + "-[0-9]+");

    private RouterGroup() {}

    /** Returns one of the members that writes no stream for the subscriptions. */
    public static Optional<String> firstWithoutStream(List<String> members) {
        return members.stream()
                .filter(id -> !WRITES_STREAM.matcher(id).matches())
                .min(String::compareTo);
    }

    /** Returns the instance ids of the running routers' threads. */
    public static List<String> members(Admin admin, Namespace namespace) {
        try {
            return AdminCalls.await(admin.describeConsumerGroups(List.of(namespace.routerApplicationId()))
                            .all())
                    .values()
                    .stream()
                    .flatMap(described -> described.members().stream())
                    .map(member -> member.groupInstanceId().orElse(member.clientId()))
                    .toList();
        } catch (GroupIdNotFoundException _) {
            return List.of();
        }
    }
}

package io.tailrace.kafka.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.topic.OperationsTopic;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;

/**
 * Finds out which patterns the running executors of a subscription declare. A member's {@code client.id} ends with a
 * digest of its patterns, which the operations topic resolves. One thread only.
 */
public final class GroupMembers {

    private static final String DIGEST_PREFIX = "-patterns-";

    /** Release 0.8 takes a member without it for an executor that reads the destinations, and waits for that one to stop. */
    private static final String READS_STREAM = "-stream";

    private final OperationsTopic operations;
    private final String group;
    private final String prefix;
    private final List<String> own;
    private final String digest;
    private final Map<String, String> byDigest = new HashMap<>();

    public GroupMembers(TailraceConfig config, String group, List<String> patterns) {
        this.operations = new OperationsTopic(config);
        this.group = group;
        this.prefix = OperationsKey.PATTERNS.prefix(group);
        this.own = patterns;
        this.digest = UUID.nameUUIDFromBytes(String.join("\n", own).getBytes(StandardCharsets.UTF_8))
                .toString()
                .substring(0, 8);
    }

    /** Stores this executor's patterns, and returns the end of its client id. */
    public String announce() {
        operations.write(prefix, Map.of(digest, String.join("\n", own)));
        return READS_STREAM + DIGEST_PREFIX + digest;
    }

    /** Whether a member takes all events of this executor, and more. This executor need not be a member. */
    public boolean hasWider(Admin admin) {
        return read(admin).stream()
                .anyMatch(theirs -> RoutePattern.covers(theirs, own) && !RoutePattern.covers(own, theirs));
    }

    /** Returns the patterns of each member. */
    public List<List<String>> read(Admin admin) {
        return AdminCalls.clientIds(admin, group).stream().map(this::patternsOf).toList();
    }

    /** None if they are unknown. */
    private List<String> patternsOf(String clientId) {
        int at = clientId.lastIndexOf(DIGEST_PREFIX);
        String theirs = at < 0 ? digest : clientId.substring(at + DIGEST_PREFIX.length());
        if (!theirs.equals(digest) && !byDigest.containsKey(theirs)) {
            byDigest.putAll(operations.read(prefix));
        }
        return theirs.equals(digest)
                ? own
                : byDigest.getOrDefault(theirs, "").lines().toList();
    }
}

package io.tailrace.contract.name;

import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The kinds of entry in the {@linkplain Topics#operations() operations topic}. Nothing expires in that topic, so each
 * kind says whether its entries pile up. A running part keeps only the bounded kinds in its heap.
 */
public enum OperationsKey {
    /** A consumer group has started to read a topic. The group follows the prefix. */
    BEGUN("begun/", Count.BOUNDED),
    /** The event patterns or command names with which a group's executors read. The group follows the prefix. */
    PATTERNS("patterns/", Count.BOUNDED),
    /** The time before which a source's rows went to an earlier raw topic. The source follows the prefix. */
    HORIZON("horizon/", Count.BOUNDED),
    /** The id and partition count of a topic when a group last began to read it. The group follows the prefix. */
    PARTITIONS("partitions/", Count.BOUNDED),
    /** A subscription was renamed. Its old name follows the prefix. The value is the new name, and at the end " done". */
    RENAMED("renamed/", Count.BOUNDED),
    /** The namespace from whose database a slot's database was copied. */
    ADOPTED_COPY("copy/", Count.BOUNDED),
    /** A topic to which a router has delivered events. */
    DESTINATION("destination/", Count.BOUNDED),
    /** A topic's id, and how often the topic was created again. */
    GENERATION("generation/", Count.BOUNDED),
    /** The copy of a consumer group's offsets. The group follows the prefix. */
    OFFSETS("offsets/", Count.BOUNDED),
    /** The namespace's partition count. The prefix is the whole key. */
    PARTITION_COUNT("partition-count", Count.BOUNDED),
    /** A partition count that the namespace has had before it grew. */
    EARLIER_PARTITION_COUNT("partition-count/", Count.BOUNDED),
    /** When a subscription gained an event pattern before it had an enrollment. The subscription follows the prefix. */
    PATTERN_CHANGE("pattern/", Count.BOUNDED),
    /** The generation of a topic up to which a source's lost rows were restored. */
    RECONCILED("reconciled/", Count.BOUNDED),
    /** The rules that the routers follow, the digests of earlier ones, and what each router's file states. */
    RULES("rules/", Count.BOUNDED),
    /** A schema's id in the registry. */
    SCHEMA("schema/", Count.BOUNDED),
    /** A subscription that an executor has run. */
    SUBSCRIPTION("subscription/", Count.BOUNDED),
    /** Which events the routers address to a subscription. Its name and its source follow the prefix. */
    ENROLLMENT("enrollment/", Count.BOUNDED),
    /** The unsafe topic settings that a source's upkeep has found. */
    TOPIC_RISKS("topic-risks/", Count.BOUNDED),
    /** The state of a source's verification. The source follows the prefix. */
    VERIFY("verify/", Count.BOUNDED),
    /** The plan and the cursors of {@code topics grow}, which deletes them when it is done. */
    GROWTH("growth/", Count.BOUNDED),
    /** The same for {@code topics move}. */
    MOVE("move/", Count.BOUNDED),
    /** The id of the operations topic on the cluster to which the namespace has moved. The prefix is the whole key. */
    MOVED_TO("moved-to", Count.BOUNDED),

    /** A dead letter was discarded or has expired. The channel follows the prefix. */
    CLEARED("cleared/", Count.UNBOUNDED),
    /** Who replayed a command. The channel follows the prefix. */
    REQUEUED("requeue/", Count.UNBOUNDED),
    /** Who let a stopped key continue. The channel follows the prefix. */
    SKIPPED("skipped/", Count.UNBOUNDED),
    /** Who accepted a row that verification has named, or erased it. These keys lie among those of {@link #VERIFY}. */
    ACCEPTED("accepted/", Count.UNBOUNDED),
    /** An entry of the operators' log. */
    LOG("log/", Count.UNBOUNDED),
    /** A replay in steps, and its progress. */
    REPLAY("replay/", Count.UNBOUNDED),
    /** A recovery of the engine. The slot follows the prefix. */
    RECOVERY("engine-recover/", Count.UNBOUNDED),
    /** Who removed a subscription. Its name follows the prefix. */
    FORGOTTEN("forgotten/", Count.UNBOUNDED);

    private enum Count {
        /** As many entries as the installation has topics, groups, schemas or the like. */
        BOUNDED,
        /** One more entry for each row or action. */
        UNBOUNDED
    }

    private static final Map<String, OperationsKey> BY_PREFIX =
            Stream.of(values()).collect(Collectors.toMap(OperationsKey::prefix, kind -> kind));

    private static final Pattern ACCEPTED_OF_SOURCE = Pattern.compile(VERIFY.prefix + "[^/]+/" + ACCEPTED.prefix);

    private final String prefix;
    private final Count count;

    OperationsKey(String prefix, Count count) {
        this.prefix = prefix;
        this.count = count;
    }

    /** Returns the kind of a key, or of the start of a key. It is empty if a later release has written the key. */
    public static Optional<OperationsKey> of(String key) {
        int slash = key.indexOf('/');
        return Optional.ofNullable(BY_PREFIX.get(slash < 0 ? key : key.substring(0, slash + 1)))
                .map(kind -> kind == VERIFY && ACCEPTED_OF_SOURCE.matcher(key).lookingAt() ? ACCEPTED : kind);
    }

    /** Whether the number of entries is independent of the installation's age. */
    public boolean isBounded() {
        return count == Count.BOUNDED;
    }

    /** The start of every key of this kind. */
    public String prefix() {
        return prefix;
    }

    /** The start of the keys of one consumer group, channel or other owner. */
    public String prefix(String owner) {
        return prefix + owner + "/";
    }
}

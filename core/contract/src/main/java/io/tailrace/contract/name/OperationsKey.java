package io.tailrace.contract.name;

/**
 * The kinds of entry in the {@linkplain Topics#operations() operations topic} that one class writes and another reads.
 * A kind that only one class knows has its prefix there.
 */
public enum OperationsKey {
    /** A consumer group has started to read a topic. The group follows the prefix. */
    BEGUN("begun/"),
    /** The event patterns with which a subscription's executors read. The group follows the prefix. */
    PATTERNS("patterns/"),
    /** The time before which a source's rows went to an earlier raw topic. The source follows the prefix. */
    HORIZON("horizon/"),
    /** The id and partition count of a topic when a group last began to read it. The group follows the prefix. */
    PARTITIONS("partitions/"),
    /** A subscription was renamed. Its old name follows the prefix. The value is the new name, and at the end " done". */
    RENAMED("renamed/"),
    /** A dead letter was discarded or has expired. The channel follows the prefix. */
    CLEARED("cleared/");

    private final String prefix;

    OperationsKey(String prefix) {
        this.prefix = prefix;
    }

    /** The start of every key of this kind. */
    public String prefix() {
        return prefix;
    }

    /** The start of the keys of one consumer group or channel. */
    public String prefix(String owner) {
        return prefix + owner + "/";
    }
}

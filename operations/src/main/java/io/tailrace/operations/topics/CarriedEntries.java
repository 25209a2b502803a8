package io.tailrace.operations.topics;

import io.tailrace.contract.name.OperationsKey;

/**
 * Says which entries of the operations topic go along to another cluster. An entry that names a topic id or an offset is
 * void there.
 */
final class CarriedEntries {

    private CarriedEntries() {}

    /** A move refuses the entries of a later release, so that they are not lost unnoticed. */
    static boolean isKnown(String key) {
        return OperationsKey.of(key).isPresent();
    }

    static boolean isCarried(String key) {
        return OperationsKey.of(key).filter(kind -> isCarried(kind, key)).isPresent();
    }

    private static boolean isCarried(OperationsKey kind, String key) {
        return switch (kind) {
            case ACCEPTED,
                    ADOPTED_COPY,
                    BEGUN,
                    CLEARED,
                    EARLIER_PARTITION_COUNT,
                    FORGOTTEN,
                    GENERATION,
                    LOG,
                    ENROLLMENT,
                    PATTERNS,
                    PATTERN_CHANGE,
                    RECONCILED,
                    RECOVERY,
                    RENAMED,
                    REQUEUED,
                    RULES,
                    SCHEMA,
                    SKIPPED,
                    SUBSCRIPTION -> true;
            // Whatever needs one of these writes it again.
            case DESTINATION, GROWTH, HORIZON, MOVE, MOVED_TO, OFFSETS, PARTITIONS, PARTITION_COUNT, TOPIC_RISKS ->
                false;
            // A replay selects dead letters by their offsets.
            case REPLAY -> false;
            // Of what verification stores, only the operators' decisions go along.
            case VERIFY -> key.contains("/repaired/");
        };
    }

    static String kind(String key) {
        return key.contains("/") ? key.substring(0, key.indexOf('/') + 1) : key;
    }
}

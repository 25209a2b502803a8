package io.tailrace.operations.topics;

import io.tailrace.contract.name.OperationsKey;
import java.util.Set;

/**
 * Says which entries of the operations topic go along to another cluster. An entry that names a topic id or an offset is
 * void there. Every kind must be listed, so that a new one is not lost unnoticed.
 */
final class CarriedEntries {

    private static final Set<String> CARRIED = Set.of(
            OperationsKey.BEGUN.prefix(),
            OperationsKey.CLEARED.prefix(),
            OperationsKey.PATTERNS.prefix(),
            OperationsKey.RENAMED.prefix(),
            "copy/",
            "engine-recover/",
            "forgotten/",
            "generation/",
            "log/",
            "partition-count/",
            "pattern/",
            "reconciled/",
            "requeue/",
            "schema/",
            "skipped/",
            "subscription/");

    /** Whatever needs one of these writes it again, and a job of {@code replay/} selects dead letters by their offsets. */
    private static final Set<String> LEFT = Set.of(
            OperationsKey.HORIZON.prefix(),
            OperationsKey.PARTITIONS.prefix(),
            OldCluster.TARGET,
            "destination/",
            "growth/",
            "move/",
            "offsets/",
            "partition-count",
            "replay/",
            "topic-risks/");

    private static final String VERIFY = "verify/";

    private CarriedEntries() {}

    static boolean isKnown(String key) {
        return CARRIED.contains(kind(key))
                || LEFT.contains(kind(key))
                || kind(key).equals(VERIFY);
    }

    /** Of what verification stores, only the operators' decisions go along. */
    static boolean isCarried(String key) {
        return kind(key).equals(VERIFY)
                ? key.contains("/accepted/") || key.contains("/repaired/")
                : CARRIED.contains(kind(key));
    }

    static String kind(String key) {
        return key.contains("/") ? key.substring(0, key.indexOf('/') + 1) : key;
    }
}

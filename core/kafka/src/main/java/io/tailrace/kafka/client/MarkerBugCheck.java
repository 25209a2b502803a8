package io.tailrace.kafka.client;

import io.tailrace.contract.config.KafkaConfig;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeFeaturesOptions;
import org.apache.kafka.clients.admin.SupportedVersionRange;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns about brokers that drop the commit or abort marker of a partition without a leader (KAFKA-20734). Needs no
 * right on the cluster. Thread-safe.
 */
public final class MarkerBugCheck {

    private static final Logger LOG = LoggerFactory.getLogger(MarkerBugCheck.class);

    /** The {@code metadata.version} that Kafka 4.3.0 introduced. No later release is known to be free of the bug. */
    private static final short FIRST_AFFECTED_LEVEL = 30;

    /** The embedded broker has a workaround, and says so by this {@code broker.rack}. */
    private static final String FIXED_RACK = "tailrace-marker-fix";

    private static final int TIMEOUT_MILLIS = 5_000;

    private static final String WARNING = "Kafka at %s is version 4.3 or later. Such brokers can lose, double or block"
            + " rows without an error if a partition has no leader when a transaction ends (KAFKA-20734). That takes the"
            + " loss of all its in-sync replicas, so keep three, or use Kafka 4.2.2."
            + " See 'Brokers since 4.3' in docs/run/outages.md. If your brokers are patched, set"
            + " kafka.marker-bug-warning to false";

    /** The bootstrap servers of the clusters that this process has checked. */
    private static final Set<String> CHECKED = ConcurrentHashMap.newKeySet();

    private MarkerBugCheck() {}

    /** Logs the warning at a part's start, once per process and cluster. A failed check is left to the next caller. */
    public static void logOnce(Admin admin, KafkaConfig kafka) {
        if (!kafka.markerBugWarning() || !CHECKED.add(kafka.bootstrapServers())) {
            return;
        }
        try {
            warning(admin, kafka).ifPresent(LOG::warn);
        } catch (KafkaException e) {
            CHECKED.remove(kafka.bootstrapServers());
            if (e instanceof InterruptException) {
                throw e;
            }
            LOG.debug("Failed to read the version of the brokers", e);
        }
    }

    /** Whether the brokers are of version 4.3 or later, patched or not. */
    public static boolean isAffectedVersion(Admin admin) {
        return supportedLevel(admin) >= FIRST_AFFECTED_LEVEL;
    }

    static Optional<String> warning(Admin admin, KafkaConfig kafka) {
        boolean isAffected = kafka.markerBugWarning() && isAffectedVersion(admin) && !hasWorkaround(admin);
        return isAffected ? Optional.of(WARNING.formatted(kafka.bootstrapServers())) : Optional.empty();
    }

    /** Unlike the finalized level, the supported one rises as soon as a broker is upgraded. 0 if there is none. */
    private static int supportedLevel(Admin admin) {
        try {
            SupportedVersionRange range = AdminCalls.await(
                            admin.describeFeatures(new DescribeFeaturesOptions().timeoutMs(TIMEOUT_MILLIS))
                                    .featureMetadata())
                    .supportedFeatures()
                    .get("metadata.version");
            return range == null ? 0 : range.maxVersion();
        } catch (UnsupportedVersionException _) {
            return 0;
        }
    }

    private static boolean hasWorkaround(Admin admin) {
        return AdminCalls.await(admin.describeCluster(new DescribeClusterOptions().timeoutMs(TIMEOUT_MILLIS))
                        .nodes())
                .stream()
                .allMatch(node -> FIXED_RACK.equals(node.rack()));
    }
}

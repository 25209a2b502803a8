package io.tailrace.kafka.topic;

import io.tailrace.contract.config.TopicsConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * The required configuration of a Kafka topic, used to create it or to verify an existing one.
 *
 * <p>The partition count and cleanup policy must match exactly. Replication, in-sync replicas, retention and message
 * size are minimums.
 *
 * @param retentionMs applies only to {@link Cleanup#DELETE}; {@link #FOREVER} for no limit
 * @param maxMessageBytes the size of the largest batch that the topic must accept
 * @param allowsMorePartitions whether more partitions are accepted, because no order depends on their count
 * @param isCompressed whether a new topic stores its records with lz4; see {@link RawCompression}
 */
public record TopicSpec(
        String name,
        int partitions,
        int replication,
        int minInsyncReplicas,
        Cleanup cleanup,
        long retentionMs,
        int maxMessageBytes,
        boolean allowsMorePartitions,
        boolean isCompressed) {

    /** Kafka's value for unlimited retention. */
    public static final long FOREVER = -1;

    /**
     * Seven days: the time that routers have to copy a dead letter before a newer record with the same key compacts it
     * away.
     */
    public static final long COMPACTION_LAG_MS = 604_800_000;

    /**
     * Eight days: the age at which Kafka compacts a record of the router, however little space that frees. Kafka refuses
     * less than {@link #COMPACTION_LAG_MS} for dead letters.
     */
    public static final long MAX_COMPACTION_LAG_MS = 691_200_000;

    /** Seven days. A router reuses its local stores for half of this time. */
    public static final long TOMBSTONE_RETENTION_MS = 604_800_000;

    /** Four hours. Kafka never compacts the newest segment, which lasts a week by default. */
    public static final long SHORT_SEGMENT_MS = 14_400_000;

    /** The cleanup policy of a topic. */
    public enum Cleanup {
        /** Deletes records that are older than the retention. */
        DELETE("delete"),
        /** Keeps the latest record of each key. */
        COMPACT("compact"),
        /** Compacts within {@link #SHORT_SEGMENT_MS}. An existing topic with longer segments is accepted. */
        COMPACT_SOON("compact"),
        /**
         * Compacts between {@link #COMPACTION_LAG_MS} and {@link #MAX_COMPACTION_LAG_MS}. An existing topic without these
         * limits is accepted.
         */
        COMPACT_DELAYED("compact"),
        /**
         * Compacts the changelog of a state store like {@link #COMPACT_SOON}, because a rebuild reads all of it. Keeps
         * tombstones for {@link #TOMBSTONE_RETENTION_MS}, and has {@link #MAX_COMPACTION_LAG_MS} too.
         */
        CHANGELOG("compact");

        private final String policy;

        Cleanup(String policy) {
            this.policy = policy;
        }

        /** The value of {@code cleanup.policy}. */
        public String policy() {
            return policy;
        }
    }

    /** The actual configuration of a topic. Contains only the settings that the cluster reports. */
    record ActualTopic(int partitions, int replication, Map<String, String> settings) {}

    /** A topic setting that differs from its required value, with the command or advice that fixes it. */
    record Mismatch(String topic, String setting, String required, String actual, String fix) {

        String message() {
            return "topic %s: %s must be %s, is %s. %s".formatted(topic, setting, required, actual, fix);
        }
    }

    public TopicSpec {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(cleanup, "cleanup");
    }

    /** Creates the spec of an uncompressed topic that requires the exact partition count. */
    public TopicSpec(
            String name,
            int partitions,
            int replication,
            int minInsyncReplicas,
            Cleanup cleanup,
            long retentionMs,
            int maxMessageBytes) {
        this(name, partitions, replication, minInsyncReplicas, cleanup, retentionMs, maxMessageBytes, false, false);
    }

    /** Returns a copy that accepts added partitions. */
    TopicSpec allowingMorePartitions() {
        return new TopicSpec(
                name,
                partitions,
                replication,
                minInsyncReplicas,
                cleanup,
                retentionMs,
                maxMessageBytes,
                true,
                isCompressed);
    }

    TopicSpec compressed(boolean value) {
        return new TopicSpec(
                name,
                partitions,
                replication,
                minInsyncReplicas,
                cleanup,
                retentionMs,
                maxMessageBytes,
                allowsMorePartitions,
                value);
    }

    NewTopic toNewTopic() {
        return new NewTopic(name, partitions, (short) replication).configs(settingsToCreate());
    }

    /**
     * Returns the settings for a new topic. A broker that compresses may reject a record that passed the client's size
     * check, so a compressed topic gets extra room, and the others leave compression to the producer.
     */
    public Map<String, String> settingsToCreate() {
        Map<String, String> settings = new TreeMap<>(settings());
        settings.put(TopicConfig.COMPRESSION_TYPE_CONFIG, isCompressed ? RawCompression.LZ4 : "producer");
        if (isCompressed) {
            settings.put(
                    TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                    Integer.toString(maxMessageBytes + TopicsConfig.OVERHEAD_BYTES));
        }
        if (cleanup == Cleanup.COMPACT_SOON || cleanup == Cleanup.CHANGELOG) {
            settings.put(TopicConfig.SEGMENT_MS_CONFIG, Long.toString(SHORT_SEGMENT_MS));
        }
        if (cleanup == Cleanup.COMPACT_DELAYED) {
            settings.put(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, Long.toString(COMPACTION_LAG_MS));
        }
        if (cleanup == Cleanup.COMPACT_DELAYED || cleanup == Cleanup.CHANGELOG) {
            settings.put(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG, Long.toString(MAX_COMPACTION_LAG_MS));
        }
        if (cleanup == Cleanup.CHANGELOG) {
            settings.put(TopicConfig.DELETE_RETENTION_MS_CONFIG, Long.toString(TOMBSTONE_RETENTION_MS));
            // As Kafka Streams creates a changelog.
            settings.put(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG, "CreateTime");
        }
        return settings;
    }

    /** Returns the settings that are verified on an existing topic. */
    Map<String, String> settings() {
        Map<String, String> settings = new TreeMap<>();
        settings.put(TopicConfig.CLEANUP_POLICY_CONFIG, cleanup.policy());
        settings.put(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, Integer.toString(maxMessageBytes));
        settings.put(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, Integer.toString(minInsyncReplicas));
        settings.put(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, "false");
        if (cleanup == Cleanup.DELETE) {
            settings.put(TopicConfig.RETENTION_MS_CONFIG, Long.toString(retentionMs));
            settings.put(TopicConfig.RETENTION_BYTES_CONFIG, Long.toString(FOREVER));
        }
        return settings;
    }

    /** Returns the {@code kafka-topics.sh} command that creates this topic. */
    public String createCommand(String bootstrapServers) {
        StringBuilder command = new StringBuilder(
                "kafka-topics.sh --bootstrap-server %s --create --topic %s --partitions %s --replication-factor %s"
                        .formatted(bootstrapServers, name, partitions, replication));
        settingsToCreate()
                .forEach((setting, value) ->
                        command.append(" --config ").append(setting).append('=').append(value));
        return command.toString();
    }

    /** Returns the differences from this spec, in the order in which to fix them. */
    List<Mismatch> compare(ActualTopic actual, String bootstrapServers) {
        List<Mismatch> mismatches = new ArrayList<>();
        if (allowsMorePartitions ? actual.partitions() < partitions : actual.partitions() != partitions) {
            mismatches.add(new Mismatch(
                    name,
                    "partitions",
                    Integer.toString(partitions),
                    Integer.toString(actual.partitions()),
                    "Changing the count moves keys to other partitions and breaks their order:"
                            + " set topics.partitions back to the count of the topics that hold data, or delete this"
                            + " topic if it is empty: kafka-topics.sh --bootstrap-server %s --delete --topic %s"
                                    .formatted(bootstrapServers, name)));
        }
        if (actual.replication() < replication) {
            mismatches.add(new Mismatch(
                    name,
                    "replication",
                    replication + " or more",
                    Integer.toString(actual.replication()),
                    "Raise it with kafka-reassign-partitions.sh --bootstrap-server %s, or lower topics.replication"
                            .formatted(bootstrapServers)));
        }
        settings().forEach((setting, required) -> {
            String value = actual.settings().get(setting);
            // A setting that the cluster does not report can be neither checked nor changed.
            if (value != null && !satisfies(setting, required, value)) {
                mismatches.add(new Mismatch(
                        name,
                        setting,
                        required + (isMinimum(setting) ? " or more" : ""),
                        value,
                        "Fix it with: kafka-configs.sh --bootstrap-server %s --alter --entity-type topics --entity-name %s --add-config %s=%s"
                                .formatted(bootstrapServers, name, setting, advised(setting, required, actual))));
            }
        });
        return mismatches;
    }

    /** A topic that lz4 compresses works without its extra room, but then takes slightly smaller rows. */
    private String advised(String setting, String required, ActualTopic actual) {
        boolean isLz4 = RawCompression.LZ4.equals(actual.settings().get(TopicConfig.COMPRESSION_TYPE_CONFIG));
        return isLz4 && setting.equals(TopicConfig.MAX_MESSAGE_BYTES_CONFIG)
                ? settingsToCreate().getOrDefault(setting, required)
                : required;
    }

    /** Returns the required settings that the cluster does not report. */
    List<String> unreportedSettings(ActualTopic actual) {
        return settings().keySet().stream()
                .filter(setting -> !actual.settings().containsKey(setting))
                .toList();
    }

    /**
     * Whether a topic may be created without a setting that the cluster rejects.
     *
     * @param clusterDefault the value that applies then; null if the cluster does not report it
     */
    static boolean mayOmit(String setting, String required, @Nullable String clusterDefault) {
        if (clusterDefault == null) {
            return !setting.equals(TopicConfig.RETENTION_MS_CONFIG) && !required.equals(Cleanup.COMPACT.policy());
        }
        boolean isChecked = isMinimum(setting)
                || setting.equals(TopicConfig.CLEANUP_POLICY_CONFIG)
                || setting.equals(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG);
        return !isChecked || satisfies(setting, required, clusterDefault);
    }

    /** Returns a message suffix naming the Tailrace key that controls a topic setting; empty if there is none. */
    static String alternativeFix(String setting, String required) {
        return switch (setting) {
            case TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG -> ", or change topics.min-insync-replicas";
            case TopicConfig.MAX_MESSAGE_BYTES_CONFIG -> ", or lower topics.max-message-bytes";
            case TopicConfig.RETENTION_MS_CONFIG ->
                required.equals(Long.toString(FOREVER)) ? "" : ", or lower topics.raw-retention";
            case TopicConfig.CLEANUP_POLICY_CONFIG ->
                required.equals(Cleanup.COMPACT.policy())
                        ? ". If the cluster limits its compacted partitions, raise that limit, or lower topics.partitions"
                                + " unless a router has already run"
                        : "";
            default -> "";
        };
    }

    private static boolean satisfies(String setting, String required, String actual) {
        if (!isMinimum(setting)) {
            return required.equals(actual);
        }
        long minimum = Long.parseLong(required);
        long value;
        try {
            value = Long.parseLong(actual);
        } catch (NumberFormatException _) {
            return false;
        }
        boolean unlimited = isRetention(setting) && value == FOREVER;
        return unlimited || (!(isRetention(setting) && minimum == FOREVER) && value >= minimum);
    }

    private static boolean isMinimum(String setting) {
        return isRetention(setting)
                || setting.equals(TopicConfig.MAX_MESSAGE_BYTES_CONFIG)
                || setting.equals(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
    }

    private static boolean isRetention(String setting) {
        return setting.equals(TopicConfig.RETENTION_MS_CONFIG) || setting.equals(TopicConfig.RETENTION_BYTES_CONFIG);
    }
}

package io.tailrace.broker;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * One topic as it must be. Partitions and cleanup policy must be exactly so; of replication, in-sync replicas, retention and message
 * size there may be more.
 *
 * @param name of the topic
 * @param partitions exactly so many
 * @param replication at least so many replicas
 * @param minInsyncReplicas at least so many
 * @param cleanup exactly this policy
 * @param retentionMs of a {@link Cleanup#DELETE} topic, at least so many milliseconds; {@link #FOREVER} keeps all
 * @param maxMessageBytes largest batch that the topic takes, at least so many bytes
 * @param mayGrow whether more partitions are accepted, because no order depends on their count
 */
public record TopicSpec(
        String name,
        int partitions,
        int replication,
        int minInsyncReplicas,
        Cleanup cleanup,
        long retentionMs,
        int maxMessageBytes,
        boolean mayGrow) {

    /** Kafka's word for "no limit". */
    public static final long FOREVER = -1;

    /** Seven days: the time that routers have to copy a dead letter which another row's letter has replaced. */
    public static final long COMPACTION_LAG_MS = 604_800_000;

    /** What the broker does with old records. */
    public enum Cleanup {
        /** Deletes them when they are older than the retention. */
        DELETE("delete"),
        /** Keeps the last one of each key. */
        COMPACT("compact"),
        /** The same after {@link #COMPACTION_LAG_MS}. An existing topic without that delay is accepted. */
        COMPACT_DELAYED("compact");

        private final String policy;

        Cleanup(String policy) {
            this.policy = policy;
        }

        /** The value of {@code cleanup.policy}. */
        public String policy() {
            return policy;
        }
    }

    /** A topic as it is; {@code settings} lacks those of which the cluster does not tell. */
    record Found(int partitions, int replication, Map<String, String> settings) {}

    /** One thing that is not as it must be; {@code mendedBy} is a command, or the advice when no command can do it. */
    record Mismatch(String topic, String setting, String wanted, String found, String mendedBy) {

        String message() {
            return "topic %s: %s must be %s, is %s. %s".formatted(topic, setting, wanted, found, mendedBy);
        }
    }

    public TopicSpec {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(cleanup, "cleanup");
    }

    /** With exactly so many partitions. */
    public TopicSpec(
            String name,
            int partitions,
            int replication,
            int minInsyncReplicas,
            Cleanup cleanup,
            long retentionMs,
            int maxMessageBytes) {
        this(name, partitions, replication, minInsyncReplicas, cleanup, retentionMs, maxMessageBytes, false);
    }

    /** The same, accepting added partitions. */
    TopicSpec growable() {
        return new TopicSpec(
                name, partitions, replication, minInsyncReplicas, cleanup, retentionMs, maxMessageBytes, true);
    }

    NewTopic toCreate() {
        return new NewTopic(name, partitions, (short) replication).configs(settingsToCreate());
    }

    /**
     * The settings that the topic is made with. A broker that compresses anew measures a record a second time, and may refuse one that
     * its client had measured and found small enough.
     */
    public Map<String, String> settingsToCreate() {
        Map<String, String> settings = new TreeMap<>(settings());
        settings.put(TopicConfig.COMPRESSION_TYPE_CONFIG, "producer");
        if (cleanup == Cleanup.COMPACT_DELAYED) {
            settings.put(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, Long.toString(COMPACTION_LAG_MS));
        }
        return settings;
    }

    /** The settings that the topic must have, whatever the defaults of the cluster are. */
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

    /** The command that makes this topic. */
    public String createdBy(String bootstrapServers) {
        StringBuilder command = new StringBuilder(
                "kafka-topics.sh --bootstrap-server %s --create --topic %s --partitions %s --replication-factor %s"
                        .formatted(bootstrapServers, name, partitions, replication));
        settingsToCreate()
                .forEach((setting, value) ->
                        command.append(" --config ").append(setting).append('=').append(value));
        return command.toString();
    }

    /** What is not as it must be, in the order in which one would mend it. */
    List<Mismatch> compare(Found found, String bootstrapServers) {
        List<Mismatch> mismatches = new ArrayList<>();
        if (mayGrow ? found.partitions() < partitions : found.partitions() != partitions) {
            mismatches.add(new Mismatch(
                    name,
                    "partitions",
                    Integer.toString(partitions),
                    Integer.toString(found.partitions()),
                    "The count is chosen once, because another one moves keys to other partitions and breaks their"
                            + " order: set topics.partitions back to the count of the topics that hold data, or delete"
                            + " this"
                            + " topic if it holds none: kafka-topics.sh --bootstrap-server %s --delete --topic %s"
                                    .formatted(bootstrapServers, name)));
        }
        if (found.replication() < replication) {
            mismatches.add(new Mismatch(
                    name,
                    "replication",
                    replication + " or more",
                    Integer.toString(found.replication()),
                    "Raise it with kafka-reassign-partitions.sh --bootstrap-server %s, or lower topics.replication"
                            .formatted(bootstrapServers)));
        }
        settings().forEach((setting, wanted) -> {
            String value = found.settings().get(setting);
            // What the cluster does not tell cannot be checked, and no command would change it.
            if (value != null && !suffices(setting, wanted, value)) {
                mismatches.add(new Mismatch(
                        name,
                        setting,
                        wanted + (isLeast(setting) ? " or more" : ""),
                        value,
                        "Mend it with: kafka-configs.sh --bootstrap-server %s --alter --entity-type topics --entity-name %s --add-config %s=%s"
                                .formatted(bootstrapServers, name, setting, wanted)));
            }
        });
        return mismatches;
    }

    /** Settings that the topic must have and of which the cluster does not tell. */
    List<String> untold(Found found) {
        return settings().keySet().stream()
                .filter(setting -> !found.settings().containsKey(setting))
                .toList();
    }

    /**
     * Whether a topic may be made without a setting that the cluster refuses.
     *
     * @param instead what the topic gets then; null if the cluster does not tell
     */
    static boolean mayLeaveOut(String setting, String wanted, @Nullable String instead) {
        if (instead == null) {
            return !setting.equals(TopicConfig.RETENTION_MS_CONFIG) && !wanted.equals(Cleanup.COMPACT.policy());
        }
        boolean isChecked = isLeast(setting)
                || setting.equals(TopicConfig.CLEANUP_POLICY_CONFIG)
                || setting.equals(TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG);
        return !isChecked || suffices(setting, wanted, instead);
    }

    /** The end of a sentence that names the key behind a setting; empty if there is none. */
    static String otherFix(String setting, String wanted) {
        return switch (setting) {
            case TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG -> ", or change topics.min-insync-replicas";
            case TopicConfig.MAX_MESSAGE_BYTES_CONFIG -> ", or lower topics.max-message-bytes";
            case TopicConfig.RETENTION_MS_CONFIG ->
                wanted.equals(Long.toString(FOREVER)) ? "" : ", or lower topics.raw-retention";
            default -> "";
        };
    }

    private static boolean suffices(String setting, String wanted, String found) {
        if (!isLeast(setting)) {
            return wanted.equals(found);
        }
        long least = Long.parseLong(wanted);
        long value;
        try {
            value = Long.parseLong(found);
        } catch (NumberFormatException notANumber) {
            return false;
        }
        boolean unlimited = isRetention(setting) && value == FOREVER;
        return unlimited || (!(isRetention(setting) && least == FOREVER) && value >= least);
    }

    private static boolean isLeast(String setting) {
        return isRetention(setting)
                || setting.equals(TopicConfig.MAX_MESSAGE_BYTES_CONFIG)
                || setting.equals(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);
    }

    private static boolean isRetention(String setting) {
        return setting.equals(TopicConfig.RETENTION_MS_CONFIG) || setting.equals(TopicConfig.RETENTION_BYTES_CONFIG);
    }
}

package io.tailrace.broker.topic;

import io.tailrace.broker.read.TopicScanner;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads and writes the subscriptions that handlers declare, for the processes whose configuration lacks them.
 * Stateless.
 *
 * <p>The operations topic has {@code subscription/<name>/<source>}. The value is the start position and then one
 * pattern a line, or empty once the subscription is forgotten.
 *
 * @param config only its sources count
 */
public record RecordedSubscriptions(TailraceConfig config) {
    private static final String PREFIX = "subscription/";

    /** Returns the subscriptions by name. All settings but their events and start position are the defaults. */
    public Map<String, SubscriptionConfig> read() {
        return parse(new OperationsTopic(config).read(PREFIX));
    }

    public void write(SubscriptionConfig subscription) {
        write(subscription.name(), subscription.from() + "\n" + String.join("\n", subscription.events()));
    }

    private void write(String name, String value) {
        Map<String, String> entries = new HashMap<>();
        config.sources().forEach(source -> entries.put(name + "/" + source.name(), value));
        new OperationsTopic(config).write(PREFIX, entries);
    }

    public void forget(String name) {
        if (read().containsKey(name)) {
            write(name, "");
        }
    }

    private Map<String, SubscriptionConfig> parse(Map<String, String> entries) {
        Map<String, SubscriptionConfig> found = new TreeMap<>();
        new TreeMap<>(entries).forEach((key, value) -> {
            if (config.sources().stream().anyMatch(source -> key.endsWith("/" + source.name()))) {
                parse(key.substring(0, key.indexOf('/')), value.lines().toList())
                        .ifPresent(each -> found.put(each.name(), each));
            }
        });
        return found;
    }

    /** An unreadable entry counts as absent, so the next start of an executor replaces it. */
    private static Optional<SubscriptionConfig> parse(String name, List<String> lines) {
        try {
            SubscriptionConfig defaults =
                    new SubscriptionConfig(name, lines.stream().skip(1).toList());
            return Optional.of(new SubscriptionConfig(
                    name,
                    defaults.events(),
                    SubscriptionConfig.From.valueOf(lines.get(0)),
                    defaults.workers(),
                    defaults.retry()));
        } catch (IllegalArgumentException forgottenOrUnreadable) {
            return Optional.empty();
        }
    }

    /** Reads the subscriptions often, at the cost of one request while nothing was written. Not thread-safe. */
    public static final class Follower implements AutoCloseable {
        private final RecordedSubscriptions recorded;
        private final TopicPartition partition;
        private final TopicScanner scanner;
        private final Map<String, String> entries = new HashMap<>();

        /** Beyond any end at first, which causes a read from the beginning, as a truncated topic does. */
        private long position = Long.MAX_VALUE;

        public Follower(TailraceConfig config) {
            this.recorded = new RecordedSubscriptions(config);
            this.partition = new TopicPartition(config.topicNames().operations(), 0);
            this.scanner = TopicScanner.uncommitted(config.kafka());
        }

        /** Returns all subscriptions that were recorded before this call. */
        public Collection<SubscriptionConfig> read() {
            Map<TopicPartition, Long> ends = scanner.endOffsets(List.of(partition));
            long end = ends.getOrDefault(partition, 0L);
            if (end != position) {
                Map<TopicPartition, Long> from =
                        end < position ? scanner.beginningOffsets(List.of(partition)) : Map.of(partition, position);
                scanner.read(from, ends, OperationsTopic.READ_TIMEOUT, record -> {
                    String key =
                            record.key() == null ? "" : Bytes.of(record.key()).utf8();
                    if (key.startsWith(PREFIX)) {
                        entries.put(
                                key.substring(PREFIX.length()),
                                record.value() == null
                                        ? ""
                                        : Bytes.of(record.value()).utf8());
                    }
                });
                position = end;
            }
            return recorded.parse(entries).values();
        }

        @Override
        public void close() {
            scanner.close();
        }
    }
}

package io.tailrace.kafka.topic;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Reads and writes the settings with which executors run the subscriptions, for the processes whose configuration lacks
 * them. Stateless.
 *
 * <p>The operations topic has {@code subscription/<name>/<source>}. The value is the start position and then one
 * pattern a line, or empty once the subscription is forgotten.
 *
 * @param config only its sources count
 */
public record RecordedSubscriptions(TailraceConfig config) {
    private static final String PREFIX = OperationsKey.SUBSCRIPTION.prefix();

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

    /** Like {@link #read}, from the entries under the prefix. */
    public Map<String, SubscriptionConfig> parse(Map<String, String> entries) {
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
}

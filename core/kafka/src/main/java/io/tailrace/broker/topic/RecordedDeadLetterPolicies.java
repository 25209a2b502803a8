package io.tailrace.broker.topic;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.route.OnDeadLetter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tells the routers each subscription's {@code on-dead-letter}, which their own configuration may lack. Stateless.
 *
 * <p>The operations topic has {@code on-dead-letter/<name>/<source>}. The value is the setting and then one pattern a
 * line, or empty once the subscription is forgotten.
 */
public record RecordedDeadLetterPolicies(TailraceConfig config) {
    private static final String PREFIX = OperationsKey.ON_DEAD_LETTER.prefix();

    /** Spares a flood of dead letters a request for each. */
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    /**
     * Returns the recorded subscriptions, and the configured ones that are not recorded or state the setting. Only their
     * names, events and {@code onDeadLetter} are meaningful.
     */
    public List<SubscriptionConfig> withConfigured() {
        List<SubscriptionConfig> recorded = new ArrayList<>();
        new OperationsTopic(config)
                .readRecent(PREFIX, MAX_AGE)
                .forEach((key, value) ->
                        parse(key.split("/", 2)[0], value.lines().toList()).ifPresent(recorded::add));
        List<SubscriptionConfig> all = new ArrayList<>(recorded);
        config.subscriptions().stream()
                .filter(each -> each.onDeadLetter() != OnDeadLetter.AUTO
                        || recorded.stream().noneMatch(other -> other.name().equals(each.name())))
                .forEach(all::add);
        return all;
    }

    public void write(SubscriptionConfig subscription) {
        String value = subscription.onDeadLetter() + "\n" + String.join("\n", subscription.events());
        Map<String, String> bySource = new HashMap<>();
        config.sources().forEach(source -> bySource.put(source.name(), value));
        new OperationsTopic(config).write(prefixOf(subscription.name()), bySource);
    }

    /** Lets a subscription's entries hold for its new name, until an executor starts with that name. */
    public void copy(String from, String to) {
        OperationsTopic operations = new OperationsTopic(config);
        Map<String, String> entries = new HashMap<>(operations.read(prefixOf(from)));
        entries.values().removeIf(String::isEmpty);
        operations.write(prefixOf(to), entries);
    }

    public void forget(String name) {
        OperationsTopic operations = new OperationsTopic(config);
        Map<String, String> entries = new HashMap<>(operations.read(prefixOf(name)));
        entries.replaceAll((source, value) -> "");
        operations.write(prefixOf(name), entries);
    }

    private static String prefixOf(String name) {
        return OperationsKey.ON_DEAD_LETTER.prefix(name);
    }

    private static Optional<SubscriptionConfig> parse(String name, List<String> lines) {
        try {
            return Optional.of(
                    new SubscriptionConfig(name, lines.stream().skip(1).toList())
                            .with(OnDeadLetter.valueOf(lines.get(0))));
        } catch (IllegalArgumentException forgottenOrUnreadable) {
            return Optional.empty();
        }
    }
}

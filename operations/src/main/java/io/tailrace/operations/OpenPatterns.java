package io.tailrace.operations;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.kafka.subscription.KnownSubscriptions;
import io.tailrace.schema.PatternTable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Keeps a verb from giving a subscription events of a pattern that waits, was moved or has ended. Stateless. */
public final class OpenPatterns {

    private OpenPatterns() {}

    /**
     * Returns the subscription with its open patterns in place of its {@code events}; empty if none is open.
     *
     * @param config restricted to one source
     */
    public static Optional<SubscriptionConfig> of(TailraceConfig config, SubscriptionConfig subscription) {
        Map<String, Patterns> declared = new OperatorDatabase(config.source())
                .call(
                        "reading the subscriptions' patterns",
                        connection -> new PatternTable(config.source().tables()).readAll(connection));
        List<String> open = inKafka(config).withTables(declared, Map.of()).openPatterns(subscription);
        return open.isEmpty()
                ? Optional.empty()
                : Optional.of(new SubscriptionConfig(
                        subscription.name(), open, subscription.from(), subscription.workers(), subscription.retry()));
    }

    private static KnownSubscriptions inKafka(TailraceConfig config) {
        try {
            return KnownSubscriptions.read(config);
        } catch (UnknownTopicOrPartitionException nothingHasRun) {
            return KnownSubscriptions.withoutKafka(config);
        }
    }
}

package io.tailrace.router.routing;

import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.contract.route.PartitionKey;
import java.util.List;
import java.util.Objects;

/**
 * The destination topics and delivery settings that apply to an event.
 *
 * @param topics the canonical destination, followed by the legacy topic during a migration
 * @param partitionKey selects the key of the published records
 * @param onDeadLetter whether a dead letter stops its key
 * @param audited whether the audit feed gets a copy
 * @param rule the matching pattern; {@value #DEFAULT} if none matched
 */
public record Route(
        List<String> topics,
        PartitionKey partitionKey,
        RetryPolicy retry,
        OnDeadLetter onDeadLetter,
        boolean audited,
        String rule) {

    /** The {@code rule} of the default route. */
    public static final String DEFAULT = "default";

    public Route {
        topics = List.copyOf(topics);
        Objects.requireNonNull(partitionKey, "partitionKey");
        Objects.requireNonNull(retry, "retry");
        Objects.requireNonNull(onDeadLetter, "onDeadLetter");
        Objects.requireNonNull(rule, "rule");
    }
}

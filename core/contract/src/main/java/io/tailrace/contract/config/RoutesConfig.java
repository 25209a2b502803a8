package io.tailrace.contract.config;

import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.contract.route.PartitionKey;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The rules that map event names to destination topics. The most specific pattern wins; unmatched events take the
 * default route. Secrets are configured in {@link RedactConfig}, because they also apply to commands.
 *
 * @param byDefault the route of unmatched events
 * @param audit whether unmatched events are copied to the audit feed
 * @param onDeadLetter applies to unmatched events and to events without a valid name
 * @param rules overrides of the default route
 */
public record RoutesConfig(Default byDefault, boolean audit, OnDeadLetter onDeadLetter, List<Rule> rules) {

    /** The default route. */
    public enum Default {
        /** {@code <ns>.events.<first segment>}. */
        CONTEXT,
        /** No default route; unmatched events fail with {@code no-route}. */
        NONE
    }

    /**
     * A routing rule for the events that match a name pattern.
     *
     * @param pattern a {@link io.tailrace.contract.route.RoutePattern}
     * @param topic a {@link io.tailrace.contract.route.TopicTemplate}; empty for the topic of the default route
     * @param legacyTopic a second topic for migrating consumers; each event is written to both in one transaction
     * @param partitionKey the record key at the destination
     * @param retry the retry policy; empty for the router's default
     * @param onDeadLetter whether a dead letter stops its key
     * @param audit whether these events are copied to the audit feed
     */
    public record Rule(
            String pattern,
            Optional<String> topic,
            Optional<String> legacyTopic,
            PartitionKey partitionKey,
            Optional<RetryPolicy> retry,
            OnDeadLetter onDeadLetter,
            boolean audit) {

        /** Creates a rule with default settings. */
        public Rule(String pattern, String topic) {
            this(pattern, topic, true);
        }

        /** Creates a rule with default settings except for {@code audit}. */
        public Rule(String pattern, String topic, boolean audit) {
            this(
                    pattern,
                    Optional.of(topic),
                    Optional.empty(),
                    PartitionKey.ORDERING_KEY,
                    Optional.empty(),
                    OnDeadLetter.AUTO,
                    audit);
        }

        public Rule {
            Objects.requireNonNull(pattern, "pattern");
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(legacyTopic, "legacyTopic");
            Objects.requireNonNull(partitionKey, "partitionKey");
            Objects.requireNonNull(retry, "retry");
            Objects.requireNonNull(onDeadLetter, "onDeadLetter");
        }

        /** Returns a copy that also writes to a legacy topic. */
        public Rule withLegacyTopic(String template) {
            return new Rule(pattern, topic, Optional.of(template), partitionKey, retry, onDeadLetter, audit);
        }

        /** Returns a copy with the given partition key. */
        public Rule with(PartitionKey key) {
            return new Rule(pattern, topic, legacyTopic, key, retry, onDeadLetter, audit);
        }

        /** Returns a copy with the given retry policy. */
        public Rule with(RetryPolicy policy) {
            return new Rule(pattern, topic, legacyTopic, partitionKey, Optional.of(policy), onDeadLetter, audit);
        }

        /** Returns a copy with the given dead letter behaviour. */
        public Rule with(OnDeadLetter behaviour) {
            return new Rule(pattern, topic, legacyTopic, partitionKey, retry, behaviour, audit);
        }
    }

    /** Creates audited routes with the default treatment of dead letters. */
    public RoutesConfig(Default byDefault, List<Rule> rules) {
        this(byDefault, true, rules);
    }

    /** Creates routes with the default treatment of dead letters. */
    public RoutesConfig(Default byDefault, boolean audit, List<Rule> rules) {
        this(byDefault, audit, OnDeadLetter.AUTO, rules);
    }

    public RoutesConfig {
        Objects.requireNonNull(byDefault, "byDefault");
        Objects.requireNonNull(onDeadLetter, "onDeadLetter");
        rules = List.copyOf(rules);
    }
}

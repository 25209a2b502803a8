package io.tailrace.contract.name;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Derives the Kafka topic names of a namespace. A channel is {@code events}, {@code commands} or the name of a
 * subscription.
 */
public record Topics(Namespace namespace) {

    /** The channel of the events that the router publishes. */
    public static final String EVENTS = "events";

    /** The channel of commands, which every executor consumes. */
    public static final String COMMANDS = "commands";

    /** Kafka's limit on a topic name. */
    public static final int MAX_LENGTH = 249;

    /** Tells a user what {@link #isSubscriptionName} accepts. */
    public static final String SUBSCRIPTION_NAME_RULE =
            "use 1 to 60 of a-z, 0-9, '_' and '-', starting with a letter; raw, events, commands and audit are reserved";

    private static final String SUBSCRIPTION_STREAM = "subscription-stream";
    private static final String INBOUND_EVENTS = "inbound-events";

    private static final Set<String> RESERVED_NAMES = Set.of("raw", EVENTS, COMMANDS, "audit");

    private static final Pattern SUBSCRIPTION_NAME = Pattern.compile("[a-z][a-z0-9_-]{0,59}");

    private static final Pattern TOPIC_NAME = Pattern.compile("[a-zA-Z0-9._-]+");

    public Topics {
        Objects.requireNonNull(namespace, "namespace");
    }

    /** The topic of captured events, partitioned by ordering key. */
    public String rawEvents() {
        return prefixed("raw.events");
    }

    /** The topic of captured commands and control messages, partitioned by ordering key. */
    public String rawCommands() {
        return prefixed("raw.commands");
    }

    /** The topic of commands that are due. */
    public String commands() {
        return prefixed(COMMANDS);
    }

    /** A channel's topic for failed rows, executor replies and replays. */
    public String retry(String channel) {
        return prefixed(channel + ".retry");
    }

    /** The topics that report finished rows. The scrubber reads them all, so truncation must wait for the scrubber. */
    public List<String> doneNotes() {
        return List.of(retry(EVENTS), retry(COMMANDS));
    }

    /** A channel's topic for rows that are due again, in place order. Events have none; the router retries them itself. */
    public String redelivery(String channel) {
        if (channel.equals(EVENTS)) {
            throw new IllegalArgumentException(
                    "events have no redelivery topic, because the router retries them itself; only commands and subscriptions have one");
        }
        return prefixed(channel + ".redelivery");
    }

    /** A channel's dead letter topic: compacted, and keyed by row id. */
    public String deadLetters(String channel) {
        return prefixed(channel + ".dlq");
    }

    /** The topic with a redacted copy of every delivered event. */
    public String auditFeed() {
        return prefixed("audit-feed");
    }

    /** The private topic from which subscriptions read their events, keyed by ordering key. */
    public String subscriptionStream() {
        return prefixed(SUBSCRIPTION_STREAM);
    }

    /**
     * The topic in which releases before 0.9 have left received events for subscriptions that read the destinations. No
     * router writes it any more.
     */
    public String inboundEvents() {
        return prefixed(INBOUND_EVENTS);
    }

    /** Whether the topic is the {@link #subscriptionStream} or {@link #inboundEvents} of some namespace. */
    public static boolean isPrivate(String topic) {
        return Set.of(SUBSCRIPTION_STREAM, INBOUND_EVENTS).contains(topic.substring(topic.indexOf('.') + 1))
                && topic.contains(".");
    }

    /** The topic that records operator actions and which consumer groups have started. */
    public String operations() {
        return prefixed("operations");
    }

    /** The topic in which the parts record counts and incidents. A shorter name could be that of a destination. */
    public String history() {
        return prefixed("operations-history");
    }

    /** The topic that holds the dead letters while {@code tailrace topics grow} creates their topics again. */
    public String savedDeadLetters() {
        return prefixed("operations-growth");
    }

    /** The topic of the engine's WAL positions: compacted, and keyed by slot. */
    public String positions() {
        return prefixed("positions");
    }

    /** The destination of events that match no rule: {@code <ns>.events.<first segment>}. */
    public String defaultDestination(String firstSegment) {
        return prefixed("events." + firstSegment);
    }

    /** Whether the topic is internal to Tailrace or Kafka, and so forbidden as a destination. */
    public boolean isReserved(String topic, List<String> subscriptions) {
        boolean isBrokerTopic = topic.startsWith("__");
        boolean isStreamsTopic = topic.startsWith(namespace.routerApplicationId() + "-");
        if (isBrokerTopic || isStreamsTopic || topic.equals(subscriptionStream())) {
            return true;
        }
        if (Set.of(rawEvents(), rawCommands(), commands(), auditFeed(), operations(), history(), positions())
                .contains(topic)) {
            return true;
        }
        return java.util.stream.Stream.concat(java.util.stream.Stream.of(EVENTS, COMMANDS), subscriptions.stream())
                .anyMatch(channel -> topic.equals(retry(channel))
                        || topic.equals(prefixed(channel + ".redelivery"))
                        || topic.equals(deadLetters(channel)));
    }

    /** Whether Kafka accepts the topic name. */
    public static boolean isLegal(String topic) {
        return topic.length() <= MAX_LENGTH
                && TOPIC_NAME.matcher(topic).matches()
                && !topic.equals(".")
                && !topic.equals("..");
    }

    /** Whether the name is valid for a subscription. */
    public static boolean isSubscriptionName(String name) {
        return SUBSCRIPTION_NAME.matcher(name).matches() && !RESERVED_NAMES.contains(name);
    }

    private String prefixed(String suffix) {
        return namespace.value() + "." + suffix;
    }
}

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

    private static final Set<String> TAKEN = Set.of("raw", EVENTS, COMMANDS, "audit");

    private static final Pattern SUBSCRIPTION = Pattern.compile("[a-z][a-z0-9_-]{0,59}");

    private static final Pattern LEGAL = Pattern.compile("[a-zA-Z0-9._-]+");

    public Topics {
        Objects.requireNonNull(namespace, "namespace");
    }

    /** The topic of captured events, partitioned by ordering key. */
    public String rawEvents() {
        return own("raw.events");
    }

    /** The topic of captured commands and control messages, partitioned by ordering key. */
    public String rawCommands() {
        return own("raw.commands");
    }

    /** The topic of commands that are due. */
    public String commands() {
        return own(COMMANDS);
    }

    /** A channel's topic for failed rows, executor replies and replays. */
    public String retry(String x) {
        return own(x + ".retry");
    }

    /** The topics that report finished rows. The scrubber reads them all, so truncation must wait for the scrubber. */
    public List<String> doneNotes() {
        return List.of(retry(EVENTS), retry(COMMANDS));
    }

    /** A channel's topic for rows that are due again, in place order. Events have none; the router retries them itself. */
    public String redelivery(String x) {
        if (x.equals(EVENTS)) {
            throw new IllegalArgumentException(
                    "events are attempted by the router itself and have no redelivery topic");
        }
        return own(x + ".redelivery");
    }

    /** A channel's dead letter topic: compacted, and keyed by row id. */
    public String deadLetters(String x) {
        return own(x + ".dlq");
    }

    /** The topic with a redacted copy of every delivered event. */
    public String auditFeed() {
        return own("audit-feed");
    }

    /** The topic that records operator actions and which consumer groups have started. */
    public String operations() {
        return own("operations");
    }

    /** The topic of the engine's WAL positions: compacted, and keyed by slot. */
    public String positions() {
        return own("positions");
    }

    /** The destination of events that match no rule: {@code <ns>.events.<first segment>}. */
    public String defaultDestination(String firstSegment) {
        return own("events." + firstSegment);
    }

    /** Whether the topic is internal to Tailrace or Kafka, and so forbidden as a destination. */
    public boolean isReserved(String topic, List<String> subscriptions) {
        boolean isOfTheBroker = topic.startsWith("__");
        boolean isOfStreams = topic.startsWith(namespace.routerApplicationId() + "-");
        if (isOfTheBroker || isOfStreams) {
            return true;
        }
        if (Set.of(rawEvents(), rawCommands(), commands(), auditFeed(), operations(), positions())
                .contains(topic)) {
            return true;
        }
        return java.util.stream.Stream.concat(java.util.stream.Stream.of(EVENTS, COMMANDS), subscriptions.stream())
                .anyMatch(x ->
                        topic.equals(retry(x)) || topic.equals(own(x + ".redelivery")) || topic.equals(deadLetters(x)));
    }

    /** Whether Kafka accepts the topic name. */
    public static boolean isLegal(String topic) {
        return topic.length() <= MAX_LENGTH
                && LEGAL.matcher(topic).matches()
                && !topic.equals(".")
                && !topic.equals("..");
    }

    /** Whether the name is valid for a subscription. */
    public static boolean isSubscriptionName(String name) {
        return SUBSCRIPTION.matcher(name).matches() && !TAKEN.contains(name);
    }

    private String own(String rest) {
        return namespace.value() + "." + rest;
    }
}

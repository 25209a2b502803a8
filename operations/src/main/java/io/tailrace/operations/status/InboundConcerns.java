package io.tailrace.operations.status;

import io.tailrace.contract.Plural;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.record.InboundOutcome;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.inbound.InboundTopic;
import io.tailrace.operations.status.Concern.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Puts the state of a received topic into words. No consumer group shows it, because its position is in the database. */
public final class InboundConcerns {

    private static final String ASK_EXECUTOR =
            "Check that an executor with this inbound runs. The executor's health check says what the"
                    + " receiver is waiting for.";

    private static final String DRY_RUN = " --dry-run";

    private InboundConcerns() {}

    /** Returns the topic's backlog, and which of its records were dropped. */
    public static String summary(InboundTopic topic) {
        return (lagText(topic)
                        + topic.lastDay()
                                .text(topic.inbound())
                                .map(text -> " In the last 24 h: " + text + ".")
                                .orElse(""))
                .strip();
    }

    /** Advises only {@code position}, because a template that repeats its value drops records. */
    static Optional<Concern> ofIds(InboundTopic topic, boolean hasSeveralSources) {
        String setting = "Set inbound." + topic.inbound() + ".event-id to position";
        if (topic.lastDay().of(InboundOutcome.MERGED) > 0) {
            return Optional.of(Concern.of(
                            Kind.INBOUND_IDS_SHARED,
                            "Different records of topic " + topic.topic() + " had the same event-id, and were dropped",
                            "Unless they were only changed copies, events are missing. " + setting
                                    + ", restart the executors, and seek back. The dropped records then run after newer"
                                    + " events of their keys, and so does each duplicate that the sender has written.")
                    .run(seek(topic, hasSeveralSources, "earliest")));
        }
        if (!topic.isIdInDoubt()) {
            return Optional.empty();
        }
        return Optional.of(Concern.of(
                Kind.INBOUND_IDS_SHARED,
                "Different records of topic " + topic.topic() + " have the same id",
                "Each record became an event, but the id cannot distinguish a duplicate from a new event. " + setting
                        + ", which drops no record. A record that the sender writes twice then runs twice."));
    }

    /** Returns a text such as "At most 12 records unread, the oldest for 3 s.", or an empty one if the lag is not known. */
    private static String lagText(InboundTopic topic) {
        return topic.lag()
                .map(lag -> lag.offsets() == 0
                        ? "No backlog."
                        : "At most %s unread, the oldest for %s."
                                .formatted(Plural.of(lag.offsets(), "record"), Amounts.duration(lag.oldest())))
                .orElse("");
    }

    /** @param hasSeveralSources whether texts and commands must name the source */
    static Optional<Concern> of(InboundTopic topic, boolean hasSeveralSources) {
        String subject = "Topic " + topic.topic() + (hasSeveralSources ? " of " + topic.source() : "");
        String stopped = subject + " is not received";
        return switch (topic.condition()) {
            case READING -> Optional.empty();
            case BEHIND ->
                Optional.of(Concern.of(
                        Kind.PART_BEHIND,
                        subject + " is received "
                                + Amounts.duration(topic.lag().orElseThrow().oldest()) + " late",
                        lagText(topic) + " " + ASK_EXECUTOR));
            case WAITING ->
                Optional.of(Concern.of(
                        Kind.PART_WAITING, subject + " waits to be received", SafeText.singleLine(topic.waitsFor())));
            case NO_TOPIC ->
                Optional.of(Concern.of(
                        Kind.PART_WAITING,
                        stopped,
                        "The topic does not exist. Have the sender create it, or correct inbound.%s.topics."
                                .formatted(topic.inbound())));
            case NOT_BEGUN -> Optional.of(Concern.of(Kind.PART_WAITING, stopped + " yet", ASK_EXECUTOR));
            case EXPIRED ->
                refused(
                        stopped,
                        "Kafka no longer has the records at the receiver's position. Ask the sender what"
                                + " was lost, and choose where to resume.",
                        seek(topic, hasSeveralSources, "earliest") + DRY_RUN);
            case RECREATED ->
                refused(
                        stopped,
                        "The topic was deleted and recreated, so the receiver's position is no longer"
                                + " valid. Choose where to resume.",
                        seek(topic, hasSeveralSources, "earliest") + DRY_RUN);
            case COPIED ->
                refused(
                        stopped,
                        "This database is a copy. If the copy should receive these events too, choose"
                                + " where to resume.",
                        seek(topic, hasSeveralSources, "latest") + DRY_RUN);
            case FORBIDDEN ->
                Optional.of(Concern.of(
                        Kind.UNREADABLE, subject + " could not be read", "Grant your user Read and Describe on it."));
        };
    }

    /** Whether the sender's events have waited for long, or will until an operator acts. */
    static boolean isLate(InboundTopic topic) {
        return topic.condition().isRefused()
                || topic.lag()
                        .filter(lag -> lag.oldest().compareTo(FlowReport.MAX_AGE) > 0)
                        .isPresent();
    }

    private static String seek(InboundTopic topic, boolean namesSource, String to) {
        List<String> words = new ArrayList<>(List.of("subscriptions", "seek", topic.inbound()));
        if (namesSource) {
            words.add("--source=" + topic.source());
        }
        words.addAll(List.of("--topic=" + topic.topic(), "--to=" + to));
        return ShellText.commandLine(words);
    }

    private static Optional<Concern> refused(String title, String remedy, String command) {
        return Optional.of(Concern.of(Kind.INBOUND_REFUSED, title, remedy).run(command));
    }
}

package io.tailrace.operations.erase;

import io.tailrace.contract.name.Topics;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The result of an erasure or of its dry run.
 *
 * @param byName the counts for each command and event name, sorted
 * @param notes sentences that say which events a later subscription could still handle
 * @param causes sentences that say why the erasure is incomplete; for a dry run, why it would be refused or incomplete
 * @param remains the copies in Kafka; empty if the erasure is incomplete, because more can still be written
 * @param ignoredUntil {@link #FOREVER} if events were erased, unless the inbox keeps its rows for ever
 * @param undelivered the events that wait in the router, and will still reach their destinations
 * @param sharedIds the events whose inbox rows stay, because an event outside the target has the same id
 */
public record ErasureReport(
        Outcome outcome,
        Counts counts,
        Map<String, Counts> byName,
        List<String> notes,
        List<String> causes,
        List<RemainingCopies> remains,
        Optional<Instant> ignoredUntil,
        long undelivered,
        long sharedIds) {

    /** Stands for no end, because scripts expect a time. */
    public static final Instant FOREVER = Instant.parse("9999-12-31T23:59:59Z");

    /** How an erasure has ended. */
    public enum Outcome {
        /** A dry run, which has changed nothing. */
        WOULD_ERASE,
        /** Engine and router had caught up, and nothing was found any more. */
        ERASED,
        /** Something is or may be left. Repeating the erasure continues it. */
        INCOMPLETE;

        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * What was erased, or would be.
     *
     * @param unfinishedCommands those of the commands that were pending or dead
     * @param events the rows of the outbox
     * @param inboxRows one for each event and subscription, also if the event had no row before
     * @param unfinishedInboxRows those of the inbox rows whose event was waiting, dead or not yet read
     * @param markedEvents the events that later subscriptions skip too, including those that only Kafka still has
     */
    public record Counts(
            long commands,
            long unfinishedCommands,
            long events,
            long inboxRows,
            long unfinishedInboxRows,
            long deadLetters,
            long markedEvents) {

        static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0, 0);
        static final Counts EVENT = new Counts(0, 0, 1, 0, 0, 0, 0);
        static final Counts DEAD_LETTER = new Counts(0, 0, 0, 0, 0, 1, 0);
        static final Counts MARK = new Counts(0, 0, 0, 0, 0, 0, 1);

        static Counts ofRow(String channel, Row row) {
            long unfinished = row.state() == Row.State.FINISHED ? 0 : 1;
            return channel.equals(Topics.COMMANDS)
                    ? new Counts(1, unfinished, 0, 0, 0, 0, 0)
                    : new Counts(0, 0, 0, 1, unfinished, 0, 0);
        }

        Counts plus(Counts other) {
            return new Counts(
                    commands + other.commands,
                    unfinishedCommands + other.unfinishedCommands,
                    events + other.events,
                    inboxRows + other.inboxRows,
                    unfinishedInboxRows + other.unfinishedInboxRows,
                    deadLetters + other.deadLetters,
                    markedEvents + other.markedEvents);
        }

        /** Returns, for example, {@code 3 commands (2 unfinished), 1 event, 0 inbox rows and 1 dead letter}. */
        public String text() {
            return "%s%s, %s, %s and %s"
                    .formatted(
                            count(commands, "command"),
                            unfinishedCommands == 0
                                    ? ""
                                    : String.format(Locale.ROOT, " (%,d unfinished)", unfinishedCommands),
                            count(events, "event"),
                            count(inboxRows, "inbox row"),
                            count(deadLetters, "dead letter"));
        }
    }

    /** Returns, for example, {@code 1 row} or {@code 2,765 rows}. */
    public static String count(long number, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
    }
}

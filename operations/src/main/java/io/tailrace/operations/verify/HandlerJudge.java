package io.tailrace.operations.verify;

import io.tailrace.contract.name.Topics;
import io.tailrace.operations.verify.Fact.Kind;
import io.tailrace.operations.verify.Finding.Fault;
import io.tailrace.operations.verify.VerifyReport.Gap;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Decides what has become of a command, or of an event in one subscription.
 *
 * <p>The table is the authority, and its claim lets a row take effect once, so these rows are never doubled. Kafka only
 * matters for an unfinished row: something there must be able to bring it to an executor.
 *
 * <p>A verdict depends only on the facts, the row and the context, and {@code HandlerJudgeTest} lists the cases.
 */
final class HandlerJudge {

    private final JudgingContext context;
    private final String rawCommands;

    HandlerJudge(JudgingContext context, String rawCommands) {
        this.context = context;
        this.rawCommands = rawCommands;
    }

    /** Returns the fact that puts the id into the window for this channel, or else that of its unfinished row. */
    Optional<Fact> subject(String channel, List<Fact> facts) {
        Stream<Fact> candidates = channel.equals(Topics.COMMANDS)
                ? facts.stream().filter(fact -> fact.channel().equals(channel) && (fact.isRow() || fact.isRaw()))
                : passages(channel, facts).stream();
        return candidates
                .filter(fact -> context.isInWindow(fact.time()))
                .findFirst()
                .or(() -> facts.stream()
                        .filter(fact ->
                                fact.kind() == Kind.UNFINISHED && fact.channel().equals(channel))
                        .findFirst());
    }

    /** Whether the first reading of the table has settled the id. That is so for nearly all commands. */
    static boolean wasCompleted(String channel, List<Fact> facts) {
        return channel.equals(Topics.COMMANDS)
                && Fact.first(facts, Kind.COMPLETED_ROW).isPresent();
    }

    /** @param row read after the topics; null if the table has none */
    Outcome judge(String channel, Fact subject, List<Fact> facts, @Nullable HandledRow row) {
        if (wasCompleted(channel, facts)) {
            return Outcome.of(channel, Verdict.DELIVERED);
        }
        List<Fact> own =
                facts.stream().filter(fact -> fact.channel().equals(channel)).toList();
        boolean isInbox = !channel.equals(Topics.COMMANDS);
        if (row == null) {
            return isInbox && subject.kind() != Kind.UNFINISHED
                    ? judgeWithoutRow(channel, subject, facts)
                    : Outcome.cleared(channel, facts, "no longer in the table");
        }
        Optional<Fact> unread = Fact.first(own, Kind.UNREAD)
                .or(() -> unreadInStream(channel, facts))
                .or(() -> isInbox && subject.kind() == Kind.UNFINISHED ? unreadByRouter(facts) : Optional.empty());
        return switch (row.status()) {
            case "COMPLETED" -> Outcome.of(channel, Verdict.DELIVERED);
            // A discard also cancels the row, so only its record tells the two apart.
            case "CANCELLED" ->
                Fact.first(own, Kind.CLEARED).isPresent()
                        ? Outcome.cleared(channel, facts, "")
                        : Outcome.of(channel, Verdict.CANCELLED);
            case "DEAD" ->
                row.isAnnounced()
                                && unread.isEmpty()
                                // A replay has taken the dead letter, and waits for its turn.
                                && Fact.first(own, Kind.STORED).isEmpty()
                                && Fact.first(own, Kind.DEAD_LETTER).isEmpty()
                        ? missing(channel, subject, row, Fault.NO_DEAD_LETTER, "is dead, but has no dead letter")
                        : Outcome.dead(channel);
            default -> judgePending(channel, subject, own, row, unread);
        };
    }

    /**
     * Judges an id that several events may have. Each content is one event, and the inbox row stands for only one of them.
     *
     * @param known the contents of the row's event; empty if it is no longer stored
     */
    List<Outcome> judgeShared(String channel, Fact subject, List<Fact> facts, HandledRow row, Set<Fact.Content> known) {
        List<Fact> owed = owedEvents(channel, facts);
        Set<? extends Fact.Detail> handled = known.isEmpty() ? presumeHandled(owed, row) : known;
        List<Fact> inWindow =
                owed.stream().filter(copy -> context.isInWindow(copy.time())).toList();
        Map<Fact.Detail, Fact> skipped = new LinkedHashMap<>();
        inWindow.stream()
                .filter(copy -> !handled.contains(copy.detail()))
                .forEach(copy -> skipped.putIfAbsent(copy.detail(), copy));
        List<Outcome> outcomes = new ArrayList<>();
        boolean isFinishedEarlier = Set.of("COMPLETED", "CANCELLED").contains(row.status())
                && inWindow.stream().noneMatch(copy -> handled.contains(copy.detail()));
        if (skipped.isEmpty() || !isFinishedEarlier) {
            outcomes.add(judge(channel, subject, facts, row));
        }
        for (Fact copy : skipped.values()) {
            String evidence = "was committed at %s and is at %s, but the inbox has its id for a different event"
                    .formatted(Instant.ofEpochMilli(copy.committed()), copy.location());
            Finding finding = Finding.of(channel, copy, Fault.SHARED_ID, evidence, 0);
            outcomes.add(Outcome.wrong(finding, finding.content()));
        }
        return outcomes;
    }

    /** Returns one passage of each event whose raw record is known, with the content of that record. */
    private List<Fact> owedEvents(String channel, List<Fact> facts) {
        List<Fact> owed = passages(channel, facts).stream()
                .filter(passage -> subscriber(channel).owes(passage, facts))
                .toList();
        return Fact.select(facts, Kind.RAW).stream()
                .filter(raw -> raw.identity() != Fact.ANY)
                .flatMap(raw -> owed.stream()
                        .filter(passage -> passage.identity() == raw.identity())
                        .limit(1)
                        .map(passage -> passage.with(raw.detail())))
                .toList();
    }

    /** Takes the first event that the row does not rule out. An erasure cancels the row, and leaves it no key. */
    private static Set<Fact.Detail> presumeHandled(List<Fact> owed, HandledRow row) {
        InboxEntry entry = Objects.requireNonNull(row.entry());
        boolean mayBeErased = row.status().equals("CANCELLED") && entry.key().isEmpty();
        return owed.stream()
                .filter(copy -> mayBeErased || entry.name() == null || entry.hasNameAndKeyOf(copy))
                .limit(1)
                .map(Fact::detail)
                .collect(Collectors.toSet());
    }

    private Outcome judgePending(String channel, Fact subject, List<Fact> own, HandledRow row, Optional<Fact> unread) {
        boolean isInbox = !channel.equals(Topics.COMMANDS);
        boolean isStored = Fact.first(own, Kind.STORED).isPresent();
        // An event may be lost together with those before it, and the operator should learn of all at once.
        boolean isLostBehind = isInbox
                && row.reason() == HandledRow.Wait.BEHIND
                && subject.kind() == Kind.UNFINISHED
                && !isStored
                && unread.isEmpty();
        if (row.reason() != HandledRow.Wait.NONE && !isLostBehind) {
            return Outcome.waiting(channel, row.describeWait(channel));
        }
        if (isStored) {
            return Outcome.waiting(channel, "in the router for the scheduled time or a retry");
        }
        if (unread.isPresent()) {
            return context.blindSpot(channel)
                    .map(gap -> Outcome.unknown(channel, gap, subject.time()))
                    .orElseGet(() -> Outcome.unread(channel, unread.get(), subject.time()));
        }
        if (isInbox && mayHaveUnreadPast(channel)) {
            return Outcome.beforeStream(channel, subject.time());
        }
        // An action on the row, such as a replay, also travels through the WAL.
        if (context.engineGap().isPresent()) {
            return Outcome.beforeEngine(channel, context.engineGap().get(), subject.time());
        }
        // A failover has undone the row's death.
        if (isInbox && EventJudge.hasDeadLetter(own.stream())) {
            return missing(channel, subject, row, Fault.NOT_DISPATCHED, "is pending, but has a dead letter to replay");
        }
        boolean isUncaptured = channel.equals(Topics.COMMANDS)
                && !row.isPlaced()
                && Fact.first(own, Kind.RAW).isEmpty();
        return missing(
                channel,
                subject,
                row,
                Fault.NOT_DISPATCHED,
                isUncaptured
                        ? "the row has no record in %s, although the engine has read past it".formatted(rawCommands)
                        : "is pending, but the router does not hold it, and all its records have been read");
    }

    private Outcome judgeWithoutRow(String channel, Fact subject, List<Fact> facts) {
        // The database has lost the row that a discard had cancelled.
        if (Fact.select(facts, Kind.CLEARED).stream()
                .anyMatch(cleared -> cleared.channel().equals(channel))) {
            return Outcome.cleared(channel, facts, "");
        }
        Optional<Gap> gap = context.blindSpot(channel);
        if (gap.isPresent()) {
            return Outcome.unknown(channel, gap.get(), subject.time());
        }
        Subscriber subscriber = subscriber(channel);
        // That can last for good, so such a row must not keep upkeep's window open.
        if (subscriber.enrollment().isEmpty()) {
            return Outcome.waiting(channel, "until an executor has enrolled the subscription");
        }
        if (!subscriber.readsStream()) {
            return Outcome.beforeStream(channel, subject.time());
        }
        Optional<Fact> unread = unreadInStream(channel, facts).or(() -> unreadByRouter(facts));
        if (unread.isPresent()) {
            return Outcome.unread(channel, unread.get(), subject.time());
        }
        return passages(channel, facts).stream()
                .filter(passage -> subscriber.owes(passage, facts))
                .findFirst()
                .map(passage -> skipped(channel, passage))
                .orElseGet(() ->
                        Outcome.noted(channel, null, "older than the subscription or its pattern, and so not counted"));
    }

    private static Outcome skipped(String channel, Fact passage) {
        String evidence = passage.kind() == Kind.ADDRESSED
                ? "the subscription has passed %s, but has no inbox row"
                : "the router has passed %s, but the subscription has no inbox row and no record in its stream";
        return Outcome.wrong(Finding.of(channel, passage, Fault.SKIPPED, evidence.formatted(passage.location()), 0), 0);
    }

    private Subscriber subscriber(String channel) {
        return Objects.requireNonNull(context.subscribers().get(channel));
    }

    private List<Fact> passages(String channel, List<Fact> facts) {
        return subscriber(channel)
                .passages(facts, context.blindSpot(Topics.EVENTS).isEmpty());
    }

    /** A group that has offsets but no enrollment still reads the destinations. */
    private boolean mayHaveUnreadPast(String channel) {
        Subscriber subscriber = subscriber(channel);
        return subscriber.enrollment().isPresent()
                ? !subscriber.readsStream()
                : !context.finishedBy(channel).isEmpty();
    }

    /** A group without an offset for a partition has not begun to read it. */
    private Optional<Fact> unreadInStream(String channel, List<Fact> facts) {
        Map<TopicPartition, Long> finished = context.finishedBy(channel);
        return Fact.select(facts, Kind.ADDRESSED).stream()
                .filter(fact -> fact.channel().equals(channel)
                        && fact.offset()
                                >= finished.getOrDefault(new TopicPartition(fact.topic(), fact.partition()), 0L))
                .findFirst();
    }

    /** A recovery or an operator has sent the event again, and the router has yet to address it. */
    private static Optional<Fact> unreadByRouter(List<Fact> facts) {
        return Fact.select(facts, Kind.UNREAD).stream()
                .filter(fact -> fact.channel().equals(Topics.EVENTS))
                .findFirst();
    }

    private Outcome missing(String channel, Fact subject, HandledRow row, Fault fault, String evidence) {
        return context.blindSpot(channel)
                .map(gap -> Outcome.unknown(channel, gap, subject.time()))
                .orElseGet(() -> Outcome.wrong(Finding.of(channel, subject, fault, evidence, 0), row.version()));
    }
}

package io.tailrace.operations.verify;

import io.tailrace.contract.name.Topics;
import io.tailrace.operations.verify.Fact.Kind;
import io.tailrace.operations.verify.Finding.Fault;
import io.tailrace.operations.verify.VerifyReport.Gap;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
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
        SubscriptionHistory subscription = context.subscriptions().get(channel);
        return facts.stream()
                .filter(fact -> context.isInWindow(fact.time()))
                .filter(fact -> subscription == null
                        ? fact.channel().equals(channel) && (fact.isRow() || fact.isRaw())
                        : fact.isCopy() && subscription.takes(fact))
                .findFirst()
                .or(() -> subscription == null
                        ? Optional.empty()
                        : RemovedCopies.find(context, facts)
                                .filter(fact -> context.isInWindow(fact.time()) && subscription.takes(fact)))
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
        SubscriptionHistory subscription = context.subscriptions().get(channel);
        if (row == null) {
            return subscription == null || subject.kind() == Kind.UNFINISHED
                    ? Outcome.cleared(channel, facts, "no longer in the table")
                    : judgeWithoutRow(channel, subject, facts, subscription);
        }
        Optional<Fact> unread = Fact.first(own, Kind.UNREAD)
                .or(() -> subscription == null ? Optional.empty() : unreadCopy(channel, subject, facts))
                // A recovery has published the event again, and it has yet to pass the router.
                .or(() -> facts.stream()
                        .filter(fact -> subject.kind() == Kind.UNFINISHED
                                && subscription != null
                                && fact.kind() == Kind.UNREAD
                                && fact.channel().equals(Topics.EVENTS))
                        .findFirst());
        return switch (row.status()) {
            case "COMPLETED" -> Outcome.of(channel, Verdict.DELIVERED);
            case "CANCELLED" -> Outcome.cleared(channel, facts, "");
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
        List<Fact> owed = owedCopies(channel, facts);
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

    /** Gives each copy the content of its raw record, because a route may encode the payload. */
    private List<Fact> owedCopies(String channel, List<Fact> facts) {
        SubscriptionHistory subscription =
                Objects.requireNonNull(context.subscriptions().get(channel));
        Map<Long, Fact.Detail> contents = new HashMap<>();
        Fact.select(facts, Kind.RAW).forEach(raw -> contents.put(raw.identity(), raw.detail()));
        return facts.stream()
                .filter(fact -> fact.isCopy() && fact.identity() != Fact.ANY && contents.containsKey(fact.identity()))
                .filter(copy -> subscription.takes(copy) && subscription.dutyFor(copy) == SubscriptionHistory.Duty.OWED)
                .map(copy -> copy.with(Objects.requireNonNull(contents.get(copy.identity()))))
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

    private Outcome judgeWithoutRow(String channel, Fact subject, List<Fact> facts, SubscriptionHistory subscription) {
        // The database has lost the row that a discard had cancelled.
        if (Fact.select(facts, Kind.CLEARED).stream()
                .anyMatch(cleared -> cleared.channel().equals(channel))) {
            return Outcome.cleared(channel, facts, "");
        }
        Optional<Gap> gap = context.blindSpot(channel);
        if (gap.isPresent()) {
            return Outcome.unknown(channel, gap.get(), subject.time());
        }
        Optional<Fact> unread = unreadCopy(channel, subject, facts);
        Optional<Fact> passed = facts.stream()
                .filter(fact -> fact.isCopy() && offset(channel, fact) != null)
                .findFirst()
                .or(() -> Optional.of(subject)
                        .filter(any -> !subject.isCopy() && subscription.hasBegunToRead(subject.topic())));
        // That can last for good, so such a row must not keep upkeep's window open.
        if (passed.isEmpty() && !subscription.hasBegunToRead(subject.topic())) {
            return Outcome.waiting(channel, "until the subscription begins to read " + subject.topic());
        }
        if (unread.isPresent() || passed.isEmpty()) {
            return Outcome.unread(channel, unread.orElse(subject), subject.time());
        }
        // Even a subscription that starts at the earliest event owes none that had expired by then.
        boolean hadExpired = !subject.isCopy()
                && !context.coverageOf(subject.topic()).isCompacted()
                && subscription.isYoungerThan(subject.time());
        boolean isOlder = hadExpired || subscription.skipsAsHistory(facts);
        return switch (isOlder ? SubscriptionHistory.Duty.PREDATES : subscription.dutyFor(passed.get())) {
            case PREDATES ->
                Outcome.noted(channel, null, "older than the subscription or its pattern, and so not counted");
            case DEFERRED ->
                Outcome.waiting(
                        channel,
                        "for an executor with the matching pattern to go back, because those without it have read on");
            case DISPUTED ->
                Outcome.unknown(
                        channel,
                        new Gap(
                                "the executor of %s that started last lacks a pattern of this configuration, and has passed events that match it. Verify with the executors' file, or give them the pattern"
                                        .formatted(channel),
                                true),
                        subject.time());
            case DOUBTFUL ->
                Outcome.unknown(
                        channel,
                        new Gap(
                                "%1$s passed the event between the removal of a pattern and the return of a part of it, and did not go back. If it should handle the event, run: tailrace reconcile --subscription %1$s --since <time>"
                                        .formatted(channel),
                                true),
                        subject.time());
            case OWED ->
                Outcome.wrong(
                        Finding.of(
                                channel,
                                passed.get(),
                                Fault.SKIPPED,
                                subject.isCopy()
                                        ? "the subscription has passed %s, but has no inbox row"
                                                .formatted(passed.get().location())
                                        : "has no inbox row, and compaction or retention has removed it from "
                                                + subject.topic(),
                                0),
                        0);
        };
    }

    /** A group without an offset for a partition has not begun to read it, or reads the event in another topic. */
    private Optional<Fact> unreadCopy(String channel, Fact subject, List<Fact> facts) {
        if (!subject.isCopy() && subject.kind() != Kind.UNFINISHED) {
            return Optional.of(subject).filter(removed -> removed.kind() == Kind.REMOVED_UNREAD);
        }
        return facts.stream()
                .filter(Fact::isCopy)
                .filter(copy -> copy.offset() >= Objects.requireNonNullElse(offset(channel, copy), Long.MAX_VALUE))
                .findFirst();
    }

    private @Nullable Long offset(String channel, Fact copy) {
        return context.finishedBy(channel).get(new TopicPartition(copy.topic(), copy.partition()));
    }

    private Outcome missing(String channel, Fact subject, HandledRow row, Fault fault, String evidence) {
        return context.blindSpot(channel)
                .map(gap -> Outcome.unknown(channel, gap, subject.time()))
                .orElseGet(() -> Outcome.wrong(Finding.of(channel, subject, fault, evidence, 0), row.version()));
    }
}

package io.tailrace.operations.rename;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.pattern.PatternChange;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.operations.OlderParts;
import io.tailrace.operations.reconcile.Reconciliation;
import io.tailrace.operations.replay.Replay;
import io.tailrace.schema.PatternTable;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

/**
 * Hands one pattern to another subscription, with every event of it that the old subscription has not finished. The
 * executors of both are stopped. Opens its clients for each call. Thread-safe.
 *
 * <table>
 * <caption>The steps for each source, each of which a second run repeats without harm</caption>
 * <tr><td>1</td><td>stores the move together with its mark, which keeps the executors of both subscriptions from reading</td></tr>
 * <tr><td>2</td><td>has the routers confirm the enrollments; from here each new event reaches the new subscription</td></tr>
 * <tr><td>3</td><td>copies the inbox rows, and turns the unread events into rows</td></tr>
 * <tr><td>4</td><td>sends the new subscription's rows, and gives up the old one's</td></tr>
 * <tr><td>5</td><td>deletes the mark</td></tr>
 * </table>
 */
public final class PatternMover {

    /**
     * @param unfinished the pending and dead events that were handed over; the unread ones are not counted
     * @param wasDone whether an earlier run had finished, so that this one did nothing
     */
    public record Result(long unfinished, boolean wasDone) {}

    private final TailraceConfig config;
    private final String from;
    private final String to;
    private final String pattern;
    private final Clock clock;

    /**
     * @param config with all sources, and the subscriptions that only Kafka knows
     * @throws StartRefused if a name is invalid
     */
    public PatternMover(TailraceConfig config, String from, String to, String pattern, Clock clock) {
        HandOverChecks.requireDistinctNames(from, to);
        this.config = config;
        this.from = from;
        this.to = to;
        this.pattern = pattern;
        this.clock = clock;
    }

    /**
     * @throws StartRefused before any change, if an event could be lost or repeated
     * @throws OperationFailedException if a step fails; repeat the call
     */
    public Result move(Replay.OperatorRequest request) {
        OlderParts.refuseIfRunning(config);
        requireNoRename();
        List<TailraceConfig> sources = config.eachSource().stream()
                .filter(one -> isToMove(new PatternHistories(one)))
                .toList();
        if (sources.isEmpty()) {
            requireMoved();
            return new Result(0, true);
        }
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            long unfinished = 0;
            for (TailraceConfig one : sources) {
                unfinished += check(one, admin);
            }
            if (!request.dryRun()) {
                HandOverChecks.createTopics(config, admin, to);
                sources.forEach(one -> move(one, admin, request));
            }
            return new Result(unfinished, false);
        }
    }

    private void requireNoRename() {
        Renames renames = Renames.read(config);
        renames.unfinished().findAny().ifPresent(advice -> {
            throw new StartRefused(advice);
        });
        if (renames.isFormerName(to)) {
            throw new StartRefused(
                    "subscription %s was renamed, and can never run again: use its new name".formatted(to));
        }
    }

    private boolean isToMove(PatternHistories histories) {
        return isUnfinished(histories.waits())
                || histories
                        .read(from)
                        .last(pattern)
                        .filter(last -> last.opens() || last.kind() == PatternChange.Kind.LAPSED)
                        .isPresent();
    }

    private boolean isUnfinished(List<PatternWait> waits) {
        return waits.stream().anyMatch(mark()::hasSameCause);
    }

    private PatternWait mark() {
        return PatternTable.moving(from, to, pattern, clock.instant());
    }

    private void requireMoved() {
        List<Patterns> histories = config.eachSource().stream()
                .map(one -> new PatternHistories(one).read(from))
                .toList();
        if (histories.stream().noneMatch(history -> history.movedTo(pattern).equals(Optional.of(to)))) {
            throw PatternEnder.unknown(from, pattern, histories);
        }
    }

    /** Returns the number of pending and dead events. */
    private long check(TailraceConfig one, Admin admin) {
        PatternHistories histories = new PatternHistories(one);
        List<PatternWait> waits = histories.waits();
        boolean isRepeated = isUnfinished(waits);
        requireNoOtherMove(waits);
        requireStopped(one, admin);
        for (String name : List.of(from, to)) {
            // A move that a restore has undone is repeated even if the old subscription has been forgotten since.
            boolean isLost = !isRepeated
                    && histories.enrollment(name).isEmpty()
                    && !histories.read(name).equals(Patterns.NONE);
            if (isLost || new EventsIntoRows(one, admin, to).isCatchingUp(name)) {
                throw new StartRefused(
                        ("subscription %s has yet to catch up on its earlier events. Let its executors run"
                                        + " until tailrace status shows no backlog, stop them, and repeat the command")
                                .formatted(name));
            }
        }
        List<UUID> open = new PatternRows(one, from, Selection.all(pattern)).open();
        if (!isRepeated) {
            HandOverChecks.requireRowsOfWaitingEvents(one, from);
        }
        HandOverChecks.requirePayloads(one, from, new HashSet<>(open)::contains, clock);
        return open.size();
    }

    private void requireNoOtherMove(List<PatternWait> waits) {
        waits.stream()
                .filter(wait -> !isUnfinished(waits) && (wait.holdsUp(from) || wait.holdsUp(to)))
                .findAny()
                .ifPresent(other -> {
                    throw new StartRefused("another move has not finished. First run: " + other.move());
                });
    }

    private void requireStopped(TailraceConfig one, Admin admin) {
        HandOverChecks.requireStoppedAndPermitted(one, admin, from);
        HandOverChecks.requireStoppedAndPermitted(one, admin, to);
    }

    private void move(TailraceConfig one, Admin admin, Replay.OperatorRequest request) {
        PatternHistories histories = new PatternHistories(one);
        AwaitedPatterns settled = AwaitedPatterns.of(
                to,
                histories.waits(),
                wait -> wait.other().equals(from) && wait.otherPattern().equals(pattern));
        AwaitedPatterns further = settled.beyond(List.of(pattern));
        histories.merge(from, Optional.empty());
        histories.merge(to, Optional.empty());
        requireNoOtherMove(histories.waits());
        Patterns before = histories.read(to);
        if (before.movedTo(pattern).isPresent()) {
            // Since the pattern has left, events that were handed over can have queued behind others. Their copies
            // count.
            new PatternRows(one, to, new Selection(pattern, before.open())).giveUp(request);
        }
        histories.change((table, connection) -> {
            if (table.read(connection, from).movedTo(pattern).isEmpty()) {
                table.change(connection, from, pattern, PatternChange.Kind.MOVED, List.of(to));
                table.change(connection, to, pattern, PatternChange.Kind.RECEIVED, List.of(from));
            }
            further.open(table, connection);
            table.addWait(connection, mark());
        });

        // In this order, no router finds the pattern in neither enrollment.
        histories.merge(to, Optional.of(firstEnrollment(one, admin, histories)));
        histories.merge(from, Optional.empty());
        histories.awaitRouters(admin, to);
        // An executor that has looked for the mark just before it was stored is a member by now.
        requireStopped(one, admin);

        handOverEvents(one, admin, further);
        new Reconciliation(one, clock).run(HandOverChecks.named(to), Optional.empty(), false);
        new PatternRows(one, from, new Selection(pattern, histories.read(from).open())).giveUp(request);

        histories.change((table, connection) -> {
            for (PatternWait wait : settled.waits()) {
                table.deleteWait(connection, wait);
            }
            table.deleteWait(connection, mark());
        });
    }

    /** A subscription that begins with a move reads no past, which belongs to the old subscription. */
    private Enrollment firstEnrollment(TailraceConfig one, Admin admin, PatternHistories histories) {
        return new Enrollment(
                to,
                histories.enrollment(from).map(Enrollment::onDeadLetter).orElse(OnDeadLetter.AUTO),
                Map.of(),
                Patterns.NONE,
                false,
                Optional.of(CatchUp.beforeStream(admin, one, CatchUp.Origin.NONE, List.of())));
    }

    private void handOverEvents(TailraceConfig one, Admin admin, AwaitedPatterns further) {
        PatternHistories histories = new PatternHistories(one);
        EventsIntoRows rows = new EventsIntoRows(one, admin, to);
        // What the new subscription owes by its other patterns comes first, so that no copy marks it as finished. Its
        // unread
        // records of this pattern come last, because the old subscription has finished those of an earlier move from
        // here.
        List<Selection> others = histories.read(to).open().stream()
                .filter(each -> !each.equals(pattern) && !further.patterns().contains(each))
                .map(Selection::all)
                .toList();
        rows.addUnread(to, event -> others.stream().anyMatch(each -> each.takes(event)), rows.streamEnds());
        new PatternRows(one, from, Selection.all(pattern)).copyTo(to);
        further.fetch(rows);
        Map<TopicPartition, Long> ends = rows.streamEnds();
        if (histories.enrollment(from).isPresent()) {
            rows.addUnread(from, Selection.all(pattern)::takes, ends);
        }
        rows.addOwnUnread(ends);
    }
}

package io.tailrace.operations.verify;

import io.tailrace.contract.name.Topics;
import io.tailrace.operations.verify.Fact.Kind;
import io.tailrace.operations.verify.Finding.Fault;
import io.tailrace.operations.verify.VerifyReport.Gap;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides from the facts about one id what has become of its events. Several events may share an id. A verdict depends only
 * on the facts and the context, and {@code EventJudgeTest} lists the cases.
 */
final class EventJudge {

    private static final String CHANNEL = Topics.EVENTS;

    static final Gap MOVED = new Gap(
            "the records of tables that were moved in from Debezium carry no row id, so they are followed only as far as the router",
            true);

    private static final Gap UNDATED = new Gap(
            "the insert time was not recorded, and the id tells none, so the capture may lie before the window. Choose an earlier --since",
            true);

    private static final String NAME_FORMER =
            ". Name the route's former topics with --also-topic, or its present one if it has not changed";

    private final JudgingContext context;
    private final Destinations destinations;
    private final String rawTopic;
    private final Optional<Instant> horizon;

    EventJudge(JudgingContext context, String rawTopic) {
        this.context = context;
        this.destinations = context.destinations();
        this.rawTopic = rawTopic;
        this.horizon = context.horizon().map(time -> time.plus(Tally.RECOVERY_MARGIN));
    }

    /** @param facts of the channel {@code events} */
    List<Outcome> judge(List<Fact> facts, Optional<StoredPayload> payload) {
        List<Fact> rows = Fact.select(facts, Kind.ROW);
        // A row that copies another's id and occurred_at shares its recorded insert time, so such rows count once.
        List<Fact> windowRows =
                group(rows.stream().filter(row -> context.isInWindow(row.time())), Fact::detail).stream()
                        .map(same -> same.getFirst())
                        .toList();
        List<List<Fact>> events = joinMirrored(group(
                facts.stream().filter(fact -> fact.identity() != Fact.ANY || fact.isRaw()), Fact::identity));
        List<List<Fact>> subjects = events.stream()
                .filter(event -> !windowRows.isEmpty() || event.stream().anyMatch(this::isPassageInWindow))
                .toList();
        Optional<Finding> doubled = subjects.isEmpty() && facts.stream().noneMatch(this::isPassageInWindow)
                ? Optional.empty()
                : findDouble(facts, events, rows.size());
        if (doubled.isPresent()) {
            return List.of(Outcome.wrong(doubled.get(), 0));
        }
        // A recovery replaces an event whose raw record is gone by a new one.
        boolean isCapturedAnew = facts.stream().filter(Fact::isRaw).count() >= Math.max(1, rows.size());
        List<Outcome> outcomes = new ArrayList<>();
        for (List<Fact> event : subjects) {
            if (!isCapturedAnew || event.stream().anyMatch(Fact::isRaw)) {
                Outcome outcome = judgeEvent(event, facts, events.size() == 1);
                // Of several events with one id, the row may belong to another.
                outcomes.add(payload.filter(_ -> outcome.verdict() == Verdict.DELIVERED && events.size() == 1)
                        .flatMap(stored -> stored.judge(event))
                        .orElse(outcome));
            }
        }
        windowRows.stream().skip(events.size()).forEach(row -> outcomes.add(judgeUncaptured(row, facts)));
        return outcomes;
    }

    /** Counts an event that is not in the window, if it is still dead. */
    Optional<Outcome> judgeOlder(List<Fact> facts) {
        Stream<Fact> traces =
                facts.stream().filter(fact -> fact.kind() == Kind.TOMBSTONE || fact.committed() < context.until());
        return hasDeadLetter(traces) ? Optional.of(Outcome.dead(CHANNEL)) : Optional.empty();
    }

    /**
     * A mirror gives a raw record another offset, while all that the router has made of it still names the original one.
     * So a raw record without a trace belongs to a trace of the same commit that has no raw record.
     */
    private static List<List<Fact>> joinMirrored(List<List<Fact>> events) {
        List<List<Fact>> joined = new ArrayList<>(events);
        for (List<Fact> event : events) {
            Fact raw = event.getFirst();
            if (events.size() > 1
                    && raw.isRaw()
                    && event.stream()
                            .allMatch(fact -> fact.topic().equals(raw.topic())
                                    && fact.kind() != Kind.UNREAD
                                    && fact.kind() != Kind.AUDIT)) {
                joined.stream()
                        .filter(trace -> trace.stream().noneMatch(Fact::isRaw)
                                && trace.stream().anyMatch(raw::isOfSameCommit))
                        .findFirst()
                        .ifPresent(trace -> {
                            joined.remove(trace);
                            // The trace comes first, because its identity is that of the dead letters.
                            joined.set(
                                    joined.indexOf(event),
                                    Stream.concat(trace.stream(), event.stream())
                                            .toList());
                        });
            }
        }
        return joined;
    }

    private boolean isBeforeHorizon(Fact row) {
        return horizon.filter(time -> row.time() < time.toEpochMilli()).isPresent();
    }

    private boolean isPassageInWindow(Fact fact) {
        return (fact.isRaw() || fact.isCopy() || fact.kind() == Kind.AUDIT) && context.isInWindow(fact.time());
    }

    private Optional<Finding> findDouble(List<Fact> facts, List<List<Fact>> events, int rows) {
        if (facts.stream().filter(Fact::isRaw).count() <= 1
                && facts.stream().filter(Fact::isCopy).count() <= 1) {
            return Optional.empty();
        }
        // After a restore, or a seek past the outbox's retention, one received row follows another of the same id.
        boolean isReceived = facts.stream().anyMatch(destinations::isReceived);
        // The first round knows only the rows of the window.
        boolean mayHaveRow = !isReceived && (rows > 0 || context.isFirstRound());
        // Without a row, as after emit, only the transaction tells a copy from an id that was used again.
        // A restored database issues its transaction ids again, so the commit time counts too.
        Function<Fact, String> transaction =
                raw -> mayHaveRow ? "" : raw.xid() + " " + (isReceived ? raw.committed() : 0);
        Stream<List<Fact>> captured =
                group(facts.stream().filter(Fact::isRaw), raw -> List.of(raw.detail(), transaction.apply(raw))).stream()
                        .filter(same -> same.size() > Math.max(1, rows));
        Stream<List<Fact>> routed = events.stream()
                .flatMap(event -> group(deliveries(event), Fact::topic).stream())
                .filter(same -> same.size() > 1);
        Stream<List<Fact>> equal = group(deliveries(facts), copy -> List.of(copy.topic(), copy.detail())).stream()
                .filter(same -> mayHaveRow && same.size() > Math.max(1, rows));
        return Stream.of(captured, routed, equal)
                .flatMap(each -> each)
                .max(Comparator.comparingInt(List::size))
                .map(same -> Finding.of(
                        CHANNEL,
                        same.getFirst(),
                        Fault.DOUBLED,
                        "is at " + same.stream().limit(4).map(Fact::location).collect(Collectors.joining(" and ")),
                        same.size()));
    }

    /** An event that one of two destinations lacked is sent to both again, as the operator was told. */
    private static Stream<Fact> deliveries(List<Fact> facts) {
        boolean hasTwoDestinations = Fact.select(facts, Kind.AUDIT).stream()
                .anyMatch(audit -> audit.sentTo().size() > 1);
        return facts.stream().filter(fact -> hasTwoDestinations ? fact.kind() == Kind.COPY : fact.isCopy());
    }

    private Outcome judgeEvent(List<Fact> event, List<Fact> all, boolean isOnlyOne) {
        Set<String> reached =
                event.stream().filter(Fact::isCopy).map(Fact::topic).collect(Collectors.toSet());
        List<Fact> audits = Fact.select(event, Kind.AUDIT);
        if (audits.isEmpty()
                ? !reached.isEmpty()
                : audits.stream().anyMatch(audit -> reached.containsAll(audit.sentTo()))) {
            return Outcome.of(CHANNEL, Verdict.DELIVERED);
        }
        Optional<Fact> unread = Fact.first(event, Kind.UNREAD);
        if (unread.isPresent()) {
            return Outcome.unread(CHANNEL, unread.get(), event.getFirst().time());
        }
        if (Fact.first(event, Kind.STORED).isPresent()) {
            return Outcome.waiting(
                    CHANNEL, "in the router for a destination, a retry or an earlier row of the same key");
        }
        long identity = event.getFirst().identity();
        if (hasDeadLetter(all.stream()
                .filter(fact -> fact.identity() == identity
                        || (fact.identity() == Fact.ANY && (isOnlyOne || fact.kind() == Kind.DEAD_LETTER))))) {
            return Outcome.dead(CHANNEL);
        }
        if (audits.isEmpty() && isCleared(all, identity, event.getFirst().time())) {
            return Outcome.cleared(CHANNEL, isOnlyOne ? all : event, "");
        }
        Optional<Fact> raw = event.stream().filter(Fact::isRaw).findFirst();
        if (!audits.isEmpty()) {
            return judgeAudited(audits.getLast(), reached, raw, all);
        }
        return raw.map(this::judgeUnrouted)
                .orElseGet(() -> judgeUncaptured(Fact.first(all, Kind.ROW).orElse(event.getFirst()), all));
    }

    /** Whether the last word on the event is a dead letter. Its copies may lie in several partitions. */
    static boolean hasDeadLetter(Stream<Fact> facts) {
        return facts.filter(fact -> fact.kind() == Kind.DEAD_LETTER || fact.kind() == Kind.TOMBSTONE)
                .reduce((one, next) -> one.partition() == next.partition() || next.time() >= one.time() ? next : one)
                .filter(last -> last.kind() == Kind.DEAD_LETTER)
                .isPresent();
    }

    /** The router has sent the event, and a destination lacks it. */
    private Outcome judgeAudited(Fact audit, Set<String> reached, Optional<Fact> raw, List<Fact> all) {
        if (Fact.first(all, Kind.SCRUBBED).isPresent()) {
            return scrubbed();
        }
        List<String> lacking = audit.sentTo().stream()
                .filter(topic -> !reached.contains(topic))
                .toList();
        Optional<Gap> gap = context.blindSpot(CHANNEL).or(() -> firstGap(lacking, audit.time()));
        if (gap.isPresent()) {
            return Outcome.unknown(CHANNEL, gap.get(), audit.time());
        }
        String evidence = "is on the audit feed, but not in " + String.join(" or ", lacking);
        Optional<Fact> row = Fact.first(all, Kind.ROW);
        // If its raw record is gone too, only the outbox can give the event back.
        return Outcome.wrong(
                raw.isEmpty() && row.isPresent() && row.get().time() >= context.since() && !isBeforeHorizon(row.get())
                        ? Finding.of(CHANNEL, row.get(), Fault.NOT_CAPTURED, evidence + " or " + rawTopic, 0)
                        : Finding.of(CHANNEL, raw.orElse(audit), Fault.NOT_DELIVERED, evidence, 0),
                0);
    }

    /** The router has passed the raw record, and there is no other trace of the event. */
    private Outcome judgeUnrouted(Fact raw) {
        Set<String> expected = destinations.of(raw);
        Optional<Gap> gap = context.blindSpot(CHANNEL)
                .or(() -> Optional.of(MOVED).filter(_ -> raw.kind() == Kind.RAW_MOVED))
                .or(() -> firstGap(expected, raw.time()))
                .or(() -> context.isFirstRound() ? Optional.empty() : formerRouteGap(raw));
        String evidence = "the router has passed %s, but the event is not in %s, not waiting and not dead"
                .formatted(raw.location(), expected.isEmpty() ? "any destination" : String.join(" or ", expected));
        return gap.map(each -> Outcome.unknown(CHANNEL, each, raw.time()))
                .orElseGet(() -> Outcome.wrong(Finding.of(CHANNEL, raw, Fault.NOT_DELIVERED, evidence, 0), 0));
    }

    /** Returns why the event may have gone unseen to the topic of an earlier route. The first round does not read those topics. */
    private Optional<Gap> formerRouteGap(Fact raw) {
        boolean mayLeaveNoTrace = !destinations.isAudited(raw)
                || destinations.of(raw).stream()
                        .noneMatch(topic -> context.coverageOf(topic).exists());
        if (mayLeaveNoTrace && !destinations.isRecorded(raw) && !destinations.areFormerNamed()) {
            return Optional.of(new Gap(
                    "no router has recorded the destination, so the routers were older or had other routes then"
                            + NAME_FORMER,
                    true));
        }
        return firstGap(destinations.former(raw), raw.time())
                .map(gap -> new Gap(
                        "there is no audit record, and an earlier route may have applied, but " + gap.text()
                                + NAME_FORMER,
                        gap.isLasting()));
    }

    /** The record of an older release names only the id, and stands for the events that had it by then. */
    private static boolean isCleared(List<Fact> all, long identity, long time) {
        return Fact.select(all, Kind.CLEARED).stream()
                .anyMatch(cleared ->
                        cleared.identity() == Fact.ANY ? time <= cleared.time() : cleared.identity() == identity);
    }

    private Outcome judgeUncaptured(Fact row, List<Fact> all) {
        if (isCleared(all, Fact.ANY, row.time())) {
            return Outcome.cleared(CHANNEL, all, "");
        }
        if (isBeforeHorizon(row)) {
            return Outcome.noted(
                    CHANNEL,
                    null,
                    "inserted before %s, when %s took over from an earlier topic, and so not counted"
                            .formatted(horizon.orElseThrow().truncatedTo(ChronoUnit.SECONDS), rawTopic));
        }
        if (Fact.first(all, Kind.SCRUBBED).isPresent()) {
            return scrubbed();
        }
        if (context.engineGap().isPresent()) {
            return Outcome.beforeEngine(CHANNEL, context.engineGap().get(), row.time());
        }
        int rows = Fact.select(all, Kind.ROW).size();
        String evidence = (rows > 1 ? "one of " + rows + " outbox rows with this id" : "the outbox row")
                + " has no record in %s, although the engine has read past it".formatted(rawTopic);
        return context.blindSpot(CHANNEL)
                .or(() -> context.coverageOf(rawTopic).gapAt(row.time()))
                // The first round has not waited for the engine.
                .or(() -> Optional.of(UNDATED).filter(_ -> row.committed() == Fact.UNDATED && !context.isFirstRound()))
                .map(gap -> Outcome.unknown(CHANNEL, gap, row.time()))
                .orElseGet(() -> Outcome.wrong(Finding.of(CHANNEL, row, Fault.NOT_CAPTURED, evidence, 0), 0));
    }

    /** A row is scrubbed only after its delivery or discard, and a recovery withholds it. */
    private Outcome scrubbed() {
        return Outcome.noted(
                CHANNEL,
                null,
                "scrubbed after delivery or discard, no longer in %s, and so not counted".formatted(rawTopic));
    }

    /** A destination that no route names any more may have been deleted on purpose, after its consumers had finished. */
    private Optional<Gap> firstGap(Collection<String> lacking, long time) {
        return lacking.stream()
                .flatMap(topic -> context.coverageOf(topic).exists() || destinations.isCurrent(topic)
                        ? context.coverageOf(topic).gapAt(time).stream()
                        : Stream.of(new Gap("the former destination %s no longer exists".formatted(topic), true)))
                .findFirst();
    }

    private static List<List<Fact>> group(Stream<Fact> facts, Function<Fact, Object> key) {
        return List.copyOf(facts.collect(Collectors.groupingBy(key, LinkedHashMap::new, Collectors.toList()))
                .values());
    }
}

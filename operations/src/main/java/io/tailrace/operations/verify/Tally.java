package io.tailrace.operations.verify;

import io.tailrace.contract.Plural;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.verify.Finding.Fault;
import io.tailrace.operations.verify.VerifyReport.Gap;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Adds up the outcomes of all rounds. An id that seems wrong in the first round is set aside. It becomes a finding only
 * if the last round sees the same fault, and its table row has not changed. Not thread-safe.
 */
final class Tally {

    /** Bounds the memory of suspects and findings, to about 30 MB. */
    static final int MAX_SUSPECTS = 50_000;

    private static final Gap TOO_MANY = new Gap(
            "more than %,d rows seemed wrong or wait for the engine, and the others were not examined. Mend these and verify again, or choose a shorter window"
                    .formatted(MAX_SUSPECTS),
            false);

    /** The recovery of an uncaptured row begins up to this much before the row. */
    static final Duration RECOVERY_MARGIN = Duration.ofSeconds(2);

    private record Note(String channel, String text) {}

    private record Suspicion(UUID id, String channel, boolean isDouble, long version) {
        static Suspicion of(Finding finding, long version) {
            return new Suspicion(finding.id(), finding.channel(), finding.fault() == Fault.DOUBLED, version);
        }
    }

    private final Map<String, Map<Verdict, Long>> counts = new LinkedHashMap<>();
    private final Map<Note, Long> notes = new LinkedHashMap<>();
    private final Set<String> remarks = new LinkedHashSet<>();
    private final Map<Gap, Long> gaps = new LinkedHashMap<>();
    private final Set<UUID> suspects = new HashSet<>();
    private final Set<Suspicion> suspicions = new HashSet<>();
    private final List<Finding> findings = new ArrayList<>();
    private final Map<String, Long> unjudgedSince = new HashMap<>();
    private long unreadRows;
    private long unreadSince = Long.MAX_VALUE;
    private long recoverableAfter = Long.MIN_VALUE;
    private boolean needsEngine;
    private boolean hasAllCommands = true;

    Tally(List<String> channels) {
        for (String channel : channels) {
            Map<Verdict, Long> zeros = new EnumMap<>(Verdict.class);
            List.of(Verdict.values()).forEach(verdict -> zeros.put(verdict, 0L));
            counts.put(channel, zeros);
        }
    }

    Set<UUID> suspects() {
        return suspects;
    }

    /** Whether a suspect may merely be waiting for the engine. */
    boolean needsEngine() {
        return needsEngine;
    }

    /** Whether a suspect is an event of a subscription. */
    boolean hasInboxSuspects() {
        return suspicions.stream()
                .filter(each -> suspects.contains(each.id()))
                .anyMatch(each ->
                        !each.channel().equals(Topics.EVENTS) && !each.channel().equals(Topics.COMMANDS));
    }

    /** @param accepted the {@link Finding#acceptance} of each finding about this id that an operator has accepted */
    void add(VerifyRound round, UUID id, List<Outcome> outcomes, Set<String> accepted) {
        List<Outcome> open = outcomes.stream()
                .map(outcome -> unlessAccepted(outcome, accepted))
                .toList();
        if (round.isLast()) {
            countAll(open.stream().map(this::unlessChanged).toList());
        } else if (!round.isFirst()) {
            if (open.stream().allMatch(each -> each.finding() == null && each.verdict() != Verdict.UNKNOWN)) {
                suspects.remove(id);
                countAll(open);
            }
        } else if (open.stream().allMatch(outcome -> outcome.finding() == null)) {
            countAll(open);
        } else if (suspects.size() < MAX_SUSPECTS) {
            suspects.add(id);
            open.forEach(this::suspect);
        } else {
            countAll(open.stream()
                    .map(each ->
                            each.finding() == null ? each : Outcome.unknown(each.channel(), TOO_MANY, round.since()))
                    .toList());
        }
    }

    void add(Gap gap) {
        gaps.putIfAbsent(gap, 0L);
    }

    void remark(String text) {
        remarks.add(text);
    }

    /** Records that a recovery which reaches back to this time would double an event. */
    void keepRecoveryAfter(long time) {
        recoverableAfter = Math.max(recoverableAfter, time);
    }

    /** Records that only part of the command table was searched. */
    void missesCommands() {
        hasAllCommands = false;
    }

    private void suspect(Outcome outcome) {
        Finding finding = outcome.finding();
        if (finding != null) {
            suspicions.add(Suspicion.of(finding, outcome.version()));
            needsEngine |= !Set.of(Fault.DOUBLED, Fault.NOT_DELIVERED, Fault.SKIPPED, Fault.SHARED_ID, Fault.NO_PAYLOAD)
                    .contains(finding.fault());
        }
    }

    private static Outcome unlessAccepted(Outcome outcome, Set<String> accepted) {
        Finding finding = outcome.finding();
        if (finding == null || !finding.canBeAccepted() || !accepted.contains(finding.acceptance())) {
            return outcome;
        }
        Verdict instead = finding.verdict() == Verdict.DOUBLED ? Verdict.DELIVERED : Verdict.DISCARDED;
        return Outcome.noted(outcome.channel(), instead, finding.verdict().text() + ", which an operator has accepted");
    }

    private Outcome unlessChanged(Outcome outcome) {
        Finding finding = outcome.finding();
        return finding == null || suspicions.contains(Suspicion.of(finding, outcome.version()))
                ? outcome
                : new Outcome(
                        outcome.channel(),
                        Verdict.WAITING,
                        "on the move during both looks",
                        null,
                        null,
                        0,
                        finding.since().toEpochMilli());
    }

    /** A subscription's rows are met through their events, so an unjudged event may hide one that has no outcome. */
    private void countAll(List<Outcome> ofOneId) {
        for (Outcome outcome : ofOneId) {
            count(outcome);
            if (outcome.channel().equals(Topics.EVENTS)
                    && outcome.unjudgedSince() != Long.MAX_VALUE
                    && !EventJudge.MOVED.equals(outcome.gap())) {
                counts.keySet().stream()
                        .filter(channel -> !channel.equals(Topics.COMMANDS)
                                && ofOneId.stream()
                                        .noneMatch(each -> each.channel().equals(channel)))
                        .forEach(channel -> unjudgedSince.merge(channel, outcome.unjudgedSince(), Math::min));
            }
        }
    }

    private void count(Outcome outcome) {
        if (outcome.verdict() != null) {
            Objects.requireNonNull(counts.get(outcome.channel())).merge(outcome.verdict(), 1L, Long::sum);
        }
        if (!outcome.note().isEmpty()) {
            notes.merge(new Note(outcome.channel(), outcome.note()), 1L, Long::sum);
        }
        if (outcome.gap() != null) {
            gaps.merge(outcome.gap(), 1L, Long::sum);
        }
        if (outcome.finding() != null) {
            findings.add(outcome.finding());
        }
        if (outcome.unjudgedSince() != Long.MAX_VALUE) {
            countUnjudged(outcome);
        }
    }

    private void countUnjudged(Outcome outcome) {
        Gap gap = outcome.gap();
        if (outcome.verdict() == Verdict.WAITING) {
            unreadRows++;
        }
        if (gap == null || !gap.isLasting()) {
            unreadSince = Math.min(unreadSince, outcome.unjudgedSince());
        }
        // The rows of moved tables are always unknown, so none of them was found undelivered.
        if (!EventJudge.MOVED.equals(gap)) {
            unjudgedSince.merge(outcome.channel(), outcome.unjudgedSince(), Math::min);
        }
    }

    /** @param start with {@code end}, the times between which rows were looked for */
    VerifyReport report(String source, TimeWindow window, long start, long end, long recordsRead) {
        List<String> lines = new ArrayList<>();
        List<String> channels = List.copyOf(counts.keySet());
        notes.entrySet().stream()
                .sorted(Map.Entry.comparingByKey(
                        Comparator.comparingInt((Note note) -> channels.indexOf(note.channel()))
                                .thenComparing(Note::text)))
                .forEach(each -> lines.add("%s of %s: %s"
                        .formatted(
                                rows(each.getValue()),
                                each.getKey().channel(),
                                each.getKey().text())));
        lines.addAll(remarks);
        List<Gap> counted = new ArrayList<>();
        gaps.forEach(
                (gap, rows) -> counted.add(rows == 0 ? gap : new Gap(rows(rows) + ": " + gap.text(), gap.isLasting())));
        findings.replaceAll(each -> each.fault() == Fault.NOT_CAPTURED
                        && each.since().minus(RECOVERY_MARGIN).toEpochMilli() <= recoverableAfter
                ? each.with(Fault.RAW_DELETED)
                : each);
        findings.sort(Comparator.comparing(Finding::since).thenComparing(Finding::id));
        Map<String, Instant> judgedUntil = new HashMap<>();
        for (String channel : counts.keySet()) {
            judgedUntil.put(channel, Instant.ofEpochMilli(Math.min(end, unjudgedSince.getOrDefault(channel, end))));
        }
        return new VerifyReport(
                source,
                window,
                counts,
                List.copyOf(findings),
                counted,
                lines,
                Instant.ofEpochMilli(Math.min(end, unreadSince)),
                new VerifyReport.Reach(Instant.ofEpochMilli(start), judgedUntil, unreadRows, hasAllCommands),
                recordsRead);
    }

    private static String rows(long count) {
        return Plural.of(count, "row");
    }
}

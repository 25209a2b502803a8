package io.tailrace.proof.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.child.RouterChildSettings;
import io.tailrace.proof.load.EnumCounts;
import io.tailrace.proof.load.RowId;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests how the router's crash test classifies records and counts unexpected attempts. */
class RouterCheckerTest {

    private static final Topics TOPICS = new Topics(new Namespace("proof"));
    private static final String SHOP = RouterChildSettings.topic(RouterChildSettings.SHOP);
    private static final String RETRY = TOPICS.retry(Topics.EVENTS);
    private static final String DEAD = TOPICS.deadLetters(Topics.EVENTS);

    private final List<RouterTablesSnapshot.Event> events = new ArrayList<>();
    private final List<RouterTablesSnapshot.Command> commands = new ArrayList<>();
    private final List<RouterOutputRecord> seen = new ArrayList<>();
    private int rows;

    @Test
    void healthyRowMustUseNoAttempt() {
        String healthy = addEvent(RouterProofNames.SHOP, false);
        String away = addEvent(RouterProofNames.DELETED, false);
        addRecord(RETRY, healthy, RecordKind.WAITING, 0);
        assertThat(unexpectedAttempts()).isZero();
        addRecord(RETRY, away, RecordKind.WAITING, 2);
        assertThat(unexpectedAttempts()).isEqualTo(2);
    }

    @Test
    void deadLetterOfHealthyRowCountsAsUnexpectedAttempt() {
        addRecord(DEAD, addEvent(RouterProofNames.SHOP, false), RecordKind.DEAD, 0);
        assertThat(unexpectedAttempts()).isEqualTo(1);
    }

    @Test
    void plannedFailuresAreExpected() {
        addRecord(DEAD, addEvent(RouterProofNames.UNROUTED, false), RecordKind.DEAD, 2);
        addRecord(DEAD, addEvent(RouterProofNames.SMALL, true), RecordKind.DEAD, 1);
        addRecord(DEAD, addEvent(RouterProofNames.INVALID, false), RecordKind.DEAD, 1);
        addRecord(RETRY, addEvent(RouterProofNames.routedFrom(3), false), RecordKind.WAITING, 1);
        assertThat(unexpectedAttempts()).isZero();
    }

    @Test
    void countsEventAttemptsBeyondPlannedFailures() {
        String poison = addEvent(RouterProofNames.UNROUTED, false);
        addRecord(DEAD, poison, RecordKind.DEAD, 3);
        String later = addEvent(RouterProofNames.routedFrom(3), false);
        addRecord(DEAD, later, RecordKind.DEAD, 2);
        assertThat(unexpectedAttempts()).isEqualTo(2);
        assertThat(checker().unexpectedAttempts(Set.of(later))).containsOnlyKeys(poison);
    }

    @Test
    void countsCommandAttemptsBeyondPlannedFailures() {
        commands.add(new RouterTablesSnapshot.Command(id(RowId.Table.COMMAND), "key", 0, true, 2, 1));
        commands.add(new RouterTablesSnapshot.Command(id(RowId.Table.COMMAND), "key", 0, true, 1, 1));
        assertThat(unexpectedAttempts()).isEqualTo(1);
    }

    @Test
    void detectsMissingAndDuplicateAuditCopies() {
        String first = addEvent(RouterProofNames.SHOP, false);
        String second = addEvent(RouterProofNames.SHOP, false);
        for (String id : List.of(first, second)) {
            addRecord(SHOP, id, RecordKind.EVENT, 0);
        }
        addRecord(TOPICS.auditFeed(), first, RecordKind.EVENT, 0);
        addRecord(TOPICS.auditFeed(), first, RecordKind.EVENT, 0);
        assertThat(checker().checkEvents(Set.of()).isClean()).isTrue();
        assertThat(checker().checkAuditCopies(Set.of()).missing()).isEqualTo(1);
        assertThat(checker().checkAuditCopies(Set.of()).duplicated()).isEqualTo(1);
    }

    /** Both topics are written in one transaction, so a row must be in both or in neither. */
    @Test
    void detectsRowInOnlyOneOfTwoTopics() {
        String small = RouterChildSettings.topic(RouterChildSettings.SMALL);
        String legacy = RouterChildSettings.topic(RouterChildSettings.LEGACY);
        String both = addEvent(RouterProofNames.SMALL, false);
        String dead = addEvent(RouterProofNames.SMALL, true);
        addRecord(SHOP, addEvent(RouterProofNames.SHOP, false), RecordKind.EVENT, 0);
        addRecord(small, both, RecordKind.EVENT, 0);
        addRecord(DEAD, dead, RecordKind.DEAD, 1);
        addRecord(DEAD, addEvent(RouterProofNames.UNROUTED, false), RecordKind.DEAD, 2);
        assertThat(checker().checkLegacyCopies(Set.of()).missing()).isEqualTo(1);
        addRecord(legacy, both, RecordKind.EVENT, 0);
        assertThat(checker().checkLegacyCopies(Set.of()).isClean()).isTrue();
        assertThat(checker().checkLegacyCopies(Set.of()).committed()).isEqualTo(2);
        addRecord(legacy, dead, RecordKind.EVENT, 0);
        assertThat(checker().checkLegacyCopies(Set.of()).duplicated())
                .as("copy of a dead letter")
                .isEqualTo(1);
        assertThat(checker().checkLegacyCopies(Set.of(dead)).isClean())
                .as("replayed")
                .isTrue();
        addRecord(legacy, addEvent(RouterProofNames.SHOP, false), RecordKind.EVENT, 0);
        assertThat(checker().checkLegacyCopies(Set.of(dead)).duplicated())
                .as("copy of an event without a legacy route")
                .isEqualTo(1);
    }

    @Test
    void earlyCommandIsOutOfOrder() {
        Clock clock = Clock.systemUTC();
        String id = id(RowId.Table.COMMAND);
        commands.add(new RouterTablesSnapshot.Command(id, null, clock.millis() + 10_000, true, 0, 0));
        addRecord(TOPICS.commands(), id, RecordKind.COMMAND, 0);
        assertThat(checker().checkDispatches(clock).orderViolations()).isEqualTo(1);
    }

    @Test
    void effectsOfKeyMustFollowDispatchOrder() {
        String first = id(RowId.Table.COMMAND);
        String second = id(RowId.Table.COMMAND);
        for (String id : List.of(first, second)) {
            commands.add(new RouterTablesSnapshot.Command(id, "key", 0, true, 0, 0));
            addRecord(TOPICS.commands(), id, RecordKind.COMMAND, 0);
        }
        assertThat(checker().checkEffects(List.of(first, second), Set.of()).isClean())
                .isTrue();
        assertThat(checker().checkEffects(List.of(second, first), Set.of()).orderViolations())
                .isEqualTo(1);
        assertThat(checker()
                        .checkEffects(List.of(first, second, first), Set.of())
                        .duplicated())
                .isEqualTo(1);
    }

    @Test
    void onlyReplayedCommandMayFollowNewerOnes() {
        String first = id(RowId.Table.COMMAND);
        String second = id(RowId.Table.COMMAND);
        for (String id : List.of(first, second)) {
            commands.add(new RouterTablesSnapshot.Command(id, "key", 0, true, 0, 0));
            addRecord(TOPICS.commands(), id, RecordKind.COMMAND, 0);
            seen.add(deadLetter(TOPICS.deadLetters(Topics.COMMANDS), id));
        }
        assertThat(orderViolations(List.of(second, first), Set.of(first))).isZero();
        assertThat(orderViolations(List.of(first, second), Set.of(second))).isZero();
        assertThat(orderViolations(List.of(second, first), Set.of(second)))
                .as("the overtaken command was not replayed")
                .isEqualTo(1);
    }

    private long orderViolations(List<String> effects, Set<String> replayed) {
        return checker().checkEffects(effects, replayed).orderViolations();
    }

    @Test
    void reportsCoverageGaps() {
        String away = addEvent(RouterProofNames.DELETED, false);
        String job = id(RowId.Table.COMMAND);
        commands.add(new RouterTablesSnapshot.Command(job, "key", 0, true, 1, 1));
        assertThat(gaps(List.of(), List.of("a replay was fenced"))).hasSize(5);
        String before = id(RowId.Table.OUTBOX);
        events.add(new RouterTablesSnapshot.Event(before, RouterProofNames.DELETED, "away/first/1", false));
        addRecord(RouterChildSettings.topic(RouterChildSettings.DELETED), before, RecordKind.EVENT, 0);
        addRecord(SHOP, addEvent(RouterProofNames.SHOP, false), RecordKind.EVENT, 0);
        assertThat(gaps(List.of(), List.of("a replay was fenced")))
                .as("delivered before the outage, and on time")
                .hasSize(5);
        addRecord(RouterChildSettings.topic(RouterChildSettings.DELETED), away, RecordKind.EVENT, 0);
        addRecord(
                RouterChildSettings.topic(RouterChildSettings.LEGACY),
                addEvent(RouterProofNames.SMALL, false),
                RecordKind.EVENT,
                0);
        Place place = new Place(0, 9);
        seen.add(new RouterOutputRecord(
                SHOP,
                9,
                addEvent(RouterProofNames.UNROUTED, false),
                Optional.empty(),
                place,
                0,
                0,
                "replay",
                true,
                true,
                0));
        assertThat(gaps(List.of(job), List.of())).isEmpty();
    }

    private static RouterOutputRecord deadLetter(String topic, String id) {
        return new RouterOutputRecord(topic, 0, id, Optional.of(RecordKind.DEAD), null, 1, 0, null, false, true, 0);
    }

    @Test
    void computesP99InMilliseconds() {
        List<Long> nanos =
                LongStream.rangeClosed(1, 200).map(ms -> ms * 1_000_000).boxed().toList();
        assertThat(OtherKeysLatency.p99Ms(nanos)).isEqualTo(198.0);
        assertThat(OtherKeysLatency.p99Ms(List.of(7_000_000L))).isEqualTo(7.0);
    }

    private int unexpectedAttempts() {
        return checker().unexpectedAttempts(Set.of()).values().stream()
                .mapToInt(Integer::intValue)
                .sum();
    }

    private RouterChecker checker() {
        return new RouterChecker(new RouterTablesSnapshot(events, commands), seen, TOPICS);
    }

    private String addEvent(String name, boolean large) {
        String id = id(RowId.Table.OUTBOX);
        events.add(new RouterTablesSnapshot.Event(id, name, "key", large));
        return id;
    }

    private String id(RowId.Table table) {
        return new RowId(table, 1, rows++).uuid().toString();
    }

    private void addRecord(String topic, String id, RecordKind kind, int attempt) {
        Place place = new Place(0, seen.size());
        seen.add(new RouterOutputRecord(
                topic, seen.size(), id, Optional.of(kind), place, attempt, 0, null, false, true, System.nanoTime()));
    }

    private List<String> gaps(List<String> effects, List<String> unfinished) {
        ProofResult verdict = new ProofResult(1, new EnumCounts<>(RouterFaults.Point.class));
        checker().coverage(effects, unfinished).addTo(verdict);
        return verdict.findings();
    }
}

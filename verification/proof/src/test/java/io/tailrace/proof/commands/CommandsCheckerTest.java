package io.tailrace.proof.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Place;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.child.ExecutorChildSettings;
import io.tailrace.proof.child.HandlerScript;
import io.tailrace.proof.child.HandlerScript.FinalOutcome;
import io.tailrace.proof.commands.CommandTablesSnapshot.Command;
import io.tailrace.proof.commands.CommandTablesSnapshot.Deferral;
import io.tailrace.proof.commands.CommandTablesSnapshot.Effect;
import io.tailrace.proof.commands.CommandTablesSnapshot.Status;
import io.tailrace.proof.load.EnumCounts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests that the executor's crash test detects each kind of violation and accepts correct runs. */
class CommandsCheckerTest {

    private static final HandlerScript REJECTED = new HandlerScript(0, 0, 0, FinalOutcome.REJECTED);
    private static final long RUN_AT = 1_000_000;

    private final List<Command> commands = new ArrayList<>();
    private final List<Effect> effects = new ArrayList<>();
    private final Map<Deferral, Integer> deferrals = new HashMap<>();
    private final Map<String, Place> places = new HashMap<>();
    private final Map<String, Integer> deadLetterCounts = new HashMap<>();
    private final Set<String> deadLetterIds = new HashSet<>();
    private final List<String> replayed = new ArrayList<>();

    @Test
    void correctRunIsClean() {
        addEffect(addCommand("key", Status.COMPLETED, HandlerScript.WELL));
        addEffect(addCommand(null, Status.COMPLETED, new HandlerScript(0, 0, 2, FinalOutcome.WELL), 2));
        addCommand("key", Status.CANCELLED, HandlerScript.WELL);
        addFarAheadCommand("key");
        addDeadLetter(addCommand("key", Status.DEAD, REJECTED, 1));
        String replayedOne = addCommand("key", Status.COMPLETED, REJECTED);
        deadLetterCounts.put(replayedOne, 1);
        replayed.add(replayedOne);
        addEffect(replayedOne);
        assertThat(checker().checkEffects().isClean()).isTrue();
        assertThat(checker().checkEffects().committed()).isEqualTo(6);
        assertThat(checker().checkEffects().delivered()).isEqualTo(3);
        assertThat(checker().findEarlyEffects()).isEmpty();
        assertThat(checker().unexpectedAttempts(Map.of())).isEmpty();
    }

    @Test
    void commandWithoutEffectIsMissing() {
        addCommand("key", Status.COMPLETED, HandlerScript.WELL);
        addCommand("key", Status.PENDING, HandlerScript.WELL);
        assertThat(checker().checkEffects().missing()).isEqualTo(2);
    }

    @Test
    void deadCommandWithoutDeadLetterIsMissing() {
        addCommand("key", Status.DEAD, REJECTED, 1);
        assertThat(checker().checkEffects().missing()).isEqualTo(1);
    }

    @Test
    void deadCommandWithDeletedDeadLetterIsMissing() {
        deadLetterCounts.put(addCommand("key", Status.DEAD, REJECTED, 1), 1);
        assertThat(checker().checkEffects().missing()).isEqualTo(1);
    }

    @Test
    void pendingCommandWithEffectIsMissing() {
        addEffect(addCommand("key", Status.PENDING, HandlerScript.WELL));
        assertThat(checker().checkEffects().missing()).isEqualTo(1);
    }

    @Test
    void secondEffectIsDuplicate() {
        String id = addCommand("key", Status.COMPLETED, HandlerScript.WELL);
        addEffect(id);
        addEffect(id);
        assertThat(checker().checkEffects().duplicated()).isEqualTo(1);
        assertThat(checker().checkEffects().orderViolations()).isZero();
    }

    @Test
    void effectOfUncommittedCommandIsDuplicate() {
        effects.add(new Effect("nobody's", RUN_AT));
        assertThat(checker().checkEffects().duplicated()).isEqualTo(1);
    }

    @Test
    void effectOfCancelledCommandIsDuplicate() {
        addEffect(addCommand("key", Status.CANCELLED, HandlerScript.WELL));
        assertThat(checker().checkEffects().duplicated()).isEqualTo(1);
    }

    @Test
    void effectOfDeadCommandIsDuplicate() {
        String id = addCommand("key", Status.DEAD, REJECTED, 1);
        addDeadLetter(id);
        addEffect(id);
        assertThat(checker().checkEffects().duplicated()).isEqualTo(1);
    }

    @Test
    void deadLetterOfCompletedCommandIsDuplicate() {
        String id = addCommand("key", Status.COMPLETED, REJECTED);
        deadLetterCounts.put(id, 1);
        replayed.add(id);
        addEffect(id);
        deadLetterIds.add(id);
        assertThat(checker().checkEffects().duplicated()).isEqualTo(1);
    }

    @Test
    void effectsOfKeyMustFollowDispatchOrder() {
        String first = addCommand("key", Status.COMPLETED, HandlerScript.WELL);
        String second = addCommand("key", Status.COMPLETED, HandlerScript.WELL);
        addEffect(second);
        addEffect(first);
        assertThat(checker().checkEffects().orderViolations()).isEqualTo(1);
        assertThat(checker().checkEffects().missing()).isZero();
    }

    @Test
    void effectsWithoutKeyAreUnordered() {
        String first = addCommand(null, Status.COMPLETED, HandlerScript.WELL);
        addEffect(addCommand(null, Status.COMPLETED, HandlerScript.WELL));
        addEffect(first);
        assertThat(checker().checkEffects().isClean()).isTrue();
    }

    @Test
    void immediateCommandsMustFollowCommitOrder() {
        String first = addCommand("now/1", Status.COMPLETED, HandlerScript.WELL);
        String second = addCommand("now/1", Status.COMPLETED, HandlerScript.WELL);
        places.put(first, new Place(0, 12));
        places.put(second, new Place(0, 11));
        addEffect(second);
        addEffect(first);
        assertThat(checker().checkEffects().orderViolations()).isEqualTo(1);
    }

    @Test
    void onlyReplayedCommandMayBeLate() {
        String first = addCommand("key", Status.COMPLETED, REJECTED);
        addEffect(addCommand("key", Status.COMPLETED, HandlerScript.WELL));
        addEffect(first);
        assertThat(checker().checkEffects().orderViolations()).isEqualTo(1);
        deadLetterCounts.put(first, 1);
        replayed.add(first);
        assertThat(checker().checkEffects().isClean()).isTrue();
    }

    @Test
    void effectBeforeDueTimeIsEarly() {
        effects.add(new Effect(addCommand("key", Status.COMPLETED, HandlerScript.WELL), RUN_AT - 1));
        assertThat(checker().findEarlyEffects()).hasSize(1);
    }

    @Test
    void attemptsMustMatchHandlerFailures() {
        String id = addCommand("key", Status.COMPLETED, new HandlerScript(0, 0, 1, FinalOutcome.WELL), 2);
        String fewer = addCommand("key", Status.COMPLETED, new HandlerScript(0, 0, 1, FinalOutcome.WELL), 0);
        addCommand(
                "key",
                Status.DEAD,
                new HandlerScript(0, 0, 0, FinalOutcome.EXHAUSTED),
                ExecutorChildSettings.MAX_ATTEMPTS);
        assertThat(checker().unexpectedAttempts(Map.of())).isEqualTo(Map.of(id, 1, fewer, 1));
        assertThat(checker().unexpectedAttempts(Map.of(id, 1))).containsOnlyKeys(fewer);
    }

    @Test
    void deadLetterOfHealthyCommandCountsAsUnexpectedAttempt() {
        String id = addCommand("key", Status.COMPLETED, HandlerScript.WELL);
        deadLetterCounts.put(id, 1);
        assertThat(checker().unexpectedAttempts(Map.of())).containsOnlyKeys(id);
        assertThat(checker().unexpectedAttempts(Map.of(id, 1))).isEmpty();
    }

    @Test
    void measuresLatenessFromDueTimeToEffect() {
        for (int i = 1; i <= 200; i++) {
            effects.add(new Effect(addCommand(null, Status.COMPLETED, HandlerScript.WELL), RUN_AT + i * 1_000L));
        }
        effects.add(new Effect(addCommand(null, Status.COMPLETED, REJECTED), RUN_AT + 900_000));
        assertThat(checker().latenessP99Ms(checker().healthyCommandIds())).isEqualTo(198);
    }

    @Test
    void reportsCoverageGaps() {
        CommandsChecker.Coverage nothing = new CommandsChecker.Coverage(0, 0, 0, 0, List.of("A replay ended."));
        assertThat(gaps(nothing)).hasSize(9).contains("A replay ended.");
        addEffect(addCommand("key", Status.COMPLETED, new HandlerScript(0, 0, 1, FinalOutcome.WELL), 1));
        addCommand("key", Status.CANCELLED, HandlerScript.WELL);
        for (String kind : List.of("snooze", "unavailable")) {
            String id = addCommand("key", Status.COMPLETED, HandlerScript.WELL);
            deferrals.put(new Deferral(id, kind), 2);
            addEffect(id);
        }
        assertThat(gaps(new CommandsChecker.Coverage(1, 1, 1, 1, List.of()))).isEmpty();
    }

    private CommandsChecker checker() {
        return new CommandsChecker(
                new CommandTablesSnapshot(commands, effects, deferrals),
                new CommandTopicsSnapshot(places, deadLetterCounts, deadLetterIds),
                replayed);
    }

    private String addCommand(@Nullable String key, Status status, HandlerScript script) {
        return addCommand(key, status, script, 0);
    }

    private String addCommand(@Nullable String key, Status status, HandlerScript script, int attempts) {
        return addCommand(key, status, script, attempts, false);
    }

    private void addFarAheadCommand(String key) {
        addCommand(key, Status.PENDING, HandlerScript.WELL, 0, true);
    }

    private String addCommand(@Nullable String key, Status status, HandlerScript script, int attempts, boolean ahead) {
        int number = commands.size();
        String id = "row-" + number;
        commands.add(new Command(
                id, key, number, CommandsWorkload.isInCommitOrder(key), status, RUN_AT, ahead, attempts, script));
        if (!ahead) {
            places.put(id, new Place(0, number));
        }
        return id;
    }

    private void addEffect(String id) {
        effects.add(new Effect(id, RUN_AT));
    }

    private void addDeadLetter(String id) {
        deadLetterCounts.merge(id, 1, Integer::sum);
        deadLetterIds.add(id);
    }

    private List<String> gaps(CommandsChecker.Coverage observed) {
        ProofResult verdict = new ProofResult(1, new EnumCounts<>(ExecutorFaults.Point.class));
        checker().addCoverage(verdict, observed);
        return verdict.findings();
    }

    @Test
    void resultHasReleasedKeysAndFailsOnLoss() {
        addCommand("key", Status.COMPLETED, HandlerScript.WELL);
        ProofResult verdict = new ProofResult(1, new EnumCounts<>(ExecutorFaults.Point.class));
        checker().addChecks(verdict, Map.of(), Set.of());
        checker().addCoverage(verdict, new CommandsChecker.Coverage(1, 2, 3, 4, List.of()));
        assertThat(verdict.isClean()).isFalse();
        assertThat(verdict.json()).hasToString("""
                {seed=1, kills=0, killsByPoint={beforeClaim=0, inHandler=0, beforeRetryRecord=0, beforeDone=0, \
                beforeOffset=0, stopped=0, sessionsEnded=0, random=0}, commandsCommitted=1, effects=0, missing=1, \
                duplicated=0, orderViolations=0, early=0, latenessP99Ms=0.0, latenessP99MsThroughKills=0.0, \
                attemptsBurnedByOutage=0, deadLettered=0, replayed=0, late=0, overLanes=0, snoozedTwice=0, \
                unavailableTwice=0, cancelled=0, rolledBack=1, waitedForBroker=2, waitedForDatabase=3, \
                keysOnTwoExecutors=4}""");
    }
}

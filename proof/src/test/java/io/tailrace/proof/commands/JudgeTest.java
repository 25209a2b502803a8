package io.tailrace.proof.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Place;
import io.tailrace.proof.Verdict;
import io.tailrace.proof.child.ExecutorSite;
import io.tailrace.proof.child.Job;
import io.tailrace.proof.child.Job.End;
import io.tailrace.proof.commands.Stored.Command;
import io.tailrace.proof.commands.Stored.Effect;
import io.tailrace.proof.commands.Stored.Note;
import io.tailrace.proof.commands.Stored.Status;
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
class JudgeTest {

    private static final Job REJECTED = new Job(0, 0, 0, End.REJECTED);
    private static final long RUN_AT = 1_000_000;

    private final List<Command> commands = new ArrayList<>();
    private final List<Effect> effects = new ArrayList<>();
    private final Map<Note, Integer> notes = new HashMap<>();
    private final Map<String, Place> places = new HashMap<>();
    private final Map<String, Integer> deaths = new HashMap<>();
    private final Set<String> letters = new HashSet<>();
    private final List<String> replayed = new ArrayList<>();

    @Test
    void correctRunIsClean() {
        done(command("key", Status.COMPLETED, Job.WELL));
        done(command(null, Status.COMPLETED, new Job(0, 0, 2, End.WELL), 2));
        command("key", Status.CANCELLED, Job.WELL);
        ahead("key");
        dead(command("key", Status.DEAD, REJECTED, 1));
        String replayedOne = command("key", Status.COMPLETED, REJECTED);
        deaths.put(replayedOne, 1);
        replayed.add(replayedOne);
        done(replayedOne);
        assertThat(judge().effects().isClean()).isTrue();
        assertThat(judge().effects().committed()).isEqualTo(6);
        assertThat(judge().effects().delivered()).isEqualTo(3);
        assertThat(judge().early()).isEmpty();
        assertThat(judge().burned(Map.of())).isEmpty();
    }

    @Test
    void commandWithoutEffectIsMissing() {
        command("key", Status.COMPLETED, Job.WELL);
        command("key", Status.PENDING, Job.WELL);
        assertThat(judge().effects().missing()).isEqualTo(2);
    }

    @Test
    void deadCommandWithoutDeadLetterIsMissing() {
        command("key", Status.DEAD, REJECTED, 1);
        assertThat(judge().effects().missing()).isEqualTo(1);
    }

    @Test
    void deadCommandWithDeletedDeadLetterIsMissing() {
        deaths.put(command("key", Status.DEAD, REJECTED, 1), 1);
        assertThat(judge().effects().missing()).isEqualTo(1);
    }

    @Test
    void pendingCommandWithEffectIsMissing() {
        done(command("key", Status.PENDING, Job.WELL));
        assertThat(judge().effects().missing()).isEqualTo(1);
    }

    @Test
    void secondEffectIsDuplicate() {
        String id = command("key", Status.COMPLETED, Job.WELL);
        done(id);
        done(id);
        assertThat(judge().effects().duplicated()).isEqualTo(1);
        assertThat(judge().effects().orderViolations()).isZero();
    }

    @Test
    void effectOfUncommittedCommandIsDuplicate() {
        effects.add(new Effect("nobody's", RUN_AT));
        assertThat(judge().effects().duplicated()).isEqualTo(1);
    }

    @Test
    void effectOfCancelledCommandIsDuplicate() {
        done(command("key", Status.CANCELLED, Job.WELL));
        assertThat(judge().effects().duplicated()).isEqualTo(1);
    }

    @Test
    void effectOfDeadCommandIsDuplicate() {
        String id = command("key", Status.DEAD, REJECTED, 1);
        dead(id);
        done(id);
        assertThat(judge().effects().duplicated()).isEqualTo(1);
    }

    @Test
    void deadLetterOfCompletedCommandIsDuplicate() {
        String id = command("key", Status.COMPLETED, REJECTED);
        deaths.put(id, 1);
        replayed.add(id);
        done(id);
        letters.add(id);
        assertThat(judge().effects().duplicated()).isEqualTo(1);
    }

    @Test
    void effectsOfKeyMustFollowDispatchOrder() {
        String first = command("key", Status.COMPLETED, Job.WELL);
        String second = command("key", Status.COMPLETED, Job.WELL);
        done(second);
        done(first);
        assertThat(judge().effects().orderViolations()).isEqualTo(1);
        assertThat(judge().effects().missing()).isZero();
    }

    @Test
    void effectsWithoutKeyAreUnordered() {
        String first = command(null, Status.COMPLETED, Job.WELL);
        done(command(null, Status.COMPLETED, Job.WELL));
        done(first);
        assertThat(judge().effects().isClean()).isTrue();
    }

    @Test
    void immediateCommandsMustFollowCommitOrder() {
        String first = command("now/1", Status.COMPLETED, Job.WELL);
        String second = command("now/1", Status.COMPLETED, Job.WELL);
        places.put(first, new Place(0, 12));
        places.put(second, new Place(0, 11));
        done(second);
        done(first);
        assertThat(judge().effects().orderViolations()).isEqualTo(1);
    }

    @Test
    void onlyReplayedCommandMayBeLate() {
        String first = command("key", Status.COMPLETED, REJECTED);
        done(command("key", Status.COMPLETED, Job.WELL));
        done(first);
        assertThat(judge().effects().orderViolations()).isEqualTo(1);
        deaths.put(first, 1);
        replayed.add(first);
        assertThat(judge().effects().isClean()).isTrue();
    }

    @Test
    void effectBeforeDueTimeIsEarly() {
        effects.add(new Effect(command("key", Status.COMPLETED, Job.WELL), RUN_AT - 1));
        assertThat(judge().early()).hasSize(1);
    }

    @Test
    void attemptsMustMatchHandlerFailures() {
        String id = command("key", Status.COMPLETED, new Job(0, 0, 1, End.WELL), 2);
        String fewer = command("key", Status.COMPLETED, new Job(0, 0, 1, End.WELL), 0);
        command("key", Status.DEAD, new Job(0, 0, 0, End.EXHAUSTED), ExecutorSite.MAX_ATTEMPTS);
        assertThat(judge().burned(Map.of())).isEqualTo(Map.of(id, 1, fewer, 1));
        assertThat(judge().burned(Map.of(id, 1))).containsOnlyKeys(fewer);
    }

    @Test
    void deadLetterOfHealthyCommandCountsAsUnexpectedAttempt() {
        String id = command("key", Status.COMPLETED, Job.WELL);
        deaths.put(id, 1);
        assertThat(judge().burned(Map.of())).containsOnlyKeys(id);
        assertThat(judge().burned(Map.of(id, 1))).isEmpty();
    }

    @Test
    void measuresLatenessFromDueTimeToEffect() {
        for (int i = 1; i <= 200; i++) {
            effects.add(new Effect(command(null, Status.COMPLETED, Job.WELL), RUN_AT + i * 1_000L));
        }
        effects.add(new Effect(command(null, Status.COMPLETED, REJECTED), RUN_AT + 900_000));
        assertThat(judge().latenessP99Ms(judge().withoutFault())).isEqualTo(198);
    }

    @Test
    void reportsCoverageGaps() {
        Judge.Observed nothing = new Judge.Observed(0, 0, 0, 0, List.of("A replay ended."));
        assertThat(gaps(nothing)).hasSize(9).contains("A replay ended.");
        done(command("key", Status.COMPLETED, new Job(0, 0, 1, End.WELL), 1));
        command("key", Status.CANCELLED, Job.WELL);
        for (String what : List.of("snooze", "unavailable")) {
            String id = command("key", Status.COMPLETED, Job.WELL);
            notes.put(new Note(id, what), 2);
            done(id);
        }
        assertThat(gaps(new Judge.Observed(1, 1, 1, 1, List.of()))).isEmpty();
    }

    private Judge judge() {
        return new Judge(new Stored(commands, effects, notes), new Written(places, deaths, letters), replayed);
    }

    private String command(@Nullable String key, Status status, Job job) {
        return command(key, status, job, 0);
    }

    private String command(@Nullable String key, Status status, Job job, int attempts) {
        return command(key, status, job, attempts, false);
    }

    private void ahead(String key) {
        command(key, Status.PENDING, Job.WELL, 0, true);
    }

    private String command(@Nullable String key, Status status, Job job, int attempts, boolean ahead) {
        int number = commands.size();
        String id = "row-" + number;
        commands.add(new Command(id, key, number, Load.isInCommitOrder(key), status, RUN_AT, ahead, attempts, job));
        if (!ahead) {
            places.put(id, new Place(0, number));
        }
        return id;
    }

    private void done(String id) {
        effects.add(new Effect(id, RUN_AT));
    }

    private void dead(String id) {
        deaths.merge(id, 1, Integer::sum);
        letters.add(id);
    }

    private List<String> gaps(Judge.Observed observed) {
        Verdict verdict = new Verdict(1, new EnumCounts<>(Strikes.Point.class));
        judge().addCoverage(verdict, observed);
        return verdict.findings();
    }

    @Test
    void resultHasReleasedKeysAndFailsOnLoss() {
        command("key", Status.COMPLETED, Job.WELL);
        Verdict verdict = new Verdict(1, new EnumCounts<>(Strikes.Point.class));
        judge().addChecks(verdict, Map.of(), Set.of());
        judge().addCoverage(verdict, new Judge.Observed(1, 2, 3, 4, List.of()));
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

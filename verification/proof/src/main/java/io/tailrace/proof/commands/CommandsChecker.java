package io.tailrace.proof.commands;

import io.tailrace.contract.record.Place;
import io.tailrace.localservers.harness.Statistics;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.child.ExecutorChildSettings;
import io.tailrace.proof.child.HandlerScript;
import io.tailrace.proof.child.HandlerScript.FinalOutcome;
import io.tailrace.proof.commands.CommandTablesSnapshot.Command;
import io.tailrace.proof.commands.CommandTablesSnapshot.Effect;
import io.tailrace.proof.commands.CommandTablesSnapshot.Status;
import io.tailrace.proof.delivery.CommittedRow;
import io.tailrace.proof.delivery.DeliveryChecker;
import io.tailrace.proof.delivery.DeliveryFindings;
import io.tailrace.proof.delivery.ViolationExamples;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Checks that each committed command took effect exactly once, in order and not early.
 *
 * <p>For each command, effects plus dead letters minus replays must equal 1, and the row's status must agree. The
 * effects of a key must be ordered by place. If all rows of the key are due immediately, they must also be in commit
 * order. Performs no I/O.
 */
final class CommandsChecker {

    private final CommandTablesSnapshot tables;
    private final CommandTopicsSnapshot topics;
    private final List<String> replayed;
    private final Map<String, Command> commands;
    private final DeliveryChecker history = new DeliveryChecker("command");
    private final int late;

    /** @param replayed the ids of replayed dead letters, once for each replay */
    CommandsChecker(CommandTablesSnapshot tables, CommandTopicsSnapshot topics, Collection<String> replayed) {
        this.tables = tables;
        this.topics = topics;
        this.replayed = List.copyOf(replayed);
        this.commands = tables.commands().stream().collect(Collectors.toMap(Command::id, Function.identity()));

        for (Command each : tables.commands()) {
            Place place = topics.places().get(each.id());
            long number = each.inCommitOrder() || place == null ? each.number() : place.offset();
            history.addCommitted(new CommittedRow(each.id(), each.key(), number, each.mayWait()));
        }
        topics.deadLetterCounts().forEach((id, deadLetterCount) -> {
            for (int i = 0; i < deadLetterCount; i++) {
                history.addDeadLetter(id);
            }
        });
        replayed.forEach(history::addReplay);
        this.late = history.addEffects(tables.effects().stream().map(Effect::id).toList(), topics.places());
    }

    /**
     * Adds the results of all checks.
     *
     * @param measured the commands that ran while nothing was killed
     */
    void addChecks(ProofResult verdict, Map<String, Integer> excused, Set<String> measured) {
        DeliveryFindings effects = checkEffects();
        verdict.put("commandsCommitted", effects.committed());
        verdict.put("effects", effects.delivered());
        verdict.addViolations(effects);
        verdict.addViolations("early", findEarlyEffects().size());
        verdict.addExamples(ViolationExamples.first(findEarlyEffects()));
        verdict.put("latenessP99Ms", latenessP99Ms(measured));
        verdict.put("latenessP99MsThroughKills", latenessP99Ms(healthyCommandIds()));
        verdict.addUnexpectedAttempts(unexpectedAttempts(excused));
        verdict.expectNonZero(
                "deadLettered",
                effects.deadLettered(),
                "No command became a dead letter, so dead letters are untested.");
        verdict.expectNonZero("replayed", effects.replayed(), "No dead letter was replayed, so replays are untested.");
    }

    /** Finds missing, duplicated and reordered effects. */
    DeliveryFindings checkEffects() {
        return history.findings().plus(checkStatuses());
    }

    /** Finds rows whose status contradicts their outcome. Skips rows that are already counted as missing or duplicated. */
    private DeliveryFindings checkStatuses() {
        Set<String> done = tables.effects().stream().map(Effect::id).collect(Collectors.toSet());
        Map<String, Integer> outcomeCounts = outcomeCounts();
        List<String> missing = new ArrayList<>();
        List<String> duplicated = new ArrayList<>();
        for (Command each : tables.commands()) {
            boolean isDone = done.contains(each.id());
            if (outcomeCounts.getOrDefault(each.id(), 0) != 1) {
                continue;
            }
            if (each.status() == Status.PENDING && !each.farAhead()) {
                missing.add("command, still pending: " + each);
            } else if (each.status() == Status.COMPLETED && !isDone) {
                missing.add("command, completed without an effect: " + each);
            } else if (each.status() != Status.COMPLETED && isDone) {
                duplicated.add("command, has an effect and is not completed: " + each);
            } else if (each.status() == Status.DEAD && !topics.deadLetterIds().contains(each.id())) {
                missing.add("command, dead without a dead letter: " + each);
            } else if (each.status() != Status.DEAD && topics.deadLetterIds().contains(each.id())) {
                duplicated.add("command, has a dead letter and is not dead: " + each);
            }
        }
        List<String> examples = new ArrayList<>(ViolationExamples.first(missing));
        examples.addAll(ViolationExamples.first(duplicated));
        return new DeliveryFindings(0, 0, 0, 0, missing.size(), duplicated.size(), 0, examples);
    }

    private Map<String, Integer> outcomeCounts() {
        Map<String, Integer> outcomeCounts = new HashMap<>(topics.deadLetterCounts());
        tables.effects().forEach(effect -> outcomeCounts.merge(effect.id(), 1, Integer::sum));
        replayed.forEach(id -> outcomeCounts.merge(id, -1, Integer::sum));
        return outcomeCounts;
    }

    /** Describes each effect that was written before its command was due. */
    List<String> findEarlyEffects() {
        List<String> early = new ArrayList<>();
        for (Effect effect : tables.effects()) {
            Command command = commands.get(effect.id());
            if (command != null && effect.atMicros() < command.runAtMicros()) {
                early.add("command, early by %d µs: %s".formatted(command.runAtMicros() - effect.atMicros(), command));
            }
        }
        return early;
    }

    /**
     * Returns, by command id, the difference between the attempts used and the failures that the handler returned.
     *
     * @param excused the extra attempts allowed by id, for example for a run that was paused beyond its timeout
     */
    Map<String, Integer> unexpectedAttempts(Map<String, Integer> excused) {
        Map<String, Integer> unexpectedAttempts = new LinkedHashMap<>();
        for (Command each : tables.commands()) {
            int extra = each.attempts() - expectedAttempts(each);
            int allowed = excused.getOrDefault(each.id(), 0);
            // A healthy command that became a dead letter used attempts, even if a replay has reset its counter.
            boolean deadLettered = each.script().end() == FinalOutcome.WELL
                    && topics.deadLetterCounts().containsKey(each.id())
                    && allowed == 0;
            int wrong = extra > allowed ? extra : extra < 0 ? -extra : deadLettered ? 1 : 0;
            if (wrong > 0) {
                unexpectedAttempts.put(each.id(), wrong);
            }
        }
        return unexpectedAttempts;
    }

    /** Returns the expected number of failures since the attempt counter was last reset. */
    private static int expectedAttempts(Command command) {
        return switch (command.status()) {
            case COMPLETED -> command.script().fail();
            case DEAD -> command.script().end() == FinalOutcome.EXHAUSTED ? ExecutorChildSettings.MAX_ATTEMPTS : 1;
            case CANCELLED -> command.attempts();
            case PENDING -> command.farAhead() ? 0 : command.attempts();
        };
    }

    /** Returns the 99th percentile of the time from due to effect, or 0 if none of the commands ran. */
    double latenessP99Ms(Set<String> ids) {
        long[] late = tables.effects().stream()
                .filter(effect -> ids.contains(effect.id()))
                .mapToLong(effect -> effect.atMicros()
                        - Objects.requireNonNull(commands.get(effect.id())).runAtMicros())
                .toArray();
        return late.length == 0 ? 0 : Math.round(Statistics.quantile(late, 0.99) / 100) / 10.0;
    }

    /** Returns the ids of the commands that have no scripted delay or failure and were never replayed. */
    Set<String> healthyCommandIds() {
        Set<String> replayedIds = Set.copyOf(replayed);
        return tables.commands().stream()
                .filter(each -> each.script().equals(HandlerScript.WELL) && !replayedIds.contains(each.id()))
                .map(Command::id)
                .collect(Collectors.toSet());
    }

    /**
     * Coverage counts collected during the run.
     *
     * @param broker commands pending at the end of the broker's outage
     * @param database commands pending at the start of the database's outage
     * @param splits how often two executors owned partitions of the same keys
     * @param unfinished replays that did not complete
     */
    record Coverage(long rolledBack, long broker, long database, int splits, List<String> unfinished) {}

    /** Adds the situations that must have occurred for the run to prove anything. */
    void addCoverage(ProofResult verdict, Coverage coverage) {
        Set<String> done = tables.effects().stream().map(Effect::id).collect(Collectors.toSet());
        long retried = count(each -> each.script().fail() > 0 && done.contains(each.id()));
        long cancelled = count(each -> each.status() == Status.CANCELLED);
        coverage.unfinished().forEach(verdict::addGap);
        verdict.put("late", late);
        verdict.expectNonZero("overLanes", retried, "No command succeeded on a retry, so retries are untested.");
        verdict.expectNonZero(
                "snoozedTwice",
                countDeferredTwice("snooze", done),
                "No command snoozed twice, so snoozing is untested.");
        verdict.expectNonZero(
                "unavailableTwice",
                countDeferredTwice("unavailable", done),
                "No command found its dependency unavailable twice, so dependency outages are untested.");
        verdict.expectNonZero("cancelled", cancelled, "No command was cancelled, so cancellation is untested.");
        verdict.expectNonZero(
                "rolledBack", coverage.rolledBack(), "No command was rolled back, so rollbacks are untested.");
        verdict.expectNonZero(
                "waitedForBroker",
                coverage.broker(),
                "No command waited for the broker, so broker outages are untested.");
        verdict.expectNonZero(
                "waitedForDatabase",
                coverage.database(),
                "No command waited for the database, so database outages are untested.");
        verdict.expectNonZero(
                "keysOnTwoExecutors",
                coverage.splits(),
                "No key was assigned to two executors at once, so order across executors is untested.");
    }

    private long count(Predicate<Command> condition) {
        return tables.commands().stream().filter(condition).count();
    }

    private long countDeferredTwice(String kind, Set<String> done) {
        return tables.deferrals().entrySet().stream()
                .filter(each -> each.getKey().kind().equals(kind)
                        && each.getValue() == 2
                        && done.contains(each.getKey().id()))
                .count();
    }
}

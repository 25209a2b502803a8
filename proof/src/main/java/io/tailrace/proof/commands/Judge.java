package io.tailrace.proof.commands;

import io.tailrace.contract.record.Place;
import io.tailrace.embedded.harness.Statistics;
import io.tailrace.proof.Verdict;
import io.tailrace.proof.child.ExecutorSite;
import io.tailrace.proof.child.Job;
import io.tailrace.proof.child.Job.End;
import io.tailrace.proof.commands.Stored.Command;
import io.tailrace.proof.commands.Stored.Effect;
import io.tailrace.proof.commands.Stored.Status;
import io.tailrace.proof.history.Examples;
import io.tailrace.proof.history.Findings;
import io.tailrace.proof.history.History;
import io.tailrace.proof.history.Row;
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
final class Judge {

    private final Stored stored;
    private final Written written;
    private final List<String> replayed;
    private final Map<String, Command> commands;
    private final History history = new History("command");
    private final int late;

    /** @param replayed the ids of replayed dead letters, once for each replay */
    Judge(Stored stored, Written written, Collection<String> replayed) {
        this.stored = stored;
        this.written = written;
        this.replayed = List.copyOf(replayed);
        this.commands = stored.commands().stream().collect(Collectors.toMap(Command::id, Function.identity()));

        for (Command each : stored.commands()) {
            Place place = written.places().get(each.id());
            long number = each.inCommitOrder() || place == null ? each.number() : place.offset();
            history.committed(new Row(each.id(), each.key(), number, each.mayWait()));
        }
        written.deaths().forEach((id, deaths) -> {
            for (int i = 0; i < deaths; i++) {
                history.deadLettered(id);
            }
        });
        replayed.forEach(history::replayed);
        this.late = history.effects(stored.effects().stream().map(Effect::id).toList(), written.places());
    }

    /**
     * Adds the results of all checks.
     *
     * @param measured the commands that ran while nothing was killed
     */
    void addChecks(Verdict verdict, Map<String, Integer> excused, Set<String> measured) {
        Findings effects = effects();
        verdict.put("commandsCommitted", effects.committed());
        verdict.put("effects", effects.delivered());
        verdict.violations(effects);
        verdict.violations("early", early().size());
        verdict.examples(Examples.first(early()));
        verdict.put("latenessP99Ms", latenessP99Ms(measured));
        verdict.put("latenessP99MsThroughKills", latenessP99Ms(withoutFault()));
        verdict.attemptsBurned(burned(excused));
        verdict.expect(
                "deadLettered",
                effects.deadLettered(),
                "No command became a dead letter, so dead letters are untested.");
        verdict.expect("replayed", effects.replayed(), "No dead letter was replayed, so replays are untested.");
    }

    /** Finds missing, duplicated and reordered effects. */
    Findings effects() {
        return history.findings().and(rows());
    }

    /** Finds rows whose status contradicts their outcome. Skips rows that are already counted as missing or duplicated. */
    private Findings rows() {
        Set<String> done = stored.effects().stream().map(Effect::id).collect(Collectors.toSet());
        Map<String, Integer> places = places();
        List<String> missing = new ArrayList<>();
        List<String> made = new ArrayList<>();
        for (Command each : stored.commands()) {
            boolean isDone = done.contains(each.id());
            if (places.getOrDefault(each.id(), 0) != 1) {
                continue;
            }
            if (each.status() == Status.PENDING && !each.ahead()) {
                missing.add("command, still pending: " + each);
            } else if (each.status() == Status.COMPLETED && !isDone) {
                missing.add("command, completed without an effect: " + each);
            } else if (each.status() != Status.COMPLETED && isDone) {
                made.add("command, has an effect and is not completed: " + each);
            } else if (each.status() == Status.DEAD && !written.letters().contains(each.id())) {
                missing.add("command, dead without a dead letter: " + each);
            } else if (each.status() != Status.DEAD && written.letters().contains(each.id())) {
                made.add("command, has a dead letter and is not dead: " + each);
            }
        }
        List<String> examples = new ArrayList<>(Examples.first(missing));
        examples.addAll(Examples.first(made));
        return new Findings(0, 0, 0, 0, missing.size(), made.size(), 0, examples);
    }

    private Map<String, Integer> places() {
        Map<String, Integer> places = new HashMap<>(written.deaths());
        stored.effects().forEach(effect -> places.merge(effect.id(), 1, Integer::sum));
        replayed.forEach(id -> places.merge(id, -1, Integer::sum));
        return places;
    }

    /** Describes each effect that was written before its command was due. */
    List<String> early() {
        List<String> early = new ArrayList<>();
        for (Effect effect : stored.effects()) {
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
    Map<String, Integer> burned(Map<String, Integer> excused) {
        Map<String, Integer> burned = new LinkedHashMap<>();
        for (Command each : stored.commands()) {
            int more = each.attempts() - returned(each);
            int allowed = excused.getOrDefault(each.id(), 0);
            // A healthy command that became a dead letter used attempts, even if a replay has reset its counter.
            boolean died = each.job().end() == End.WELL && written.deaths().containsKey(each.id()) && allowed == 0;
            int wrong = more > allowed ? more : more < 0 ? -more : died ? 1 : 0;
            if (wrong > 0) {
                burned.put(each.id(), wrong);
            }
        }
        return burned;
    }

    /** Returns the expected number of failures since the attempt counter was last reset. */
    private static int returned(Command command) {
        return switch (command.status()) {
            case COMPLETED -> command.job().fail();
            case DEAD -> command.job().end() == End.EXHAUSTED ? ExecutorSite.MAX_ATTEMPTS : 1;
            case CANCELLED -> command.attempts();
            case PENDING -> command.ahead() ? 0 : command.attempts();
        };
    }

    /** Returns the 99th percentile of the time from due to effect, or 0 if none of the commands ran. */
    double latenessP99Ms(Set<String> ids) {
        long[] late = stored.effects().stream()
                .filter(effect -> ids.contains(effect.id()))
                .mapToLong(effect -> effect.atMicros()
                        - Objects.requireNonNull(commands.get(effect.id())).runAtMicros())
                .toArray();
        return late.length == 0 ? 0 : Math.round(Statistics.quantile(late, 0.99) / 100) / 10.0;
    }

    /** Returns the ids of the commands that have no scripted delay or failure and were never replayed. */
    Set<String> withoutFault() {
        Set<String> again = Set.copyOf(replayed);
        return stored.commands().stream()
                .filter(each -> each.job().equals(Job.WELL) && !again.contains(each.id()))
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
    record Observed(long rolledBack, long broker, long database, int splits, List<String> unfinished) {}

    /** Adds the situations that must have occurred for the run to prove anything. */
    void addCoverage(Verdict verdict, Observed seen) {
        Set<String> done = stored.effects().stream().map(Effect::id).collect(Collectors.toSet());
        long retried = count(each -> each.job().fail() > 0 && done.contains(each.id()));
        long cancelled = count(each -> each.status() == Status.CANCELLED);
        seen.unfinished().forEach(verdict::gap);
        verdict.put("late", late);
        verdict.expect("overLanes", retried, "No command succeeded on a retry, so retries are untested.");
        verdict.expect("snoozedTwice", twice("snooze", done), "No command snoozed twice, so snoozing is untested.");
        verdict.expect(
                "unavailableTwice",
                twice("unavailable", done),
                "No command found its dependency unavailable twice, so dependency outages are untested.");
        verdict.expect("cancelled", cancelled, "No command was cancelled, so cancellation is untested.");
        verdict.expect("rolledBack", seen.rolledBack(), "No command was rolled back, so rollbacks are untested.");
        verdict.expect(
                "waitedForBroker", seen.broker(), "No command waited for the broker, so broker outages are untested.");
        verdict.expect(
                "waitedForDatabase",
                seen.database(),
                "No command waited for the database, so database outages are untested.");
        verdict.expect(
                "keysOnTwoExecutors",
                seen.splits(),
                "No key was assigned to two executors at once, so order across executors is untested.");
    }

    private long count(Predicate<Command> condition) {
        return stored.commands().stream().filter(condition).count();
    }

    private long twice(String what, Set<String> done) {
        return stored.notes().entrySet().stream()
                .filter(each -> each.getKey().what().equals(what)
                        && each.getValue() == 2
                        && done.contains(each.getKey().id()))
                .count();
    }
}

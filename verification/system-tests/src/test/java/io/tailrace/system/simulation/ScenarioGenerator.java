package io.tailrace.system.simulation;

import io.tailrace.system.simulation.SimulationStep.Change;
import io.tailrace.system.simulation.SimulationStep.Execute;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * Generates a random simulation scenario from a seed. Each scenario uses a random subset of the features, of the
 * interventions and of the faults, because an interaction between two of them rarely shows when all are mixed. This is
 * known as swarm testing.
 */
final class ScenarioGenerator {

    private static final List<String> KEYS = List.of("k1", "k2", "h1");

    private static final List<Duration> TIMES = List.of(
            Duration.ofSeconds(5),
            Duration.ofMinutes(1),
            Duration.ofMinutes(20),
            Duration.ofHours(6),
            Duration.ofDays(2),
            Duration.ofDays(30));

    /** Handler outcomes, one letter per run. Letters after a dot apply when a failover has lost the successful run. */
    private static final String[] SCRIPTS = {"", "", "F", "FF", "U", "UU", "R", "FFF", "F.F", "U.R", "RF"};

    private static final Duration FOREVER = Duration.ofDays(36_500);

    private final SplittableRandom random;

    /** Most scenarios are small, because a later step often mends by chance what an earlier one broke. */
    private final boolean isSmall;

    private final List<String> keys;
    private final List<String> scripts;
    private final boolean hasScheduledRows;
    private final boolean hasLateReplies;
    private final boolean hasRenames;
    private final boolean hasDowntimes;
    private final boolean hasDueBurst;
    private final int maxBurst;
    private final int longestPass;
    private int rows;

    private ScenarioGenerator(long seed) {
        this.random = new SplittableRandom(seed);
        this.isSmall = random.nextInt(3) > 0;
        this.keys = isSmall ? draw(KEYS, 1) : nonEmptySubset(KEYS);
        this.scripts = nonEmptySubset(List.of(SCRIPTS));
        this.hasScheduledRows = random.nextBoolean();
        this.hasLateReplies = random.nextBoolean();
        this.hasRenames = seed % 3 == 0;
        this.hasDowntimes = seed % 5 == 0;
        this.hasDueBurst = seed % 4 == 0;
        this.longestPass = random.nextBoolean() ? 1 : TIMES.size() - 1;
        this.maxBurst = isSmall ? 5 : pick(new Integer[] {1, 3, 8});
    }

    static SimulationScenario of(long seed) {
        return new ScenarioGenerator(seed).generate();
    }

    private SimulationScenario generate() {
        boolean hasEvents = random.nextInt(3) == 0;
        boolean hasCommands = !hasEvents || random.nextBoolean();
        List<Supplier<SimulationStep>> troubles = new ArrayList<>();
        troubles.addAll(isSmall ? draw(interventions(), 1 + random.nextInt(2)) : subset(interventions(), 3));
        troubles.addAll(isSmall ? draw(faults(), random.nextInt(2)) : subset(faults(), 3));
        if (hasEvents && random.nextBoolean()) {
            troubles.add(() -> new SimulationStep.AddPartitions(2 + random.nextInt(2)));
        }
        if (hasEvents && hasRenames) {
            troubles.add(Intervention.Rename::new);
        }
        List<SimulationStep> steps = new ArrayList<>();
        if (random.nextInt(4) == 0) {
            steps.add(new SimulationStep.Limit(random.nextInt(3)));
            troubles.add(() -> new SimulationStep.Limit(random.nextInt(3)));
        }
        if (random.nextInt(4) == 0) {
            steps.add(hasCommands ? new Intervention.Pause(key()) : new Intervention.PauseEvents());
        }
        for (int left = 4 + random.nextInt(isSmall ? 6 : 30); left > 0; left--) {
            int choice = rows == 0 ? 0 : random.nextInt(6);
            if (choice == 0) {
                for (int burst = random.nextInt(maxBurst); burst >= 0; burst--) {
                    steps.add(hasCommands && (!hasEvents || random.nextBoolean()) ? command() : event());
                }
                // Most troubles meet rows that already wait. This one meets them on their first way.
                if (!troubles.isEmpty() && random.nextBoolean()) {
                    steps.addAll(trouble(troubles));
                }
            } else if (choice < 3 || troubles.isEmpty()) {
                steps.add(work());
            } else {
                steps.addAll(trouble(troubles));
            }
        }
        if (random.nextBoolean()) {
            // The last trouble outlasts a retry.
            steps.addAll(List.of(
                    new SimulationStep.Work(), new SimulationStep.Pass(TIMES.get(1)), new SimulationStep.Work()));
        }
        for (int left = hasDowntimes ? 1 + random.nextInt(2) : 0; left > 0; left--) {
            steps.addAll(1 + random.nextInt(steps.size()), downtime(hasCommands, hasEvents));
        }
        if (hasDueBurst && hasCommands) {
            steps.addAll(dueBurst());
        }
        return new SimulationScenario(steps);
    }

    /** Commands of several keys fall due together. New ones arrive, and some change, before the router has fired them all. */
    private List<SimulationStep> dueBurst() {
        List<String> ofBurst = nonEmptySubset(List.of("k1", "k2", "h1", "k3", "k4", "k5"));
        Supplier<String> key = () -> draw(ofBurst, 1).getFirst();
        int first = rows + 1;
        Supplier<String> row = () -> "r" + random.nextInt(first, rows + 1);
        Duration delay = TIMES.get(random.nextInt(4));
        List<SimulationStep> steps = new ArrayList<>();
        for (int left = random.nextInt(6, 20); left > 0; left--) {
            steps.add(new SimulationStep.Command(newRowName(), key.get(), delay, ""));
        }
        steps.addAll(List.of(work(), new SimulationStep.Pass(delay)));
        for (int left = random.nextInt(2, 8); left > 0; left--) {
            steps.add(
                    switch (random.nextInt(8)) {
                        case 0 -> new SimulationStep.RestartRouter();
                        case 1 -> new Intervention.Cancel(row.get());
                        case 2 -> new Intervention.Reschedule(row.get(), time());
                        default -> new SimulationStep.Command(newRowName(), key.get(), Duration.ZERO, "");
                    });
            steps.addAll(List.of(new SimulationStep.Publish(maxBurst, 0), new SimulationStep.Route(1 + maxBurst)));
        }
        return steps;
    }

    /** It matters most to a key whose rows wait, are unread, and are not yet published. */
    private List<SimulationStep> downtime(boolean hasCommands, boolean hasEvents) {
        Supplier<SimulationStep> row = () -> hasCommands && (!hasEvents || random.nextBoolean()) ? command() : event();
        List<SimulationStep> steps = new ArrayList<>();
        if (random.nextBoolean()) {
            steps.add(hasLateReplies ? new SimulationStep.Advance() : new SimulationStep.Work());
        }
        steps.addAll(List.of(row.get(), new SimulationStep.Publish(random.nextInt(maxBurst + 1), 0), row.get()));
        steps.add(
                random.nextInt(3) == 0
                        ? new Intervention.Move()
                        : new Intervention.Grow(2 + random.nextInt(2), random.nextInt(6)));
        return steps;
    }

    private List<SimulationStep> trouble(List<Supplier<SimulationStep>> troubles) {
        SimulationStep step = troubles.get(random.nextInt(troubles.size())).get();
        if (step instanceof Intervention.DeleteFinished) {
            // It matters most to an executor that has not committed its offset.
            return List.of(
                    new SimulationStep.Publish(maxBurst, 0),
                    new SimulationStep.Route(maxBurst),
                    new Execute(1, pick(Execute.End.values())),
                    step);
        }
        return step instanceof SimulationStep.AddPartitions ? betweenEvents(step) : List.of(step);
    }

    private List<Supplier<SimulationStep>> interventions() {
        return List.of(
                () -> new Intervention.Reschedule(existingRowName(), time()),
                () -> new Intervention.RunNow(existingRowName()),
                () -> new Intervention.Cancel(existingRowName()),
                () -> random.nextInt(4) == 0
                        ? new Intervention.Poll()
                        : new Intervention.CancelDuringRun(existingRowName()),
                () -> new Intervention.RequestCancel(existingRowName()),
                () -> new Intervention.Replace(existingRowName(), newRowName()),
                () -> new Intervention.Requeue(existingRowName()),
                () -> new Intervention.Skip(existingRowName()),
                () -> random.nextBoolean() ? new Intervention.Pause(key()) : new Intervention.Resume(key()),
                () -> random.nextBoolean() ? new Intervention.PauseEvents() : new Intervention.ResumeEvents(),
                () -> new Intervention.Discard(existingRowName()),
                () -> new Intervention.Delete(existingRowName()),
                () -> new Intervention.SetStatus(existingRowName(), pick(new String[] {"PENDING", "CANCELLED"})),
                () -> random.nextInt(4) == 0 ? new Intervention.Unlock() : new Intervention.Lock(existingRowName()),
                () -> new Intervention.Reinsert(existingRowName(), newRowName(), script()),
                () -> new Intervention.BeginCancel(existingRowName()),
                () -> new Intervention.Erase(key()),
                Intervention.DeleteFinished::new,
                Intervention.Reconcile::new,
                Intervention.Upkeep::new);
    }

    private List<Supplier<SimulationStep>> faults() {
        List<Supplier<SimulationStep>> faults = new ArrayList<>(List.of(
                () -> new SimulationStep.Large(newRowName(), key(), time()),
                () -> new Change("t" + random.nextInt(2), pick(Change.Moment.values())),
                () -> new Change("q0", pick(Change.Moment.values())),
                () -> new SimulationStep.Publish(random.nextInt(3), random.nextInt(3)),
                () -> new SimulationStep.Route(1 + random.nextInt(4)),
                SimulationStep.RestartRouter::new,
                () -> random.nextBoolean()
                        ? new SimulationStep.Leave()
                        : new SimulationStep.ComeBack(pick(TIMES.toArray(Duration[]::new))),
                SimulationStep.Lower::new,
                () -> random.nextInt(3) == 0
                        ? new SimulationStep.Forbid(topic())
                        : new SimulationStep.Refuse("r" + (rows + random.nextInt(2))),
                () -> new SimulationStep.Violate("r" + (rows + random.nextInt(2))),
                () -> new SimulationStep.RegistryFault(pick(SimulationStep.RegistryFault.Kind.values())),
                () -> new SimulationStep.Reroute(topic(), pick(new String[] {"a", "b", "d", ""})),
                () -> new Execute(1 + random.nextInt(3), pick(Execute.End.values())),
                () -> new SimulationStep.Failover(1 + random.nextInt(6)),
                () -> new SimulationStep.SetClock(
                        pick(new Duration[] {Duration.ZERO, Duration.ofHours(9), Duration.ofHours(-9)})),
                () -> random.nextBoolean() ? new SimulationStep.Down(topic()) : new SimulationStep.Up(topic())));
        // Rarer than the others: each alteration discards the server's cached plans.
        if (random.nextInt(3) == 0) {
            faults.add(() -> random.nextBoolean()
                    ? new SimulationStep.Alter(pick(SimulatedPublication.Alteration.values()))
                    : new SimulationStep.Recover());
        }
        return faults;
    }

    /** Added partitions matter only to a key with events on both sides of the change. */
    private List<SimulationStep> betweenEvents(SimulationStep step) {
        String key = key();
        return List.of(
                new SimulationStep.Event(newRowName(), key, SimulatedChannel.SUBSCRIBED_TOPIC, script()),
                step,
                new SimulationStep.Event(newRowName(), key, SimulatedChannel.SUBSCRIBED_TOPIC, ""));
    }

    private SimulationStep work() {
        return random.nextInt(3) == 0
                ? new SimulationStep.Pass(TIMES.get(random.nextInt(longestPass + 1)))
                : hasLateReplies && random.nextBoolean() ? new SimulationStep.Advance() : new SimulationStep.Work();
    }

    private SimulationStep command() {
        return new SimulationStep.Command(
                newRowName(), key(), hasScheduledRows && random.nextInt(3) == 0 ? time() : Duration.ZERO, script());
    }

    private SimulationStep event() {
        return new SimulationStep.Event(newRowName(), key(), topic(), script());
    }

    private Duration time() {
        int index = random.nextInt(TIMES.size() + 2);
        return index == 0 ? Duration.ZERO : index > TIMES.size() ? FOREVER : TIMES.get(index - 1);
    }

    private String key() {
        return keys.get(random.nextInt(keys.size()));
    }

    /** Most rows of a backlog succeed at once. */
    private String script() {
        return random.nextInt(maxBurst) > 2 ? "" : scripts.get(random.nextInt(scripts.size()));
    }

    private String topic() {
        return pick(new String[] {"a", "b", "c"});
    }

    private String newRowName() {
        return "r" + ++rows;
    }

    /** People mostly deal with the rows that are stuck. */
    private String existingRowName() {
        return random.nextInt(4) == 0 ? "r" + (1 + random.nextInt(rows)) : "#" + pick(new Integer[] {1, 1, 2, 2, 3});
    }

    private <T> List<T> draw(List<T> all, int count) {
        return random.ints(count, 0, all.size()).mapToObj(all::get).toList();
    }

    private <T> List<T> subset(List<T> all, int oneIn) {
        return all.stream().filter(_ -> random.nextInt(oneIn) == 0).toList();
    }

    private <T> List<T> nonEmptySubset(List<T> all) {
        List<T> some = subset(all, 2);
        return some.isEmpty() ? all : some;
    }

    private <T> T pick(T[] values) {
        return values[random.nextInt(values.length)];
    }
}

package io.tailrace.system.simulation;

import io.tailrace.system.simulation.SimulationStep.Change;
import io.tailrace.system.simulation.SimulationStep.Execute;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Generates a random simulation scenario from a seed. Each scenario uses only some kinds of steps, because interactions
 * between two kinds rarely show when all are mixed.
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
    private int rows;

    private ScenarioGenerator(long seed) {
        this.random = new SplittableRandom(seed);
    }

    static SimulationScenario of(long seed) {
        return new ScenarioGenerator(seed).generate();
    }

    private SimulationScenario generate() {
        boolean atLeastOnce = random.nextInt(12) == 0;
        List<Supplier<SimulationStep>> kinds = new ArrayList<>();
        for (Supplier<SimulationStep> kind : faults(atLeastOnce)) {
            if (random.nextInt(3) == 0) {
                kinds.add(kind);
            }
        }
        boolean hasEvents = random.nextInt(3) == 0;
        boolean hasCommands = !hasEvents || random.nextBoolean();
        if (hasEvents && random.nextBoolean()) {
            kinds.add(() -> new SimulationStep.AddPartitions(2 + random.nextInt(2)));
        }
        for (int i = kinds.size() / 2; i >= 0; i--) {
            kinds.add(this::work);
            kinds.add(() -> hasCommands && (!hasEvents || random.nextBoolean()) ? command() : event());
        }
        List<SimulationStep> steps = IntStream.range(0, 4 + random.nextInt(30))
                .mapToObj(i -> kinds.get(random.nextInt(kinds.size())).get())
                .flatMap(step -> step instanceof SimulationStep.AddPartitions ? betweenEvents(step) : Stream.of(step))
                .toList();
        return new SimulationScenario(random.nextInt(3) == 0 ? 3 : 1_000, atLeastOnce, steps);
    }

    private List<Supplier<SimulationStep>> faults(boolean atLeastOnce) {
        List<Supplier<SimulationStep>> faults = new ArrayList<>(List.of(
                () -> new SimulationStep.Large(newRowName(), key(), time()),
                () -> new SimulationStep.Reschedule(existingRowName(), time()),
                () -> new SimulationStep.RunNow(existingRowName()),
                () -> new SimulationStep.Cancel(existingRowName()),
                () -> new SimulationStep.Replace(existingRowName(), newRowName()),
                () -> new SimulationStep.Requeue(existingRowName()),
                () -> new SimulationStep.Skip(existingRowName()),
                () -> random.nextBoolean() ? new SimulationStep.Pause(key()) : new SimulationStep.Resume(key()),
                () -> new Change("t" + random.nextInt(2), pick(Change.Moment.values())),
                () -> new SimulationStep.Publish(random.nextInt(3), random.nextInt(3)),
                () -> new SimulationStep.Route(1 + random.nextInt(4)),
                SimulationStep.RestartRouter::new,
                () -> random.nextBoolean()
                        ? new SimulationStep.Leave()
                        : new SimulationStep.ComeBack(pick(TIMES.toArray(Duration[]::new))),
                SimulationStep.Lower::new,
                () -> random.nextBoolean() ? new SimulationStep.PauseEvents() : new SimulationStep.ResumeEvents(),
                () -> random.nextInt(3) == 0
                        ? new SimulationStep.Forbid(topic())
                        : new SimulationStep.Refuse("r" + (rows + random.nextInt(2))),
                () -> new SimulationStep.Reroute(pick(new String[] {"a", "b"}), pick(new String[] {"a", "b", "d", ""})),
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
        if (atLeastOnce) {
            faults.add(() -> new SimulationStep.Tear(pick(new String[] {"lane", "parked", "due"})));
        }
        return faults;
    }

    /** Added partitions matter only to a key with events on both sides of the change. */
    private Stream<SimulationStep> betweenEvents(SimulationStep step) {
        String key = key();
        return Stream.of(
                new SimulationStep.Event(newRowName(), key, SimulatedChannel.SUBSCRIBED_TOPIC, pick(SCRIPTS)),
                step,
                new SimulationStep.Event(newRowName(), key, SimulatedChannel.SUBSCRIBED_TOPIC, ""));
    }

    private SimulationStep work() {
        return random.nextInt(3) == 0
                ? new SimulationStep.Pass(pick(TIMES.toArray(Duration[]::new)))
                : new SimulationStep.Work();
    }

    private SimulationStep command() {
        return new SimulationStep.Command(
                newRowName(), key(), random.nextInt(4) == 0 ? time() : Duration.ZERO, pick(SCRIPTS));
    }

    private SimulationStep event() {
        return new SimulationStep.Event(newRowName(), key(), topic(), pick(SCRIPTS));
    }

    private Duration time() {
        int index = random.nextInt(TIMES.size() + 2);
        return index == 0 ? Duration.ZERO : index > TIMES.size() ? FOREVER : TIMES.get(index - 1);
    }

    private String key() {
        return pick(KEYS.toArray(String[]::new));
    }

    private String topic() {
        return pick(new String[] {"a", "b", "c"});
    }

    private String newRowName() {
        return "r" + ++rows;
    }

    private String existingRowName() {
        return "r" + (1 + random.nextInt(Math.max(1, rows)));
    }

    private <T> T pick(T[] values) {
        return values[random.nextInt(values.length)];
    }
}

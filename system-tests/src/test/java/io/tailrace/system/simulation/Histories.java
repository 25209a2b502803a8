package io.tailrace.system.simulation;

import io.tailrace.system.simulation.Step.Change;
import io.tailrace.system.simulation.Step.Execute;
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
final class Histories {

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

    private static final Duration FOR_EVER = Duration.ofDays(36_500);

    private final SplittableRandom random;
    private int rows;

    private Histories(long seed) {
        this.random = new SplittableRandom(seed);
    }

    static History of(long seed) {
        return new Histories(seed).history();
    }

    private History history() {
        boolean atLeastOnce = random.nextInt(12) == 0;
        List<Supplier<Step>> kinds = new ArrayList<>();
        for (Supplier<Step> kind : faults(atLeastOnce)) {
            if (random.nextInt(3) == 0) {
                kinds.add(kind);
            }
        }
        boolean hasEvents = random.nextInt(3) == 0;
        boolean hasCommands = !hasEvents || random.nextBoolean();
        if (hasEvents && random.nextBoolean()) {
            kinds.add(() -> new Step.AddPartitions(2 + random.nextInt(2)));
        }
        for (int i = kinds.size() / 2; i >= 0; i--) {
            kinds.add(this::work);
            kinds.add(() -> hasCommands && (!hasEvents || random.nextBoolean()) ? command() : event());
        }
        List<Step> steps = IntStream.range(0, 4 + random.nextInt(30))
                .mapToObj(i -> kinds.get(random.nextInt(kinds.size())).get())
                .flatMap(step -> step instanceof Step.AddPartitions ? betweenEvents(step) : Stream.of(step))
                .toList();
        return new History(random.nextInt(3) == 0 ? 3 : 1_000, atLeastOnce, steps);
    }

    private List<Supplier<Step>> faults(boolean atLeastOnce) {
        List<Supplier<Step>> faults = new ArrayList<>(List.of(
                () -> new Step.Large(name(), key(), time()),
                () -> new Step.Reschedule(row(), time()),
                () -> new Step.RunNow(row()),
                () -> new Step.Cancel(row()),
                () -> new Step.Replace(row(), name()),
                () -> new Step.Requeue(row()),
                () -> new Step.Skip(row()),
                () -> random.nextBoolean() ? new Step.Pause(key()) : new Step.Resume(key()),
                () -> new Change("t" + random.nextInt(2), any(Change.Moment.values())),
                () -> new Step.Publish(random.nextInt(3), random.nextInt(3)),
                () -> new Step.Route(1 + random.nextInt(4)),
                Step.RestartRouter::new,
                () -> random.nextBoolean() ? new Step.Leave() : new Step.ComeBack(any(TIMES.toArray(Duration[]::new))),
                Step.Lower::new,
                () -> random.nextBoolean() ? new Step.PauseEvents() : new Step.ResumeEvents(),
                () -> random.nextInt(3) == 0
                        ? new Step.Forbid(topic())
                        : new Step.Refuse("r" + (rows + random.nextInt(2))),
                () -> new Step.Reroute(any(new String[] {"a", "b"}), any(new String[] {"a", "b", "d", ""})),
                () -> new Execute(1 + random.nextInt(3), any(Execute.End.values())),
                () -> new Step.Failover(1 + random.nextInt(6)),
                () -> new Step.SetClock(any(new Duration[] {Duration.ZERO, Duration.ofHours(9), Duration.ofHours(-9)})),
                () -> random.nextBoolean() ? new Step.Down(topic()) : new Step.Up(topic())));
        // Rarer than the others: each alteration discards the server's cached plans.
        if (random.nextInt(3) == 0) {
            faults.add(() ->
                    random.nextBoolean() ? new Step.Alter(any(Publication.Alteration.values())) : new Step.Recover());
        }
        if (atLeastOnce) {
            faults.add(() -> new Step.Tear(any(new String[] {"lane", "parked", "due"})));
        }
        return faults;
    }

    /** Added partitions matter only to a key with events on both sides of the change. */
    private Stream<Step> betweenEvents(Step step) {
        String key = key();
        return Stream.of(
                new Step.Event(name(), key, Channel.HANDLED, any(SCRIPTS)),
                step,
                new Step.Event(name(), key, Channel.HANDLED, ""));
    }

    private Step work() {
        return random.nextInt(3) == 0 ? new Step.Pass(any(TIMES.toArray(Duration[]::new))) : new Step.Work();
    }

    private Step command() {
        return new Step.Command(name(), key(), random.nextInt(4) == 0 ? time() : Duration.ZERO, any(SCRIPTS));
    }

    private Step event() {
        return new Step.Event(name(), key(), topic(), any(SCRIPTS));
    }

    private Duration time() {
        int which = random.nextInt(TIMES.size() + 2);
        return which == 0 ? Duration.ZERO : which > TIMES.size() ? FOR_EVER : TIMES.get(which - 1);
    }

    private String key() {
        return any(KEYS.toArray(String[]::new));
    }

    private String topic() {
        return any(new String[] {"a", "b", "c"});
    }

    private String name() {
        return "r" + ++rows;
    }

    private String row() {
        return "r" + (1 + random.nextInt(Math.max(1, rows)));
    }

    private <T> T any(T[] values) {
        return values[random.nextInt(values.length)];
    }
}

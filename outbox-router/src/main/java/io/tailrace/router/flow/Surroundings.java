package io.tailrace.router.flow;

import io.tailrace.contract.name.Topics;
import io.tailrace.contract.retry.ErrorTrail;
import io.tailrace.router.decide.Decider;
import io.tailrace.router.deliver.Outgoing;
import io.tailrace.router.lane.ByteStore;
import io.tailrace.router.lane.LaneStore;
import io.tailrace.router.lane.Lanes;
import io.tailrace.router.observe.RouterMetrics;
import io.tailrace.router.observe.TaskLanes;
import io.tailrace.router.state.Agenda;
import io.tailrace.router.state.Finished;
import java.time.InstantSource;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The state and the services that the flows of one task share. For use by one stream thread. */
final class Surroundings {

    final Topics topics;
    final Decider decider;
    final RowRules rules;
    final RouterMetrics metrics;
    final Agenda agenda;
    final Lanes lanes;
    final Finished finished;
    final ByteStore past;
    final Consumer<Outgoing> output;
    private final InstantSource clock;
    private final Predicate<Throwable> isSystemic;

    Surroundings(
            Assembly assembly,
            Router.Stores stores,
            TaskLanes counts,
            Consumer<Outgoing> output,
            Predicate<Throwable> isSystemic) {
        this.topics = assembly.topics();
        this.decider = assembly.decider();
        this.rules = assembly.rules();
        this.metrics = assembly.metrics();
        this.clock = assembly.clock();
        this.past = stores.past();
        this.agenda = new Agenda(stores.due(), past, counts::commands);
        this.lanes =
                new Lanes(new LaneStore(stores.lanes(), stores.rows(), agenda, rules.door(), counts), rules.limits());
        this.finished = new Finished(past);
        this.output = output;
        this.isSystemic = isSystemic;
    }

    long now() {
        return clock.millis();
    }

    /**
     * Builds a plan, or rejects the row if planning hits a bug; otherwise the row would kill every thread that reads
     * it. {@code plan} must not send or write, or its partial work would be committed.
     */
    <T> T planOr(Supplier<T> plan, Function<ErrorTrail, T> giveUp) {
        try {
            return plan.get();
        } catch (RuntimeException thrown) {
            if (isSystemic.test(thrown)) {
                throw thrown;
            }
            return giveUp.apply(ErrorTrail.of(thrown));
        }
    }
}

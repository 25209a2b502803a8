package io.tailrace.runtime.parts;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.CdcEngine;
import io.tailrace.engine.EngineMetrics;
import io.tailrace.executor.DeclaredSettings;
import io.tailrace.executor.ExecutorChecks;
import io.tailrace.executor.ExecutorPart;
import io.tailrace.executor.FirstStart;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.kafka.topic.FittedPart;
import io.tailrace.operations.status.StallWatch;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.operations.upkeep.UpkeepMetrics;
import io.tailrace.router.OutboxRouter;
import io.tailrace.router.metrics.RouterMetrics;
import java.time.Clock;
import java.util.function.Predicate;

/** Names and creates the parts that a process can run: engine, router and executor, in pipeline order. */
public enum PartType {
    ENGINE,
    ROUTER,
    EXECUTOR;

    /**
     * Creates a new instance, because a part can be started only once.
     *
     * @param onStuck runs if Debezium does not stop, which only the end of the process resolves
     */
    public Part create(TailraceConfig config, Handlers handlers, MeterRegistry metrics, Clock clock, Runnable onStuck) {
        TailraceConfig declared = DeclaredSettings.apply(config, handlers);
        FirstStart firstStart = new FirstStart();
        Part part =
                FittedPart.of(declared, fitted -> createWith(fitted, handlers, metrics, clock, onStuck, firstStart));
        return this == EXECUTOR ? new StallWatch(part, declared, metrics, clock) : part;
    }

    private Part createWith(
            TailraceConfig config,
            Handlers handlers,
            MeterRegistry metrics,
            Clock clock,
            Runnable onStuck,
            FirstStart firstStart) {
        return switch (this) {
            case ENGINE ->
                MultiSourcePart.of(config, singleSource -> createEngine(singleSource, metrics, clock, onStuck));
            case ROUTER -> {
                RouterMetrics.GAUGE_PREFIXES.forEach(prefix -> removeGauges(metrics, prefix, _ -> true));
                yield new OutboxRouter(config, metrics, clock);
            }
            case EXECUTOR -> {
                ExecutorChecks.requireSources(config, handlers);
                yield MultiSourcePart.of(
                        config, singleSource -> executor(singleSource, handlers, metrics, clock, firstStart));
            }
        };
    }

    /** Creates the engine of one source, which takes over the meters of its predecessor. */
    private static Part createEngine(
            TailraceConfig singleSource, MeterRegistry metrics, Clock clock, Runnable onStuck) {
        removeGauges(metrics, EngineMetrics.PREFIX, "slot", singleSource.slot());
        return new CdcEngine(singleSource, metrics, clock, onStuck);
    }

    private static Part executor(
            TailraceConfig singleSource, Handlers handlers, MeterRegistry metrics, Clock clock, FirstStart firstStart) {
        ExecutorMetrics.removeGauges(metrics, singleSource.source().name());
        removeGauges(
                metrics, UpkeepMetrics.PREFIX, "source", singleSource.source().name());
        return new ExecutorWithUpkeep(
                new ExecutorPart(singleSource, handlers, metrics, clock, firstStart),
                new Upkeep(singleSource, metrics, clock));
    }

    /**
     * Removes the gauges of a part that is being replaced. The registry would otherwise keep reporting the old
     * instance's last values. Counters are kept.
     */
    private static void removeGauges(MeterRegistry registry, String prefix, String tag, String value) {
        removeGauges(registry, prefix, id -> value.equals(id.getTag(tag)));
    }

    private static void removeGauges(MeterRegistry registry, String prefix, Predicate<Meter.Id> isOfPart) {
        registry.getMeters().stream()
                .filter(meter -> meter instanceof Gauge
                        && meter.getId().getName().startsWith(prefix)
                        && isOfPart.test(meter.getId()))
                .forEach(registry::remove);
    }

    /** Runs a source's upkeep alongside its executor. Reports the executor's name and health. */
    private record ExecutorWithUpkeep(Part executor, Part upkeep) implements Part {

        @Override
        public String name() {
            return executor.name();
        }

        @Override
        public void start() {
            executor.start();
            upkeep.start();
        }

        @Override
        public Health health() {
            return executor.health();
        }

        @Override
        public void close() {
            upkeep.close();
            executor.close();
        }
    }
}

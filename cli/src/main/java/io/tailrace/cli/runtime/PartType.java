package io.tailrace.cli.runtime;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.CdcEngine;
import io.tailrace.engine.EngineMetrics;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.operations.upkeep.UpkeepMetrics;
import io.tailrace.router.OutboxRouter;
import java.time.Clock;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Names and creates the parts that a process can run: engine, router and executor, in pipeline order. */
public enum PartType {
    ENGINE,
    ROUTER,
    EXECUTOR;

    /** Creates a new instance, because a part can be started only once. */
    Part create(TailraceConfig config, Handlers handlers, MeterRegistry metrics, Clock clock) {
        return switch (this) {
            case ENGINE -> MultiSourcePart.of(config, singleSource -> createEngine(singleSource, metrics, clock));
            case ROUTER -> new OutboxRouter(config, metrics, clock);
            case EXECUTOR ->
                MultiSourcePart.of(config, singleSource -> executor(singleSource, handlers, metrics, clock));
        };
    }

    /** Creates the engine of one source, which takes over the meters of its predecessor. */
    static Part createEngine(TailraceConfig singleSource, MeterRegistry metrics, Clock clock) {
        ProcessMetrics.removeGauges(metrics, EngineMetrics.PREFIX, "slot", singleSource.slot());
        return new CdcEngine(singleSource, metrics, clock);
    }

    private static Part executor(TailraceConfig singleSource, Handlers handlers, MeterRegistry metrics, Clock clock) {
        ProcessMetrics.removeGauges(
                metrics, ExecutorMetrics.PREFIX, "source", singleSource.source().name());
        ProcessMetrics.removeGauges(
                metrics, UpkeepMetrics.PREFIX, "source", singleSource.source().name());
        return new ExecutorWithUpkeep(
                new CommandExecutor(singleSource, handlers, metrics, clock), new Upkeep(singleSource, metrics, clock));
    }

    /** Parses part names from the command line. An empty list selects all parts. */
    public static Set<PartType> parse(List<String> parts) {
        Set<PartType> names = EnumSet.noneOf(PartType.class);
        for (String part : parts.isEmpty() ? List.of("all") : parts) {
            if (part.equals("all")) {
                names.addAll(EnumSet.allOf(PartType.class));
                continue;
            }
            names.add(Arrays.stream(PartType.values())
                    .filter(name -> name.name().toLowerCase(Locale.ROOT).equals(part))
                    .findFirst()
                    .orElseThrow(() -> new UsageError(
                            "there is no part '" + part + "': specify engine, router, executor or all")));
        }
        return names;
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
        public void reload(RouterConfig changed) {
            executor.reload(changed);
            upkeep.reload(changed);
        }

        @Override
        public void close() {
            upkeep.close();
            executor.close();
        }
    }
}

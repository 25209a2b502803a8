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
import io.tailrace.executor.metric.ExecutorMetrics;
import io.tailrace.operations.upkeep.Upkeep;
import io.tailrace.operations.upkeep.UpkeepMetrics;
import io.tailrace.router.OutboxRouter;
import java.time.Clock;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** The parts there are, in the order in which a row meets them, and the one place where each is made. */
public enum PartName {
    ENGINE,
    ROUTER,
    EXECUTOR;

    /** A new one: parts are started once. */
    Part make(TailraceConfig config, Handlers handlers, MeterRegistry metrics, Clock clock) {
        return switch (this) {
            case ENGINE -> PartPerSource.of(config, one -> engine(one, metrics, clock));
            case ROUTER -> new OutboxRouter(config, metrics, clock);
            case EXECUTOR -> PartPerSource.of(config, one -> executor(one, handlers, metrics, clock));
        };
    }

    /** Of one source. It takes over the meters of one that was there before. */
    static Part engine(TailraceConfig one, MeterRegistry metrics, Clock clock) {
        Metrics.forgetGauges(metrics, EngineMetrics.PREFIX, "slot", one.slot());
        return new CdcEngine(one, metrics, clock);
    }

    private static Part executor(TailraceConfig one, Handlers handlers, MeterRegistry metrics, Clock clock) {
        Metrics.forgetGauges(
                metrics, ExecutorMetrics.PREFIX, "source", one.source().name());
        Metrics.forgetGauges(
                metrics, UpkeepMetrics.PREFIX, "source", one.source().name());
        return new KeptExecutor(new CommandExecutor(one, handlers, metrics, clock), new Upkeep(one, metrics, clock));
    }

    /** The parts that a command line names; all if it names none. */
    public static Set<PartName> named(List<String> parts) {
        Set<PartName> names = EnumSet.noneOf(PartName.class);
        for (String part : parts.isEmpty() ? List.of("all") : parts) {
            if (part.equals("all")) {
                names.addAll(EnumSet.allOf(PartName.class));
                continue;
            }
            names.add(Arrays.stream(PartName.values())
                    .filter(name -> name.name().toLowerCase(Locale.ROOT).equals(part))
                    .findFirst()
                    .orElseThrow(() ->
                            new UsageError("there is no part '" + part + "': say engine, router, executor or all")));
        }
        return names;
    }

    /** An executor and the upkeep of its source: wherever commands run somebody looks after them. To the outside it is the executor. */
    private record KeptExecutor(Part executor, Part upkeep) implements Part {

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

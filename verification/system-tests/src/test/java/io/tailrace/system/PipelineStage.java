package io.tailrace.system;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.CdcEngine;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.router.OutboxRouter;
import java.time.Clock;
import java.util.Locale;

/** The three parts that a test can start, in pipeline order. */
enum PipelineStage {
    ENGINE {
        @Override
        Part create(TailraceConfig config) {
            return new CdcEngine(config, new SimpleMeterRegistry(), Clock.systemUTC());
        }
    },
    ROUTER {
        @Override
        Part create(TailraceConfig config) {
            return new OutboxRouter(config, new SimpleMeterRegistry(), Clock.systemUTC());
        }
    },
    EXECUTOR {
        @Override
        Part create(TailraceConfig config) {
            Handlers handlers = Handlers.discovered(PipelineStage.class.getClassLoader());
            return new CommandExecutor(config, handlers, new SimpleMeterRegistry(), Clock.systemUTC());
        }
    };

    abstract Part create(TailraceConfig config);

    String cliName() {
        return name().toLowerCase(Locale.ROOT);
    }
}

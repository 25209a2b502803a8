package io.tailrace.executor;

import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.kafka.topic.FittedPart;
import io.tailrace.kafka.topic.TopicDefaults;
import java.time.Clock;

/**
 * Runs the handlers for the due commands and subscribed events of one source database. Any number of executors share
 * the work as members of a consumer group. Thread-safe; single use.
 *
 * <p>The executor needs the Tailrace tables and the topics of its namespace. During a database or Kafka outage it
 * waits, and rows use no attempt. If the configuration omits {@code topics.partitions}, the namespace's
 * count applies.
 */
public final class CommandExecutor implements Part {

    private final Part executor;

    /**
     * Creates an executor. No connection is opened before {@link #start}.
     *
     * @param config a configuration with exactly one source
     * @param handlers the application's handlers; a command that no running executor handles waits, as {@code
     *     executor.missing-handler-timeout} allows
     * @param clock the local clock, used for snoozes; the database clock decides when a row is due
     */
    public CommandExecutor(TailraceConfig config, Handlers handlers, MeterRegistry registry, Clock clock) {
        TailraceConfig declared = DeclaredSettings.apply(config, handlers);
        FirstStart firstStart = new FirstStart();
        this.executor = FittedPart.of(declared, fitted -> {
            if (TopicDefaults.dependOnCluster(declared)) {
                ExecutorMetrics.removeGauges(registry, fitted.source().name());
            }
            return new ExecutorPart(fitted, handlers, registry, clock, firstStart);
        });
    }

    @Override
    public String name() {
        return executor.name();
    }

    @Override
    public void start() {
        executor.start();
    }

    @Override
    public Health health() {
        return executor.health();
    }

    @Override
    public void close() {
        executor.close();
    }
}

package io.tailrace.executor;

import io.tailrace.contract.config.DeadLetterPolicy;
import io.tailrace.contract.config.EngineConfig;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.config.HttpConfig;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Builds executor test configurations with two partitions and short timeouts. */
public final class ExecutorTestConfigs {

    static final RetryPolicy FAST_RETRY = new RetryPolicy(Duration.ofMillis(200), Duration.ofSeconds(1), 3);

    private ExecutorTestConfigs() {}

    public static ExecutorConfig executor(int workers) {
        return settings(workers, Duration.ofSeconds(10), MissingHandler.DEAD, Duration.ofSeconds(5));
    }

    static ExecutorConfig withTimeout(Duration handlerTimeout) {
        return settings(4, handlerTimeout, MissingHandler.DEAD, Duration.ofSeconds(5));
    }

    public static TailraceConfig of(
            String namespace, int postgresPort, String database, String kafka, ExecutorConfig executor) {
        return new TailraceConfig(
                new Namespace(namespace),
                new SourceConfig(
                        "127.0.0.1", postgresPort, database, "postgres", Secret.of(""), "disable", TableNames.DEFAULT),
                // Short enough to detect a killed member quickly, long enough for an overloaded machine.
                new KafkaConfig(kafka, Map.of("session.timeout.ms", "3000", "heartbeat.interval.ms", "500")),
                new TopicsConfig(2, 1, 1, true, 1 << 20, Duration.ofDays(14), false),
                new EngineConfig(
                        Duration.ofMillis(10), 100, 1000, 1 << 24, Duration.ofSeconds(5), Duration.ofSeconds(5), false),
                new RouterConfig(
                        new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of()),
                        RetryPolicy.EVENTS,
                        Duration.ofMillis(20),
                        1,
                        Path.of("target", "state"),
                        "test",
                        false,
                        false),
                executor,
                new HttpConfig(false, "127.0.0.1", 0));
    }

    /** Returns settings with fast retries, in which the treatment of a missing handler applies at once. */
    static ExecutorConfig settings(int workers, Duration handlerTimeout, MissingHandler missing, Duration stopTimeout) {
        return new ExecutorConfig(
                workers,
                FAST_RETRY,
                Map.of(),
                handlerTimeout,
                missing,
                stopTimeout,
                Map.of(),
                ExecutorConfig.EXTERNAL_LEASE,
                Map.of(),
                DeadLetterPolicy.of(OnDeadLetter.AUTO),
                Duration.ZERO);
    }
}

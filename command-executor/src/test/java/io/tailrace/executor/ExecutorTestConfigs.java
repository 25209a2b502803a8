package io.tailrace.executor;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.DeadLetterPolicy;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.ExecutorConfig.MissingHandler;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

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
        return ConfigReader.readOrThrow(Map.of(
                        "namespace", namespace,
                        "source", Map.of("database", "shop", "user", "tailrace", "sslmode", "disable"),
                        "kafka", Map.of("bootstrap-servers", "nowhere:9092"),
                        "topics",
                                Map.of(
                                        "partitions", 2,
                                        "replication", 1,
                                        "min-insync-replicas", 1,
                                        "raw-retention", "14d",
                                        "history", false),
                        "engine",
                                Map.of(
                                        "poll-interval", "10ms",
                                        "max-batch-size", "100",
                                        "max-queue-size", "1000",
                                        "max-queue-bytes", "16MiB"),
                        "router",
                                Map.of(
                                        "commit-interval", "20ms",
                                        "state-directory", "target/state",
                                        "instance-id", "test"),
                        "http", Map.of("enabled", false, "port", 0)))
                .of(new SourceConfig(
                        "127.0.0.1", postgresPort, database, "postgres", Secret.of(""), "disable", TableNames.DEFAULT))
                // Short enough to detect a killed member quickly, long enough for an overloaded machine.
                .with(new KafkaConfig(kafka, Map.of("session.timeout.ms", "3000", "heartbeat.interval.ms", "500")))
                .with(executor);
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
                Duration.ZERO,
                OptionalInt.empty());
    }

    /** Returns an unsigned webhook of the command {@code billing.notify}. */
    public static WebhookConfig webhook(
            Secret url,
            Duration timeout,
            Duration connectTimeout,
            Duration retryAfter,
            boolean allowPrivate,
            Map<String, Secret> headers) {
        return new WebhookConfig(
                "executor.webhooks.billing.notify",
                url,
                timeout,
                connectTimeout,
                retryAfter,
                allowPrivate,
                headers,
                Optional.empty(),
                allowPrivate,
                WebhookConfig.ServerErrors.FAIL);
    }

    static ExecutorConfig withExternalWorkers(int count, Duration lease) {
        ExecutorConfig usual = executor(4);
        return new ExecutorConfig(
                usual.workers(),
                usual.retry(),
                usual.retryByName(),
                usual.handlerTimeout(),
                usual.onMissingHandler(),
                usual.stopTimeout(),
                usual.switchedOff(),
                lease,
                usual.webhooks(),
                usual.onDeadLetter(),
                usual.missingHandlerTimeout(),
                OptionalInt.of(count));
    }
}

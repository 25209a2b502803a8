package io.tailrace.kafka;

import io.tailrace.contract.config.DeadLetterPolicy;
import io.tailrace.contract.config.EngineConfig;
import io.tailrace.contract.config.ExecutorConfig;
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

/** Builds configurations for tests that use only Kafka. */
public final class BrokerTestConfigs {
    private BrokerTestConfigs() {}

    public static TailraceConfig of(String namespace, KafkaConfig kafka, int partitions) {
        return new TailraceConfig(
                new Namespace(namespace),
                new SourceConfig("localhost", 5432, "shop", "tailrace", Secret.of(""), "disable", TableNames.DEFAULT),
                kafka,
                new TopicsConfig(partitions, 1, 1, false, 1 << 20, Duration.ofDays(14), true),
                new EngineConfig(
                        Duration.ofMillis(10), 100, 1000, 1 << 24, Duration.ofSeconds(5), Duration.ofSeconds(5), false),
                new RouterConfig(
                        new RoutesConfig(RoutesConfig.Default.NONE, List.of()),
                        RetryPolicy.EVENTS,
                        Duration.ofMillis(20),
                        1,
                        Path.of("unused"),
                        "test",
                        false,
                        false),
                new ExecutorConfig(
                        1,
                        RetryPolicy.COMMANDS,
                        Map.of(),
                        Duration.ofSeconds(60),
                        ExecutorConfig.MissingHandler.DEAD,
                        Duration.ofSeconds(10),
                        Map.of(),
                        ExecutorConfig.EXTERNAL_LEASE,
                        Map.of(),
                        DeadLetterPolicy.of(OnDeadLetter.AUTO),
                        Duration.ZERO),
                new HttpConfig(false, "127.0.0.1", 0));
    }
}

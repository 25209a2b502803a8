package io.tailrace.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.client.Command;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class EmbeddingTest {
    @Test
    void runsAllPartsTwiceAndRemovesTheirMeters(Stack stack, @TempDir Path state) throws Exception {
        Properties properties = new Properties();
        properties.putAll(Map.<String, Object>of(
                "namespace",
                stack.namespace(),
                "source.host",
                "127.0.0.1",
                "source.port",
                stack.postgres().port(),
                "source.database",
                stack.database(),
                "source.user",
                "postgres",
                "kafka.bootstrap-servers",
                stack.bootstrapServers(),
                "topics.replication",
                1,
                "topics.min-insync-replicas",
                1,
                "topics.partitions",
                1,
                "router.state-directory",
                state));
        List<Integer> handled = new CopyOnWriteArrayList<>();
        MeterRegistry registry = new SimpleMeterRegistry();
        Tailrace.Builder builder = Tailrace.builder(properties)
                .parts(PartType.values())
                .meterRegistry(registry)
                .handlers(Handlers.of(CommandHandler.of("count", Integer.class, (number, command) -> {
                    handled.add(number);
                    return Result.success();
                })));
        TailraceConfig config = builder.config();
        try (Connection connection = stack.connect()) {
            Schema.migrate(
                    connection,
                    config.source().tables(),
                    Scope.ALL,
                    Ownership.of(config.namespace(), config.source().name()));
            connection.setAutoCommit(false);
            for (int round : List.of(1, 2)) {
                try (Tailrace tailrace = builder.start()) {
                    tailrace.client()
                            .commands()
                            .schedule(connection, Command.of("count").json(Integer.toString(round)));
                    connection.commit();
                    await().atMost(Duration.ofMinutes(2)).until(() -> handled.contains(round));
                    assertThat(tailrace.health()).containsOnlyKeys("engine", "router", "executor");
                    assertThat(registry.find("tailrace.engine.rows").counters()).isNotEmpty();
                }
                assertThat(registry.getMeters()).isEmpty();
            }
        }
        assertThat(handled).containsExactly(1, 2);
        assertThat(registry.isClosed()).isFalse();
    }
}

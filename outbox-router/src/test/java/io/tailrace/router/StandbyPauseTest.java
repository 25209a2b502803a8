package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.MemberDescription;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the pause of routers that keep standby tasks for each other. */
@RealParts
@Tag("long")
class StandbyPauseTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int KEYS = 12;

    @TempDir
    Path state;

    @Test
    void threadsSurvivePause(Stack stack) {
        String deadLetters = stack.namespace() + ".events.dlq";
        String commands = stack.namespace() + ".commands";
        try (Admin admin = stack.admin();
                OutboxRouter a = start(stack, "a");
                OutboxRouter b = start(stack, "b");
                RouterInputWriter raw =
                        RouterInputWriter.nonTransactional(stack.bootstrapServers(), stack.namespace())) {
            await().atMost(TIMEOUT)
                    .until(() -> owners(stack, admin).size() == 2
                            && a.health().isReady()
                            && b.health().isReady());
            schedule(raw, "first", Instant.now());
            stack.reader().awaitCount(KEYS, TIMEOUT, commands);
            List<String> before = owners(stack, admin);

            stack.forbidWrites(deadLetters);
            await().atMost(TIMEOUT)
                    .until(() -> a.health().detail().contains(deadLetters)
                            && b.health().detail().contains(deadLetters));
            stack.allowWrites(deadLetters);
            await().atMost(TIMEOUT)
                    .until(() -> a.health().isReady() && b.health().isReady());

            // These need a timer, which fires only if the pause has ended.
            schedule(raw, "second", Instant.now().plusSeconds(1));
            stack.reader().awaitCount(2 * KEYS, TIMEOUT, commands);
            assertThat(owners(stack, admin)).as("no thread was replaced").isEqualTo(before);
        }
    }

    private static void schedule(RouterInputWriter raw, String prefix, Instant due) {
        IntStream.range(0, KEYS).forEach(i -> raw.timer(prefix + i, "k" + i, due, ""));
    }

    /** Returns the instance ids of the threads that own partitions. A replacement has another number. */
    private static List<String> owners(Stack stack, Admin admin) {
        return AdminCalls.await(admin.describeConsumerGroups(List.of(stack.namespace() + ".router"))
                        .all())
                .values()
                .stream()
                .flatMap(group -> group.members().stream())
                .filter(member -> !member.assignment().topicPartitions().isEmpty())
                .map(MemberDescription::groupInstanceId)
                .map(id -> id.orElse(""))
                .sorted()
                .toList();
    }

    private OutboxRouter start(Stack stack, String id) {
        Path directory = state.resolve(id);
        TailraceConfig config =
                TestRouters.config(stack.namespace(), stack.bootstrapServers(), directory, TestRouters.RETRY, true);
        RouterConfig shared = config.router();
        RouterConfig own = new RouterConfig(
                shared.routes(), shared.retry(), Optional.of(Duration.ofMillis(20)), 1, directory, id, false);
        OutboxRouter router = new OutboxRouter(config.with(own), new SimpleMeterRegistry(), Clock.systemUTC());
        router.start();
        return router;
    }
}

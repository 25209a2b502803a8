package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.Quota;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
@Tag("long")
class ReplyQuotaTest {

    private static final int COMMANDS = 100;

    /** The replies need 20 s at the quota's rate, which is four times their delivery timeout. */
    @Test
    void repliesThatExpireUnderAQuotaAreSentAgainWithoutAnotherRun(Stack stack) throws Exception {
        try (ExecutorFixture fixture = ExecutorFixture.open(stack)) {
            List<UUID> ids = new ArrayList<>();
            try (Connection connection = stack.connect()) {
                for (int i = 0; i < COMMANDS; i++) {
                    ids.add(ExecutorFixture.insert(connection, "fails", null));
                }
            }
            stack.execute("UPDATE tailrace.internal_command SET payload = to_json(repeat('x', 20000))");
            fixture.payload = '"' + "x".repeat(20_000) + '"';
            Quota.limitWrites(stack, stack.namespace(), 100_000);
            AtomicInteger runs = new AtomicInteger();
            fixture.executor(
                    fixture.config.with(
                            new KafkaConfig(stack.bootstrapServers(), Map.of("client.id", stack.namespace()))),
                    new SimpleMeterRegistry(),
                    CommandHandler.of("fails", String.class, (_, _) -> {
                        runs.incrementAndGet();
                        return Result.rejected("no");
                    }));

            fixture.sendDue(ids, "fails", null);

            var replies = stack.reader()
                    .await(
                            "a reply for each command",
                            read -> read.stream()
                                            .map(reply -> TopicReader.header(reply, "ce_id"))
                                            .distinct()
                                            .count()
                                    == COMMANDS,
                            Duration.ofSeconds(90),
                            fixture.config.topicNames().retry(Topics.COMMANDS));
            assertThat(replies).allMatch(reply -> reply.serializedValueSize() > 20_000);
            assertThat(runs).hasValue(COMMANDS);
        }
    }
}

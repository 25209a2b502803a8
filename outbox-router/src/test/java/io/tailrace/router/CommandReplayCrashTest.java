package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests that dead commands are replayed exactly once when the router is killed before it commits the replay. */
@RealParts
class CommandReplayCrashTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final int DEAD_LETTERS = 400;

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path directory;

    @Test
    @Timeout(600)
    @Tag("long")
    void removesEachDeadLetterOnceAndDispatchesItsCommandOnce(Stack stack) {
        String deadLetterTopic = stack.namespace() + ".commands.dlq";
        String redeliveryTopic = stack.namespace() + ".commands.redelivery";
        ChildJvm router = startRouter(stack);
        try (RouterInputWriter raw = new RouterInputWriter(stack.bootstrapServers(), stack.namespace())) {
            await().atMost(TIMEOUT)
                    .until(() -> stack.topics()
                            .containsAll(
                                    List.of(deadLetterTopic, redeliveryTopic, stack.namespace() + ".raw.commands")));
            raw.inTransaction(
                    () -> IntStream.range(0, DEAD_LETTERS).forEach(i -> raw.replyDead("c" + i, "k" + i, 5, "1:" + i)));
            stack.reader().awaitCount(DEAD_LETTERS, TIMEOUT, deadLetterTopic);

            ChildJvm first = router;
            CompletableFuture<Void> operator = CompletableFuture.runAsync(() -> IntStream.range(0, DEAD_LETTERS)
                    .forEach(i -> raw.inTransaction(() -> raw.replay("c" + i, "k" + i, 6, "1:" + i))));
            suspendBeforeReplayCommit(stack, deadLetterTopic, first);
            first.kill();
            operator.join();
            router = startRouter(stack);

            List<ConsumerRecord<byte[], byte[]>> commands =
                    stack.reader().awaitCount(DEAD_LETTERS, TIMEOUT, redeliveryTopic);
            assertThat(commands)
                    .extracting(command -> TopicReader.header(command, "ce_id"))
                    .doesNotHaveDuplicates()
                    .hasSize(DEAD_LETTERS);
            List<ConsumerRecord<byte[], byte[]>> all =
                    stack.reader().awaitCount(2 * DEAD_LETTERS, TIMEOUT, deadLetterTopic);
            assertThat(all).as("one dead letter and one tombstone per command").hasSize(2 * DEAD_LETTERS);
            assertThat(all.stream()
                            .filter(record -> record.value() == null)
                            .map(record -> TopicReader.text(record.key())))
                    .doesNotHaveDuplicates()
                    .hasSize(DEAD_LETTERS);
            assertThat(stack.reader().uncommitted().read(deadLetterTopic).size())
                    .as("including the aborted tombstones")
                    .isGreaterThan(2 * DEAD_LETTERS);
        } finally {
            router.close();
        }
    }

    /** Suspends the router process at a moment when it has uncommitted tombstones on the broker. */
    private static void suspendBeforeReplayCommit(Stack stack, String deadLetterTopic, ChildJvm router) {
        try (Admin admin = stack.admin()) {
            await("a replay transaction is open")
                    .pollInterval(Duration.ofMillis(1))
                    .atMost(TIMEOUT)
                    .until(() -> {
                        router.pause();
                        if (endOffsetSum(admin, deadLetterTopic, IsolationLevel.READ_UNCOMMITTED)
                                > endOffsetSum(admin, deadLetterTopic, IsolationLevel.READ_COMMITTED)) {
                            return true;
                        }
                        router.resume();
                        return false;
                    });
        }
    }

    /** Returns the sum of the end offsets of all partitions. */
    private static long endOffsetSum(Admin admin, String topic, IsolationLevel isolation)
            throws ExecutionException, InterruptedException {
        Map<TopicPartition, OffsetSpec> latest = IntStream.range(0, TestRouters.PARTITIONS)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .collect(Collectors.toMap(Function.identity(), _ -> OffsetSpec.latest()));
        return admin.listOffsets(latest, new ListOffsetsOptions(isolation)).all().get().values().stream()
                .mapToLong(end -> end.offset())
                .sum();
    }

    private ChildJvm startRouter(Stack stack) {
        return ChildJvm.of(TestRouters.class)
                .arguments(
                        stack.namespace(),
                        stack.bootstrapServers(),
                        directory.resolve("state").toString())
                .start();
    }
}

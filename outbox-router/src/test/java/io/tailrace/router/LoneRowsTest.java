package io.tailrace.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.OffsetJournal;
import io.tailrace.router.topology.CommitPacer;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class LoneRowsTest {

    private static final int ROWS = 12;
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    /** Kafka Streams commits by its own clock within this time. */
    private static final Duration QUIET = CommitPacer.BACKLOG_INTERVAL.multipliedBy(4);

    @Test
    @Tag("long")
    void eachCostsOneTransaction(Stack stack, @TempDir Path state) {
        String destination = stack.createTopic("events.sales", 1);
        String journal = OffsetJournal.spec(
                        TestRouters.config(stack.namespace(), stack.bootstrapServers(), state, TestRouters.RETRY, true))
                .name();
        try (OutboxRouter router = TestRouters.router(stack.namespace(), stack.bootstrapServers(), state);
                RouterInputWriter engine = new RouterInputWriter(stack.bootstrapServers(), stack.namespace());
                Admin admin = stack.admin()) {
            router.start();
            await().atMost(TIMEOUT).until(() -> router.health().isReady());
            // The first row also waits for the check of its destination.
            deliver(stack, engine, destination, 1);
            long before = countTransactions(stack, admin, journal);
            for (int n = 1; n <= ROWS; n++) {
                deliver(stack, engine, destination, 1 + n);
            }

            assertThat(countTransactions(stack, admin, journal) - before).isEqualTo(ROWS);
        }
    }

    private static void deliver(Stack stack, RouterInputWriter engine, String destination, int number) {
        engine.inTransaction(() -> engine.event("row-" + number, "sales.order-placed", "k"));
        await().atMost(TIMEOUT)
                .during(QUIET)
                .until(() -> stack.reader().read(destination).size() == number);
    }

    /** Each transaction writes its offsets and then one marker to the journal. */
    private static long countTransactions(Stack stack, Admin admin, String journal) {
        TopicPartition partition = new TopicPartition(journal, 0);
        long end = AdminCalls.listOffsets(admin, List.of(partition), OffsetSpec.latest())
                .getOrDefault(partition, 0L);
        return end - stack.reader().read(journal).size();
    }
}

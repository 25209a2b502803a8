package io.tailrace.executor.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.kafka.offsets.OffsetMetadata;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the budget of a heap of 512 MiB. */
class QueueMemoryBudgetTest {

    private static final long TOTAL = 128 << 20;
    private static final int SMALL = 2_200;
    private static final int LARGE = 200_000;
    private static final int WITHOUT_SUBSCRIPTIONS = 24;
    private static final int WITH_20_SUBSCRIPTIONS = 21 * 24;
    private static final Flow FLOW = new Flow("ship", null);

    private final QueueMemoryBudget budget = new QueueMemoryBudget(TOTAL);

    /** Each reread waits for a fetch, so their number decides the rate of a quick key. */
    @ParameterizedTest
    @CsvSource({"2200, 10", "200000, 70"})
    void idlePartitionsDoNotAddRereadsToTheBacklogOfAKey(int size, int mostRereads) {
        int alone = rereads(assign(WITHOUT_SUBSCRIPTIONS).get(0), size);
        int beside = rereads(assign(WITH_20_SUBSCRIPTIONS).get(0), size);

        assertThat(beside).isLessThanOrEqualTo(alone * 10 / 9).isLessThanOrEqualTo(mostRereads);
    }

    @Test
    void slowKeyThatHasBorrowedDoesNotStallItsPartition() {
        List<Partition> partitions = assign(WITH_20_SUBSCRIPTIONS);
        Partition shared = partitions.get(0);
        assertThat(shared.fillKey("slow", SMALL)).isEqualTo(QueuedRows.MAX_ROWS_PER_KEY);

        partitions.get(1).fillWithKeys(LARGE);

        assertThat(shared.mayRead()).isTrue();
        assertThat(shared.offer("other", SMALL)).isTrue();
    }

    @Test
    void slowKeysLeaveRoomForAQuickKeyAndForReadingPastABacklog() {
        List<Partition> partitions = assign(WITH_20_SUBSCRIPTIONS);
        partitions.subList(0, 10).forEach(each -> each.fillKey("slow", LARGE));
        assertThat(partitions.get(10).fillKey("quick", SMALL)).isEqualTo(QueuedRows.MAX_ROWS_PER_KEY);

        partitions.subList(11, 40).forEach(each -> each.fillKey("slow", LARGE));
        partitions.get(40).fillWithKeys(LARGE);

        assertThat(partitions.get(40).bytes()).isGreaterThan(TOTAL * 4 / 10);
    }

    @Test
    void keyBorrowsBesideABacklogUntilTheCommonPartIsFull() {
        List<Partition> partitions = assign(WITH_20_SUBSCRIPTIONS);
        Partition backlog = partitions.get(0);
        backlog.offer("half", TOTAL / 2);
        assertThat(partitions.get(1).fillKey("early", SMALL)).isEqualTo(QueuedRows.MAX_ROWS_PER_KEY);

        backlog.fillWithKeys(LARGE);
        Partition late = partitions.get(2);
        late.fillKey("late", SMALL);
        assertThat(late.bytes()).isBetween(budget.guaranteedBytesPerKey(), budget.guaranteedBytesPerKey() + SMALL);

        budget.remove(backlog.assignment);
        assertThat(late.tracker.nextSeek()).isPresent();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, WITHOUT_SUBSCRIPTIONS, WITH_20_SUBSCRIPTIONS})
    void eachPartitionExceedsTheBudgetByOneReadAtMost(int count) {
        int size = 20_000;
        List<Partition> partitions = assign(count);
        partitions.forEach(each -> each.fillKey("slow", size));
        partitions.forEach(each -> each.fillWithKeys(size));

        assertThat(partitions.stream().mapToLong(Partition::bytes).sum()).isLessThan(TOTAL + (long) count * size);
    }

    @Test
    void finishedPackedAndRevokedRowsReturnWhatTheyHaveBorrowed() {
        List<Partition> partitions = assign(WITH_20_SUBSCRIPTIONS);
        long atRest = budget.maxBytesPerKey();
        Partition finished = partitions.get(0);
        Partition revoked = partitions.get(1);
        finished.fillKey(1L, LARGE);
        revoked.fillKey(1L, LARGE);
        assertThat(budget.maxBytesPerKey()).isLessThan(atRest);

        // This record's queue key is its offset.
        finished.tracker.replace(SimulatedWorkers.record(finished.assignment, 1, FLOW, false));
        finished.settleAll();
        budget.remove(revoked.assignment);

        assertThat(budget.maxBytesPerKey()).isEqualTo(atRest);
    }

    /** Runs 2,000 rows of one key, whose queue empties during each reread. */
    private static int rereads(Partition partition, int size) {
        int rows = 2_000;
        int rereads = 0;
        while (partition.tracker.commitOffset() < rows) {
            while (partition.next < rows) {
                partition.offer("hot", size);
            }
            partition.settleAll();
            partition.next = partition.tracker.nextSeek().orElse(rows);
            rereads += partition.next < rows ? 1 : 0;
        }
        return rereads;
    }

    private List<Partition> assign(int count) {
        return IntStream.range(0, count).mapToObj(Partition::new).toList();
    }

    /** A partition whose polls return one row each. */
    private final class Partition {
        final OffsetTracker tracker = new OffsetTracker(OffsetMetadata.offsetOnly(0), budget);
        final PartitionAssignment assignment;
        final Deque<Long> queued = new ArrayDeque<>();
        long next;

        Partition(int number) {
            assignment = new PartitionAssignment(new TopicPartition("t", number), tracker);
            budget.update(assignment);
        }

        boolean mayRead() {
            return budget.update(assignment);
        }

        boolean offer(Object key, long size) {
            long offset = next++;
            boolean isQueued = tracker.offer(offset, key, FLOW, size) && queued.add(offset);
            budget.update(assignment);
            return isQueued;
        }

        /** Returns how many rows the key has queued before one was deferred, or the partition was paused. */
        int fillKey(Object key, long size) {
            int rows = 0;
            while (mayRead() && offer(key, size)) {
                rows++;
            }
            return rows;
        }

        /** Queues rows without a key until the partition is paused. */
        void fillWithKeys(long size) {
            while (mayRead()) {
                offer(next, size);
            }
        }

        void settleAll() {
            queued.forEach(tracker::settle);
            queued.clear();
            budget.update(assignment);
        }

        long bytes() {
            return tracker.usage().bytes();
        }
    }
}

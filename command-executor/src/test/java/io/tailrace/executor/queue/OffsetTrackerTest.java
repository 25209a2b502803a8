package io.tailrace.executor.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.kafka.offsets.OffsetMetadata;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class OffsetTrackerTest {

    private static final Flow FLOW = new Flow("ship", null);

    private final Queue<Long> queued = new ArrayDeque<>();

    @Test
    void commitsOffsetOfFirstUnsettledRecord() {
        OffsetTracker tracker = from(3);
        assertThat(tracker.commitMetadata()).isEqualTo(new OffsetMetadata(true, 3, 3, List.of()));
        assertThat(tracker.offer(3, "a", FLOW, 1)).isTrue();
        assertThat(tracker.offer(7, "b", FLOW, 1)).isTrue(); // markers of transactions have offsets too
        tracker.settle(7);
        assertThat(tracker.commitMetadata()).isEqualTo(new OffsetMetadata(true, 3, 8, List.of(3L)));
        tracker.settle(3);
        tracker.settle(3);
        assertThat(tracker.commitMetadata()).isEqualTo(new OffsetMetadata(true, 8, 8, List.of()));
        assertThat(tracker.unsettledCount()).isZero();
    }

    @Test
    void defersSlowKeyWhileOtherKeysContinue() {
        OffsetTracker tracker = from(0);
        for (int offset = 0; offset < 1000; offset++) {
            boolean slow = offset % 2 == 0;
            assertThat(tracker.offer(offset, slow ? "slow" : (Object) offset, FLOW, 1))
                    .isEqualTo(!slow || offset < 2 * QueuedRows.MAX_ROWS_PER_KEY);
            if (!slow) {
                tracker.settle(offset);
            }
            assertThat(tracker.nextSeek()).isEmpty();
        }
        assertThat(tracker.unsettledCount()).isEqualTo(QueuedRows.MAX_ROWS_PER_KEY);
        // The slow key needs only one entry in the offset metadata.
        assertThat(tracker.commitMetadata()).isEqualTo(new OffsetMetadata(true, 0, 1000, List.of(0L)));
        for (int offset = 0;
                offset < 2 * (QueuedRows.MAX_ROWS_PER_KEY - DeferredRows.KEY_REFILL_THRESHOLD);
                offset += 2) {
            assertThat(tracker.nextSeek()).isEmpty();
            tracker.settle(offset);
        }
        long from = 2 * QueuedRows.MAX_ROWS_PER_KEY;
        assertThat(tracker.nextSeek()).hasValue(from);
        assertThat(tracker.offer(from, "slow", FLOW, 1)).isTrue();
        assertThat(tracker.offer(from + 1, from + 1, FLOW, 1)).isFalse();
    }

    /** Large rows exhaust the heap long before the row limit is reached. */
    @Test
    void limitsBytesPerKey() {
        OffsetTracker tracker = new OffsetTracker(OffsetMetadata.offsetOnly(0), new QueueMemoryBudget(100));
        assertThat(tracker.offer(0, "large", FLOW, 1_000))
                .as("a key's first row is always accepted")
                .isTrue();
        assertThat(tracker.usage().bytes()).isEqualTo(1_000);
        tracker.settle(0);
        int queued = 0;
        for (int offset = 1; offset <= 20; offset++) {
            queued += tracker.offer(offset, "slow", FLOW, 5) ? 1 : 0;
        }
        assertThat(queued).isEqualTo(4);
        assertThat(tracker.usage().bytes()).isEqualTo(20);
        assertThat(tracker.offer(21, "other", FLOW, 5)).isTrue();
        tracker.settle(1);
        assertThat(tracker.nextSeek()).isEmpty();
        tracker.settle(2);
        assertThat(tracker.nextSeek()).as("half of the key's budget is free").hasValue(5);
    }

    @Test
    void backlogTakesCommonBudgetButNotReserveOfOthers() {
        QueueMemoryBudget budget = new QueueMemoryBudget(1600);
        PartitionAssignment busy = new PartitionAssignment(new TopicPartition("t", 0), from(0));
        PartitionAssignment other = new PartitionAssignment(new TopicPartition("t", 1), from(0));
        other.offsetTracker().offer(0, 0, FLOW, 100);
        busy.offsetTracker().offer(0, 0, FLOW, 1099);
        assertThat(List.of(budget.update(other), budget.update(busy))).containsOnly(true);
        assertThat(budget.guaranteedBytesPerKey()).isEqualTo(160);

        busy.offsetTracker().offer(1, 1, FLOW, 1);
        assertThat(budget.update(busy)).isFalse();
        assertThat(budget.update(other)).isTrue();
        other.offsetTracker().offer(1, 1, FLOW, 200);
        assertThat(budget.update(other)).isFalse();

        budget.remove(busy);
        assertThat(budget.update(other)).isTrue();
    }

    @Test
    void rereadEndsAtLastDeferredRow() {
        OffsetTracker tracker = from(0);
        int last = QueuedRows.MAX_ROWS_PER_KEY;
        for (int offset = 0; offset < 1000; offset++) {
            tracker.offer(offset, offset <= last ? "hot" : (Object) offset, FLOW, 1);
        }
        LongStream.range(0, last).forEach(tracker::settle);

        assertThat(tracker.nextSeek()).hasValue(last);
        assertThat(tracker.offer(last, "hot", FLOW, 1)).isTrue();
        assertThat(tracker.nextSeek()).hasValue(1000);
        assertThat(tracker.offer(1000, "hot", FLOW, 1)).isTrue();
    }

    /** Both keys have deferred rows, but only the hot key has room. */
    @Test
    void rereadOfHotKeyDoesNotRewindToSlowKey() {
        int slow = 300;
        int others = 20_000;
        int hot = 2_000;
        OffsetTracker tracker = from(0);
        long next = 0;
        long reads = 0;
        long end = (long) slow + others + hot;
        while (tracker.commitOffset() < end && (next < end || tracker.unsettledCount() > QueuedRows.MAX_ROWS_PER_KEY)) {
            for (int i = 0; i < 100 && next < end; i++, next++, reads++) {
                Object key = next < slow ? "slow" : next < slow + others ? (Object) next : "hot";
                if (tracker.offer(next, key, FLOW, 1) && !key.equals("slow")) {
                    queued.add(next);
                }
            }
            // Settle the oldest queued rows before the next poll.
            for (int i = 0; i < 60 && !queued.isEmpty(); i++) {
                tracker.settle(queued.remove());
            }
            OptionalLong seek = tracker.nextSeek();
            next = seek.isPresent() ? seek.getAsLong() : next;
        }
        assertThat(queued).isEmpty();
        assertThat(tracker.unsettledCount()).as("queued rows of the slow key").isEqualTo(QueuedRows.MAX_ROWS_PER_KEY);
        assertThat(reads).isLessThan(2L * (slow + others + hot));
    }

    /** Only the listed record tells the next owner which key is unfinished. */
    @Test
    void listedRecordThatIsMissingOrSkippedLeavesAllLaterRowsUnfinished() {
        List<Consumer<OffsetTracker>> waysPastIt =
                List.of(_ -> {}, rejected -> rejected.skip(12), polledPast -> polledPast.advanceTo(14));
        assertThat(waysPastIt).allSatisfy(wayPastIt -> {
            OffsetTracker tracker = new OffsetTracker(
                    new OffsetMetadata(false, 10, 20, List.of(10L, 12L)), new QueueMemoryBudget(Long.MAX_VALUE));
            assertThat(tracker.offer(10, "a", FLOW, 1)).isTrue();
            assertThat(tracker.offer(11, "finished", FLOW, 1)).isFalse();
            wayPastIt.accept(tracker);
            assertThat(tracker.nextSeek()).isEmpty();
            assertThat(tracker.offer(15, "b", FLOW, 1)).isTrue();
            assertThat(tracker.offer(16, "a", FLOW, 1)).isTrue();
            assertThat(tracker.commitMetadata()).isEqualTo(new OffsetMetadata(true, 10, 17, List.of(10L, 15L)));
        });
    }

    /** Checks random sequences of reads, commits and owner changes. */
    @Property(tries = 60)
    void skipsNoRowAndKeepsKeyOrder(@ForAll long seed) {
        new Simulation(new Random(seed)).run();
    }

    private static OffsetTracker from(long offset) {
        return new OffsetTracker(OffsetMetadata.offsetOnly(offset), new QueueMemoryBudget(Long.MAX_VALUE));
    }

    /** Simulates a partition, its consumer and workers, with crashes and clean handovers. */
    private static final class Simulation {
        private final Random random;
        private final TreeMap<Long, Object> topic = new TreeMap<>();
        private final Map<Object, Long> settledUpTo = new HashMap<>();
        private final TreeMap<Long, Integer> runs = new TreeMap<>();
        private final TreeMap<Long, Object> queued = new TreeMap<>();
        private OffsetTracker tracker = from(0);
        private OffsetMetadata committed = OffsetMetadata.offsetOnly(0);
        private long next;

        /** Offsets that the previous owner settled before a clean handover; empty after a crash. */
        private Set<Long> known = new HashSet<>();

        private Set<Long> settled = new HashSet<>();
        private int reprocessed;

        private Simulation(Random random) {
            this.random = random;
            long offset = 0;
            for (int i = 0; i < 1500; i++) {
                offset += 1 + random.nextInt(3);
                int key = random.nextInt(8);
                topic.put(offset, key == 0 ? (Object) offset : key < 6 ? "hot" : "key" + key);
            }
        }

        private void run() {
            int ownerChanges = 3;
            for (int step = 0; step < 1_000_000 && !isFinished(); step++) {
                read(random.nextInt(60));
                settle(random.nextInt(40));
                if (random.nextInt(20) == 0) {
                    commit();
                }
                if (ownerChanges > 0 && random.nextInt(60) == 0) {
                    ownerChanges--;
                    changeOwner();
                }
            }
            assertThat(runs).hasSameSizeAs(topic);
            // After a clean handover, at most one row per key is processed again.
            assertThat(reprocessed).isLessThanOrEqualTo(3);
            commit();
            assertThat(committed.offset()).isEqualTo(topic.lastKey() + 1);
        }

        private boolean isFinished() {
            return runs.size() == topic.size()
                    && queued.isEmpty()
                    && next > topic.lastKey()
                    && tracker.nextSeek().isEmpty();
        }

        private void read(int limit) {
            for (Map.Entry<Long, Object> row : new ArrayList<>(
                            topic.tailMap(next).entrySet())
                    .stream().limit(limit).toList()) {
                next = row.getKey() + 1;
                if (tracker.offer(row.getKey(), row.getValue(), FLOW, 1)) {
                    assertThat(queued.put(row.getKey(), row.getValue())).isNull();
                }
            }
            OptionalLong seek = tracker.nextSeek();
            if (seek.isPresent()) {
                next = seek.getAsLong();
            }
        }

        private void settle(int limit) {
            for (int i = 0; i < limit && !queued.isEmpty(); i++) {
                List<Object> keys = queued.values().stream().distinct().toList();
                Object key = keys.get(random.nextInt(keys.size()));
                long row = queued.entrySet().stream()
                        .filter(each -> each.getValue().equals(key))
                        .findFirst()
                        .orElseThrow()
                        .getKey();
                queued.remove(row);
                int before = runs.getOrDefault(row, 0);
                runs.put(row, before + 1);
                reprocessed += known.contains(row) ? 1 : 0;
                settled.add(row);
                if (before == 0) {
                    long last = settledUpTo.getOrDefault(key, -1L);
                    assertThat(row).isGreaterThan(last);
                    // No row of the key was skipped in between.
                    assertThat(topic.subMap(last + 1, row).values()).doesNotContain(key);
                    settledUpTo.put(key, row);
                }
                tracker.settle(row);
            }
        }

        private void commit() {
            OffsetMetadata now = tracker.commitMetadata();
            assertThat(now.offset()).isGreaterThanOrEqualTo(committed.offset());
            // The small limit sometimes truncates the metadata.
            committed = OffsetMetadata.parse(
                    now.offset(), now.encode(random.nextBoolean() ? OffsetMetadata.MAX_CHARS : 40));
        }

        private void changeOwner() {
            known = new HashSet<>();
            if (random.nextBoolean()) {
                OffsetMetadata now = tracker.commitMetadata();
                committed = OffsetMetadata.parse(now.offset(), now.encode(OffsetMetadata.MAX_CHARS));
                known = settled;
            }
            settled = new HashSet<>();
            reprocessed = 0;
            queued.clear();
            tracker = new OffsetTracker(committed, new QueueMemoryBudget(Long.MAX_VALUE));
            next = committed.offset();
        }
    }

    @Test
    void oldestUnsettledRecordHasTimeOfItsPoll() {
        PartitionAssignment assignment = new PartitionAssignment(new TopicPartition("t", 0), from(0));
        assertThat(assignment.oldestUnsettledNanos()).isEmpty();
        long start = System.nanoTime();
        poll(assignment, 0, 1);
        long between = System.nanoTime();
        poll(assignment, 2, 3);

        assignment.offsetTracker().settle(0);
        assertThat(assignment.oldestUnsettledNanos().orElseThrow()).isBetween(start, between);
        assignment.offsetTracker().settle(2);
        assertThat(assignment.oldestUnsettledNanos().orElseThrow()).isBetween(start, between);
        assignment.offsetTracker().settle(1);
        assertThat(assignment.oldestUnsettledNanos().orElseThrow()).isGreaterThanOrEqualTo(between);
        assignment.offsetTracker().settle(3);
        assertThat(assignment.oldestUnsettledNanos()).isEmpty();
    }

    @Test
    void pollTimesStayBoundedBehindUnsettledRecord() {
        PartitionAssignment assignment = new PartitionAssignment(new TopicPartition("t", 0), from(0));
        for (long offset = 0; offset < 10_000; offset++) {
            poll(assignment, offset);
        }
        assertThat(assignment.batchCount()).isLessThan(100);
    }

    private static void poll(PartitionAssignment assignment, long... offsets) {
        assignment.recordPoll(offsets[0]);
        for (long offset : offsets) {
            assignment.offsetTracker().offer(offset, offset, FLOW, 1);
        }
    }
}

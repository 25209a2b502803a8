package io.tailrace.executor.intake;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.CommitNote;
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
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class WatermarkTest {

    private final Queue<Long> queued = new ArrayDeque<>();

    @Test
    void commitsOffsetOfFirstUnsettledRecord() {
        Watermark watermark = from(3);
        assertThat(watermark.note()).isEqualTo(new CommitNote(true, 3, 3, List.of()));
        assertThat(watermark.offer(3, "a", 1)).isTrue();
        assertThat(watermark.offer(7, "b", 1)).isTrue(); // markers of transactions have offsets too
        watermark.settled(7);
        assertThat(watermark.note()).isEqualTo(new CommitNote(true, 3, 8, List.of(3L)));
        watermark.settled(3);
        watermark.settled(3);
        assertThat(watermark.note()).isEqualTo(new CommitNote(true, 8, 8, List.of()));
        assertThat(watermark.open()).isZero();
    }

    @Test
    void defersSlowKeyWhileOtherKeysContinue() {
        Watermark watermark = from(0);
        for (int offset = 0; offset < 1000; offset++) {
            boolean slow = offset % 2 == 0;
            assertThat(watermark.offer(offset, slow ? "slow" : (Object) offset, 1))
                    .isEqualTo(!slow || offset < 2 * Watermark.KEY_FULL);
            if (!slow) {
                watermark.settled(offset);
            }
            assertThat(watermark.turn()).isEmpty();
        }
        assertThat(watermark.open()).isEqualTo(Watermark.KEY_FULL);
        // The slow key needs only one entry in the offset metadata.
        assertThat(watermark.note()).isEqualTo(new CommitNote(true, 0, 1000, List.of(0L)));
        for (int offset = 0; offset < 2 * (Watermark.KEY_FULL - Watermark.KEY_ROOM); offset += 2) {
            assertThat(watermark.turn()).isEmpty();
            watermark.settled(offset);
        }
        long from = 2 * Watermark.KEY_FULL;
        assertThat(watermark.turn()).hasValue(from);
        assertThat(watermark.offer(from, "slow", 1)).isTrue();
        assertThat(watermark.offer(from + 1, from + 1, 1)).isFalse();
    }

    /** Large rows exhaust the heap long before the row limit is reached. */
    @Test
    void limitsBytesPerPartitionAndPerKey() {
        long most = 100;
        Watermark watermark = new Watermark(CommitNote.none(0), () -> most);
        assertThat(watermark.offer(0, "large", 1_000))
                .as("a key's first row is always accepted")
                .isTrue();
        assertThat(watermark.isFull()).isTrue();
        assertThat(watermark.hasRoom()).isFalse();
        watermark.settled(0);
        assertThat(watermark.hasRoom()).isTrue();
        int queued = 0;
        for (int offset = 1; offset <= 20; offset++) {
            queued += watermark.offer(offset, "slow", 5) ? 1 : 0;
        }
        assertThat(queued).isEqualTo(4);
        assertThat(watermark.isFull()).isFalse();
        assertThat(watermark.offer(21, "other", 5)).isTrue();
        watermark.settled(1);
        assertThat(watermark.turn()).isEmpty();
        watermark.settled(2);
        assertThat(watermark.turn()).as("half of the key's budget is free").hasValue(5);
    }

    @Test
    void dividesHeapBudgetEquallyAmongPartitions() {
        HeapShare share = new HeapShare(1200);
        assertThat(share.each()).isEqualTo(1200);
        share.add(12);
        assertThat(share.each()).isEqualTo(100);
        share.add(-10);
        assertThat(share.each()).isEqualTo(600);
    }

    /** Both keys have deferred rows, but only the hot key has room. */
    @Test
    void rereadOfHotKeyDoesNotRewindToSlowKey() {
        int slow = 300;
        int others = 20_000;
        int hot = 2_000;
        Watermark watermark = from(0);
        long next = 0;
        long reads = 0;
        long end = slow + others + hot;
        while (watermark.position() < end && (next < end || watermark.open() > Watermark.KEY_FULL)) {
            for (int i = 0; i < 100 && next < end; i++, next++, reads++) {
                Object key = next < slow ? "slow" : next < slow + others ? (Object) next : "hot";
                if (watermark.offer(next, key, 1) && !key.equals("slow")) {
                    queued.add(next);
                }
            }
            // Settle the oldest queued rows before the next poll.
            for (int i = 0; i < 60 && !queued.isEmpty(); i++) {
                watermark.settled(queued.remove());
            }
            OptionalLong turn = watermark.turn();
            next = turn.isPresent() ? turn.getAsLong() : next;
        }
        assertThat(queued).isEmpty();
        assertThat(watermark.open()).as("queued rows of the slow key").isEqualTo(Watermark.KEY_FULL);
        assertThat(reads).isLessThan(2L * (slow + others + hot));
    }

    /** Checks random sequences of reads, commits and owner changes. */
    @Property(tries = 60)
    void nothingIsPassedOverAndKeysKeepTheirOrder(@ForAll long seed) {
        new Trial(new Random(seed)).run();
    }

    private static Watermark from(long offset) {
        return new Watermark(CommitNote.none(offset), () -> Long.MAX_VALUE);
    }

    /** Simulates a partition, its consumer and workers, with crashes and clean handovers. */
    private static final class Trial {
        private final Random random;
        private final TreeMap<Long, Object> topic = new TreeMap<>();
        private final Map<Object, Long> settledUpTo = new HashMap<>();
        private final TreeMap<Long, Integer> runs = new TreeMap<>();
        private final TreeMap<Long, Object> queued = new TreeMap<>();
        private Watermark watermark = from(0);
        private CommitNote stands = CommitNote.none(0);
        private long next;

        /** Offsets that the previous owner settled before a clean handover; empty after a crash. */
        private Set<Long> known = new HashSet<>();

        private Set<Long> settled = new HashSet<>();
        private int again;

        private Trial(Random random) {
            this.random = random;
            long offset = 0;
            for (int i = 0; i < 1500; i++) {
                offset += 1 + random.nextInt(3);
                int key = random.nextInt(8);
                topic.put(offset, key == 0 ? (Object) offset : key < 6 ? "hot" : "key" + key);
            }
        }

        private void run() {
            int deaths = 3;
            for (int step = 0; step < 1_000_000 && !isOver(); step++) {
                read(random.nextInt(60));
                settle(random.nextInt(40));
                if (random.nextInt(20) == 0) {
                    commit();
                }
                if (deaths > 0 && random.nextInt(60) == 0) {
                    deaths--;
                    die();
                }
            }
            assertThat(runs).hasSameSizeAs(topic);
            // After a clean handover, at most one row per key is processed again.
            assertThat(again).isLessThanOrEqualTo(3);
            commit();
            assertThat(stands.offset()).isEqualTo(topic.lastKey() + 1);
        }

        private boolean isOver() {
            return runs.size() == topic.size()
                    && queued.isEmpty()
                    && next > topic.lastKey()
                    && watermark.turn().isEmpty();
        }

        private void read(int most) {
            for (Map.Entry<Long, Object> row : new ArrayList<>(
                            topic.tailMap(next).entrySet())
                    .stream().limit(most).toList()) {
                next = row.getKey() + 1;
                if (watermark.offer(row.getKey(), row.getValue(), 1)) {
                    assertThat(queued.put(row.getKey(), row.getValue())).isNull();
                }
            }
            OptionalLong turn = watermark.turn();
            if (turn.isPresent()) {
                next = turn.getAsLong();
            }
        }

        private void settle(int most) {
            for (int i = 0; i < most && !queued.isEmpty(); i++) {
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
                again += known.contains(row) ? 1 : 0;
                settled.add(row);
                if (before == 0) {
                    long last = settledUpTo.getOrDefault(key, -1L);
                    assertThat(row).isGreaterThan(last);
                    // No row of the key was skipped in between.
                    assertThat(topic.subMap(last + 1, row).values()).doesNotContain(key);
                    settledUpTo.put(key, row);
                }
                watermark.settled(row);
            }
        }

        private void commit() {
            CommitNote now = watermark.note();
            assertThat(now.offset()).isGreaterThanOrEqualTo(stands.offset());
            // The small limit sometimes truncates the metadata.
            stands = CommitNote.parse(now.offset(), now.text(random.nextBoolean() ? CommitNote.MOST_CHARS : 40));
        }

        private void die() {
            known = new HashSet<>();
            if (random.nextBoolean()) {
                CommitNote now = watermark.note();
                stands = CommitNote.parse(now.offset(), now.text(CommitNote.MOST_CHARS));
                known = settled;
            }
            settled = new HashSet<>();
            again = 0;
            queued.clear();
            watermark = new Watermark(stands, () -> Long.MAX_VALUE);
            next = stands.offset();
        }
    }

    @Test
    void oldestUnsettledRecordHasTimeOfItsPoll() {
        Assignment assignment = new Assignment(new TopicPartition("t", 0), from(0));
        assertThat(assignment.oldestOpen()).isEmpty();
        long start = System.nanoTime();
        begun(assignment, 0, 1);
        long between = System.nanoTime();
        begun(assignment, 2, 3);

        assignment.watermark().settled(0);
        assertThat(assignment.oldestOpen().orElseThrow()).isBetween(start, between);
        assignment.watermark().settled(2);
        assertThat(assignment.oldestOpen().orElseThrow()).isBetween(start, between);
        assignment.watermark().settled(1);
        assertThat(assignment.oldestOpen().orElseThrow()).isGreaterThanOrEqualTo(between);
        assignment.watermark().settled(3);
        assertThat(assignment.oldestOpen()).isEmpty();
    }

    @Test
    void pollTimesStayBoundedBehindUnsettledRecord() {
        Assignment assignment = new Assignment(new TopicPartition("t", 0), from(0));
        for (long offset = 0; offset < 10_000; offset++) {
            begun(assignment, offset);
        }
        assertThat(assignment.batches()).isLessThan(100);
    }

    private static void begun(Assignment assignment, long... offsets) {
        assignment.read(offsets[0]);
        for (long offset : offsets) {
            assignment.watermark().offer(offset, offset, 1);
        }
    }
}

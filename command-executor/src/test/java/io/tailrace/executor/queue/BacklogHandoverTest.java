package io.tailrace.executor.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.kafka.offsets.OffsetMetadata;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

/** Tests the handover of a partition with more unfinished keys than the offset metadata can list. */
class BacklogHandoverTest {

    private static final Flow LARGE = new Flow("ship", "large");
    private static final List<Flow> OTHERS =
            List.of(new Flow("ship", "small"), new Flow("bill", "large"), new Flow("mail", null));

    private record Row(int offset, Object key, Flow flow) {}

    @Test
    void nextOwnerSkipsWhatOtherFlowsFinishedBehindBacklog() {
        List<Row> topic = IntStream.range(0, 20_000)
                .mapToObj(offset -> new Row(offset, offset, offset < 10_000 ? LARGE : OTHERS.get(offset % 3)))
                .toList();
        OffsetTracker first = tracker(OffsetMetadata.offsetOnly(0));
        topic.forEach(row -> offer(first, row));
        IntStream.range(10_000, 19_999).forEach(first::settle);

        // The second owner ends before it has read anything.
        OffsetTracker third = handOver(handOver(first, OffsetMetadata.MAX_CHARS), OffsetMetadata.MAX_CHARS);

        assertThat(topic.stream()
                        .filter(row -> offer(third, row))
                        .map(Row::offset)
                        .filter(offset -> offset >= 9_999))
                .containsExactly(9_999, 19_999);
        assertThat(third.unsettledCount()).isEqualTo(10_001);
    }

    /** Keys mix flows, and two of them are hot enough to be deferred. */
    @Property(tries = 60)
    void skipsNoRowAndKeepsKeyOrder(@ForAll long seed) {
        Random random = new Random(seed);
        List<Row> topic = IntStream.range(0, 3000)
                .mapToObj(offset -> randomRow(random, offset))
                .toList();
        Map<Object, Deque<Row>> unfinished = new HashMap<>();
        topic.forEach(row ->
                unfinished.computeIfAbsent(row.key(), _ -> new ArrayDeque<>()).add(row));
        Map<Object, Deque<Row>> queued = new LinkedHashMap<>();
        OffsetTracker tracker = tracker(OffsetMetadata.offsetOnly(0));
        int next = 0;
        for (int step = 0; step < 5000 && tracker.commitOffset() < topic.size(); step++) {
            for (int end = Math.min(topic.size(), next + random.nextInt(400)); next < end; next++) {
                if (offer(tracker, topic.get(next))) {
                    queued.computeIfAbsent(topic.get(next).key(), _ -> new ArrayDeque<>())
                            .add(topic.get(next));
                }
            }
            next = (int) tracker.nextSeek().orElse(next);
            for (Deque<Row> key : queued.values()) {
                while (!key.isEmpty()
                        && random.nextInt(100) < (key.getFirst().flow().equals(LARGE) ? 3 : 95)) {
                    Row row = key.removeFirst();
                    Deque<Row> owed = Objects.requireNonNull(unfinished.get(row.key()));
                    assertThat(owed.isEmpty() || row.offset() <= owed.getFirst().offset())
                            .isTrue();
                    owed.remove(row);
                    tracker.settle(row.offset());
                }
            }
            OffsetTracker successor = handOver(tracker, 4 + random.nextInt(150));
            if (step < 100 && random.nextInt(15) == 0) {
                tracker = successor;
                queued.clear();
                next = (int) tracker.commitOffset();
            }
        }
        assertThat(unfinished.values()).allMatch(Deque::isEmpty);
    }

    private static Row randomRow(Random random, int offset) {
        Flow other = OTHERS.get(random.nextInt(OTHERS.size()));
        return switch (random.nextInt(4)) {
            case 0 ->
                new Row(offset, "hot" + random.nextInt(2), offset < 20 ? LARGE : new Flow("hot" + offset / 200, null));
            case 1 -> new Row(offset, offset, LARGE);
            case 2 -> new Row(offset, offset, other);
            default -> new Row(offset, "key" + random.nextInt(300), random.nextInt(200) == 0 ? LARGE : other);
        };
    }

    private static boolean offer(OffsetTracker tracker, Row row) {
        return tracker.offer(row.offset(), row.key(), row.flow(), 1);
    }

    private static OffsetTracker handOver(OffsetTracker owner, int maxChars) {
        OffsetMetadata progress = owner.commitMetadata();
        String text = progress.encode(maxChars);
        assertThat(text.length()).isLessThanOrEqualTo(maxChars);
        return tracker(OffsetMetadata.parse(progress.offset(), text));
    }

    private static OffsetTracker tracker(OffsetMetadata committed) {
        return new OffsetTracker(committed, new QueueMemoryBudget(Long.MAX_VALUE));
    }
}

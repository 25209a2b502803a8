package io.tailrace.router.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.testkit.MutableClock;
import io.tailrace.testkit.TestSeed;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DeadLetterHashTableTest {

    @Test
    void behavesLikeHashMap() {
        long seed = TestSeed.get();
        Random random = new Random(seed);
        DeadLetterHashTable table = new DeadLetterHashTable();
        Map<Long, Long> map = new HashMap<>();
        int differences = 0;
        for (int i = 0; i < 100_000; i++) {
            // Few distinct low bits, so that slots collide and probe sequences wrap around.
            long id = random.nextInt(500) * 0x1_0000_0001L * 31 + random.nextInt(20);
            // Grows for a while, then shrinks.
            boolean add = random.nextInt(100) < (i / 25_000 % 2 == 0 ? 70 : 30);
            if (add && !map.containsKey(id)) {
                int reason = random.nextInt(12);
                long second = 3_000_000_000L + random.nextInt(1_000);
                table.put(id, reason, second);
                map.put(id, (second << 7) + reason);
            } else if (!add) {
                Long expected = map.remove(id);
                differences += table.remove(id) == (expected == null ? DeadLetterHashTable.NONE : expected) ? 0 : 1;
            }
            differences += table.size() == map.size() ? 0 : 1;
        }
        assertThat(differences).as("seed %d", seed).isZero();
    }

    /** Every router counts all dead letters, in the heap that it also needs for routing. */
    @Test
    void halfMillionDeadLettersUseUnder32Megabytes() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        MutableClock clock = MutableClock.at(Instant.parse("2026-01-01T00:00:00Z"));
        DeadLetterMetrics metrics = new DeadLetterMetrics(registry, clock, "events");
        long before = usedHeap();
        for (int i = 0; i < 500_000; i++) {
            metrics.onDeadLetter(Bytes.utf8("01890a5d-ac96-774b-bcce-" + i), Reason.REJECTED, clock.millis() + i);
        }
        metrics.markCaughtUp();
        assertThat(usedHeap() - before).isLessThan(32L << 20);

        clock.advance(Duration.ofHours(1));
        metrics.onTombstone(Bytes.utf8("01890a5d-ac96-774b-bcce-0"));
        metrics.onDeadLetter(Bytes.utf8("01890a5d-ac96-774b-bcce-1"), Reason.NO_ROUTE, clock.millis());
        assertThat(count(registry, Reason.REJECTED)).isEqualTo(499_998);
        assertThat(count(registry, Reason.NO_ROUTE)).isEqualTo(1);
        assertThat(registry.get("tailrace.oldest.dead.letter.age").gauge().value())
                .isBetween(3_599.0, 3_600.0);
    }

    private static double count(SimpleMeterRegistry registry, Reason reason) {
        return registry.get("tailrace.dead.letters")
                .tag("reason", reason.text())
                .gauge()
                .value();
    }

    private static long usedHeap() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}

package io.tailrace.router.lane;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Bytes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class KeyFilterTest {

    private static final List<Bytes> KEYS = keysWithCollisions();

    /** The smaller tables overflow. */
    @Property(tries = 200)
    void neverMissesAKey(@ForAll long seed) {
        Random random = new Random(seed);
        KeyFilter filter = new KeyFilter(4 << random.nextInt(6));
        List<Bytes> present = new ArrayList<>();
        int candidates = 2 + random.nextInt(KEYS.size() - 1);
        for (int step = 0; step < 300; step++) {
            Bytes key = KEYS.get(random.nextInt(candidates));
            if (random.nextInt(4) > 0 && present.remove(key)) {
                filter.remove(key);
            } else {
                present.add(key);
                filter.add(key);
            }
            assertThat(present).allMatch(filter::mayContain);
            assertThat(filter.isEmpty()).isEqualTo(present.isEmpty());
        }
        present.forEach(filter::remove);
        assertThat(KEYS).noneMatch(filter::mayContain);
    }

    @Test
    void rarelyReportsAnAbsentKey() {
        KeyFilter filter = new KeyFilter();
        IntStream.range(0, 500_000).forEach(i -> filter.add(Bytes.utf8("order-" + i)));
        assertThat(IntStream.range(500_000, 600_000).filter(i -> filter.mayContain(Bytes.utf8("order-" + i))))
                .hasSizeLessThan(100);
    }

    @Test
    void reportsEveryKeyOnlyWhileSomeDoNotFit() {
        KeyFilter filter = new KeyFilter(16);
        Bytes absent = Bytes.utf8("absent");
        // Two pairs share their slots, and a key takes one however often it is added.
        KEYS.subList(0, 14).forEach(filter::add);
        IntStream.range(0, 100).forEach(_ -> filter.add(KEYS.get(5)));
        assertThat(filter.mayContain(absent)).isFalse();
        filter.add(KEYS.get(14));
        assertThat(filter.mayContain(absent)).isTrue();
        filter.remove(KEYS.get(14));
        assertThat(filter.mayContain(absent)).isFalse();
    }

    /** Starts with pairs of keys that have the same checksum. */
    private static List<Bytes> keysWithCollisions() {
        List<Bytes> keys = new ArrayList<>();
        Map<Long, Bytes> byChecksum = new HashMap<>();
        Random random = new Random(1);
        while (keys.size() < 4) {
            byte[] key = new byte[12];
            random.nextBytes(key);
            CRC32C checksum = new CRC32C();
            checksum.update(key);
            Bytes other = byChecksum.put(checksum.getValue(), Bytes.of(key));
            if (other != null) {
                keys.addAll(List.of(other, Bytes.of(key)));
            }
        }
        IntStream.range(0, 90).forEach(i -> keys.add(Bytes.utf8("order-" + i)));
        return keys;
    }
}

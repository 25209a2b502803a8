package io.tailrace.contract.name;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BoundedCacheTest {

    private final List<Integer> loaded = new ArrayList<>();

    @Test
    void cachesValuesAndClearsWhenFull() {
        BoundedCache<Integer, String> cache = new BoundedCache<>(3);
        for (int key : List.of(1, 2, 1, 3, 2, 1)) {
            assertThat(cache.get(key, this::load)).isEqualTo("answer " + key);
        }
        assertThat(loaded).containsExactly(1, 2, 3);

        cache.get(4, this::load);
        cache.get(4, this::load);
        cache.get(1, this::load);
        assertThat(loaded).as("the fourth key clears the cache").containsExactly(1, 2, 3, 4, 1);
    }

    private String load(int key) {
        loaded.add(key);
        return "answer " + key;
    }
}

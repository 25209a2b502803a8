package io.tailrace.router.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.router.lane.KeyFilter;
import io.tailrace.router.lane.MemoryStore;
import io.tailrace.router.lane.WorkBudget;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class DueKeysTest {

    private static final String SOURCE = "shop";
    private static final int KEYS = 8;
    private static final long STEP = Duration.ofMinutes(20).toMillis();

    private record Stored(String key, long at) {}

    /** Commands are added, moved, cancelled and fired, while the count is partial, clocks jump and the task restarts. */
    @Property(tries = 500)
    void missesNoQueuedKeyAndForgetsAllOthers(@ForAll long seed) {
        Random random = new Random(seed);
        int slots = 4 << random.nextInt(3);
        MemoryStore store = new MemoryStore();
        MemoryStore history = new MemoryStore();
        DueIndex index = open(store, history, slots);
        Map<String, Stored> stored = new HashMap<>();
        long now = 1_000 * STEP;
        for (int step = 0; step < 300; step++) {
            int row = random.nextInt(30);
            switch (random.nextInt(12)) {
                case 0, 1, 2, 3, 4 -> {
                    Stored command = new Stored("k" + random.nextInt(KEYS), now + STEP * random.nextInt(9));
                    stored.put("c" + row, command);
                    index.add(command(row, command));
                }
                case 5 -> {
                    stored.remove("c" + row);
                    index.removeCommand(SOURCE, "c" + row);
                }
                case 6, 7 -> index.countKeys(now + STEP * random.nextInt(-9, 3), budget(random.nextInt(8)));
                case 8, 9 -> index.fire(now, budget(2), due -> stored.remove(((DueEntry.Command) due).rowId()));
                case 10 -> {
                    now += STEP * random.nextInt(4);
                    index.clock(SOURCE).onCommandRead(now);
                }
                default -> {
                    index.storeClocks();
                    index = random.nextInt(4) == 0 ? open(store, history, slots) : index;
                }
            }
            for (Stored command : stored.values()) {
                if (command.at() <= index.clock(SOURCE).readUpTo()) {
                    assertThat(index.mayHaveQueued(SOURCE, command.key())).isTrue();
                }
            }
        }

        index.countKeys(now, budget(100));
        for (String row : stored.keySet()) {
            index.removeCommand(SOURCE, row);
        }
        index.clock(SOURCE).onCommandRead(now);
        index.add(command(0, new Stored("last", now)));
        index.add(command(1, new Stored("k0", now + Duration.ofDays(30).toMillis())));
        index.countKeys(now, budget(100));
        assertThat(index.mayHaveQueued(SOURCE, "last")).isTrue();
        for (int key = 0; key < KEYS; key++) {
            assertThat(index.mayHaveQueued(SOURCE, "k" + key)).isFalse();
        }
    }

    private static DueIndex open(MemoryStore store, MemoryStore history, int slots) {
        DueIndex index = new DueIndex(store, history, new KeyFilter(slots), _ -> {});
        index.initialize();
        return index;
    }

    private static WorkBudget budget(int rows) {
        return new WorkBudget(rows, 1_000, () -> 0);
    }

    private static DueEntry.Command command(int row, Stored command) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_SOURCE, SOURCE)
                .put(HeaderName.CE_PARTITIONKEY, command.key())
                .build();
        RawRecord record = new RawRecord("t", 0, 0, Bytes.utf8(command.key()), null, headers);
        return new DueEntry.Command(command.at(), new Place(1, row), 0, "c" + row, record);
    }
}

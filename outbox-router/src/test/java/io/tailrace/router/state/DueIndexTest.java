package io.tailrace.router.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.router.lane.KeyFilter;
import io.tailrace.router.lane.MemoryStore;
import io.tailrace.router.lane.WorkBudget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class DueIndexTest {

    private final MemoryStore history = new MemoryStore();

    private static final RawRecord RECORD = new RawRecord("t", 0, 0, Bytes.utf8("k"), null, Headers.empty());

    /** Runs random additions (also during firing), removals, ticks and restarts. */
    @Property(tries = 300)
    void everythingFiresOnceInOrderAndNeverEarly(@ForAll long seed) {
        Random random = new Random(seed);
        MemoryStore store = new MemoryStore();
        MemoryStore history = new MemoryStore();
        long[] counted = {0};
        DueIndex index = new DueIndex(store, history, new KeyFilter(), count -> counted[0] = count);
        Map<String, Long> expected = new HashMap<>();
        int[] counter = {1_000};
        long now = 0;
        for (int step = 0; step < 400; step++) {
            switch (random.nextInt(8)) {
                case 0, 1, 2 -> {
                    long at = now + random.nextInt(200) - 20;
                    String id = "c" + step;
                    index.add(command(Math.max(0, at), step, id));
                    expected.put(id, Math.max(0, at));
                }
                case 3 -> {
                    String removed = expected.keySet().stream().findFirst().orElse("");
                    Long at = expected.remove(removed);
                    if (at != null) {
                        index.removeCommand("", removed);
                    }
                }
                case 5 -> {
                    String moved = expected.keySet().stream().findFirst().orElse("");
                    if (!moved.isEmpty()) {
                        long at = now + random.nextInt(200);
                        index.add(command(at, Integer.parseInt(moved.substring(1)), moved));
                        expected.put(moved, at);
                    }
                }
                case 4 -> {
                    now += random.nextInt(100);
                    long instant = now;
                    DueIndex firing = index;
                    List<Long> fired = new ArrayList<>();
                    int rows = random.nextInt(5) == 0 ? 2 : 1_000;
                    index.fire(now, new WorkBudget(rows, 1_000, () -> 0), due -> {
                        String id = ((DueEntry.Command) due).rowId();
                        assertThat(due.at()).isLessThanOrEqualTo(instant);
                        assertThat(expected.remove(id)).isEqualTo(due.at());
                        fired.add(due.at());
                        if (random.nextInt(4) == 0) {
                            int more = counter[0]++;
                            long at = due.at() + random.nextInt(100);
                            firing.add(command(at, more, "c" + more));
                            expected.put("c" + more, at);
                        }
                    });
                    assertThat(fired).isSorted().hasSizeLessThanOrEqualTo(rows);
                    if (rows > 2) {
                        assertThat(expected.values()).allMatch(at -> at > instant);
                    }
                }
                default -> {
                    index = new DueIndex(store, history, new KeyFilter(), count -> counted[0] = count);
                    index.initialize();
                }
            }
            assertThat(counted[0]).isEqualTo(expected.size());
        }
        index.fire(now + 1_000, new WorkBudget(1_000, 1_000, () -> 0), _ -> {});
        assertThat(store.entries).isEmpty();
        assertThat(history.values()).isEmpty();
        assertThat(counted[0]).isZero();
    }

    /** Each of two sources and the router has a clock of its own, and the task restarts now and then. */
    @Property(tries = 300)
    void eachEntryFiresInOrderOnceItsOwnClockHasReachedIt(@ForAll long seed) {
        Random random = new Random(seed);
        MemoryStore store = new MemoryStore();
        MemoryStore past = new MemoryStore();
        DueIndex index = new DueIndex(store, past, new KeyFilter(), _ -> {});
        List<String> sources = List.of("", "a", "b");
        Map<String, Long> time = new HashMap<>(Map.of("", 1L, "a", 1L, "b", 1L));
        Map<String, DueEntry.Command> waiting = new HashMap<>();
        for (int step = 0; step < 400; step++) {
            String source = sources.get(random.nextInt(3));
            String id = source + random.nextInt(40);
            switch (random.nextInt(8)) {
                case 0, 1, 2 -> {
                    long at = Objects.requireNonNull(time.get(source)) + 1 + random.nextInt(200);
                    waiting.put(id, command(source.isEmpty() ? Math.max(1, at - 100) : at, step + 1, id, source));
                    index.add(Objects.requireNonNull(waiting.get(id)));
                }
                case 3 -> {
                    waiting.remove(id);
                    index.removeCommand(source, id);
                }
                case 4 -> {
                    index.storeClocks();
                    index = new DueIndex(store, past, new KeyFilter(), _ -> {});
                    index.initialize();
                }
                default -> {
                    long reached = time.merge(source, (long) random.nextInt(100), Long::sum);
                    if (!source.isEmpty()) {
                        index.clock(source).onCommandRead(reached);
                    }
                    long now = Objects.requireNonNull(time.get(""));
                    boolean isWhole = random.nextBoolean();
                    index.fire(now, new WorkBudget(isWhole ? 10_000 : 3, 1_000, () -> 0), due -> {
                        DueEntry.Command fired = (DueEntry.Command) due;
                        assertThat(waiting.remove(fired.rowId())).isNotNull();
                        assertThat(fired.at()).isLessThanOrEqualTo(time.get(fired.source()));
                        assertThat(waiting.values())
                                .noneMatch(other -> other.source().equals(fired.source()) && other.at() < fired.at());
                    });
                    boolean isAnyDue = waiting.values().stream()
                            .anyMatch(left -> left.at() <= Objects.requireNonNull(time.get(left.source())));
                    assertThat(isAnyDue && (isWhole || index.nextAt() > now)).isFalse();
                }
            }
        }
    }

    /** Timers are added at and between the instants of commands, also in the past, and the task restarts now and then. */
    @Property(tries = 300)
    void eachTimerFiresOnceInOrderAmongCommands(@ForAll long seed) {
        Random random = new Random(seed);
        MemoryStore store = new MemoryStore();
        MemoryStore past = new MemoryStore();
        DueIndex index = new DueIndex(store, past, new KeyFilter(), _ -> {});
        Map<LaneKey, Long> waiting = new HashMap<>();
        long now = 20;
        for (int step = 0; step < 400; step++) {
            long at = now + random.nextInt(20) - 10;
            switch (random.nextInt(12)) {
                case 0, 1, 2, 3, 4 ->
                    index.add(command(at, step + 1, "c" + step, random.nextBoolean() ? "silent" : ""));
                case 5, 6, 7 -> {
                    LaneKey lane = LaneKey.of("x", "s", "k" + step, "-");
                    index.add(lane, at);
                    waiting.put(lane, at);
                }
                case 8 -> {
                    index = new DueIndex(store, past, new KeyFilter(), _ -> {});
                    index.initialize();
                }
                default -> {
                    now += random.nextInt(3);
                    long instant = now;
                    boolean isWhole = random.nextBoolean();
                    index.fire(now, new WorkBudget(isWhole ? 10_000 : 2, 1_000, () -> 0), due -> {
                        if (due instanceof DueEntry.LaneTimer timer) {
                            assertThat(waiting.remove(timer.lane())).isLessThanOrEqualTo(instant);
                            assertThat(waiting.values()).noneMatch(other -> other < timer.at());
                        }
                    });
                    boolean isAnyDue = waiting.values().stream().anyMatch(left -> left <= instant);
                    assertThat(isAnyDue && (isWhole || index.nextAt() > now)).isFalse();
                }
            }
        }
    }

    @Test
    void timersLeapOverTheCommandsOfOneInstant() {
        MemoryStore store = new MemoryStore();
        DueIndex index = new DueIndex(store, history, new KeyFilter(), _ -> {});
        for (int i = 0; i < 1_000; i++) {
            index.add(command(5, i, "c" + i));
        }
        index.add(LaneKey.of("x", "s", "k", "-"), 6);
        List<Long> fired = new ArrayList<>();

        index.fire(6, new WorkBudget(1, 1_000, () -> 0), due -> fired.add(due.at()));

        assertThat(fired).containsExactly(6L);
        assertThat(store.scans).hasSizeLessThan(5);
    }

    @Test
    void timersDoNotPassAgainOverCommandsThatWaitForASource() {
        MemoryStore store = new MemoryStore();
        DueIndex index = new DueIndex(store, history, new KeyFilter(), _ -> {});
        for (int i = 1; i <= 1_000; i++) {
            index.add(command(100 + i, i, "c" + i, "silent"));
        }
        index.fire(5_000, new WorkBudget(10_000, 1_000, () -> 0), _ -> {});
        assertThat(index.awaitedSources()).containsExactly(Map.entry("silent", 101L));

        List<Long> fired = new ArrayList<>();
        index.add(LaneKey.of("x", "s", "k", "-"), 0);
        index.add(LaneKey.of("x", "s", "l", "-"), 5_000);
        store.scans.clear();
        index.fire(5_000, new WorkBudget(3, 1_000, () -> 0), due -> fired.add(due.at()));

        assertThat(fired).containsExactly(0L, 5_000L);
        assertThat(store.scans).hasSizeLessThan(5);
        assertThat(index.nextAt()).isEqualTo(DueIndex.NOTHING_DUE);
    }

    @Test
    void namesASourceThatHasSentNothingSinceAnOlderReleaseStoredItsCommand() {
        MemoryStore store = new MemoryStore();
        new DueIndex(store, new MemoryStore(), new KeyFilter(), _ -> {}).add(command(10, 1, "stored", "gone"));
        DueIndex index = new DueIndex(store, history, new KeyFilter(), _ -> {});
        index.initialize();
        List<DueEntry> fired = new ArrayList<>();

        index.fire(5_000, new WorkBudget(100, 1_000, () -> 0), fired::add);

        assertThat(fired).isEmpty();
        assertThat(index.awaitedSources()).containsExactly(Map.entry("gone", 10L));
    }

    /** An older release stored commands that are never due, and fired others without deleting their pointers. */
    @Test
    void removesLeftoversOfOlderReleaseOnStart() {
        MemoryStore store = new MemoryStore();
        new DueIndex(store, new MemoryStore(), new KeyFilter(), _ -> {}).add(command(DueIndex.NOTHING_DUE, 1, "never"));
        new DueIndex(new MemoryStore(), history, new KeyFilter(), _ -> {}).add(command(10, 2, "fired"));
        DueIndex index = new DueIndex(store, history, new KeyFilter(), _ -> {});
        assertThat(index.isRedundant(command(20, 3, "fired"), false)).isFalse();
        index.initialize();
        assertThat(store.entries).isEmpty();
        assertThat(history.values()).isEmpty();
    }

    @Test
    void scansStartAfterFiredEntries() {
        MemoryStore store = new MemoryStore();
        DueIndex index = new DueIndex(store, history, new KeyFilter(), _ -> {});
        for (int i = 0; i < 1_000; i++) {
            index.add(command(5, i, "c" + i));
        }
        List<String> order = new ArrayList<>();
        Bytes lastFired = Bytes.of(new byte[0]);
        while (index.nextAt() <= 5) {
            List<DueEntry> fired = new ArrayList<>();
            index.fire(5, new WorkBudget(100, 1_000, () -> 0), fired::add);
            // A real store would therefore scan no tombstones.
            byte[] bound = lastFired.array();
            assertThat(store.scans).allMatch(from -> Arrays.compareUnsigned(from.array(), bound) >= 0);
            store.scans.clear();
            fired.forEach(due -> order.add(((DueEntry.Command) due).rowId()));
            lastFired = fired.isEmpty() ? lastFired : DueCodec.position((DueEntry.Command) fired.get(fired.size() - 1));
        }
        assertThat(order).hasSize(1_000).startsWith("c0", "c1", "c2").endsWith("c999");
    }

    @Test
    void firesEarlierEntryAddedDuringFiring() {
        MemoryStore store = new MemoryStore();
        DueIndex index = new DueIndex(store, history, new KeyFilter(), _ -> {});
        LaneKey lane = LaneKey.of("x", "s", "k", "-");
        index.add(command(10, 1, "first"));
        index.add(command(20, 2, "last"));
        List<Long> fired = new ArrayList<>();
        index.fire(20, new WorkBudget(100, 1_000, () -> 0), due -> {
            fired.add(due.at());
            if (due.at() == 10) {
                index.add(lane, 3);
            }
        });
        assertThat(fired).containsExactlyInAnyOrder(10L, 20L, 3L);
        assertThat(index.nextAt()).isEqualTo(DueIndex.NOTHING_DUE);
    }

    @Test
    void firesEntryAddedWithinCurrentBatchInOrder() {
        DueIndex index = new DueIndex(new MemoryStore(), history, new KeyFilter(), _ -> {});
        index.add(command(10, 1, "first"));
        index.add(command(20, 2, "last"));
        List<Long> fired = new ArrayList<>();
        index.fire(20, new WorkBudget(100, 1_000, () -> 0), due -> {
            fired.add(due.at());
            if (due.at() == 10) {
                index.add(command(15, 3, "between"));
            }
        });
        assertThat(fired).containsExactly(10L, 15L, 20L);
    }

    /** @param source empty for a command without a key */
    private static DueEntry.Command command(long at, int offset, String id, String source) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_SOURCE, source)
                .putIfPresent(HeaderName.CE_PARTITIONKEY, source.isEmpty() ? null : "k")
                .build();
        return command(at, offset, id).with(RECORD.with(headers));
    }

    private static DueEntry.Command command(long at, int offset, String id) {
        return new DueEntry.Command(at, new Place(1, offset), 0, id, RECORD);
    }
}

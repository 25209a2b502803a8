package io.tailrace.engine.publish;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.capture.Captured;
import io.tailrace.engine.capture.RawRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Sorts the commands of one database transaction by {@code run_at} within each key, if they are already due at the
 * commit. The sort is stable, and commands with the default {@code run_at} compare equal. All other records keep their
 * order. Not thread-safe.
 */
final class OverdueCommands {

    /** A larger transaction is sorted in parts. */
    private static final long MOST_BYTES = 8L << 20;

    /**
     * A run_at closer to the commit means "now" on the application's or the database's clock. Such commands keep their
     * insert order.
     */
    private static final long BACKDATED_MILLIS = 1_000;

    private record Entry(RawRecord record, long runAt) {}

    private final Consumer<RawRecord> out;
    private final List<Entry> buffer = new ArrayList<>();
    private long transaction;
    private long committed;
    private long bytes;
    private long lastRunAt;
    private boolean isSorted = true;

    OverdueCommands(Consumer<RawRecord> out) {
        this.out = out;
    }

    /** Buffers a command, and passes any other record on. */
    void add(Captured change, RawRecord record) {
        // A control message must follow the insert of its command.
        boolean isRow = change.what() == Captured.What.ROW;
        if (!isRow || change.at().txId() != transaction || bytes >= MOST_BYTES) {
            flush();
        }
        OptionalLong runAt = record.headers().number(HeaderName.NOT_BEFORE);
        if (!isRow || runAt.isEmpty()) {
            out.accept(record);
            return;
        }
        transaction = change.at().txId();
        committed = change.at().commitMicros() / 1_000 + 1;
        long given = runAt.getAsLong();
        Entry entry = new Entry(record, given > committed ? given : Math.min(given, committed - BACKDATED_MILLIS));
        if (isDue(entry)) {
            isSorted &= entry.runAt() >= lastRunAt;
            lastRunAt = entry.runAt();
        }
        buffer.add(entry);
        Bytes value = record.value();
        bytes += record.headers().sizeInBytes() + (value == null ? 0 : value.length());
    }

    /** Whether the rest of the transaction is likely to change the order. */
    boolean isBackdated() {
        return !isSorted || (lastRunAt > 0 && lastRunAt < committed - BACKDATED_MILLIS);
    }

    /** Passes all buffered commands on. */
    void flush() {
        if (isSorted) {
            buffer.forEach(entry -> out.accept(entry.record()));
        } else {
            Map<Bytes, Queue<Entry>> byKey = buffer.stream()
                    .filter(this::isDue)
                    .sorted(Comparator.comparingLong(Entry::runAt))
                    .collect(Collectors.groupingBy(
                            entry -> entry.record().key(), Collectors.toCollection(ArrayDeque::new)));
            for (Entry slot : buffer) {
                Entry next = isDue(slot)
                        ? Objects.requireNonNull(byKey.get(slot.record().key())).remove()
                        : slot;
                out.accept(next.record());
            }
        }
        buffer.clear();
        bytes = 0;
        lastRunAt = 0;
        isSorted = true;
    }

    private boolean isDue(Entry entry) {
        return entry.runAt() <= committed;
    }
}

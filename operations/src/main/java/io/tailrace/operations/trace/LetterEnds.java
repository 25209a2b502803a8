package io.tailrace.operations.trace;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.read.TopicScanner;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the {@link LetterEnd}s for one lookup, which learns its rows generation by generation. It scans the operations
 * topic once. The topic can have millions of ends, so only a hash and an offset are kept of each, and the few that a later
 * generation asks for are fetched by that offset. Not thread-safe.
 */
final class LetterEnds implements AutoCloseable {

    /** The ends of one partition, in the order of their offsets. */
    private static final class Index {
        int[] hashes = new int[16];
        long[] offsets = new long[16];
        int size;

        void add(String rowId, long offset) {
            if (size == hashes.length) {
                hashes = Arrays.copyOf(hashes, 2 * size);
                offsets = Arrays.copyOf(offsets, 2 * size);
            }
            hashes[size] = rowId.hashCode();
            offsets[size++] = offset;
        }
    }

    private final TailraceConfig config;
    private final Duration timeout;
    private final TopicScanner scanner;
    private final Map<TopicPartition, Index> indexes = new HashMap<>();
    private boolean isScanned;

    LetterEnds(TailraceConfig config) {
        this.config = config;
        this.timeout = RowTracer.readTimeout(config);
        this.scanner = new TopicScanner(config.kafka(), Map.of());
    }

    /** Passes the ends of these rows to the reader. Returns false if the time ran out, so that some may be missing. */
    boolean find(Set<String> rowIds, Deadline deadline, Consumer<LetterEnd> reader) {
        Consumer<LetterEnd> wanted = end -> {
            if (rowIds.contains(end.rowId())) {
                reader.accept(end);
            }
        };
        if (isScanned) {
            return fetch(rowIds, deadline, wanted);
        }
        isScanned = true;
        List<TopicPartition> partitions = scanner.partitions(config.topicNames().operations());
        Map<TopicPartition, Long> ends = AdminCalls.highWatermarks(config.kafka(), partitions);
        scanner.read(
                scanner.beginningOffsets(partitions),
                ends,
                timeout,
                deadline::isExpired,
                record -> LetterEnd.of(record).ifPresent(end -> {
                    indexes.computeIfAbsent(TopicScanner.partitionOf(record), _ -> new Index())
                            .add(end.rowId(), record.offset());
                    wanted.accept(end);
                }));
        return !deadline.isExpired();
    }

    private boolean fetch(Set<String> rowIds, Deadline deadline, Consumer<LetterEnd> reader) {
        Set<Integer> hashes = rowIds.stream().map(String::hashCode).collect(Collectors.toSet());
        for (Map.Entry<TopicPartition, Index> each : indexes.entrySet()) {
            Index index = each.getValue();
            // A read goes beyond its record, and so covers the neighbours that one action has discarded with it.
            AtomicLong passed = new AtomicLong(-1);
            for (int i = 0; i < index.size; i++) {
                long offset = index.offsets[i];
                if (offset > passed.get() && hashes.contains(index.hashes[i])) {
                    if (deadline.isExpired()) {
                        return false;
                    }
                    scanner.read(Map.of(each.getKey(), offset), Map.of(each.getKey(), offset + 1), timeout, record -> {
                        passed.set(record.offset());
                        LetterEnd.of(record).ifPresent(reader);
                    });
                }
            }
        }
        return true;
    }

    @Override
    public void close() {
        scanner.close();
    }
}

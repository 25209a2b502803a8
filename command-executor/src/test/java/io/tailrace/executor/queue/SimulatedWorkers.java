package io.tailrace.executor.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.queue.ReadyKeys.Turn;
import io.tailrace.kafka.offsets.OffsetMetadata;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Carries out a {@link Scheduler}'s decisions in simulated time, in steps of a millisecond. */
final class SimulatedWorkers implements AutoCloseable {

    static final int HANGS = Integer.MAX_VALUE;

    /** A row, and when it arrived and started. */
    static final class Row {
        private final int millis;
        private final long arrived;
        private long started = -1;
        boolean wasSuspect;

        private Row(int millis, long arrived) {
            this.millis = millis;
            this.arrived = arrived;
        }

        boolean hasStarted() {
            return started >= 0;
        }

        long waited() {
            return hasStarted() ? started - arrived : Long.MAX_VALUE;
        }
    }

    final Scheduler scheduler;
    PartitionAssignment partition = partition(0);
    boolean fromLane;
    int mostRunning;

    /** Only lends its lock to the queues. */
    private final KeyedWorkerPool owner;

    private final Map<RowTask, Row> rows = new HashMap<>();
    private final Map<Turn, Long> ends = new LinkedHashMap<>();
    private long now;

    /** Names that begin with "hook" have external handlers. */
    SimulatedWorkers(WorkerCounts counts) {
        scheduler = new Scheduler(counts, name -> name.startsWith("hook"), EndpointGate.withoutEndpoints());
        owner = new KeyedWorkerPool(counts, _ -> false);
    }

    static PartitionAssignment partition(int number) {
        return new PartitionAssignment(
                new TopicPartition("due", number),
                new OffsetTracker(OffsetMetadata.offsetOnly(0), new QueueMemoryBudget(Long.MAX_VALUE)));
    }

    static DueRecord record(PartitionAssignment partition, long offset, Flow flow, boolean fromLane) {
        return record(partition, offset, flow, fromLane, null);
    }

    static DueRecord record(
            PartitionAssignment partition, long offset, Flow flow, boolean fromLane, @Nullable String key) {
        UUID id = new UUID(0, offset);
        return new DueRecord(
                partition.partition(),
                offset,
                Bytes.utf8(key == null ? id.toString() : key),
                null,
                Headers.builder()
                        .put(HeaderName.CE_TYPE, flow.name())
                        .putIfPresent(HeaderName.CE_TENANTID, flow.tenant())
                        .build(),
                fromLane,
                new ClaimRequest(id, "ns/db", key, new Place(1, offset), 0, OptionalLong.empty(), false, null));
    }

    /** Adds new keys, whose rows each run for the given time. */
    List<Row> add(Flow flow, int keys, int rowsPerKey, int millis) {
        List<Row> added = new ArrayList<>();
        for (int key = 0; key < keys; key++) {
            KeyQueue queue = new KeyQueue(new KeyQueue.Id(partition, rows.size()), owner);
            for (int i = 0; i < rowsPerKey; i++) {
                RowTask task = new RowTask(record(partition, rows.size(), flow, fromLane), partition, owner);
                Row row = new Row(millis, now);
                rows.put(task, row);
                added.add(row);
                scheduler.beginsTimeLimit(task);
                queue.putLast(task);
            }
            scheduler.addNew(queue);
        }
        return added;
    }

    /** Adds a row of a millisecond every 5 ms for five seconds, and returns the longest wait. */
    long longestWaitOf(Flow flow) {
        List<Row> added = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            added.addAll(add(flow, 1, 1, 1));
            run(5);
        }
        run(1000);
        return added.stream().mapToLong(Row::waited).max().orElseThrow();
    }

    void run(int millis) {
        for (int i = 0; i < millis; i++, now++) {
            long nanos = TimeUnit.MILLISECONDS.toNanos(now);
            for (Turn turn : List.copyOf(ends.keySet())) {
                if (ends.remove(turn, now)) {
                    turn.head().markSuspectRun();
                    turn.head().finish();
                    turn.queue().release();
                    scheduler.finish(turn, !turn.queue().isEmpty(), nanos);
                }
            }
            for (Turn turn = scheduler.next(nanos); turn != null; turn = scheduler.next(nanos)) {
                Row row = Objects.requireNonNull(rows.get(turn.head()));
                assertThat(row.hasStarted()).as("a row starts once").isFalse();
                row.started = now;
                row.wasSuspect = turn.head().isSuspect();
                ends.put(turn, now + row.millis);
            }
            mostRunning = Math.max(mostRunning, ends.size());
        }
    }

    @Override
    public void close() {
        owner.close();
    }
}

package io.tailrace.proof.router;

import io.tailrace.contract.record.RecordKind;
import io.tailrace.localservers.harness.BackgroundThreads;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.proof.Testbed;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Reads the router's output topics in the background and keeps all records in reading order. Thread-safe. */
final class TopicObserver {

    /** The state of a row that a record indicates. */
    enum ObservedState {
        DELIVERED,
        /** The row failed and waits for a retry. */
        FAILED,
        /** The row was delivered or became a dead letter. */
        FINISHED
    }

    private record Key(ObservedState state, String id) {}

    private final Testbed testbed;
    private final RouterProofNames names;
    private final List<RouterOutputRecord> all = new ArrayList<>();
    private final Map<Key, RouterOutputRecord> last = new ConcurrentHashMap<>();
    private final List<BackgroundThreads> readers = new CopyOnWriteArrayList<>();

    TopicObserver(Testbed testbed, RouterProofNames names) {
        this.testbed = testbed;
        this.names = names;
    }

    /** Starts to read topics from their beginning, in the background. */
    Reader read(List<String> topics) {
        return new Reader(testbed.scan(topics));
    }

    final class Reader implements AutoCloseable {
        private final BackgroundThreads thread = new BackgroundThreads();
        private final TopicScan scan;

        private Reader(TopicScan scan) {
            this.scan = scan;
            readers.add(thread);
            thread.start("proof-reader", () -> {
                while (thread.isRunning()) {
                    scan.poll().forEach(TopicObserver.this::add);
                }
            });
        }

        /** Stops the thread and reads the rest of what is committed now. */
        void finish() {
            thread.close();
            thread.requireHealthy();
            testbed.readToEnd(scan, TopicObserver.this::add);
        }

        @Override
        public void close() {
            thread.close();
            scan.close();
        }
    }

    /** Replaces a topic's records by all that were written, including those of aborted transactions. */
    synchronized void rereadUncommitted(String topic) {
        all.removeIf(record -> record.topic().equals(topic));
        Map<String, String> settings = Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_uncommitted");
        try (TopicScan scan = new TopicScan(testbed.broker.bootstrapServers(), List.of(topic), settings)) {
            testbed.readToEnd(scan, this::add);
        }
    }

    private synchronized void add(ConsumerRecord<byte[], byte[]> record) {
        RouterOutputRecord observed = RouterOutputRecord.of(record, System.nanoTime());
        all.add(observed);
        if (names.isDestination(observed.topic())) {
            last.put(new Key(ObservedState.DELIVERED, observed.id()), observed);
            last.put(new Key(ObservedState.FINISHED, observed.id()), observed);
        } else if (names.isDeadLetters(observed.topic()) && observed.hasValue()) {
            last.put(new Key(ObservedState.FINISHED, observed.id()), observed);
        } else if (observed.kind().filter(RecordKind.WAITING::equals).isPresent() && observed.attempt() > 0) {
            last.put(new Key(ObservedState.FAILED, observed.id()), observed);
        }
    }

    synchronized List<RouterOutputRecord> all() {
        return List.copyOf(all);
    }

    /** Returns the latest record in this state for each of the rows that has one. */
    List<RouterOutputRecord> latest(ObservedState state, Collection<String> ids) {
        return ids.stream()
                .flatMap(id -> Stream.ofNullable(last.get(new Key(state, id))))
                .toList();
    }

    /** Waits until each of these rows was seen. Returns false after the timeout. */
    boolean await(ObservedState state, Collection<String> ids) {
        List<String> remaining = new ArrayList<>(ids);
        return Wait.until(testbed.timeout, 10, () -> {
            readers.forEach(BackgroundThreads::requireHealthy);
            remaining.removeIf(id -> last.containsKey(new Key(state, id)));
            return remaining.isEmpty();
        });
    }
}

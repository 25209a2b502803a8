package io.tailrace.proof.router;

import io.tailrace.contract.record.Kind;
import io.tailrace.embedded.harness.Threads;
import io.tailrace.embedded.harness.TopicScan;
import io.tailrace.embedded.harness.Wait;
import io.tailrace.proof.Testbed;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Reads the router's output topics in the background and keeps all records in reading order. Thread-safe. */
final class Sightings {

    /** The state of a row that a record indicates. */
    enum Of {
        DELIVERED,
        /** The row failed and waits for a retry. */
        FAILED,
        /** The row was delivered or became a dead letter. */
        ENDED
    }

    private record Key(Of what, String id) {}

    private final Testbed bed;
    private final Names names;
    private final List<Sighting> all = new ArrayList<>();
    private final Map<Key, Sighting> last = new ConcurrentHashMap<>();
    private final List<Threads> readers = new CopyOnWriteArrayList<>();

    Sightings(Testbed bed, Names names) {
        this.bed = bed;
        this.names = names;
    }

    /** Starts to read topics from their beginning, in the background. */
    Reader read(List<String> topics) {
        return new Reader(bed.scan(topics));
    }

    final class Reader implements AutoCloseable {
        private final Threads thread = new Threads();
        private final TopicScan scan;

        private Reader(TopicScan scan) {
            this.scan = scan;
            readers.add(thread);
            thread.start("proof-reader", () -> {
                while (thread.isRunning()) {
                    scan.poll().forEach(Sightings.this::add);
                }
            });
        }

        /** Stops the thread and reads the rest of what is committed now. */
        void finish() {
            thread.close();
            thread.requireHealthy();
            bed.readToEnd(scan, Sightings.this::add);
        }

        @Override
        public void close() {
            thread.close();
            scan.close();
        }
    }

    private synchronized void add(ConsumerRecord<byte[], byte[]> record) {
        Sighting seen = Sighting.of(record, System.nanoTime());
        all.add(seen);
        if (names.isDestination(seen.topic())) {
            last.put(new Key(Of.DELIVERED, seen.id()), seen);
            last.put(new Key(Of.ENDED, seen.id()), seen);
        } else if (names.isDeadLetters(seen.topic()) && seen.hasValue()) {
            last.put(new Key(Of.ENDED, seen.id()), seen);
        } else if (seen.kind().filter(Kind.WAITING::equals).isPresent() && seen.attempt() > 0) {
            last.put(new Key(Of.FAILED, seen.id()), seen);
        }
    }

    synchronized List<Sighting> all() {
        return List.copyOf(all);
    }

    /** Returns the latest record in this state for each of the rows that has one. */
    List<Sighting> of(Of what, Collection<String> ids) {
        return ids.stream()
                .flatMap(id -> Stream.ofNullable(last.get(new Key(what, id))))
                .toList();
    }

    /** Waits until each of these rows was seen. Returns false after the timeout. */
    boolean await(Of what, Collection<String> ids) {
        List<String> left = new ArrayList<>(ids);
        return Wait.until(bed.timeout, 10, () -> {
            readers.forEach(Threads::requireHealthy);
            left.removeIf(id -> last.containsKey(new Key(what, id)));
            return left.isEmpty();
        });
    }
}

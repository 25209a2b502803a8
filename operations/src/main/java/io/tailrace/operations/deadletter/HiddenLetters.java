package io.tailrace.operations.deadletter;

import io.tailrace.broker.CompactedTopic;
import io.tailrace.broker.CompactedTopic.Live;
import io.tailrace.broker.RecordsByOffset;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.OperationFailed;
import io.tailrace.operations.deadletter.LetterTransactions.Plan;
import io.tailrace.operations.deadletter.LetterTransactions.Step;
import io.tailrace.operations.deadletter.Replay.Outcome;
import io.tailrace.operations.deadletter.Replay.Row;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Copies the {@linkplain LetterLog hidden} letters of one partition to records keyed by letter id, and deletes obsolete copies. It writes
 * under the transactional id of replays, so it never copies a letter that an operator has just removed. Used by one thread.
 */
final class HiddenLetters {

    /** Stands for the offset of an obsolete copy, which is deleted without being read. */
    private static final long OBSOLETE = -1;

    private record Found(String id, long offset, int bytes) {}

    private final TailraceConfig config;
    private final String x;
    private final String topic;
    private final int partition;
    private final int maxLetters;

    /** @param maxLetters in memory at once; a partition with more is read in slices, by the hash of the letter id */
    HiddenLetters(TailraceConfig config, String x, int partition, int maxLetters) {
        this.config = config;
        this.x = x;
        this.topic = config.topicNames().deadLetters(x);
        this.partition = partition;
        this.maxLetters = maxLetters;
    }

    /**
     * Returns how many records it wrote. With nothing to write it fences no operator.
     *
     * @throws OperationFailed when not all were written
     */
    int copy() {
        return copy(1, 0);
    }

    private int copy(int slices, int slice) {
        Optional<Boolean> isClean = find(slices, slice).map(List::isEmpty);
        if (isClean.isEmpty()) {
            return copy(2 * slices, slice) + copy(2 * slices, slice + slices);
        }
        return isClean.get() ? 0 : write(slices, slice);
    }

    /** Empty when the slice has too many letters. */
    private Optional<List<Found>> find(int slices, int slice) {
        LetterLog<Found> log = new LetterLog<>(
                x,
                live -> Optional.of(found(live))
                        .filter(letter -> Math.floorMod(letter.id().hashCode(), slices) == slice));
        new CompactedTopic(config.kafka(), topic).scan(each -> each == partition, DeadLetters.PATIENCE, record -> {
            if (log.size() <= maxLetters) {
                log.add(record);
            }
        });
        if (log.size() > maxLetters) {
            return Optional.empty();
        }
        // Deletions first: a hidden letter may have an obsolete copy under the same key.
        List<Found> found = new ArrayList<>();
        log.obsoleteCopies().forEach(id -> found.add(new Found(id, OBSOLETE, 0)));
        found.addAll(log.hidden());
        return Optional.of(found);
    }

    private Found found(Live live) {
        return new Found(
                DeadLetter.of(x, live).letterId(),
                live.offset(),
                live.value().length() + live.headers().sizeInBytes());
    }

    private int write(int slices, int slice) {
        Map<String, Integer> bytes = new HashMap<>();
        Supplier<List<DeadLetter>> again = () -> {
            List<Found> found =
                    find(slices, slice).orElseThrow(() -> new OperationFailed(topic + " grew while it was read"));
            found.forEach(each -> bytes.put(each.id(), each.bytes()));
            return found.stream().map(this::reference).toList();
        };
        Replay.Order order = new Replay.Order(UUID.randomUUID().toString(), "router", false);
        Replay.Report report = new LetterTransactions(config).run(x, order, DeadLetters.BATCH_ROWS, again, new Plan() {
            @Override
            public List<Step> of(List<DeadLetter> batch) {
                return steps(batch);
            }

            @Override
            public long weight(DeadLetter letter) {
                return bytes.getOrDefault(letter.key(), 0);
            }
        });
        if (report.ending() != Replay.Ending.COMPLETE) {
            throw new OperationFailed(
                    "copying in %s ended as %s %s".formatted(topic, report.ending(), report.because()));
        }
        return report.rows().size();
    }

    private DeadLetter reference(Found found) {
        return new DeadLetter(
                x,
                LetterIds.rowId(found.id()),
                Headers.empty(),
                Bytes.utf8(""),
                partition,
                found.offset(),
                0,
                found.id());
    }

    private List<Step> steps(List<DeadLetter> batch) {
        TreeSet<Long> offsets = new TreeSet<>();
        batch.forEach(letter -> offsets.add(letter.offset()));
        offsets.remove(OBSOLETE);
        Map<Long, ConsumerRecord<byte[], byte[]>> originals = new HashMap<>();
        try (RecordsByOffset records = new RecordsByOffset(config.kafka(), topic)) {
            records.at(partition, offsets).forEach(record -> originals.put(record.offset(), record));
        }
        List<Step> steps = new ArrayList<>();
        for (DeadLetter letter : batch) {
            byte[] key = Bytes.utf8(letter.key()).array();
            Row row = new Row(letter, Outcome.CLEARED);
            ConsumerRecord<byte[], byte[]> original = originals.get(letter.offset());
            if (original != null) {
                steps.add(new Step(
                        row,
                        List.of(new ProducerRecord<>(topic, partition, key, original.value(), original.headers()))));
            } else if (letter.offset() == OBSOLETE) {
                steps.add(new Step(row, List.of(new ProducerRecord<>(topic, partition, key, null))));
            }
        }
        return steps;
    }
}

package io.tailrace.router.background;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.WriteBudget;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.CompactedTopicReader.LatestRecord;
import io.tailrace.kafka.read.TopicScanner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;

/**
 * Copies dead letters that a later record with the same row id {@linkplain DeadLetterLog hides} to unique keys, so that
 * they survive compaction. It covers one partition, and also deletes obsolete copies.
 *
 * <p>It writes under the transactional id of replays, so it never restores a dead letter that an operator has just
 * removed. Not thread-safe.
 */
public final class HiddenDeadLetterCopier {

    private static final int BATCH_BYTES = 8 << 20;

    private final TailraceConfig config;
    private final String channel;
    private final String topic;
    private final int partition;
    private final int maxLetters;

    /** @param maxLetters in memory at once; a partition with more is read in slices, by the hash of the letter id */
    public HiddenDeadLetterCopier(TailraceConfig config, String channel, int partition, int maxLetters) {
        this.config = config;
        this.channel = channel;
        this.topic = config.topicNames().deadLetters(channel);
        this.partition = partition;
        this.maxLetters = maxLetters;
    }

    /**
     * Returns how many records it wrote. With nothing to write it fences no operator.
     *
     * @throws KafkaException when not all were written
     */
    public int copy() {
        return copy(1, 0);
    }

    /** Offsets of hidden letters, and keys of obsolete copies. */
    private record ScanResult(Set<Long> hidden, List<String> obsolete) {

        int size() {
            return hidden.size() + obsolete.size();
        }
    }

    private int copy(int slices, int slice) {
        return find(slices, slice)
                .map(found -> found.size() == 0 ? 0 : write(slices, slice))
                .orElseGet(() -> copy(2 * slices, slice) + copy(2 * slices, slice + slices));
    }

    /** Empty when the slice has too many letters. */
    private Optional<ScanResult> find(int slices, int slice) {
        DeadLetterLog<Long> log = new DeadLetterLog<>(
                channel,
                live -> Math.floorMod(id(live).hashCode(), slices) == slice
                        ? Optional.of(live.offset())
                        : Optional.empty());
        scan(record -> {
            if (log.size() <= maxLetters) {
                log.add(record);
            }
        });
        return log.size() > maxLetters
                ? Optional.empty()
                : Optional.of(new ScanResult(Set.copyOf(log.hidden()), log.obsoleteCopies()));
    }

    private int write(int slices, int slice) {
        KafkaProducer<byte[], byte[]> producer = DeadLetterLog.createProducer(config, channel);
        try {
            producer.initTransactions();
            // Read again, because an operator could remove letters until now.
            ScanResult found = find(slices, slice)
                    .orElseThrow(() -> new KafkaException(
                            topic + " received more dead letters while it was read; it will be read again"));
            List<ProducerRecord<byte[], byte[]>> batch = new ArrayList<>();
            // Deletions first: a hidden letter may have an obsolete copy under the same key.
            found.obsolete()
                    .forEach(id -> batch.add(new ProducerRecord<>(
                            topic, partition, Bytes.utf8(id).array(), null)));
            AtomicLong bytes = new AtomicLong();
            WriteBudget budget = new WriteBudget(System::nanoTime);
            scan(record -> {
                if (found.hidden().contains(record.offset())) {
                    LatestRecord letter = LatestRecord.of(record);
                    byte[] key = Bytes.utf8(id(letter)).array();
                    batch.add(new ProducerRecord<>(topic, partition, key, record.value(), record.headers()));
                    if (bytes.addAndGet(record.value().length + letter.headers().sizeInBytes())
                            >= Math.min(BATCH_BYTES, budget.remainingBytes())) {
                        batch.forEach(budget::add);
                        commit(producer, batch);
                        budget.onAcknowledged();
                        bytes.set(0);
                    }
                }
            });
            commit(producer, batch);
            return found.size();
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failed send fails the commit.
    private static void commit(KafkaProducer<byte[], byte[]> producer, List<ProducerRecord<byte[], byte[]>> batch) {
        producer.beginTransaction();
        batch.forEach(producer::send);
        producer.commitTransaction();
        batch.clear();
    }

    private void scan(Consumer<ConsumerRecord<byte[], byte[]>> reader) {
        new CompactedTopicReader(config.kafka(), topic)
                .scan(each -> each == partition, TopicScanner.READ_TIMEOUT, reader);
    }

    private String id(LatestRecord letter) {
        return DeadLetterIds.of(channel, DeadLetterIds.rowId(letter.key().utf8()), letter.headers());
    }
}

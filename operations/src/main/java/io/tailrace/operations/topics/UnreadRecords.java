package io.tailrace.operations.topics;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.operations.ForgetRequests;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Writes the records that a stopped group has not finished to their topic again, in order, each to the partition of its
 * key. That includes the keys that keep their partition, because a group cannot skip single records. The caller then
 * moves the group's offsets to the copies. Stateless.
 *
 * @param from the count by which the records were written
 * @param to the count by which the copies are written; {@code from} or a multiple of it
 */
public record UnreadRecords(RecordMover mover, int from, int to) {

    /**
     * Copies one partition for one reader, exactly once.
     *
     * @param progress the reader's committed progress in the partition
     * @param end the partition's end before anything was copied
     */
    public void copy(Inventory.Reader reader, TopicPartition partition, OffsetMetadata progress, long end) {
        Predicate<ConsumerRecord<byte[], byte[]>> isUnfinished = unfinished(partition, progress);
        mover.copy(
                reader.group(),
                new RecordMover.Range(partition, progress.offset(), end),
                record -> isFor(reader, record) && isUnfinished.test(record) ? copiesOf(reader, record) : List.of());
    }

    /** Whether the reader takes the record. */
    static boolean isFor(Inventory.Reader reader, ConsumerRecord<byte[], byte[]> record) {
        return reader.source().isEmpty()
                || reader.source().get().equals(KafkaHeaders.text(record, HeaderName.CE_SOURCE));
    }

    /**
     * An executor may have finished rows after its offset, and upkeep may have purged them. Their copies would become dead
     * letters. Its metadata lists each key's first unfinished record, which must be read to learn the key.
     */
    private Predicate<ConsumerRecord<byte[], byte[]>> unfinished(TopicPartition partition, OffsetMetadata progress) {
        Set<Long> listed = Set.copyOf(progress.unfinished());
        Set<Long> unseen = new HashSet<>(listed);
        Map<String, Long> firstByKey = new HashMap<>();
        mover.read(new RecordMover.Range(partition, progress.offset(), progress.readUpTo()), record -> {
            String key = KafkaHeaders.text(record, HeaderName.CE_PARTITIONKEY);
            if (unseen.remove(record.offset()) && key != null) {
                firstByKey.putIfAbsent(key, record.offset());
            }
        });
        // Any later record may have the key of a listed one that is gone.
        long unreadFrom = unseen.stream().reduce(progress.readUpTo(), Math::min);
        return record -> record.offset()
                        >= firstByKey.getOrDefault(KafkaHeaders.text(record, HeaderName.CE_PARTITIONKEY), unreadFrom)
                || record.offset() >= unreadFrom
                || listed.contains(record.offset());
    }

    private List<ProducerRecord<byte[], byte[]>> copiesOf(
            Inventory.Reader reader, ConsumerRecord<byte[], byte[]> record) {
        if (ControlAction.FORGET.text().equals(KafkaHeaders.text(record, HeaderName.CONTROL))) {
            // It is meant for all keys of its task, which now belong to several.
            return IntStream.iterate(record.partition(), child -> child < to, child -> child + from)
                    .mapToObj(child -> new ProducerRecord<byte[], byte[]>(
                            record.topic(), child, ForgetRequests.key(child, to), null, record.headers()))
                    .toList();
        }
        // An executor has chosen this partition, to reach a peer that has the command's handler.
        boolean isForwarded = reader.source().isPresent() && KafkaHeaders.text(record, HeaderName.FORWARDED_BY) != null;
        return List.of(RecordMover.copyTo(
                isForwarded || record.key() == null ? record.partition() : KeyPartitions.partitionFor(record.key(), to),
                record));
    }
}

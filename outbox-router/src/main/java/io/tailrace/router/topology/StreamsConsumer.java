package io.tailrace.router.topology;

import io.tailrace.contract.Deadline;
import io.tailrace.kafka.client.RestingConsumer;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * A consumer for Kafka Streams that fetches for longer after a second without records. Kafka Streams may assign or seek at
 * any time, so each such call ends the long fetches. Not thread-safe.
 */
class StreamsConsumer extends RestingConsumer {

    private static final Duration QUIET = Duration.ofSeconds(1);

    private Deadline busy = Deadline.after(QUIET);

    StreamsConsumer(Map<String, Object> settings) {
        super(settings);
    }

    @Override
    public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
        if (busy.isExpired() && paused().isEmpty()) {
            lengthenFetches();
        }
        ConsumerRecords<byte[], byte[]> records = super.poll(timeout);
        if (!records.isEmpty()) {
            busy = Deadline.after(QUIET);
        }
        return records;
    }

    @Override
    public void assign(Collection<TopicPartition> partitions) {
        endLongFetches();
        super.assign(partitions);
    }

    @Override
    public void seek(TopicPartition partition, long offset) {
        endLongFetches();
        super.seek(partition, offset);
    }

    @Override
    public void seek(TopicPartition partition, OffsetAndMetadata offset) {
        endLongFetches();
        super.seek(partition, offset);
    }

    @Override
    public void seekToBeginning(Collection<TopicPartition> partitions) {
        endLongFetches();
        super.seekToBeginning(partitions);
    }

    @Override
    public void close() {
        endLongFetches();
        super.close();
    }

    @Override
    public void close(CloseOptions options) {
        endLongFetches();
        super.close(options);
    }
}

package io.tailrace.router.topology;

import io.tailrace.broker.Clients;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;

/**
 * A stream thread's Kafka consumer, which returns no records while the router is paused for an outage.
 *
 * <p>A paused Kafka Streams keeps polling and would buffer 1,000 records per partition, whatever their size. This
 * consumer then only maintains its group membership. Not thread-safe.
 */
final class GatedConsumer extends Clients.ByteConsumer {

    private final BooleanSupplier isShut;
    private final Runnable beforeJoining;
    private final FirstOffsets firstOffsets;
    /** The partitions that Kafka Streams has paused, independently of the gate. */
    private final Set<TopicPartition> paused = new HashSet<>();

    private boolean wasShut;

    /**
     * @param beforeJoining runs before the consumer joins its group; may block or throw
     * @param firstOffsets initializes topics that are added while the group has members
     */
    GatedConsumer(
            Map<String, Object> settings, BooleanSupplier isShut, Runnable beforeJoining, FirstOffsets firstOffsets) {
        super(settings);
        this.isShut = isShut;
        this.beforeJoining = beforeJoining;
        this.firstOffsets = firstOffsets;
    }

    @Override
    public void subscribe(Pattern topics, ConsumerRebalanceListener listener) {
        beforeJoining.run();
        super.subscribe(topics, new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {

                firstOffsets.ensure(partitions, GatedConsumer.this::commitSync);
                listener.onPartitionsAssigned(partitions);
            }

            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                listener.onPartitionsRevoked(partitions);
            }

            @Override
            public void onPartitionsLost(Collection<TopicPartition> partitions) {
                listener.onPartitionsLost(partitions);
            }
        });
    }

    @Override
    public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
        boolean shut = isShut.getAsBoolean();
        if (shut) {
            // Pause on every poll, because a rebalance may have assigned new partitions.
            super.pause(assignment());
        } else if (wasShut) {
            Set<TopicPartition> wanted = new HashSet<>(assignment());
            wanted.removeAll(paused);
            super.resume(wanted);
        }
        wasShut = shut;
        return super.poll(timeout);
    }

    @Override
    public void pause(Collection<TopicPartition> partitions) {
        paused.addAll(partitions);
        super.pause(partitions);
    }

    @Override
    public void resume(Collection<TopicPartition> partitions) {
        paused.removeAll(partitions);
        if (!wasShut) {
            super.resume(partitions);
        }
    }
}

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
 * The consumer of a stream thread. Kafka Streams keeps polling while a topology is paused, and buffers a number of records of each
 * partition, whatever their size: so while the intake is shut this one hands out none, and only keeps its place in the group. For one
 * thread.
 */
final class GatedConsumer extends Clients.ByteConsumer {

    private final BooleanSupplier isShut;
    private final Runnable beforeJoining;
    private final FirstOffsets firstOffsets;
    /** What Kafka Streams wants paused, open gate or not. */
    private final Set<TopicPartition> paused = new HashSet<>();

    private boolean wasShut;

    /**
     * Makes one.
     *
     * @param isShut whether no record is wanted now
     * @param beforeJoining may wait, or throw, before the thread becomes a member of its group
     * @param firstOffsets of topics that come while the group has members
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
            // Each time: a rebalance may have brought others.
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

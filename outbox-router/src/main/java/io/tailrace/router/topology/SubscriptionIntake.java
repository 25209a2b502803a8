package io.tailrace.router.topology;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.router.destination.ChannelStates;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a stream thread reads its partitions of the subscriptions' retry topics, and from which offset.
 *
 * <p>Kafka Streams ends the thread if one input has no offset, or if one output cannot be written. So the partitions of
 * a subscription are held until its topics are usable and its offsets are valid, and only that subscription waits. For
 * use by one stream thread.
 */
final class SubscriptionIntake {

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionIntake.class);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** Longer, because verifying the offsets delays the thread, and only an operator can end a refusal. */
    private static final Duration REFUSAL_RETRY_INTERVAL = Duration.ofSeconds(30);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);

    /** The assigned partitions of one subscription. */
    private static final class Input {
        private final Set<TopicPartition> partitions = new HashSet<>();

        /** Those whose position is only a placeholder. */
        private final Set<TopicPartition> withoutPosition = new HashSet<>();

        /** The id of the topic to which the other positions belong. */
        private @Nullable String topicId;

        private boolean needsVerifying;
        private long nextAttemptNanos = System.nanoTime();
    }

    private final Consumer<?, ?> consumer;
    private final RouterOffsetInitializer offsets;
    private final ChannelStates states;
    private final Topics topics;
    private final Map<String, Input> inputs = new HashMap<>();
    private final Set<TopicPartition> held = new HashSet<>();
    private ChannelStates.Snapshot seen;

    SubscriptionIntake(Consumer<?, ?> consumer, RouterOffsetInitializer offsets) {
        this.consumer = consumer;
        this.offsets = offsets;
        this.states = offsets.channelStates();
        this.topics = offsets.topics();
        this.seen = states.snapshot();
    }

    /** The partitions that must stay paused. */
    Set<TopicPartition> held() {
        return held;
    }

    void onAssigned(Collection<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            RouterTopology.subscriptionOf(partition.topic(), topics).ifPresent(name -> {
                Input input = inputs.computeIfAbsent(name, _ -> new Input());
                input.partitions.add(partition);
                dropPosition(input, partition);
            });
        }
    }

    /** Kafka Streams may seek a starting task's held partitions to unchecked offsets, so their release seeks again. */
    void onTaskStart(Set<TopicPartition> partitions) {
        for (Input input : inputs.values()) {
            input.partitions.stream()
                    .filter(each -> partitions.contains(each) && held.contains(each))
                    .forEach(input.withoutPosition::add);
        }
    }

    /** Call this after Kafka Streams has committed. */
    void onRemoved(Collection<TopicPartition> partitions) {
        held.removeAll(partitions);
        UncommittedReplies.forget(partitions);
        inputs.forEach((name, input) -> {
            input.withoutPosition.removeAll(partitions);
            if (input.partitions.removeAll(partitions)) {
                // The next attempt reports it again, if this thread still has a partition that it concerns.
                states.clearOffsetProblem(name);
            }
        });
        inputs.values().removeIf(input -> input.partitions.isEmpty());
    }

    /** Holds the partitions that have no valid position. Returns false if the error concerns other topics too. */
    boolean onInvalidOffset(InvalidOffsetException error) {
        Set<TopicPartition> others = new HashSet<>(error.partitions());
        for (Input input : inputs.values()) {
            for (TopicPartition partition : input.partitions) {
                if (others.remove(partition)) {
                    input.needsVerifying = true;
                    dropPosition(input, partition);
                    UncommittedReplies.forget(Set.of(partition));
                }
            }
        }
        return others.isEmpty();
    }

    /** Whether {@link #update} has no partition to hold or release. */
    boolean isSettled() {
        return held.isEmpty() && states.snapshot().equals(seen);
    }

    /** Called before each poll. Returns whether the held partitions have changed. */
    boolean update() {
        UncommittedReplies.forgetCommitted();
        ChannelStates.Snapshot current = states.snapshot();
        boolean hasNews = !current.equals(seen);
        if (!hasNews && held.isEmpty()) {
            return false;
        }
        seen = current;
        boolean changed = false;
        for (Map.Entry<String, Input> each : inputs.entrySet()) {
            Input input = each.getValue();
            if (hasNews || System.nanoTime() - input.nextAttemptNanos >= 0) {
                input.nextAttemptNanos = System.nanoTime() + RETRY_INTERVAL.toNanos();
                changed |= isReadable(each.getKey(), input)
                        ? held.removeAll(input.partitions)
                        : held.addAll(input.partitions);
            }
        }
        return changed;
    }

    private void dropPosition(Input input, TopicPartition partition) {
        states.add(RouterTopology.subscriptionOf(partition.topic(), topics).orElseThrow());
        input.withoutPosition.add(partition);
        input.nextAttemptNanos = System.nanoTime();
        held.add(partition);
        // Without a position, a poll fails even for a paused partition.
        consumer.seek(partition, 0);
    }

    private boolean isReadable(String name, Input input) {
        // The monitor drops a subscription whose retry topic is missing, and it may be back without a rebalance.
        states.add(name);
        String topicId = seen.topicIds().get(topics.retry(name));
        if (topicId == null || !seen.usable().contains(name)) {
            return false;
        }
        try {
            if (input.topicId != null && !input.topicId.equals(topicId)) {
                startOver(input);
            }
            input.topicId = topicId;
            if (!input.withoutPosition.isEmpty()) {
                seekToCommitted(name, input);
            }
            return input.withoutPosition.isEmpty();
        } catch (StartRefused | AuthorizationException e) {
            input.nextAttemptNanos = System.nanoTime() + REFUSAL_RETRY_INTERVAL.toNanos();
            states.onOffsetsRefused(name, e.getMessage() + KafkaErrors.advice(e));
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException e) {
            // Such as a rebalance, during which no member can commit.
            LOG.debug("The offsets of subscription {} cannot be read or committed; retrying", name, e);
        }
        return false;
    }

    /** Kafka accepts commits by the topic's name, so an offset of the deleted topic may have reached its successor. */
    private void startOver(Input input) {
        UncommittedReplies.forget(input.partitions);
        consumer.commitSync(
                input.partitions.stream().collect(Collectors.toMap(each -> each, _ -> new OffsetAndMetadata(0))),
                CALL_TIMEOUT);
        input.withoutPosition.addAll(input.partitions);
        input.needsVerifying = true;
    }

    private void seekToCommitted(String name, Input input) {
        Map<TopicPartition, OffsetAndMetadata> committed = committed(input);
        if (input.needsVerifying || committed.size() < input.withoutPosition.size()) {
            offsets.ensureOffsets(name, first -> consumer.commitSync(first, CALL_TIMEOUT));
            input.needsVerifying = false;
            committed = committed(input);
        }
        committed.forEach(consumer::seek);
        input.withoutPosition.removeAll(committed.keySet());
        states.clearOffsetProblem(name);
    }

    private Map<TopicPartition, OffsetAndMetadata> committed(Input input) {
        Map<TopicPartition, OffsetAndMetadata> committed =
                new HashMap<>(consumer.committed(Set.copyOf(input.withoutPosition), CALL_TIMEOUT));
        committed.values().removeIf(Objects::isNull);
        return committed;
    }
}

package io.tailrace.router.topology;

import java.lang.reflect.Field;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.internals.ProcessorContextImpl;
import org.apache.kafka.streams.processor.internals.StreamTask;
import org.jspecify.annotations.Nullable;

/**
 * Makes a stream task forget a subscription's retry partition whenever it has nothing to commit for it.
 *
 * <p>A task remembers each partition that it has ever read, and includes it in every commit. If that topic is deleted,
 * the commits of all rows block. Once the partition is unassigned, the task fails with an {@link IllegalStateException},
 * and its stores must be restored. Kafka Streams has no API against this, so two private maps are changed. If a version
 * lacks them, nothing is changed, and deleting such a topic costs one thread replacement.
 *
 * <p>The state belongs to the calling stream thread.
 */
public final class UncommittedReplies {

    private static final @Nullable Field TASK = field(ProcessorContextImpl.class, "streamTask");
    private static final @Nullable Field CONSUMED = field(StreamTask.class, "consumedOffsets");
    private static final @Nullable Field NEXT = field(StreamTask.class, "nextOffsetsAndMetadataToBeConsumed");

    private static final ThreadLocal<Map<TopicPartition, StreamTask>> TASKS = ThreadLocal.withInitial(HashMap::new);

    private UncommittedReplies() {}

    /** Notes that the task is processing a record of a subscription's retry topic. */
    static void onRecord(ProcessorContext<?, ?> context, TopicPartition partition) {
        if (TASK != null && context instanceof ProcessorContextImpl && read(TASK, context) instanceof StreamTask task) {
            TASKS.get().put(partition, task);
        }
    }

    /** Forgets the partitions of which every polled record is committed. The task learns them anew from the next one. */
    static void forgetCommitted() {
        TASKS.get().entrySet().removeIf(each -> {
            TopicPartition partition = each.getKey();
            StreamTask task = each.getValue();
            // Equality, because the task's committed offset may be that of a deleted topic.
            boolean isCommitted = !(map(NEXT, task).get(partition) instanceof OffsetAndMetadata next)
                    || Long.valueOf(next.offset())
                            .equals(task.committedOffsets().get(partition));
            if (isCommitted) {
                forget(partition, task);
            }
            return isCommitted;
        });
    }

    /** Forgets partitions that are no longer assigned, or whose positions are void. */
    static void forget(Collection<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            StreamTask task = TASKS.get().remove(partition);
            if (task != null) {
                forget(partition, task);
            }
        }
    }

    /** Whether this version of Kafka Streams has the expected fields. */
    public static boolean isSupported() {
        return TASK != null && CONSUMED != null && NEXT != null;
    }

    private static void forget(TopicPartition partition, StreamTask task) {
        map(CONSUMED, task).remove(partition);
        map(NEXT, task).remove(partition);
    }

    private static Map<?, ?> map(@Nullable Field field, StreamTask task) {
        return field != null && isSupported() && read(field, task) instanceof Map<?, ?> map ? map : new HashMap<>();
    }

    static @Nullable Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("bug in the router: it did not open " + field, e);
        }
    }

    /** Opens a private field; null if it does not exist. */
    static @Nullable Field field(Class<?> owner, String name) {
        try {
            Field field = owner.getDeclaredField(name);
            return field.trySetAccessible() ? field : null;
        } catch (NoSuchFieldException _) {
            return null;
        }
    }
}

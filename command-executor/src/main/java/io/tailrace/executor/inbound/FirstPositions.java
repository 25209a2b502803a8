package io.tailrace.executor.inbound;

import io.tailrace.executor.inbound.InboundStartTable.History;
import io.tailrace.executor.inbound.InboundStartTable.Start;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Creates the first positions, and tells a topic's history from the records that came after the first start. Not
 * thread-safe.
 *
 * <p>A record is history only if its offset and its timestamp both say so. The offset alone would include what arrived
 * while the receiver could not see the topic. The timestamp alone would include a new record that its sender dates back.
 */
final class FirstPositions {

    private final InboundStartTable starts;
    private final Instant startedAt;
    private boolean hasNotedStart;
    private Map<TopicPartition, History> histories = Map.of();

    /** @param startedAt a time before the executor became ready */
    FirstPositions(InboundStartTable starts, Instant startedAt) {
        this.starts = starts;
        this.startedAt = startedAt;
    }

    /** Must precede {@link #create}. */
    void noteTopics(Set<String> configured, Set<String> missing) throws SQLException {
        if (!hasNotedStart) {
            starts.noteStart(configured, startedAt);
            hasNotedStart = true;
        }
        if (!missing.isEmpty()) {
            starts.noteMissing(missing);
        }
    }

    void create(String inbound, String topic, String topicId, List<Start> partitions, boolean areAdded)
            throws SQLException {
        starts.create(inbound, topic, topicId, partitions, areAdded);
    }

    /** Must follow the reading of the positions, so that a seek in between makes their turns stale. */
    void loadHistories() throws SQLException {
        histories = starts.unreadHistories().stream()
                .collect(Collectors.toMap(each -> new TopicPartition(each.topic(), each.partition()), each -> each));
    }

    boolean isHistory(ConsumerRecord<?, ?> record) {
        History history = histories.get(new TopicPartition(record.topic(), record.partition()));
        return history != null
                && record.offset() < history.end()
                && record.timestamp() < history.until().toEpochMilli();
    }
}

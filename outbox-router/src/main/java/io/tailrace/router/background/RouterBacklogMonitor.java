package io.tailrace.router.background;

import io.tailrace.broker.client.AdminCalls;
import io.tailrace.broker.client.BackgroundTasks;
import io.tailrace.broker.client.ClientSettings;
import io.tailrace.broker.client.KafkaClients;
import io.tailrace.broker.client.KafkaHeaders;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.router.metrics.BacklogMetrics;
import io.tailrace.router.metrics.BacklogMetrics.Backlog;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * Periodically measures the router's backlog in the raw topics, for the metrics of pending rows.
 *
 * <p>The backlog is the rows after the router's committed offsets. A short backlog is counted exactly. A long one is
 * extrapolated from its first records, which include the oldest row.
 */
public final class RouterBacklogMonitor implements AutoCloseable {

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    /** Per partition and measurement. */
    private static final int MAX_SAMPLE_ROWS = 200;

    private static final int FETCH_BYTES = 256 << 10;

    private final Admin admin;
    private final String group;
    private final Set<String> topics;
    private final BacklogMetrics pending;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final BackgroundLoop task;

    /**
     * Starts the background task.
     *
     * @param admin closed by the caller, after this monitor
     * @param group the router's consumer group
     * @param topics the raw topics
     */
    public RouterBacklogMonitor(
            Admin admin, KafkaConfig kafka, String group, Set<String> topics, BacklogMetrics pending) {
        this(admin, kafka, group, topics, pending, CHECK_INTERVAL);
    }

    RouterBacklogMonitor(
            Admin admin,
            KafkaConfig kafka,
            String group,
            Set<String> topics,
            BacklogMetrics pending,
            Duration interval) {
        Map<String, Object> settings = ClientSettings.consumer(kafka);

        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, MAX_SAMPLE_ROWS);
        settings.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
        settings.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, FETCH_BYTES);
        this.admin = admin;
        this.group = group;
        this.topics = Set.copyOf(topics);
        this.pending = pending;
        this.consumer = KafkaClients.consumer(settings);
        this.task = BackgroundTasks.start("backlog metrics", Duration.ZERO, interval, () -> {
            try {
                measure();
            } catch (KafkaException e) {
                pending.onMeasurementFailed();
                throw e;
            }
        });
    }

    @Override
    public void close() {
        task.close();
        consumer.close(Duration.ofSeconds(1));
    }

    private void measure() {
        Map<TopicPartition, Long> committed = new HashMap<>();
        AdminCalls.committedOffsets(admin, group).forEach((partition, at) -> committed.put(partition, at.offset()));
        committed.keySet().removeIf(partition -> !topics.contains(partition.topic()));
        // Keep all partitions assigned, because the consumer warns about responses for unassigned ones.
        if (!consumer.assignment().equals(committed.keySet())) {
            consumer.assign(committed.keySet());
        }
        committed.forEach(consumer::seek);
        consumer.pause(committed.keySet());
        Map<TopicPartition, Long> ends = consumer.endOffsets(committed.keySet());
        Map<String, Backlog> backlogs = new HashMap<>();
        committed.forEach((partition, offset) -> {
            long end = ends.getOrDefault(partition, offset);
            if (offset < end) {
                measurePartition(partition, offset, end)
                        .forEach((source, backlog) -> backlogs.merge(source, backlog, Backlog::plus));
            }
        });
        pending.update(backlogs);
    }

    /** Returns a partition's backlog by source. Reads records, because transaction markers also use offsets. */
    private Map<String, Backlog> measurePartition(TopicPartition partition, long from, long end) {
        consumer.resume(List.of(partition));
        Map<String, Backlog> sample = new HashMap<>();
        int rows = 0;
        while (rows < MAX_SAMPLE_ROWS && consumer.position(partition) < end) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL_TIMEOUT)) {
                if (record.offset() < end) {
                    rows++;
                    count(sample, record);
                }
            }
        }
        consumer.pause(List.of(partition));
        long read = consumer.position(partition) - from;
        long remaining = Math.max(0, end - consumer.position(partition));
        return remaining == 0 || read == 0 ? sample : extrapolate(sample, 1 + (double) remaining / read);
    }

    private static void count(Map<String, Backlog> sample, ConsumerRecord<byte[], byte[]> record) {
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        if (headers.kind().filter(RecordKind.CONTROL::equals).isPresent()) {
            return; // Control messages are not rows.
        }
        String source = headers.text(HeaderName.CE_SOURCE).orElse("");
        sample.merge(source, new Backlog(1, CommitTime.of(headers).orElse(record.timestamp())), Backlog::plus);
    }

    private static Map<String, Backlog> extrapolate(Map<String, Backlog> sample, double factor) {
        Map<String, Backlog> all = new HashMap<>();
        sample.forEach((source, part) ->
                all.put(source, new Backlog(Math.round(part.rows() * factor), part.oldestMs())));
        return all;
    }
}

package io.tailrace.router.background;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.header.CommitTime;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.BackgroundTasks;
import io.tailrace.kafka.client.ClientOnDemand;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.offsets.GroupProgress;
import io.tailrace.kafka.offsets.PartitionBacklog;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.router.metrics.BacklogMetrics;
import io.tailrace.router.metrics.BacklogMetrics.Backlog;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * Periodically measures the router's backlog in the raw topics, for the metrics of pending rows.
 *
 * <p>The backlog is the rows after the router's committed offsets. A short backlog is counted exactly. A long one is
 * extrapolated from its first records, which include the oldest row. An idle router keeps no consumer for that.
 */
public final class RouterBacklogMonitor implements AutoCloseable {

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    /** Per partition and measurement. */
    private static final int MAX_SAMPLE_ROWS = 200;

    private static final int FETCH_BYTES = 256 << 10;

    private final Admin admin;
    private final String group;
    private final Set<String> topics;
    private final BacklogMetrics pending;
    private final ClientOnDemand<TopicScanner> scanner;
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
        this.admin = admin;
        this.group = group;
        this.topics = Set.copyOf(topics);
        this.pending = pending;
        this.scanner = new ClientOnDemand<>(
                () -> new TopicScanner(
                        kafka,
                        Map.of(
                                ConsumerConfig.MAX_POLL_RECORDS_CONFIG, MAX_SAMPLE_ROWS,
                                ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES,
                                ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, FETCH_BYTES)),
                TopicScanner::close);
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
        scanner.close();
    }

    private void measure() {
        GroupProgress progress = GroupProgress.read(admin, group).only(partition -> topics.contains(partition.topic()));
        Map<TopicPartition, Long> finished = progress.finishedUpTo();
        if (AdminCalls.listOffsets(admin, finished.keySet(), OffsetSpec.latest(), IsolationLevel.READ_COMMITTED)
                .equals(finished)) {
            pending.update(Map.of());
        } else {
            scanner.use(reader -> sample(progress, reader));
        }
    }

    private void sample(GroupProgress progress, TopicScanner reader) {
        Map<TopicPartition, Map<String, Backlog>> samples = new HashMap<>();
        Map<TopicPartition, PartitionBacklog> measured = progress.backlog(
                reader,
                ScanLimit.idle(READ_TIMEOUT),
                MAX_SAMPLE_ROWS,
                record ->
                        count(samples.computeIfAbsent(TopicScanner.partitionOf(record), _ -> new HashMap<>()), record));
        Map<String, Backlog> backlogs = new HashMap<>();
        measured.forEach(
                (partition, whole) -> extrapolate(samples.getOrDefault(partition, Map.of()), whole.sampleFactor())
                        .forEach((source, backlog) -> backlogs.merge(source, backlog, Backlog::plus)));
        pending.update(backlogs);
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

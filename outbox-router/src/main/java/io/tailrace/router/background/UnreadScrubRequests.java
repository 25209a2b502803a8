package io.tailrace.router.background;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.topic.OperationsTopic;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the requests to scrub a row that the scrub group of their source has not read. Only the records can tell: a router
 * does not know the secrets that the database stores, and the group exists only once an executor has something to erase.
 */
public final class UnreadScrubRequests {

    /** Without a limit, an installation without executors would keep its retry topics forever. */
    private static final Duration MAX_AGE = Duration.ofDays(30);

    private final TailraceConfig config;
    private final Secrets ownSecrets;

    UnreadScrubRequests(TailraceConfig config) {
        this.config = config;
        this.ownSecrets = config.redact().scrubs() ? config.redact().secrets() : Secrets.NONE;
    }

    /**
     * Returns the offset of the first unread request in a range, or else the range's end.
     *
     * @param offsetsOf returns a group's committed offsets
     */
    long first(
            TopicPartition partition,
            long from,
            long end,
            long nowMillis,
            Function<String, Map<TopicPartition, Long>> offsetsOf) {
        Map<String, Long> committed = new HashMap<>();
        AtomicLong first = new AtomicLong(end);
        try (TopicScanner scanner = new TopicScanner(config.kafka(), Map.of())) {
            scanner.read(
                    Map.of(partition, from),
                    Map.of(partition, end),
                    OperationsTopic.READ_TIMEOUT,
                    () -> first.get() < end,
                    record -> {
                        if (record.offset() < first.get()
                                && isRequest(record)
                                && record.timestamp() > nowMillis - MAX_AGE.toMillis()
                                && record.offset()
                                        >= committed.computeIfAbsent(
                                                groupOf(record),
                                                group -> offsetsOf.apply(group).getOrDefault(partition, 0L))) {
                            first.set(record.offset());
                        }
                    });
        }
        return first.get();
    }

    /** Executors also report commands without secrets as done. */
    private boolean isRequest(ConsumerRecord<byte[], byte[]> record) {
        return RecordKind.DONE.text().equals(KafkaHeaders.text(record, HeaderName.KIND))
                && (record.topic().equals(config.topicNames().retry(Topics.EVENTS))
                        || KafkaHeaders.text(record, HeaderName.SCRUB) != null
                        || !ownSecrets
                                .ofCommand(text(record, HeaderName.CE_TYPE))
                                .isEmpty());
    }

    private String groupOf(ConsumerRecord<byte[], byte[]> record) {
        String source = text(record, HeaderName.CE_SOURCE);
        return config.namespace().scrubGroup(source.substring(source.indexOf('/') + 1));
    }

    private static String text(ConsumerRecord<byte[], byte[]> record, HeaderName name) {
        return Objects.requireNonNullElse(KafkaHeaders.text(record, name), "");
    }
}

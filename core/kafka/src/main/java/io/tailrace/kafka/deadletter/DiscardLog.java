package io.tailrace.kafka.deadletter;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Reason;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.CompactedTopicReader;
import io.tailrace.kafka.read.TopicScanner;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The dead letters of one channel that were discarded or have expired, as recorded in the operations topic.
 *
 * <p>Each has a record with the key {@code cleared/<channel>/<dead letter's key>/<request id>}. Its headers {@code ce_id},
 * {@code ce_source}, {@code tailrace-seq} and {@code ce_partitionkey} tell it from other rows with that id. Records of
 * older releases have no headers, and stand for all rows with the id in their key.
 */
public final class DiscardLog {

    /** The detail of letters that went with their subscription. One that is added again under that name starts anew. */
    public static final String FORGOTTEN = "subscription forgotten";

    private final String channel;
    private final Set<String> letterIds = new HashSet<>();
    private final Set<String> rowIds = new HashSet<>();

    private DiscardLog(String channel) {
        this.channel = channel;
    }

    public static DiscardLog read(TailraceConfig config, String channel) {
        DiscardLog log = new DiscardLog(channel);
        new CompactedTopicReader(config.kafka(), config.topicNames().operations())
                .scan(_ -> true, TopicScanner.READ_TIMEOUT, log::add);
        return log;
    }

    /** @param headers of the row, with its whole {@code tailrace-seq} */
    public boolean contains(String rowId, Headers headers) {
        return rowIds.contains(rowId) || letterIds.contains(DeadLetterIds.of(channel, rowId, headers));
    }

    /** The headers of a dead letter's record. */
    public static Headers headersOf(String rowId, Headers letter) {
        return DeadLetterIds.identityHeaders(letter).with(HeaderName.CE_ID, rowId);
    }

    private void add(ConsumerRecord<byte[], byte[]> record) {
        String prefix = OperationsKey.CLEARED.prefix(channel);
        String key = record.key() == null ? "" : Bytes.of(record.key()).utf8();
        if (!key.startsWith(prefix) || record.value() == null) {
            return;
        }
        String line = Bytes.of(record.value()).utf8().split(" by=", 2)[0];
        if (line.contains(FORGOTTEN)) {
            return;
        }
        Headers headers = KafkaHeaders.fromKafka(record.headers());
        String rowId = DeadLetterIds.rowId(key.substring(prefix.length()).split("/", 2)[0]);
        if (headers.text(HeaderName.SEQ).isPresent()) {
            letterIds.add(DeadLetterIds.of(channel, rowId, headers));
        } else if (Stream.of(Reason.values())
                .filter(Reason::isInvalidRow)
                .noneMatch(reason -> line.endsWith(" reason=" + reason.text()))) {
            // A raw record shows those faults itself, so a corrected row with the same id need not be left out.
            rowIds.add(rowId);
        }
    }
}

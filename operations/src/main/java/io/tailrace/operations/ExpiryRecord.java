package io.tailrace.operations;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.read.CompactedTopicReader;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Tells the expiry of a dead letter from a discard. In the operations topic, their records differ only in the operator and
 * the reason, so these two texts must not change.
 */
public final class ExpiryRecord {

    public static final String OPERATOR = "retention";

    public static final String REASON = "dead for longer than retention.dead";

    private ExpiryRecord() {}

    /** @param headers those of {@code DiscardLog.headersOf}, or none in the record of an older release */
    public record Expiry(String channel, Headers headers, Instant at) {}

    /** Returns the dead letters of all channels that have expired, by row id. */
    public static Map<String, List<Expiry>> readAll(TailraceConfig config, Duration timeout) {
        Map<String, List<Expiry>> expiries = new HashMap<>();
        new CompactedTopicReader(config.kafka(), config.topicNames().operations())
                .scan(partition -> true, timeout, record -> {
                    if (matches(record)) {
                        String[] key = Bytes.of(record.key()).utf8().split("/", -1);
                        Headers headers = KafkaHeaders.fromKafka(record.headers());
                        expiries.computeIfAbsent(DeadLetterIds.rowId(key[2]), any -> new ArrayList<>())
                                .add(new Expiry(key[1], headers, Instant.ofEpochMilli(record.timestamp())));
                    }
                });
        return expiries;
    }

    /** Whether a record of the operations topic says that a row was given up because its dead letter has expired. */
    public static boolean matches(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null
                || record.value() == null
                || !Bytes.of(record.key()).utf8().startsWith(OperationsKey.CLEARED.prefix())) {
            return false;
        }
        String line = Bytes.of(record.value()).utf8();
        // Upkeep also removes the old dead letters of commands that have ended in another way.
        return line.endsWith(" by=" + OPERATOR + " why=" + REASON)
                && !line.contains("(row completed)")
                && !line.contains("(row gone)");
    }
}

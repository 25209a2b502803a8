package io.tailrace.kafka.deadletter;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.read.CompactedTopicReader.LatestRecord;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The rule that says which dead letters are current, given the records and tombstones of their topic in order.
 * Subclasses choose what they keep of each. Not thread-safe.
 *
 * <ul>
 * <li>A dead letter replaces only the one with the same {@linkplain DeadLetterIds dead letter id}.
 * <li>A tombstone with {@code ce_source} removes the dead letter that its headers identify.
 * <li>Any other tombstone removes the last record of its key.
 * </ul>
 *
 * <p>A record's key is its row id, or its dead letter id if it is the router's copy of a {@linkplain DeadLetterLog
 * hidden} dead letter.
 */
public abstract class DeadLetterFold {

    private final String channel;

    protected DeadLetterFold(String channel) {
        this.channel = channel;
    }

    public final void add(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null) {
            return;
        }
        String key = Bytes.of(record.key()).utf8();
        String rowId = DeadLetterIds.rowId(key);
        LatestRecord letter = record.value() == null ? null : LatestRecord.of(record);
        Headers headers = letter == null ? KafkaHeaders.fromKafka(record.headers()) : letter.headers();
        String id = DeadLetterIds.of(channel, rowId, headers);
        if (letter != null) {
            forgetLast(key);
            // If the router rewrote the dead letter while it was being copied, the copy is outdated.
            if (isLast(rowId, id)) {
                addLateCopy(id, key, letter);
            } else {
                put(id, key, letter);
            }
        } else if (headers.text(HeaderName.CE_SOURCE).isPresent()) {
            remove(id);
            forgetLast(key);
        } else {
            removeLast(key);
            forgetLast(key);
        }
    }

    /** Replaces the dead letter with this id. It is now stored under the key, and is the last record of that key. */
    protected abstract void put(String id, String key, LatestRecord record);

    /** Notes a record that is now the last of its key, but changes no dead letter. */
    protected abstract void addLateCopy(String id, String key, LatestRecord record);

    protected abstract void remove(String id);

    /** Removes the dead letter that is the key's last record, unless it has since been stored under another key. */
    protected abstract void removeLast(String key);

    /** Forgets which dead letter is the key's last record, and keeps that dead letter. */
    protected abstract void forgetLast(String key);

    /** Returns whether the last record under a row id is the dead letter with this id. */
    protected abstract boolean isLast(String rowId, String id);
}

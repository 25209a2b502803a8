package io.tailrace.operations.verify;

import org.jspecify.annotations.Nullable;

/**
 * What an inbox row says about the event for which it was created.
 *
 * @param name null if the application or an erasure created the row
 * @param key empty if the event has none, or was erased
 * @param rawPartition with {@code rawOffset}, the event's raw record; -1 if the event came from the outbox, as on the fast
 *     path
 * @param created epoch milliseconds
 */
record InboxEntry(@Nullable String name, String key, int rawPartition, long rawOffset, long created) {

    boolean hasRawRecord() {
        return rawPartition >= 0 && rawOffset >= 0;
    }

    boolean pointsTo(Fact raw) {
        return raw.isRaw() && raw.partition() == rawPartition && raw.offset() == rawOffset;
    }

    boolean hasNameAndKeyOf(Fact event) {
        return name != null && ((Fact.Content) event.detail()).hasNameAndKey(name, key);
    }
}

package io.tailrace.router.past;

import io.tailrace.contract.record.Bytes;
import io.tailrace.router.store.ByteReader;
import io.tailrace.router.store.ByteWriter;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Subscriptions whose rows wait although they are not configured any more, and since when they are missed. A note goes when its subscription
 * is back or forgotten. For use by one stream thread at a time.
 */
public final class AbsentSubscriptions {

    /** Room of the notes. */
    static final int ROOM = 5;

    private static final int LAYOUT = 1;

    private final PastStore store;
    private final Map<String, Long> since = new HashMap<>();

    /** Reads what the store holds: a few names. */
    public AbsentSubscriptions(PastStore store) {
        this.store = store;
        store.each(ROOM, value -> {
            ByteReader in = new ByteReader(value).version(LAYOUT, "a subscription that is missed");
            since.put(in.text(), in.long8());
        });
    }

    /** Their names. */
    public Set<String> names() {
        return Set.copyOf(since.keySet());
    }

    /** Whether this is the first time that the subscription is missed. */
    public boolean isNews(String subscription) {
        return !since.containsKey(subscription);
    }

    /** For how long a subscription has been missed, in milliseconds; from now on if it was not before. */
    public long missedFor(String subscription, long now) {
        Long first = since.get(subscription);
        if (first == null) {
            since.put(subscription, now);
            Bytes value = new ByteWriter(32)
                    .byte1(LAYOUT)
                    .text(subscription)
                    .long8(now)
                    .done();
            store.put(key(subscription), value);
            return 0;
        }
        return Math.max(0, now - first);
    }

    /** Deletes the note: the subscription is configured again, or forgotten. */
    public void remove(String subscription) {
        since.remove(subscription);
        store.delete(key(subscription));
    }

    private static Bytes key(String subscription) {
        return new ByteWriter(32).byte1(ROOM).text(subscription).done();
    }
}

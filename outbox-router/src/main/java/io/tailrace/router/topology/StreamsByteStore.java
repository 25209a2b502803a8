package io.tailrace.router.topology;

import static org.apache.kafka.common.utils.Bytes.wrap;

import io.tailrace.contract.record.Bytes;
import io.tailrace.router.lane.ByteStore;
import org.apache.kafka.streams.state.KeyValueStore;
import org.jspecify.annotations.Nullable;

/** Adapts a Kafka Streams key-value store to the router's {@link ByteStore} interface. */
record StreamsByteStore(KeyValueStore<org.apache.kafka.common.utils.Bytes, byte[]> store) implements ByteStore {

    @Override
    public @Nullable Bytes get(Bytes key) {
        byte[] value = store.get(wrap(key.array()));
        return value == null ? null : Bytes.of(value);
    }

    @Override
    public void put(Bytes key, Bytes value) {
        store.put(wrap(key.array()), value.array());
    }

    @Override
    public void delete(Bytes key) {
        // KeyValueStore.delete would first read the old value.
        store.put(wrap(key.array()), null);
    }

    @Override
    public <T> @Nullable T find(Bytes from, @Nullable Bytes to, Finder<T> finder) {
        try (var entries = store.range(wrap(from.array()), to == null ? null : wrap(to.array()))) {
            T found = null;
            while (found == null && entries.hasNext()) {
                var next = entries.next();
                found = finder.apply(new Entry(Bytes.of(next.key.get()), Bytes.of(next.value)));
            }
            return found;
        }
    }
}

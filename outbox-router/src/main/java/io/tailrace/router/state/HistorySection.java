package io.tailrace.router.state;

import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.router.lane.ByteStore;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes one key range of the state store {@code past}, in which a stream task remembers facts such as its
 * recently finished rows. A key starts with the section's code; an older release ignores unknown sections.
 */
public record HistorySection(ByteStore store, Section section) {

    private static final int FORMAT_VERSION = 1;

    /** Stored by position: add constants only at the end. */
    public enum Section {
        FINISHED_ROWS,
        KEYS_WITH_DEAD_LETTERS,
        SCHEDULED_COMMANDS,
        LATEST_INSTANT,
        ABSENT_SUBSCRIPTIONS,
        EPOCHS,
        QUEUE_POSITION,
        LEARNED_SUBSCRIPTIONS
    }

    /** Starts a key. */
    public ByteWriter key() {
        return key(section);
    }

    @SuppressWarnings("EnumOrdinal") // The ordinal is stored: never reorder the constants.
    static ByteWriter key(Section section) {
        return new ByteWriter(96).writeByte(section.ordinal() + 1);
    }

    /** Starts a value. */
    public ByteWriter value() {
        return newValue();
    }

    static ByteWriter newValue() {
        return new ByteWriter(128).writeByte(FORMAT_VERSION);
    }

    @Nullable
    ByteReader get(ByteWriter key) {
        Bytes value = store.get(key.toBytes());
        return value == null ? null : reader(value);
    }

    public void put(ByteWriter key, ByteWriter value) {
        store.put(key.toBytes(), value.toBytes());
    }

    public void delete(ByteWriter key) {
        store.delete(key.toBytes());
    }

    public void forEachValue(Consumer<ByteReader> value) {
        forEach((_, reader) -> value.accept(reader));
    }

    void forEach(BiConsumer<Bytes, ByteReader> action) {
        store.forEach(key().toBytes(), end(), entry -> action.accept(entry.key(), reader(entry.value())));
    }

    /** The value of a section that holds a single instant; 0 if there is none. */
    long instant() {
        ByteReader value = get(key().writeByte(0));
        return value == null ? 0 : value.readLong();
    }

    void setInstant(long instant) {
        if (instant == 0) {
            delete(key().writeByte(0));
        } else {
            put(key().writeByte(0), value().writeLong(instant));
        }
    }

    @SuppressWarnings("EnumOrdinal") // The ordinal is stored: never reorder the constants.
    private Bytes end() {
        return new ByteWriter(1).writeByte(section.ordinal() + 2).toBytes();
    }

    private ByteReader reader(Bytes value) {
        return new ByteReader(value).readVersion(FORMAT_VERSION, "an entry of the router's history (store 'past')");
    }
}

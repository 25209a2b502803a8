package io.tailrace.contract.header;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The immutable headers of one Kafka record, with typed accessors. Known headers are UTF-8 text and appear once.
 * Accessors never throw: a missing or malformed header reads as empty.
 *
 * <p>Every row passes through this class several times. So a key is compared as text only once, when its entry is
 * made. Look-ups and filters then work on a bit for each {@link HeaderName}.
 */
public final class Headers {

    /** One header. The value of a custom header may be binary or null. */
    public static final class Entry {

        private final String key;
        private final byte @Nullable [] value;

        /** The position of the key's bit; see {@link HeaderBits}. */
        private final int position;

        public Entry(String key, @Nullable Bytes value) {
            HeaderName name = HeaderName.find(key);
            // All entries of a known header share one string.
            this.key = name == null ? key : name.key();
            this.value = value == null ? null : value.array();
            this.position = name == null ? HeaderBits.positionOfUnknown(key) : HeaderBits.position(name);
        }

        private Entry(HeaderName name, String value) {
            this.key = name.key();
            this.value = value.getBytes(StandardCharsets.UTF_8);
            this.position = HeaderBits.position(name);
        }

        public String key() {
            return key;
        }

        public @Nullable Bytes value() {
            return value == null ? null : Bytes.of(value);
        }

        /** Returns the array behind {@link #value()}, not a copy. */
        public byte @Nullable [] array() {
            return value;
        }

        /** The length of the key in UTF-8. Known keys are ASCII. */
        int keyBytes() {
            return isAmong(HeaderBits.KNOWN) ? key.length() : Bytes.utf8(key).length();
        }

        private boolean isAmong(long bits) {
            return (bits >>> position & 1) != 0;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Entry entry && key.equals(entry.key) && Arrays.equals(value, entry.value);
        }

        @Override
        public int hashCode() {
            return 31 * key.hashCode() + Arrays.hashCode(value);
        }

        @Override
        public String toString() {
            return key + "=" + value();
        }
    }

    /** Avoids resizing for a raw record with an origin and a few custom headers. */
    private static final int INITIAL_CAPACITY = 24;

    /** Room for the headers that a step usually adds to a copy. */
    private static final int SPARE_CAPACITY = 6;

    private static final Headers EMPTY = new Headers(new Entry[0], 0, 0);

    // Never modified. The first count entries are used, and present has their bits.
    private final Entry[] entries;
    private final int count;
    private final long present;

    private Headers(Entry[] entries, int count, long present) {
        this.entries = entries;
        this.count = count;
        this.present = present;
    }

    public static Headers empty() {
        return EMPTY;
    }

    public static Headers of(List<Entry> entries) {
        Builder builder = new Builder(new Entry[entries.size()]);
        entries.forEach(builder::append);
        return builder.build();
    }

    /** Returns a builder, which avoids a copy for each added header. */
    public static Builder builder() {
        return new Builder(new Entry[INITIAL_CAPACITY]);
    }

    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Returns the headers in record order. */
    public List<Entry> entries() {
        return Collections.unmodifiableList(Arrays.asList(entries).subList(0, count));
    }

    public int count() {
        return count;
    }

    /** Returns an element of {@link #entries()} without building the list. */
    public Entry entry(int index) {
        return entries[Objects.checkIndex(index, count)];
    }

    /** Returns the last value of the key as text. */
    public Optional<String> text(String key) {
        for (int i = count - 1; i >= 0; i--) {
            if (entries[i].key.equals(key)) {
                return Optional.ofNullable(entries[i].value()).map(Bytes::utf8);
            }
        }
        return Optional.empty();
    }

    public Optional<String> text(HeaderName name) {
        return Optional.ofNullable(textOrNull(name));
    }

    /** Like {@link #text(HeaderName)}, for the code that every row passes. */
    public @Nullable String textOrNull(HeaderName name) {
        byte[] value = value(name);
        return value == null ? null : new String(value, StandardCharsets.UTF_8);
    }

    /** Whether {@link #text(HeaderName)} finds a value. */
    public boolean has(HeaderName name) {
        return value(name) != null;
    }

    private byte @Nullable [] value(HeaderName name) {
        long bit = HeaderBits.of(name);
        if ((present & bit) == 0) {
            return null;
        }
        int index = count - 1;
        while (!entries[index].isAmong(bit)) {
            index--;
        }
        return entries[index].value;
    }

    /** Returns the value as a long; empty if it is absent or invalid. */
    public OptionalLong longValue(HeaderName name) {
        String text = textOrNull(name);
        if (text == null) {
            return OptionalLong.empty();
        }
        try {
            return OptionalLong.of(Long.parseLong(text));
        } catch (NumberFormatException _) {
            return OptionalLong.empty();
        }
    }

    /** Returns the value as an int; empty if it is absent, invalid or out of range. */
    public OptionalInt intValue(HeaderName name) {
        OptionalLong number = longValue(name);
        return number.isPresent() && number.getAsLong() == (int) number.getAsLong()
                ? OptionalInt.of((int) number.getAsLong())
                : OptionalInt.empty();
    }

    public Optional<RecordKind> kind() {
        return text(HeaderName.KIND).flatMap(RecordKind::of);
    }

    public Optional<Reason> reason() {
        return text(HeaderName.REASON).flatMap(Reason::of);
    }

    public Optional<ControlAction> action() {
        return text(HeaderName.CONTROL).flatMap(ControlAction::of);
    }

    public Optional<PayloadForm> payloadForm() {
        return text(HeaderName.PAYLOAD).flatMap(PayloadForm::of);
    }

    /** Whether the record declares this form. False if it declares none, or an unknown one. */
    public boolean has(PayloadForm form) {
        return payloadForm().filter(form::equals).isPresent();
    }

    public boolean failedAt(FailureStage stage) {
        return text(HeaderName.STAGE).filter(stage.text()::equals).isPresent();
    }

    /** Parses a header of the form {@code <epoch>:<offset>}. */
    public Optional<Place> place(HeaderName name) {
        return text(name).flatMap(Place::parse);
    }

    public Origin origin() {
        return new Origin(
                text(HeaderName.CE_TENANTID).orElse(null),
                text(HeaderName.CE_USERID).orElse(null),
                text(HeaderName.CE_USERROLES).orElse(null),
                text(HeaderName.CE_CORRELATIONID).orElse(null),
                text(HeaderName.CE_CAUSATIONID).orElse(null),
                text(HeaderName.TRACEPARENT).orElse(null));
    }

    /** Returns a copy with the header set, replacing any previous values. */
    public Headers with(HeaderName name, String value) {
        return toBuilder().put(name, value).build();
    }

    public Headers with(PayloadForm form) {
        return with(HeaderName.PAYLOAD, form.text());
    }

    public Headers without(HeaderName name) {
        return filter(~HeaderBits.of(name));
    }

    /** Returns a copy without the internal headers that consumers of a destination must not receive. */
    public Headers forDestination() {
        return filter(HeaderBits.AT_DESTINATION);
    }

    /** Returns a copy with only business and custom headers and the paths of secrets, for a new delivery of the row. */
    public Headers withoutDelivery() {
        return filter(~HeaderBits.DELIVERY | HeaderBits.of(HeaderName.SECRETS));
    }

    /** Returns a copy without delivery headers other than the given ones. */
    public Headers withoutDeliveryExcept(Set<HeaderName> kept) {
        return filter(~HeaderBits.DELIVERY | HeaderBits.matching(kept::contains));
    }

    /** Returns a copy with only the headers listed in {@link HeaderName}. */
    public Headers onlyKnown() {
        return filter(HeaderBits.KNOWN);
    }

    /** Returns the total size of all names and values, as the size limits count it. */
    public int sizeInBytes() {
        return size(present);
    }

    /** Returns the size of the delivery headers, which {@link HeaderName#MAX_DELIVERY_BYTES} limits. */
    public int deliveryBytes() {
        return size(HeaderBits.DELIVERY);
    }

    private int size(long counted) {
        int bytes = 0;
        for (int i = 0; i < count; i++) {
            Entry entry = entries[i];
            if (entry.isAmong(counted)) {
                bytes += entry.keyBytes() + (entry.value == null ? 0 : entry.value.length);
            }
        }
        return bytes;
    }

    private Headers filter(long kept) {
        return toBuilder().retain(kept).build();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Headers headers && Arrays.equals(entries, 0, count, headers.entries, 0, headers.count);
    }

    @Override
    public int hashCode() {
        return entries().hashCode();
    }

    /** Lists only the keys, because values may be secret. */
    @Override
    public String toString() {
        return entries().stream().map(Entry::key).toList().toString();
    }

    /** Builds {@link Headers}. Not thread-safe. */
    public static final class Builder {

        private Entry[] entries;
        private int count;
        private long present;

        /** Whether a {@link Headers} instance shares the array, which must then be copied before the next change. */
        private boolean isShared;

        private Builder(Entry[] empty) {
            this.entries = empty;
        }

        private Builder(Headers headers) {
            this.entries = headers.entries;
            this.count = headers.count;
            this.present = headers.present;
            this.isShared = true;
        }

        /** Sets the header, replacing any previous values. */
        public Builder put(HeaderName name, String value) {
            return remove(name).append(new Entry(name, value));
        }

        /** Sets the header to a decimal number. */
        public Builder put(HeaderName name, long value) {
            return put(name, Long.toString(value));
        }

        public Builder put(PayloadForm form) {
            return put(HeaderName.PAYLOAD, form.text());
        }

        /** Sets the header; does nothing if the value is null. */
        public Builder putIfPresent(HeaderName name, @Nullable String value) {
            return value == null ? this : put(name, value);
        }

        /** Appends a custom header, keeping previous values. */
        public Builder add(String key, @Nullable Bytes value) {
            return append(new Entry(key, value));
        }

        public Builder remove(HeaderName name) {
            return retain(~HeaderBits.of(name));
        }

        public Headers build() {
            isShared = true;
            return new Headers(entries, count, present);
        }

        private Builder append(Entry entry) {
            if (isShared || count == entries.length) {
                entries = Arrays.copyOf(entries, count + Math.max(SPARE_CAPACITY, count / 2));
                isShared = false;
            }
            entries[count++] = entry;
            present |= 1L << entry.position;
            return this;
        }

        private Builder retain(long kept) {
            if ((present & ~kept) == 0) {
                return this;
            }
            // A new array, so that removed values do not stay reachable behind the used elements.
            Entry[] retained = new Entry[count + SPARE_CAPACITY];
            int used = 0;
            for (int i = 0; i < count; i++) {
                if (entries[i].isAmong(kept)) {
                    retained[used++] = entries[i];
                }
            }
            entries = retained;
            count = used;
            present &= kept;
            isShared = false;
            return this;
        }
    }
}

package io.tailrace.contract.header;

import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.FailureStage;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.record.PayloadForm;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.contract.record.RecordKind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The immutable headers of one Kafka record, with typed accessors. Known headers are UTF-8 text and appear once.
 * Accessors never throw: a missing or malformed header reads as empty.
 */
public final class Headers {

    /** One header. The value of a custom header may be binary or null. */
    public record Entry(String key, @Nullable Bytes value) {}

    /** Avoids resizing for a raw record with an origin and a few custom headers. */
    private static final int INITIAL_CAPACITY = 24;

    private static final Headers EMPTY = new Headers(List.of());

    private final List<Entry> entries;

    /** @param entries not copied; must not be modified afterwards */
    private Headers(List<Entry> entries) {
        this.entries = entries;
    }

    public static Headers empty() {
        return EMPTY;
    }

    public static Headers of(List<Entry> entries) {
        return new Headers(List.copyOf(entries));
    }

    /** Returns a builder, which avoids a copy for each added header. */
    public static Builder builder() {
        return new Builder(new ArrayList<>(INITIAL_CAPACITY), false);
    }

    public Builder toBuilder() {
        return new Builder(entries, true);
    }

    /** Returns the headers in record order. */
    public List<Entry> entries() {
        return Collections.unmodifiableList(entries);
    }

    /** Returns the last value of the key as text. */
    public Optional<String> text(String key) {
        for (int i = entries.size() - 1; i >= 0; i--) {
            Entry entry = entries.get(i);
            if (entry.key().equals(key)) {
                return Optional.ofNullable(entry.value()).map(Bytes::utf8);
            }
        }
        return Optional.empty();
    }

    public Optional<String> text(HeaderName name) {
        return text(name.key());
    }

    /** Returns the value as a long; empty if it is absent or invalid. */
    public OptionalLong longValue(HeaderName name) {
        Optional<String> text = text(name);
        if (text.isEmpty()) {
            return OptionalLong.empty();
        }
        try {
            return OptionalLong.of(Long.parseLong(text.get()));
        } catch (NumberFormatException e) {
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
        return filter(entry -> !entry.key().equals(name.key()));
    }

    /** Returns a copy without the internal headers that consumers of a destination must not receive. */
    public Headers forDestination() {
        return filter(entry -> !HeaderName.isDeliveryKey(entry.key())
                || HeaderName.of(entry.key())
                        .filter(HeaderName::keptAtDestination)
                        .isPresent());
    }

    /** Returns a copy with only business and custom headers, for a new delivery of the row. */
    public Headers withoutDelivery() {
        return filter(entry -> !HeaderName.isDeliveryKey(entry.key()));
    }

    /** Returns a copy without delivery headers other than the given ones. */
    public Headers withoutDeliveryExcept(Set<HeaderName> kept) {
        return filter(entry -> !HeaderName.isDeliveryKey(entry.key())
                || HeaderName.of(entry.key()).filter(kept::contains).isPresent());
    }

    /** Returns a copy with only the headers listed in {@link HeaderName}. */
    public Headers onlyKnown() {
        return filter(entry -> HeaderName.of(entry.key()).isPresent());
    }

    /** Returns the total size of all names and values, as the size limits count it. */
    public int sizeInBytes() {
        return size(entry -> true);
    }

    /** Returns the size of the delivery headers, which {@link HeaderName#MAX_DELIVERY_BYTES} limits. */
    public int deliveryBytes() {
        return size(entry -> HeaderName.isDeliveryKey(entry.key()));
    }

    private int size(Predicate<Entry> counted) {
        int bytes = 0;
        for (Entry entry : entries) {
            Bytes value = entry.value();
            if (counted.test(entry)) {
                bytes += Bytes.utf8(entry.key()).length() + (value == null ? 0 : value.length());
            }
        }
        return bytes;
    }

    private Headers filter(Predicate<Entry> kept) {
        List<Entry> retained = new ArrayList<>(Math.max(INITIAL_CAPACITY, entries.size()));
        for (Entry entry : entries) {
            if (kept.test(entry)) {
                retained.add(entry);
            }
        }
        return new Headers(retained);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Headers headers && entries.equals(headers.entries);
    }

    @Override
    public int hashCode() {
        return entries.hashCode();
    }

    /** Lists only the keys, because values may be secret. */
    @Override
    public String toString() {
        return entries.stream().map(Entry::key).toList().toString();
    }

    /** Builds {@link Headers}. Not thread-safe. */
    public static final class Builder {

        private List<Entry> entries;
        /** Whether a {@link Headers} instance shares the list, which must then be copied before the next change. */
        private boolean isShared;

        private Builder(List<Entry> entries, boolean isShared) {
            this.entries = entries;
            this.isShared = isShared;
        }

        /** Sets the header, replacing any previous values. */
        public Builder put(HeaderName name, String value) {
            remove(name);
            mutableEntries().add(new Entry(name.key(), Bytes.utf8(value)));
            return this;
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
            mutableEntries().add(new Entry(key, value));
            return this;
        }

        public Builder remove(HeaderName name) {
            for (int i = entries.size() - 1; i >= 0; i--) {
                if (entries.get(i).key().equals(name.key())) {
                    mutableEntries().remove(i);
                }
            }
            return this;
        }

        public Headers build() {
            isShared = true;
            return new Headers(entries);
        }

        private List<Entry> mutableEntries() {
            if (isShared) {
                List<Entry> copy = new ArrayList<>(Math.max(INITIAL_CAPACITY, entries.size() + 2));
                copy.addAll(entries);
                entries = copy;
                isShared = false;
            }
            return entries;
        }
    }
}

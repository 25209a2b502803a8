package io.tailrace.client;

import io.tailrace.contract.name.RowName;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A business event that an application publishes to Kafka through the outbox. For example: {@code
 * Event.of("sales.order-placed").key("o-1").json("{\"total\": 12}")}.
 *
 * <p>Immutable. {@link #toString} omits the payload and headers.
 */
public final class Event extends Row<Event> {

    private final RowName name;
    private final OptionalInt version;

    /** The object with {@link TailraceEvent} that this event was made from. It has no part in equality. */
    private final @Nullable Object source;

    private Event(RowName name, OptionalInt version, Content content, @Nullable Object source) {
        super(content);
        this.source = source;
        this.name = name;
        this.version = version;
    }

    /**
     * Creates an event without ordering key or payload.
     *
     * @param name {@code segment(.segment)+}, at most 200 characters, optionally ending in {@code .vN}
     */
    public static Event of(String name) {
        return new Event(
                TextValidator.checkName("event_name", name, RowName.event(name)),
                OptionalInt.empty(),
                Content.EMPTY,
                null);
    }

    /**
     * Sets the event's version, which must match the name's {@code .vN} suffix if present. Defaults to the suffix, or
     * 1. Version 0 means unset.
     */
    public Event version(int eventVersion) {
        OptionalInt stated = eventVersion == 0 ? OptionalInt.empty() : OptionalInt.of(eventVersion);
        if (name.version(stated).isEmpty()) {
            throw new IllegalArgumentException(
                    "event_version %d contradicts the name '%s' or is negative; a name that ends in .v2 allows only version 2"
                            .formatted(eventVersion, name.text()));
        }
        return new Event(name, stated, content(), source);
    }

    Event madeFrom(Object typed) {
        return new Event(name, version, content(), typed);
    }

    @Nullable
    Object source() {
        return source;
    }

    RowName name() {
        return name;
    }

    OptionalInt version() {
        return version;
    }

    @Override
    Event with(Content changed) {
        return new Event(name, version, changed, source);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Event event
                && name.equals(event.name)
                && version.equals(event.version)
                && content().equals(event.content());
    }

    @Override
    public int hashCode() {
        return name.hashCode() * 31 + content().hashCode();
    }

    @Override
    public String toString() {
        return "Event[" + name.text() + ", key=" + content().key() + "]";
    }
}
